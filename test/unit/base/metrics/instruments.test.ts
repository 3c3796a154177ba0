import { expect, it } from 'vitest';
import { Distribution, Keyed, Summary } from '../../../../src/base/metrics/instruments.ts';

it('a summary has count, sum and extremes, and is 0 without values', () => {
  const summary = new Summary();
  const { count, sum, min, max } = summary;
  expect([count, sum, min, max]).toEqual([0, 0, 0, 0]);
  summary.add(3);
  summary.add(1, 2);
  expect([summary.count, summary.sum, summary.min, summary.max]).toEqual([3, 5, 1, 3]);
  summary.reset();
  expect([summary.count, summary.min, summary.max]).toEqual([0, 0, 0]);
});

it.each([1, 1000, 0.02, 1e6])('quantiles of values up to %d are near the true ones', (scale) => {
  const distribution = new Distribution();
  for (let i = 1; i <= 1000; i++) distribution.add((i / 1000) * scale);
  for (const share of [0.5, 0.9, 0.99, 0.999]) {
    const found = distribution.quantile(share)!;
    // Below 1/64 ms everything counts as zero.
    if (share * scale < 1 / 64) expect(found).toBe(0);
    else expect(Math.abs(found / (share * scale) - 1)).toBeLessThan(0.07);
  }
});

it('a quantile is never outside the values, and covers only recent ones', () => {
  const distribution = new Distribution();
  expect(distribution.quantile(0.5)).toBeUndefined();
  distribution.add(7, 5);
  expect([0.5, 0.99].map((share) => distribution.quantile(share))).toEqual([7, 7]);
  distribution.rotate();
  distribution.add(100);
  expect(distribution.quantile(0.5)).toBeCloseTo(7, 0);
  distribution.rotate();
  expect(distribution.quantile(0.5)).toBe(100);
  distribution.rotate();
  expect(distribution.quantile(0.5)).toBeUndefined();
  expect(distribution.count).toBe(6);
});

it('the quantiles of integers are integers', () => {
  const distribution = new Distribution();
  for (const value of [0, 1, 1, 1, 5, 9]) distribution.add(value);
  expect([0.1, 0.5, 0.8].map((share) => distribution.quantile(share))).toEqual([0, 1, 5]);
});

it('invalid and extreme values break nothing', () => {
  const distribution = new Distribution();
  for (const value of [0, 1e300, Number.POSITIVE_INFINITY]) distribution.add(value);
  expect(distribution.quantile(0.3)).toBe(0);
  expect(distribution.quantile(0.99)).toBeGreaterThan(1e7);
});

it('keys are bounded, so that creating znodes does not fill the memory', () => {
  const keyed = new Keyed('basic');
  for (let i = 0; i < 5000; i++) keyed.of(`k${i}`)?.add(1);
  expect(keyed.byKey.size).toBe(1000);
  expect(keyed.of('k5')).toMatchObject({ count: 1 });
  expect(keyed.of('k4999')).toBeUndefined();
});
