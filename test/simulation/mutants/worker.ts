import { runSeed } from '../../../src/testing/explore/run.ts';
import { type PlanName, planNamed, planOf, runOf } from '../sim/plans.ts';
import type { Report } from './hunt.ts';

/* Runs a plan with the seeds that the other arguments name. Prints a line of JSON for each. */

const [name, ...seeds] = process.argv.slice(2);
const DENSE_SEEDS = 2;

function planFor(seed: number): PlanName {
  if (name !== '') return planNamed(name);
  return seed <= DENSE_SEEDS ? 'dense' : planOf(seed);
}

for (const seed of seeds.map(Number)) {
  const { failure } = await runSeed(seed, runOf(seed, planFor(seed)));
  const report: Report = { seed, failure: failure === null ? null : failure.message };
  console.log(JSON.stringify(report));
}
// A mutant may leave things behind that keep the process alive.
process.exit(0);
