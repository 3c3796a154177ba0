import { IDENTITY_FILE } from '../../../src/io/storage/layout.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';

/**
 * Hits server `id`, and resolves when the fault has ended. `outage` is long enough for the others to give the server up,
 * in ms.
 */
type Fault = (sim: Simulator, id: number, outage: number) => Promise<void>;

const others = (sim: Simulator, id: number): number[] => sim.servers.filter((other) => other !== id);

/** An instance of a fleet can have been deleted during the fault. */
function restart(sim: Simulator, id: number): void {
  if (sim.servers.includes(id)) sim.restart(id);
}

/** Whether a fleet could lose its quorum or its data with this disk. */
export function isNeeded(sim: Simulator, id: number): boolean {
  const { instances, memberships } = sim.fleet!;
  const kept = instances.filter((instance) => instance.id !== id);
  // Until a fleet is founded from it, a single server's data has no other copy.
  const identity = sim.disk(id).get(`/data/version-2/${IDENTITY_FILE}`) ?? [];
  return String.fromCharCode(...identity).includes('alone') || !memberships.surviveOn(kept, instances);
}

export const FAULTS = {
  async kill(sim, id) {
    sim.crash(id);
    sim.restart(id);
  },

  async 'power-loss'(sim, id, outage) {
    sim.crash(id, { power: true, remains: 'nothing' });
    await sim.advance(outage);
    restart(sim, id);
  },

  /** All machines fail and return one by one, so that the first ones must decide on what their own disks say. */
  async blackout(sim, id, outage) {
    for (const server of sim.servers) sim.crash(server, { power: true });
    for (const server of [id, ...others(sim, id)]) {
      restart(sim, server);
      await sim.advance(outage / 4);
    }
  },

  async pause(sim, id, outage) {
    sim.pause(id, outage);
    await sim.advance(outage);
  },

  async isolation(sim, id, outage) {
    sim.isolate(id);
    await sim.advance(outage);
    sim.network.heal(id);
  },

  async reset(sim, id) {
    for (const other of others(sim, id)) sim.network.reset(id, other);
  },

  async 'disk-error'(sim, id, outage) {
    sim.disk(id).failNext('EIO');
    await sim.advance(outage);
    sim.disk(id).heal();
    restart(sim, id);
  },

  async 'hung-disk'(sim, id, outage) {
    sim.disk(id).hang();
    await sim.advance(outage);
    sim.disk(id).resume();
  },

  /** An instance is replaced by one with an empty disk. A disk that a majority needs only loses power. */
  async 'lost-disk'(sim, id) {
    sim.crash(id, { power: true });
    if (isNeeded(sim, id)) return sim.restart(id);
    sim.removeServer(id);
    sim.addServer();
  },
} satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;
