import { same } from '../conformance.ts';
import type { TransportBench, TransportCases } from './bench.ts';
import type { Station } from './kit.ts';
import { ack, leaders, vote } from './samples.ts';

/** Waits until the newest vote from server `from` has arrived at `to`. */
const newest = (bench: TransportBench, to: Station, from: number, leader: number): Promise<void> =>
  bench.until(
    () => leaders(to.from(from)).at(-1) === leader,
    `the vote for ${leader} from server ${from} has arrived at ${to.self.id}`,
  );

/** Reconfiguration while a transport is open. A transport without `setServers` passes, and is reopened instead. */
export const CHANGE_CASES: TransportCases = {
  async 'a server outside the ensemble finds one that accepts others, whichever has the larger id'(bench) {
    for (const [member, other] of [
      [1, 3],
      [3, 1],
    ]) {
      const all = await bench.open(other);
      const inside = await bench.open(member, { servers: [{ ...all.self, id: member }], acceptsOthers: true });
      if (inside.open.setServers === undefined) return;
      all.sendElection(member, vote(7));
      await newest(bench, inside, other, 7);
      inside.sendElection(other, vote(8));
      await newest(bench, all, member, 8);
      for (const station of [inside, all]) await bench.close(station);
    }
  },

  async 'links survive a reconfiguration, and new links go to the new servers'(bench) {
    const [a, b] = await bench.pair();
    const c = await bench.open(3);
    const [out, inn] = await bench.link(a, b);
    a.sendElection(2, vote(1));
    await newest(bench, b, 1, 1);
    if (a.open.setServers === undefined) return;
    // Server 2 leaves the ensemble that server 1 knows, and server 3 stays.
    a.open.setServers([a.self, c.self], a.self);
    out.send(ack(1));
    await bench.until(() => inn.got.length === 1, 'the link to the server that has left still works');
    a.sendElection(2, vote(2));
    await newest(bench, b, 1, 2);
    a.sendElection(3, vote(3));
    await newest(bench, c, 1, 3);
    await bench.link(a, c);
    // And back.
    a.open.setServers([a.self, b.self, c.self], a.self);
    a.sendElection(2, vote(4));
    await newest(bench, b, 1, 4);
    same([out.ends, inn.ends], [[], []], 'close events');
  },
};
