import assert from 'node:assert/strict';

/* The part of vitest that the manual uses. The real one runs only inside its own test runner. */

/** The tests that an example has declared. */
export const declared: (() => unknown)[] = [];

export function test(_name: string, run: (context: { skip(): void }) => unknown): void {
  // Without a context, a conformance case that is skipped would cause a warning.
  declared.push(() => run({ skip() {} }));
}

export const it = test;

export const expect = (actual: unknown) => ({
  toBe: (expected: unknown): void => assert.equal(actual, expected),
  toBeLessThan: (limit: number): void => assert.ok(Number(actual) < limit),
});
