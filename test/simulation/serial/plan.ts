import { keepSession } from '../../../src/recipes/index.ts';
import type { OwnRunOptions } from '../../../src/testing/explore/run.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { type Instance, MAX_REQUEST_BYTES } from './caller.ts';
import { runEpisode } from './episode.ts';
import { Faults } from './faults.ts';

const EPISODES = 3;

/** A fleet of three and two network clients, whose calls of the recipes must be strictly serializable. */
export function recipes(seed: number): OwnRunOptions {
  const chance = new Chance(seed, 'recipes');
  return {
    simulation: {
      fleet: true,
      threadLatency: chance.chance(0.3) ? [0.01, chance.pick([0.5, 3])] : undefined,
      latency: [0.1, chance.pick([0.5, 2, 6])],
      ensemble: { maxRequestBytes: MAX_REQUEST_BYTES, digest: false },
    },
    faults: false,
    isUnsupervised: true,
    scenario: async (sim) => {
      const faults = new Faults(sim);
      await faults.prepare();
      const hosts = sim.servers.filter((id) => id !== faults.bare);
      const instances = await Promise.all([
        ...hosts.map((id) => inProcess(sim, id)),
        remote(sim, false),
        remote(sim, true),
      ]);
      const counts = new Map<string, number>();
      for (let number = 1; number <= EPISODES; number++)
        for (const { name, outcome } of await runEpisode(sim, instances, faults, number)) {
          const kind = `${name.replace('oversize ', '')}, ${outcome}`;
          counts.set(kind, (counts.get(kind) ?? 0) + 1);
        }
      return counts;
    },
  };
}

const inProcess = (sim: Simulator, id: number): Promise<Instance> =>
  new Promise((resolve) =>
    sim.spawn(id, ({ node, sleep }) => resolve({ id, name: `server${id}`, node, session: node.session, sleep })),
  );

const remote = (sim: Simulator, isKept: boolean): Promise<Instance> =>
  new Promise((resolve) =>
    sim.client().spawn(async ({ client: id, name, connect, clock, sleep }) => {
      const open = () => connect({ timeout: isKept ? 20_000 : 60_000, maxRequestBytes: MAX_REQUEST_BYTES });
      resolve({ id, name, session: isKept ? keepSession(open, { clock }) : await open(), sleep });
    }),
  );
