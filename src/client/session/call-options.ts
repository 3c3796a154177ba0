import type { CallOptions, ReadOptions } from '../../api/operations.ts';
import { suggestion } from '../../base/util/closest.ts';
import { isSignal, show } from '../../base/validation/values.ts';
import { badArgument } from './arguments.ts';

type Given = CallOptions & ReadOptions & Readonly<Record<string, unknown>>;

/** What a call accepts as its options. */
export interface Usage {
  /** The name of the call in error messages. */
  readonly call: string;
  readonly takes: readonly string[];
  /** What to do instead of an unknown option, where the closest name would not say. */
  readonly advice?: Readonly<Record<string, string>>;
  /** A correct call, for error messages. */
  readonly example?: string;
}

export const WAIT_OPTIONS: readonly string[] = Object.freeze(['signal', 'timeout']);

/** An undefined condition comes from a failed lookup, and its default would be to write unconditionally. */
const UNDEFINED_CONDITIONS: ReadonlyMap<string, string> = new Map([
  ['fence', 'check the result of tryAcquire or tryTake, or write ...(fence && { fence }) if it is optional'],
  ['version', 'pass that of a stat, or write ...(version !== undefined && { version }) if it is optional'],
]);

const NO_OPTIONS = Object.freeze({});
const MAX_NAME = 100;

/**
 * Checks the options of a call against its usage, and returns them. Null and undefined count as no options. Throws
 * BAD_ARGUMENTS for `path`.
 */
export function checkOptions<O extends object>(usage: Usage, options: O | undefined, path?: string): O {
  if (options === undefined || options === null) return NO_OPTIONS as O;
  const problem = shapeProblem(usage, options) ?? nameProblem(usage, options as Given) ?? valueProblem(usage, options);
  if (problem !== undefined) throw badArgument(problem, path);
  return options;
}

const withExample = ({ example }: Usage, problem: string): string =>
  example === undefined ? problem : `${problem}. For example: ${example}`;

/** A list, a signal or a promise would be read as an object without options. */
function shapeProblem(usage: Usage, given: object): string | undefined {
  if (typeof given === 'object' && !(Symbol.iterator in given || 'then' in given || isSignal(given))) return undefined;
  return withExample(usage, `the options must be an object, not ${show(given)}`);
}

function nameProblem(usage: Usage, given: Given): string | undefined {
  for (const name in given) {
    const isSet = given[name] !== undefined;
    if (!isSet && !UNDEFINED_CONDITIONS.has(name)) continue;
    if (!usage.takes.includes(name) && !(name in Object.prototype)) return unknownOption(usage, name);
    if (!isSet) return `the option ${name} is undefined: ${UNDEFINED_CONDITIONS.get(name)}`;
  }
  return undefined;
}

/** A falsy `signal` or `watch` counts as absent, because `{ signal: wanted && signal }` is common. */
function valueProblem(usage: Usage, { signal, timeout, watch }: CallOptions & ReadOptions): string | undefined {
  if (signal && !isSignal(signal)) return `the signal must be an AbortSignal, not ${show(signal)}`;
  if (watch && typeof watch !== 'function')
    return withExample(usage, `the watch must be a function, not ${show(watch)}`);
  if (timeout === undefined || timeout === null || (typeof timeout === 'number' && timeout >= 0)) return undefined;
  return `the timeout must be a non-negative number of ms, not ${show(timeout)}`;
}

function unknownOption(usage: Usage, key: string): string {
  const { call, takes, advice = {} } = usage;
  const name = /^[\w$.-]{1,100}$/.test(key) ? key : JSON.stringify(key.slice(0, MAX_NAME));
  const problem = `${call} has no option ${name}`;
  if (Object.hasOwn(advice, key)) return `${problem}: ${advice[key]}`;
  if (takes.length === 0) return problem;
  const meant = suggestion(name, takes);
  const lead = meant === undefined ? 'its options are' : `the closest match is ${meant}, of`;
  return withExample(usage, `${problem}: ${lead} ${takes.join(', ')}`);
}
