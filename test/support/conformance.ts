import { expect, it } from 'vitest';
import type { ConformanceCase } from '../../src/testing/conformance/conformance.ts';

/**
 * Registers the cases of a conformance suite. The gate allows no skipped test, so a case can only be skipped for one of
 * the reasons that the caller expects of its harness.
 */
export function itConforms(cases: readonly ConformanceCase[], expectedSkips: readonly string[] = []): void {
  for (const { name, run } of cases)
    it(name, () => run({ skip: (reason: string) => expect(expectedSkips).toContain(reason) }));
}
