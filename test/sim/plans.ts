import type { RunOptions } from '../../src/testing/explore/run.ts';
import { Chance } from '../../src/testing/time/chance.ts';
import { divergedDisk, emptyDisk, flippedBit, foreignDisk, reusedAddress } from './accidents.ts';
import { drawChanges, drawDepositions, drawLonely, drawReconnections } from './fault-plans.ts';
import { type Plan, proof } from './proof.ts';

/** Every plan by its name, for `npm run sim -- --plan NAME` and for the `plan` of a mutant. */
export const PLANS = {
  random: (seed) => proof(seed),
  'empty-disk': emptyDisk,
  'flipped-bit': flippedBit,
  'foreign-disk': foreignDisk,
  'diverged-disk': divergedDisk,
  'reused-address': reusedAddress,
  members: (seed) => proof(seed, { ensemble: { reconfigEnabled: true }, faults: drawChanges }),
  depositions: (seed) => proof(seed, { faults: drawDepositions }),
  reconnections: (seed) => proof(seed, { faults: drawReconnections }),
  // Only the first leader has clients, and servers keep as little of the log in memory as they can.
  'lonely-leader': (seed) =>
    proof(seed, { ensemble: { commitLogCount: 1 }, places: (sim) => [Math.max(...sim.participants)], faults: drawLonely }),
} satisfies Record<string, Plan>;

export type PlanName = keyof typeof PLANS;

const NAMES = Object.keys(PLANS) as PlanName[];

/** Checks a name from the command line. */
export function planNamed(name: string): PlanName {
  if (!Object.hasOwn(PLANS, name)) throw new RangeError(`there is no plan '${name}', only ${NAMES.join(', ')}`);
  return name as PlanName;
}

/** The plan of a seed in the general exploration. The broad plans get 60% of the seeds, and all plans share the rest. */
export function planOf(seed: number): PlanName {
  const chance = new Chance(seed, 'which plan');
  const percent = chance.below(100);
  if (percent < 40) return 'random';
  if (percent < 55) return 'members';
  return percent < 60 ? 'depositions' : chance.pick(NAMES);
}

/** The run of a seed. */
export function runOf(seed: number, plan: PlanName = planOf(seed)): RunOptions {
  return PLANS[plan](seed);
}
