import type { Fault } from '../../../../src/testing/explore/faults.ts';
import type { OwnRunOptions } from '../../../../src/testing/explore/run.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';
import { Environment, serversOf } from './environment.ts';

/** Longer than the time for which instances remember an address that discovery has dropped, in ms. */
const ABSENCE = 45_000;

/**
 * Enough instances for two ensembles start during a partition. The first to decide is cut off at that moment, and
 * discovery drops it, so the others must reach the same decision without it.
 */
export function foundings(seed: number): OwnRunOptions {
  const chance = new Chance(seed, 'foundings');
  const voters = chance.pick([1, 2, 2, 3]);
  const servers = serversOf(seed, 2 * voters + chance.below(2));
  const side = servers.slice(0, voters).map(({ id }) => id);
  const partition: Fault = { at: 0, kind: 'partition', servers: side, ms: chance.between(2000, 10_000) };
  return {
    simulation: { fleet: { voters }, servers },
    faults: [partition],
    start: async () => {},
    scenario: async (sim) => {
      const env = new Environment(sim);
      await sim.until(() => env.fleet.ensembleId !== undefined);
      const first = env.instances.find(({ node }) => node !== null)!;
      const others = env.instances.filter((instance) => instance !== first);
      const accurate = env.dns;
      sim.isolate(first.id);
      env.dns = () => others.map(({ address }) => address);
      // They must remember what they have accepted.
      for (const { id } of others) if (sim.chance.chance(0.7)) sim.crash(id, { power: true });
      await sim.until(() => others.every(({ node }) => node !== null), ABSENCE);
      env.dns = accurate;
    },
  };
}
