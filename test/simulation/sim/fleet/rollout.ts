import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import type { Chance } from '../../../../src/testing/time/chance.ts';
import type { Deployment, Environment } from './environment.ts';

/** The deployments that take a fleet from the secret `from` to `to`. */
export const rotation = (from: string, to: string): Deployment[] => [
  { secret: [from, to] },
  { secret: [to, from] },
  { secret: to },
];

/** An upgrade from the previous release, and then two rotations. */
const STAGES: readonly Deployment[] = [
  { secret: 'secret', release: 'previous' },
  { secret: 'secret' },
  ...rotation('secret', 'second'),
  ...rotation('second', 'third'),
];

/**
 * Rolling restarts that continue during the other faults. As the manual requires, a round begins only when no running
 * instance has the options of an earlier one.
 */
export class Rollout {
  readonly #env: Environment;
  readonly #chance: Chance;
  #stage: number;

  constructor(env: Environment) {
    this.#env = env;
    this.#chance = env.sim.chance.fork('rollout');
    this.#stage = this.#chance.chance(0.4) ? 0 : 1;
    env.deployment = STAGES[this.#stage];
  }

  /** Kills instances for `duration` ms, which the supervisor restarts. Counts the rounds that it has begun. */
  async run(duration: number): Promise<[string, number][]> {
    const { sim } = this.#env;
    const [until, first, gap] = [sim.now + duration, this.#stage, this.#chance.pick([500, 2000, 6000])];
    await sim.advance(this.#chance.below(duration / 2));
    while (sim.now < until) {
      const outdated = this.#outdated;
      if (outdated.length > 0) sim.crash(this.#chance.pick(outdated).id);
      else if (this.#stage + 1 < STAGES.length) this.#env.deployment = STAGES[++this.#stage];
      await sim.advance(this.#chance.below(gap));
    }
    return [['rounds of an upgrade or a rotation', this.#stage - first]];
  }

  get #outdated(): SimInstance[] {
    const env = this.#env;
    return env.instances.filter((instance) => instance.machine.up && env.of(instance).deployment !== env.deployment);
  }
}
