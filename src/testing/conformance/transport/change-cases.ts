import { same, skip } from '../conformance.ts';
import type { TransportBench, TransportCases } from './bench.ts';
import { carries, newest, staysUp } from './delivery.ts';
import type { Station } from './kit.ts';
import { ack, vote } from './samples.ts';

/** Dials, and returns whether the link was accepted. */
async function reaches(bench: TransportBench, from: Station, to: Station): Promise<boolean> {
  const before = to.accepted.length;
  const out = from.dial(to.self.id);
  await bench.until(() => to.accepted.length > before || out.ends.length > 0, 'the link is accepted or has failed');
  return to.accepted.length > before;
}

/** These cases cover servers outside the ensemble, and reconfiguration while a transport is open. */
export const CHANGE_CASES: TransportCases = {
  async 'a server outside the ensemble finds one that accepts others, whichever has the larger id'(bench) {
    const [first, , last] = await bench.ensemble([1, 2, 3]);
    for (const [member, other] of [
      [first, last],
      [last, first],
    ]) {
      const all = await bench.open(other.id);
      const inside = await bench.open(member.id, { servers: [member], acceptsOthers: true });
      all.sendElection(member.id, vote(7));
      await newest(bench, inside, other.id, 7);
      inside.sendElection(other.id, vote(8));
      await newest(bench, all, member.id, 8);
      for (const station of [inside, all]) await bench.close(station);
    }
  },

  async 'a server outside the ensemble is ignored until setServers enables acceptsOthers'(bench) {
    const [, self] = await bench.ensemble([1, 2, 3]);
    const inside = await bench.open(2, { servers: [self] });
    inside.needs('setServers');
    const others = [await bench.open(1), await bench.open(3)];
    for (const other of others) {
      other.sendElection(2, vote(1));
      inside.sendElection(other.self.id, vote(1));
    }
    await bench.settle(100);
    same([inside.ups, inside.elections, others.flatMap((other) => other.elections)], [[], [], []], 'events');
    inside.setServers([self]);
    for (const other of others) {
      other.sendElection(2, vote(2));
      await newest(bench, inside, other.self.id, 2);
    }
  },

  async 'links survive a reconfiguration, and new links go to the new servers'(bench) {
    const servers = await bench.ensemble([1, 2, 3]);
    const a = await bench.open(1, { servers: servers.slice(0, 2) });
    a.needs('setServers');
    const [b, c] = [await bench.open(2), await bench.open(3)];
    const links = [await bench.link(a, b), await bench.link(b, a)];
    a.sendElection(2, vote(1));
    // Server 3 replaces server 2 in the ensemble that server 1 knows.
    await staysUp(bench, a, b, () => a.setServers([a.self, c.self]));
    for (const [out, inn] of links) await carries(bench, out, inn, [ack(1)]);
    a.sendElection(2, vote(2));
    await newest(bench, b, 1, 2);
    same([await reaches(bench, a, b), await reaches(bench, a, c)], [false, true], 'new links to servers 2 and 3');
    a.sendElection(3, vote(3));
    await newest(bench, c, 1, 3);
    a.setServers(servers);
    a.sendElection(2, vote(4));
    await newest(bench, b, 1, 4);
    await bench.link(a, b);
    same(
      links.flat().flatMap((log) => log.ends),
      [],
      'close events',
    );
  },

  async 'a server moves to other ports, and keeps its links'(bench) {
    const [first, second, { quorumPort, electionPort }] = await bench.ensemble([1, 2, 3]);
    const self = { ...first, quorumPort, electionPort };
    const servers = [self, second];
    // A harness with a proxy for each server might not follow a move, even across a restart.
    const trial = [await bench.open(2, { servers })];
    trial[0].needs('setServers');
    if (quorumPort === first.quorumPort) skip('the harness gives every server the same ports');
    trial.push(await bench.open(1, { self, servers }));
    if (!(await reaches(bench, trial[0], trial[1]))) skip('the harness cannot move a server to other ports');
    for (const station of trial) await bench.close(station);

    const [a, b] = await bench.pair({ servers: [first, second] });
    const [out, inn] = await bench.link(b, a);
    a.setServers(servers, self);
    b.setServers(servers);
    b.sendElection(1, vote(1));
    await newest(bench, a, 2, 1);
    await bench.settle();
    await bench.link(b, a);
    await carries(bench, out, inn, [ack(1)]);
    // Neither the old ports nor a move after the close may leave a listener behind.
    await bench.close(a);
    a.setServers([first, second]);
    await bench.settle();
    const returned = await bench.open(1, { electionPortBindRetry: 1 });
    // Server 2 has used the other address for both kinds of link, and must forget it.
    b.setServers([first, second]);
    b.sendElection(1, vote(2));
    await newest(bench, returned, 2, 2);
    await bench.link(b, returned);
  },
};
