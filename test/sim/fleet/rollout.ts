import type { Chance } from '../../../src/testing/time/chance.ts';
import type { Deployment, SimInstance, World } from './world.ts';

/** The deployments that take a fleet from the secret `from` to `to`. */
export const rotation = (from: string, to: string): Deployment[] => [
  { secret: [from, to] },
  { secret: [to, from] },
  { secret: to },
];

/** An upgrade to encryption, and then two rotations. */
const STAGES: readonly Deployment[] = [
  { secret: 'secret', isOldRelease: true },
  { secret: 'secret' },
  ...rotation('secret', 'second'),
  ...rotation('second', 'third'),
];

/**
 * Rolling restarts that continue during the other faults. As the manual requires, a round begins only when no running
 * instance has the options of an earlier one.
 */
export class Rollout {
  readonly #world: World;
  readonly #chance: Chance;
  readonly #restart: (instance: SimInstance) => void;
  #stage: number;

  constructor(world: World, restart: (instance: SimInstance) => void) {
    this.#world = world;
    this.#chance = world.chance.fork('rollout');
    this.#restart = restart;
    this.#stage = this.#chance.chance(0.4) ? 0 : 1;
    world.deployment = STAGES[this.#stage];
  }

  /** Continues until `until`, and calls `count` for each round that has reached every running instance. */
  async run(until: number, count: (name: string) => void): Promise<void> {
    const world = this.#world;
    const gap = this.#chance.pick([500, 2000, 6000]);
    await world.kernel.sleep(this.#chance.below(until / 2));
    while (world.kernel.now < until) {
      const outdated = this.#outdated;
      if (outdated.length > 0) this.#restart(this.#chance.pick(outdated));
      else if (this.#stage + 1 < STAGES.length) {
        if (this.#stage > 0) count(Array.isArray(world.deployment.secret) ? 'round of a rotation' : 'deployment');
        world.deployment = STAGES[++this.#stage];
      }
      await world.kernel.sleep(this.#chance.below(gap));
    }
    // A rotation can stay unfinished. An old instance cannot, because the others might have removed and forgotten it.
    if (this.#stage === 1) for (const instance of this.#outdated) this.#restart(instance);
  }

  get #outdated(): SimInstance[] {
    return this.#world.instances.filter(
      ({ machine, deployment }) => machine.up && deployment !== this.#world.deployment,
    );
  }
}
