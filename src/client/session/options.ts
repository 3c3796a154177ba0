import { ZabError } from '../../base/model/errors.ts';
import { MAX_INT } from '../../base/util/integer.ts';
import { show } from './arguments.ts';

/* Validation of node and connection options. It throws BAD_OPTIONS. */

export function badOption(option: string, rule: string, value: unknown): ZabError {
  return new ZabError('BAD_OPTIONS', `option ${option}: ${rule}, not ${show(value)}`);
}

/** Validates an integer option, and returns it. */
export function integerOption(option: string, value: unknown, min: number, max = MAX_INT): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return value;
  throw badOption(option, `must be an integer from ${min} to ${max}`, value);
}

export function flag(option: string, value: unknown): boolean {
  if (typeof value === 'boolean') return value;
  throw badOption(option, 'must be true or false', value);
}
