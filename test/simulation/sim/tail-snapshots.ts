import type { Simulator } from '../../../src/testing/simulator.ts';
import { Packet } from '../../../src/zab/messages.ts';

/** From now on a learner with an uncommitted tail gets a snapshot, as one of Apache ZooKeeper does. */
export function snapshotsForTails(sim: Simulator): void {
  sim.addProbe({
    received(_from, _to, _link, message) {
      if (message.type === Packet.FOLLOWERINFO || message.type === Packet.OBSERVERINFO)
        Object.assign(message.extension ?? {}, { oldest: undefined });
    },
  });
}
