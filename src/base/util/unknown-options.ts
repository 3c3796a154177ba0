import { suggestion } from './closest.ts';
import { getOrAdd } from './get-or-add.ts';
import { emitHostWarning } from './host-warning.ts';

/** Data that is passed as options by mistake can have any number of keys. */
const MAX_WARNINGS = 1000;
const MAX_NAME = 100;

type Log = (level: 'warn', message: string) => void;

const toHost: Log = (_level, message) => emitHostWarning(message);
const warnedBy = new WeakMap<Log, Set<string>>();

/** Emits a warning about a call's arguments, unless `log` has already had one of this `kind`. */
export function warnOnce(message: string, log: Log = toHost, kind: string = message): void {
  const warned = getOrAdd(warnedBy, log, () => new Set());
  if (warned.has(kind) || warned.size >= MAX_WARNINGS) return;
  warned.add(kind);
  log('warn', message);
}

/**
 * Warns once about each option that is set but not `known`. Programs of earlier releases can pass any, so it is no
 * error. `advice` has what to do instead of some, where the closest name would not say.
 */
export function warnOfUnknown(
  call: string,
  options: object | null | undefined,
  known: readonly string[],
  advice?: Readonly<Record<string, string>>,
  log?: Log,
): void {
  if (typeof options !== 'object') return;
  for (const key in options) {
    if (known.includes(key) || (options as Readonly<Record<string, unknown>>)[key] === undefined) continue;
    const name = /^[\w$.-]{1,100}$/.test(key) ? key : JSON.stringify(key.slice(0, MAX_NAME));
    const instead = advice !== undefined && Object.hasOwn(advice, key) ? advice[key] : undefined;
    const meant = suggestion(name, known);
    const lead = meant === undefined ? 'its options are' : `the closest match is ${meant}, of`;
    warnOnce(`${call} ignores the option ${name}: ${instead ?? `${lead} ${known.join(', ')}`}`, log);
  }
}
