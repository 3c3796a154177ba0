/** The largest value of any setting: the maximum of Java's `int`. */
export const MAX_INT = 0x7fffffff;

/** Parses an integer. Throws a RangeError with the rule that the text violates. */
export function parseInteger(text: string, min: number, max = MAX_INT): number {
  const number = /^[+-]?\d{1,15}$/.test(text) ? Number(text) : Number.NaN;
  if (number >= min && number <= max) return number;
  throw new RangeError(`must be an integer from ${min} to ${max}`);
}
