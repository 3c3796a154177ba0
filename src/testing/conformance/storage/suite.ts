import { type ConformanceCase, conformanceCase } from '../conformance.ts';
import { Bench, type Cases } from './bench.ts';
import { DURABILITY_CASES } from './durability-cases.ts';
import { FAULT_CASES } from './fault-cases.ts';
import type { StorageHarness } from './harness.ts';
import { LIFE_CASES } from './life-cases.ts';
import { LOG_CASES } from './log-cases.ts';
import { SNAPSHOT_CASES } from './snapshot-cases.ts';
import { STATE_CASES } from './state-cases.ts';
import { VALUE_CASES } from './value-cases.ts';

/**
 * The conformance suite for a `Storage`, for any test runner. `make` is called once per test, and again for each
 * further crash or failed write, after the previous harness is disposed of. A test fails if the store calls no callback
 * for 30 s on the harness's clock.
 *
 * The suite cannot see a missing fsync, unless {@link StorageHarness.crash} drops unsynced data, nor whether the lock
 * holds against another process and ends with its own. It neither damages a snapshot nor fills the disk. It notices a
 * timer that bypasses the given clock only if that clock is simulated.
 *
 * With Vitest: `for (const { name, run } of storageConformance(make)) it(name, run);`
 */
export function storageConformance(make: () => Promise<StorageHarness>): readonly ConformanceCase[] {
  const cases: Cases = {
    ...LOG_CASES,
    ...SNAPSHOT_CASES,
    ...STATE_CASES,
    ...VALUE_CASES,
    ...LIFE_CASES,
    ...DURABILITY_CASES,
  };
  return [
    ...Object.entries(cases).map(([name, test]) =>
      conformanceCase(name, async () => new Bench(await make()).run(test)),
    ),
    ...Object.entries(FAULT_CASES).map(([name, round]) =>
      conformanceCase(name, async () => {
        let step = 0;
        while (await new Bench(await make()).run((bench) => round(bench, step))) step++;
      }),
    ),
  ];
}
