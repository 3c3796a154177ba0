import type { Simulator } from '../../src/testing/simulator.ts';

/** The tree that has every write that has resolved anywhere. A follower can be ahead of its leader. */
export const latestTree = (sim: Simulator) =>
  sim.servers
    .filter((id) => sim.isUp(id) && sim.node(id).serving)
    .map((id) => sim.node(id).tree)
    .reduce((latest, tree) => (tree.lastZxid.gt(latest.lastZxid) ? tree : latest));
