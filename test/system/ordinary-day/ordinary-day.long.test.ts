import { expect, it } from 'vitest';
import * as recipes from 'zab-ensemble/recipes';
import * as testing from 'zab-ensemble/testing';
import { sample, seedCount } from '../../support/thorough.ts';
import { APPLICATIONS } from './applications.ts';
import { type Counts, runDay } from './day.ts';

/** The worst counts that a day may have. Times are simulated, and a pause alone takes up to 500 ms. */
const QUIET: Counts = {
  refusals: 0,
  warnings: 0,
  // The deployment replaces the leader, and perhaps its successors.
  elections: 3,
  'wrong results': 0,
  'most runs of a job': 1,
  'longest wait, ms': 1000,
  'slowest share, %': 70,
};

const BOUNDS: Readonly<Record<string, Partial<Counts>>> = {
  // Each of six bursts has 10 jobs too many.
  pipeline: { refusals: 70, 'most runs of a job': 3, 'longest wait, ms': 6000 },
  // A job that times out is repeated after a second, and can then wait behind another that times out.
  accounts: { 'most runs of a job': 4, 'longest wait, ms': 8000 },
  reports: { 'longest wait, ms': 11_000 },
};

const SEEDS = Array.from({ length: seedCount(1, 5) }, (_, i) => i + 1);

it.each(
  sample(
    Object.keys(APPLICATIONS).flatMap((name) => SEEDS.map((seed) => [name, seed] as const)),
    5,
  ),
)('an ordinary day of %s is uneventful (seed %i)', async (name, seed) => {
  const { counts, warnings } = await runDay({ ...recipes, ...testing }, APPLICATIONS[name], seed);
  const { 'slowest share, %': leastShare, ...limits } = { ...QUIET, ...BOUNDS[name] };
  expect(counts['slowest share, %']).toBeGreaterThanOrEqual(leastShare);
  for (const [count, limit] of Object.entries(limits))
    expect.soft(counts[count as keyof Counts], [count, ...warnings].join('\n')).toBeLessThanOrEqual(limit);
});
