import { Chance } from '../../../src/testing/time/chance.ts';
import { FleetFaults } from './faults.ts';
import { World } from './world.ts';

export interface FleetResult {
  readonly failure: Error | null;
  readonly description: string;
  readonly story: string;
  readonly digest: string;
  readonly counts: Readonly<Record<string, number>>;
}

/** Runs a fleet of 1 to 9 instances under faults, ends the faults, and requires that it becomes healthy. */
export async function runFleet(seed: number, storyLines = 60): Promise<FleetResult> {
  const chance = new Chance(seed, 'size');
  const size = chance.between(1, 9);
  const voters = chance.pick([1, 2, 3, 3, 3, 3, 5, 5].filter((count) => count <= size));
  const thread = chance.chance(0.2);
  using world = new World({ seed, voters, thread, writes: true });
  for (let i = 0; i < size; i++) world.add();
  const faults = new FleetFaults(world);
  const run = faults.run(chance.pick([15_000, 40_000, 80_000])).then(() => world.settle());
  return await resultOf(world, run, faults.counts, size, storyLines);
}

/** Waits for the end of `run`, and describes it. */
export async function resultOf(
  world: World,
  run: Promise<void>,
  faults: ReadonlyMap<string, number>,
  size: number,
  storyLines: number,
): Promise<FleetResult> {
  const failure = await run.then(
    () => null,
    (error: Error) => error,
  );
  const counts = {
    ...Object.fromEntries(faults),
    'acknowledged writes': world.acknowledged.length,
    reconfigurations: world.proposals.length,
    'voters replaced': world.lines.filter((line) => line.startsWith('autopilot: replacing')).length,
  };
  const description = `seed ${world.seed}: ${size} instances, ${world.voters} voters${world.hasThreads ? ', threads' : ''}`;
  return { failure, description, story: world.story(storyLines), digest: world.kernel.trace.digest, counts };
}
