import type { Session } from '../../src/api/session.ts';
import type { Simulation, SimulationOptions } from '../../src/testing/simulation.ts';
import { batchingTransport } from './batching.ts';

export interface Situation {
  readonly simulation: Omit<SimulationOptions, 'seed'>;
  /** How long a lasting fault takes, in ms. */
  readonly outage: number;
  /** Runs without faults, and returns the operation whose steps are searched. */
  prepare(sim: Simulation): Promise<() => Promise<unknown>>;
}

const STATIC = {
  simulation: {
    ensemble: { reconfigEnabled: true, skipAcl: true, tickTime: 100, syncLimit: 3, finalizeWait: 20, leaderTimeout: 0 },
  },
  outage: 600,
};

/** Server 3 leads the voters 1, 2 and 3, and server 4 follows without a vote. Returns a session at the leader. */
async function startStatic(sim: Simulation): Promise<Session> {
  for (const id of [2, 3]) sim.restart(id);
  await sim.settled();
  sim.addServer({ id: 4 });
  await sim.start();
  return sim.openSession(3);
}

/** Changes the voters, with another write in flight. */
const change = (sim: Simulation, session: Session, ...voters: number[]): Promise<unknown> =>
  Promise.all([
    session.reconfigure({ servers: sim.specs.filter(({ id }) => voters.includes(id)) }),
    session.create(`/voters-${voters.join('')}`, ''),
  ]);

export const SITUATIONS = {
  /** The leader is replaced, and hands over. */
  reconfiguration: {
    ...STATIC,
    async prepare(sim) {
      const session = await startStatic(sim);
      return () => change(sim, session, 1, 2, 4);
    },
  },

  /** A voter is replaced and the change is rolled back at once, while another voter is down. */
  'two-reconfigurations': {
    ...STATIC,
    // Packets that are sent together are read together, so the two changes overlap as far as they can.
    simulation: { ...STATIC.simulation, latency: [1, 1], transport: batchingTransport },
    async prepare(sim) {
      const session = await startStatic(sim);
      sim.network.tear = 0;
      sim.crash(2);
      return async () => {
        await change(sim, session, 2, 3, 4);
        await change(sim, session, 1, 2, 3);
      };
    },
  },
} satisfies Record<string, Situation>;

export type SituationName = keyof typeof SITUATIONS;
