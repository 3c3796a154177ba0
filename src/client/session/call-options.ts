import type { CallOptions, ReadOptions } from '../../api/operations.ts';
import { suggestion } from '../../base/util/closest.ts';
import { warnOnce } from '../../base/util/warn-once.ts';
import { isSignal, show } from '../../base/validation/values.ts';
import type { Logger } from '../../seams/logger.ts';
import { observerOf } from './activity.ts';
import { badArgument } from './arguments.ts';
import { internalsOf } from './internals.ts';
import { defaultLogger } from './logging.ts';

type ByOption = Readonly<Record<string, string>>;
type Given = CallOptions & ReadOptions & Readonly<Record<string, unknown>>;

/**
 * What a call accepts as its options. An option that a release has accepted must never become an error, so the calls
 * differ in what they refuse, and an unknown option only causes a warning.
 */
export interface Usage {
  /** The name of the call in warnings. */
  readonly call?: string;
  /** The options that cause no warning. Without this list, none does. */
  readonly takes?: readonly string[];
  /** What to do instead of an unknown option, where the closest name would not say. */
  readonly advice?: ByOption;
  /**
   * Which values the call refuses. Without this field it refuses none.
   *
   * - `object`: anything but an object, such as a number or a signal.
   * - `request`: also an invalid `signal` or `watch`.
   * - `wait`: also an invalid `signal` or `timeout`, and other libraries' names for those.
   */
  readonly checks?: 'object' | 'request' | 'wait';
  /** Maps other libraries' names to ours. Such a name is refused unless ours is present too. */
  readonly lookalikes?: ByOption;
  /** Other ZooKeeper clients' options for what `own` sets. Without `own`, one that requests an effect is refused. */
  readonly foreign?: { readonly own: string; readonly names: readonly string[] };
  /** A correct call, for error messages. */
  readonly example?: string;
}

export type WaitUsage = Usage & { readonly checks: 'wait' };

export const WAIT_OPTIONS: readonly string[] = Object.freeze(['signal', 'timeout']);

/** These two serve a step that reads options before, or after, the one that warns of unknown ones. */
export const ANY_OBJECT: Usage = { checks: 'object' };
export const ANY_WAIT: WaitUsage = { checks: 'wait' };

const WAIT_LOOKALIKES: ByOption = { timeoutMs: 'timeout', timeoutMillis: 'timeout', abortSignal: 'signal' };
const NO_OPTIONS = Object.freeze({});
const MAX_NAME = 100;

/**
 * Checks the options of a call against its usage, and returns them. Null and undefined count as no options. Throws
 * BAD_ARGUMENTS for `path`, and warns once of each unknown option, through the logger of `source` if it has one.
 */
export function checkOptions<O extends object>(
  usage: Usage,
  options: O | undefined,
  path?: string,
  source?: object,
): O {
  if (options === undefined || options === null) return NO_OPTIONS as O;
  if (typeof options !== 'object' && usage.checks === undefined) return options;
  const given = options as Given;
  const problem = valueProblem(usage, given) ?? nameProblem(usage.lookalikes, given) ?? foreignProblem(usage, given);
  if (problem !== undefined) throw badArgument(problem, path);
  const { call, takes, checks } = usage;
  // An operation of a multi serves as the options of its request, and so does a Stat for its version.
  if (takes === undefined || (checks === 'request' && (given.type === call || 'mzxid' in given))) return options;
  for (const key in given) {
    if (!takes.includes(key) && given[key] !== undefined) warnOnce(warningOf(usage, takes, key), argumentLogOf(source));
  }
  return options;
}

/** The application's logger, for warnings about a call's arguments. A simulated one would hide them in a trace. */
export function argumentLogOf(source: object | undefined): Logger | undefined {
  const { logger, clock } = internalsOf(source ?? {});
  return logger === defaultLogger || (clock !== undefined && observerOf(clock) !== undefined) ? undefined : logger;
}

/** A falsy `signal` or `watch` counts as absent, because `{ signal: wanted && signal }` is common. */
function valueProblem({ checks, takes, example }: Usage, given: Given): string | undefined {
  if (checks === undefined) return undefined;
  if (typeof given !== 'object' || Array.isArray(given) || isSignal(given))
    return `the options must be an object, not ${show(given)}${example === undefined ? '' : `: ${example}`}`;
  if (checks === 'object') return undefined;
  const { signal, timeout, watch } = given;
  if (signal && !isSignal(signal)) return `the signal must be an AbortSignal, not ${show(signal)}`;
  if (checks === 'request') {
    const isValid = !watch || typeof watch === 'function' || !takes?.includes('watch');
    return isValid ? undefined : `the watch must be a function, not ${show(watch)}: ${example}`;
  }
  if (timeout !== undefined && !(typeof timeout === 'number' && timeout >= 0))
    return `the timeout must be a non-negative number of ms, not ${show(timeout)}`;
  return nameProblem(WAIT_LOOKALIKES, given);
}

function nameProblem(lookalikes: ByOption | undefined, given: Given): string | undefined {
  for (const name in lookalikes) {
    if (name in given && !(lookalikes[name] in given)) return `the option is called ${lookalikes[name]}, not ${name}`;
  }
  return undefined;
}

function foreignProblem({ foreign, example }: Usage, given: Given): string | undefined {
  if (foreign === undefined || (given[foreign.own] ?? null) !== null) return undefined;
  for (const name of foreign.names) {
    const value = given[name];
    if (value === true || typeof value === 'function' || (typeof value === 'number' && value !== 0))
      return `${name} is not a valid option, use ${foreign.own}: ${example}`;
  }
  return undefined;
}

function warningOf({ call, advice }: Usage, takes: readonly string[], key: string): string {
  const name = /^[\w$.-]{1,100}$/.test(key) ? key : JSON.stringify(key.slice(0, MAX_NAME));
  const instead = advice !== undefined && Object.hasOwn(advice, key) ? advice[key] : undefined;
  const meant = suggestion(name, takes);
  const lead = meant === undefined ? 'its options are' : `the closest match is ${meant}, of`;
  return `${call} ignores the option ${name}: ${instead ?? `${lead} ${takes.join(', ')}`}`;
}
