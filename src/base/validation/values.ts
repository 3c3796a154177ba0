import { ZabError } from '../model/errors.ts';
import { MAX_INT } from '../util/integer.ts';

/* Checks of a single value, whose errors name the option, the rule and the value. They know no particular option. */

/** An error that does not show the value, which might be a secret. */
export const optionError = (option: string, problem: string): ZabError =>
  new ZabError('BAD_OPTIONS', `option ${option}: ${problem}`);

export const badOption = (option: string, rule: string, value: unknown): ZabError =>
  optionError(option, `${rule}, not ${show(value)}`);

/** Validates an integer option, and returns it. */
export function integerOption(option: string, value: unknown, min: number, max = MAX_INT): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return value;
  throw badOption(option, `must be an integer from ${min} to ${max}`, value);
}

export function flag(option: string, value: unknown): boolean {
  if (typeof value === 'boolean') return value;
  throw badOption(option, 'must be true or false', value);
}

export const isSignal = (value: object): boolean => typeof (value as Partial<AbortSignal>).aborted === 'boolean';

/** Describes a value for an error message: briefly, and without the contents of objects. */
export function show(value: unknown): string {
  if (typeof value === 'string') return value.length > 40 ? 'a long string' : JSON.stringify(value);
  if (typeof value === 'function') return 'a function';
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value !== 'object' || value === null) return String(value);
  if (Symbol.iterator in value) return Array.isArray(value) ? 'a list' : 'a collection';
  return isSignal(value) ? 'an AbortSignal' : 'then' in value ? 'a promise' : 'an object';
}
