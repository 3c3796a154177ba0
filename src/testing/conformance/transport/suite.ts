import { checkNames } from '../../../base/validation/rules.ts';
import { type ConformanceCase, conformanceCase } from '../conformance.ts';
import { type TransportAbilities, TransportBench, type TransportCases, type TransportHarness } from './bench.ts';
import { BREAK_CASES } from './break-cases.ts';
import { CHANGE_CASES } from './change-cases.ts';
import { ELECTION_CASES } from './election-cases.ts';
import { LIFE_CASES } from './life-cases.ts';
import { LINK_CASES } from './link-cases.ts';
import { LOAD_CASES } from './load-cases.ts';
import { MESSAGE_CASES } from './message-cases.ts';
import { OPEN_CASES } from './open-cases.ts';

const CASES: TransportCases = {
  ...LIFE_CASES,
  ...OPEN_CASES,
  ...LINK_CASES,
  ...MESSAGE_CASES,
  ...LOAD_CASES,
  ...ELECTION_CASES,
  ...CHANGE_CASES,
  ...BREAK_CASES,
};

/**
 * The conformance suite for a `Transport`, for any test runner. `make` is called once per test. A test is skipped
 * if it needs an ability that is not declared, or an optional member that the transport omits. Over real sockets the
 * suite takes about 15 seconds.
 *
 * The suite cannot see whether `bytesReceived` counts an incomplete message, nor a limit beyond those that it tries: a
 * backlog of 66 MiB, and an outage of a few minutes on the given clock.
 *
 * With Vitest: `for (const { name, run } of transportConformance(make)) it(name, run);`
 */
export function transportConformance(
  make: () => Promise<TransportHarness>,
  abilities: TransportAbilities = {},
): readonly ConformanceCase[] {
  checkNames(abilities, ['cuts', 'stalls']);
  return Object.entries(CASES).map(([name, test]) =>
    conformanceCase(name, async () => {
      const harness = await make();
      const bench = new TransportBench(harness, abilities);
      try {
        await test(bench);
        await bench.end();
      } catch (error) {
        // Report the first failure, not a subsequent failure to close.
        await bench.end().catch(() => {});
        throw error;
      } finally {
        await harness.dispose?.();
      }
    }),
  );
}
