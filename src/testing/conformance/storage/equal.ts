import Long from 'long';
import { formatZxid, zxidEquals } from '../../../base/model/zxid.ts';

/**
 * Requires that `actual` has every field of `expected` with the same value and type, at any depth. The error names the
 * first field that differs.
 */
export function equal(actual: unknown, expected: unknown, what: string): void {
  const found = difference(actual, expected);
  if (found !== undefined) throw new Error(`${what}${found}`);
}

function difference(actual: unknown, expected: unknown): string | undefined {
  if (actual === expected) return undefined;
  if (Long.isLong(expected)) {
    if (Long.isLong(actual) && zxidEquals(actual, expected) && actual.unsigned === expected.unsigned) return undefined;
  } else if (typeof actual === 'string' && typeof expected === 'string' && expected.length > SHOWN_CHARACTERS) {
    let at = 0;
    while (actual[at] === expected[at]) at++;
    return `, from character ${at}: ${show(actual.slice(at))} instead of ${show(expected.slice(at))}`;
  } else if (isObject(actual) && isObject(expected)) {
    const isList = Array.isArray(expected);
    if (isList && actual.length !== expected.length) return `: ${actual.length} items instead of ${expected.length}`;
    for (const key of Object.keys(expected)) {
      const found = difference(actual[key], expected[key]);
      if (found !== undefined) return `${isList ? `[${key}]` : `, ${key}`}${found}`;
    }
    return undefined;
  }
  return `: ${show(actual)} instead of ${show(expected)}`;
}

const SHOWN_CHARACTERS = 100;

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;

function show(value: unknown): string {
  if (Long.isLong(value)) return `${value.unsigned ? '' : 'the signed Long '}${formatZxid(value)}`;
  if (typeof value === 'bigint') return `${value}n`;
  return typeof value === 'string' ? JSON.stringify(value.slice(0, SHOWN_CHARACTERS)) : String(value);
}
