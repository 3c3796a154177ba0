import type { Session } from '../../../src/api/session.ts';
import type { SimulationOptions } from '../../../src/testing/simulation-options.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { addBackup, MemoryStore, useBackups, withSingleServer } from '../../unit/operations/fleet/data.ts';
import { batchingTransport } from './batching.ts';
import { isNeeded } from './faults.ts';

export interface Situation {
  readonly simulation: Omit<SimulationOptions, 'seed'>;
  /** How long a lasting fault takes, in ms. */
  readonly outage: number;
  /** Runs without faults, and returns the operation whose steps are searched. */
  prepare(sim: Simulator): Promise<() => Promise<unknown>>;
}

const STATIC = {
  simulation: {
    ensemble: {
      reconfigEnabled: true,
      skipAcl: true,
      tickTime: 100,
      syncLimit: 3,
      finalizeWait: 20,
      leaderTimeout: 0,
      autocreate: true,
    },
  },
  outage: 600,
};

const FLEET = { replaceAfter: 2000 };
/** Longer than `replaceAfter`, the default `leaderTimeout` and a connection attempt of the discovery. */
const FLEET_OUTAGE = 3000;

/** Server 3 leads the voters 1, 2 and 3, and server 4 follows without a vote. Returns a session at the leader. */
async function startStatic(sim: Simulator): Promise<Session> {
  for (const id of [2, 3]) sim.restart(id);
  await sim.settled();
  sim.addServer({ id: 4 });
  await sim.start();
  return sim.openSession(3);
}

/** Changes the voters, with another write in flight. */
const change = (sim: Simulator, session: Session, ...voters: number[]): Promise<unknown> =>
  Promise.all([
    session.reconfigure({ servers: sim.specs.filter(({ id }) => voters.includes(id)) }),
    session.create(`/voters-${voters.join('')}`, ''),
  ]);

const startAll = (sim: Simulator) => async (): Promise<void> => {
  for (const id of sim.servers) sim.restart(id);
};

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
      sim.crash(2);
      return async () => {
        await change(sim, session, 2, 3, 4);
        await change(sim, session, 1, 2, 3);
      };
    },
  },

  /** Three instances with empty disks find each other, agree on an ensemble and elect its first leader. */
  founding: {
    simulation: { fleet: FLEET, servers: 3 },
    outage: FLEET_OUTAGE,
    prepare: async (sim) => startAll(sim),
  },

  /** The same, but the instance with the highest id has a single server's data. */
  'founding-from-data': {
    simulation: { fleet: FLEET, servers: 3 },
    outage: FLEET_OUTAGE,
    async prepare(sim) {
      withSingleServer(sim, 3);
      return startAll(sim);
    },
  },

  /** The same with empty disks and a backup. */
  'founding-from-backup': {
    simulation: { fleet: FLEET, servers: 3 },
    outage: FLEET_OUTAGE,
    async prepare(sim) {
      const store = new MemoryStore();
      addBackup(sim, store, 'default');
      useBackups(sim, { to: store, restore: true });
      return startAll(sim);
    },
  },

  /** The leader gives its vote to a spare and exits. After a clean shutdown its disk is always deleted. */
  shutdown: {
    simulation: { fleet: FLEET, servers: 4 },
    outage: FLEET_OUTAGE,
    async prepare(sim) {
      await sim.start();
      await sim.fleet!.restored();
      const leader = sim.leader!;
      return async () => {
        await sim.shutdown(leader);
        const { hasShutdownWarning, error } = sim.fleet!.all.get(leader)!;
        if ((!hasShutdownWarning && error === null) || !isNeeded(sim, leader)) sim.removeServer(leader);
      };
    },
  },
} satisfies Record<string, Situation>;

export type SituationName = keyof typeof SITUATIONS;
