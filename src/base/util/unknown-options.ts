import { closest } from './closest.ts';
import { emitHostWarning } from './host-warning.ts';

/** Data that is passed as options by mistake can have any number of keys. */
const MAX_WARNINGS = 1000;
const MAX_NAME = 100;

const warned = new Set<string>();

/** Emits a warning about a call's arguments, unless this process already has. */
export function warnOnce(message: string): void {
  if (warned.has(message) || warned.size >= MAX_WARNINGS) return;
  warned.add(message);
  emitHostWarning(message);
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
): void {
  if (typeof options !== 'object') return;
  for (const key in options) {
    if (known.includes(key) || (options as Readonly<Record<string, unknown>>)[key] === undefined) continue;
    const name = /^[\w$.-]{1,100}$/.test(key) ? key : JSON.stringify(key.slice(0, MAX_NAME));
    const instead = advice !== undefined && Object.hasOwn(advice, key) ? advice[key] : undefined;
    warnOnce(
      `${call} ignores the option ${name}: ${instead ?? `the closest match is ${closest(name, known)}, of ${known.join(', ')}`}`,
    );
  }
}
