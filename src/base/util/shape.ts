/* Checks of the shape of parsed JSON. */

export type Check = (value: unknown) => boolean;

export const integer =
  (min: number, max = Number.MAX_SAFE_INTEGER): Check =>
  (value) =>
    Number.isInteger(value) && (value as number) >= min && (value as number) <= max;

export const isFlag: Check = (value) => typeof value === 'boolean';

/** Accepts only printable ASCII, which is safe in a log. */
export const isPrintable: Check = (value) => typeof value === 'string' && /^[ -~]*$/.test(value);

export const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value);

export const listOf =
  (check: Check, max = Number.POSITIVE_INFINITY): Check =>
  (value) =>
    Array.isArray(value) && value.length <= max && value.every(check);

export function shape(checks: Readonly<Record<string, Check>>): Check {
  const fields = Object.entries(checks).map(([name, check]) => ({ name, check }));
  return (value) =>
    typeof value === 'object' &&
    value !== null &&
    fields.every(({ name, check }) => check((value as Record<string, unknown>)[name]));
}
