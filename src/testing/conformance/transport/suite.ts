import type { ConformanceCase } from '../conformance.ts';
import { TransportBench, type TransportCases, type TransportHarness } from './bench.ts';
import { CUT_CASES, STALL_CASES } from './break-cases.ts';
import { CHANGE_CASES } from './change-cases.ts';
import { ELECTION_CASES } from './election-cases.ts';
import { LIFE_CASES } from './life-cases.ts';
import { LINK_CASES } from './link-cases.ts';
import { MESSAGE_CASES } from './message-cases.ts';

/** What a harness can do beyond opening transports. */
export interface TransportAbilities {
  /**
   * It has `cut` and `heal`.
   * @default false
   */
  readonly cuts?: boolean | undefined;
  /**
   * It has `stall` and `heal`.
   * @default false
   */
  readonly stalls?: boolean | undefined;
}

/**
 * The conformance suite for a `Transport`, for any test runner. `make` is called once per test. Tests that need
 * an ability that the harness lacks pass without running, and their names say so. Over real sockets the suite takes a
 * few seconds.
 *
 * With Vitest: `for (const { name, run } of transportConformance(make)) it(name, run);`
 */
export function transportConformance(
  make: () => Promise<TransportHarness>,
  { cuts = false, stalls = false }: TransportAbilities = {},
): readonly ConformanceCase[] {
  return [
    ...casesOf(LIFE_CASES, make),
    ...casesOf(LINK_CASES, make),
    ...casesOf(MESSAGE_CASES, make),
    ...casesOf(ELECTION_CASES, make),
    ...casesOf(CHANGE_CASES, make),
    ...(cuts ? casesOf(CUT_CASES, make) : leftOut(CUT_CASES, 'cut')),
    ...(stalls ? casesOf(STALL_CASES, make) : leftOut(STALL_CASES, 'stall')),
  ];
}

function casesOf(cases: TransportCases, make: () => Promise<TransportHarness>): ConformanceCase[] {
  return Object.entries(cases).map(([name, test]) => ({
    name,
    async run() {
      const harness = await make();
      const bench = new TransportBench(harness);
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
    },
  }));
}

const leftOut = (cases: TransportCases, what: string): ConformanceCase[] =>
  Object.keys(cases).map((name) => ({ name: `${name} (left out: the harness has no ${what})`, run: async () => {} }));
