import { expect, test, vi } from 'vitest';
import { memoizeLast } from '../../../../src/base/util/memoize-last.ts';
import { isSameData } from '../../../../src/base/util/same-data.ts';

test('a value equals its copy and no other value', () => {
  const values = [undefined, null, 0, '0', false, [], {}, [0], [0, 0], { 0: 0 }, { a: null }, { a: [1] }, { a: [2] }];
  for (const a of values) expect(values.filter((b) => isSameData(a, structuredClone(b)))).toEqual([a]);
});

test('neither the order of fields nor an undefined field is a difference', () => {
  expect(isSameData({ a: 1, b: 2, c: undefined }, { b: 2, a: 1, d: undefined })).toBe(true);
});

test('a memoized function runs only when its argument has changed', () => {
  const double = vi.fn(({ n }) => 2 * n);
  expect([1, 1, 2, 2, 1].map((n) => ({ n })).map(memoizeLast(double))).toEqual([2, 2, 4, 4, 2]);
  expect(double).toHaveBeenCalledTimes(3);
});

test('values that are nested too deeply for the stack count as different', () => {
  const nested = (depth: number) => JSON.parse(`${'{"a":['.repeat(depth)}${']}'.repeat(depth)}`);
  expect([10, 20_000].map((depth) => isSameData(nested(depth), nested(depth)))).toEqual([true, false]);
});
