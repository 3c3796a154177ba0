import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { eventually } from '../../support/waiting.ts';

/* The part of vitest that the manual uses. The real one runs only inside its own test runner. */

/** The tests that an example has declared. */
export const declared: (() => unknown)[] = [];

export function test(_name: string, run: (context: { skip(): void }) => unknown): void {
  // Without a context, a conformance case that is skipped would cause a warning.
  declared.push(() => run({ skip() {} }));
}

export const it = test;

export const vi = {
  setSystemTime: (now: number): void => mock.timers.enable({ apis: ['Date'], now }),
  useRealTimers: (): void => mock.timers.reset(),
  waitUntil: (probe: () => unknown): Promise<unknown> => eventually('vi.waitUntil', probe),
};

export const expect = (actual: unknown) => ({
  toBe: (expected: unknown): void => assert.equal(actual, expected),
  toBeLessThan: (limit: number): void => assert.ok(Number(actual) < limit),
});
