import { MAX_INT } from '../../base/util/integer.ts';

/*
 * Formats of the values in a ZooKeeper configuration file. ZooKeeper reads some keys itself and
 * refuses the file if such a value is invalid: `trueOrFalse`, `hours`. These throw a RangeError with
 * the rule that the value breaks. All other keys become system properties, where an invalid value
 * counts as not set: `isTrue`, `systemNumber`.
 */

export function trueOrFalse(value: string): boolean {
  const lower = value.toLowerCase();
  if (lower === 'true' || lower === 'false') return lower === 'true';
  throw new RangeError('must be true or false');
}

export function nonEmpty(value: string): string {
  if (value === '') throw new RangeError('must not be empty');
  return value;
}

const UNITS: Readonly<Record<string, number>> = { '': 1, d: 24, h: 1, m: 1 / 60, s: 1 / 3600, ms: 1 / 3_600_000 };

/** A number of hours, or of the unit after it, as in ZooKeeper 3.10. */
export function hours(value: string): number {
  const [, count, unit] = /^([+-]?\d{1,10})(d|h|m|s|ms|)$/i.exec(value) ?? [];
  if (count !== undefined) return Number(count) * UNITS[unit.toLowerCase()];
  throw new RangeError('must be an integer number of hours, or an integer with the unit ms, s, m, h or d');
}

/** Java's `Boolean.parseBoolean`. */
export const isTrue = (value: string): boolean => value.toLowerCase() === 'true';

/**
 * As Java's `Integer.decode`: hexadecimal after `0x` or `#`, octal after a zero. Undefined if the
 * value is not such a number.
 */
export function systemNumber(value: string): number | undefined {
  const [, sign, prefix, digits] = /^([+-]?)(0x|#|0(?=.)|)([0-9a-f]+)$/i.exec(value) ?? [];
  if (digits === undefined) return undefined;
  const radix = prefix === '' ? 10 : prefix === '0' ? 8 : 16;
  const isNumber = radix === 16 || (radix === 10 ? /^\d+$/ : /^[0-7]+$/).test(digits);
  const number = Number.parseInt(digits, radix) * (sign === '-' ? -1 : 1);
  return isNumber && number <= MAX_INT && number >= -MAX_INT - 1 ? number : undefined;
}
