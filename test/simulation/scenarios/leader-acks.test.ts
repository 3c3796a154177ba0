import { expect, test } from 'vitest';
import { finale } from '../../../src/testing/explore/finale.ts';
import { begin, bring, bringLedBy3, isPacket, names, namesOnDisk, stage } from './kit.ts';
import { Held } from './seen.ts';

test.each([
  [3, undefined, 1],
  [3, false, 2],
  [5, undefined, 2],
])(
  'a write at a follower of %i servers with earlyCommit %s takes %i round trips between them',
  async (servers, earlyCommit, trips) => {
    const way = 10;
    const { sim } = stage({ seed: 1, servers, latency: [way, way], diskLatency: [0, 0], ensemble: { earlyCommit } });
    await bring(sim, ...sim.servers);
    const session = await sim.openSession(sim.servers.find((id) => id !== sim.leader)!);
    await sim.settled();
    const start = sim.now;
    await session.create('/a');
    expect(Math.round((sim.now - start) / (2 * way))).toBe(trips);
  },
);

test('a follower does not commit a change of members before the leader', async () => {
  const { sim } = stage({ seed: 4, ensemble: { reconfigEnabled: true, skipAcl: true, standaloneEnabled: false } });
  await bringLedBy3(sim);
  const session = await sim.openSession(3);
  await sim.settled();
  const held = new Held();
  sim.filterSends((_from, to, message, send) => to !== 3 || !isPacket(message, 'ACK') || held.keep(send));
  const { lastZxid } = sim.treeOf(3);
  const changed = session.reconfigure({ remove: [2] });
  await sim.until(() => sim.servers.every((id) => sim.durable.of(id).gt(lastZxid)));
  await sim.advance(100);
  expect(sim.treeOf(1).lastZxid).toEqual(lastZxid);
  sim.filterSends(null);
  held.release();
  await changed;
  await sim.until(() => sim.node(1).members.servers.length === 2);
});

test('a follower keeps what it has committed before the leader, though its ACK is lost and another server leads next', async () => {
  const { sim, seen } = stage({ seed: 2, ensemble: { earlyCommit: true } });
  await bringLedBy3(sim);
  const session = await sim.openSession(1);
  await sim.settled();
  sim.filterSends(
    (from, to, message) => !(from === 1 && isPacket(message, 'ACK')) && !(to === 2 && isPacket(message, 'PROPOSAL')),
  );
  await session.create('/kept');
  expect(names(sim, 3)).toEqual([]);
  const from = seen.lines.length;
  sim.network.reset(1, 3);
  await sim.until(() => seen.has(/^1<3 (DIFF|TRUNC|SNAP)/, from));
  expect(names(sim, 1)).toEqual(['kept']);
  sim.crash(3);
  sim.filterSends(null);
  await sim.until(() => sim.leader === 1 && sim.serves(2, 1));
  expect(names(sim, 2)).toEqual(['kept']);
  begin(await sim.openSession(2), '/next');
  await bring(sim, 3);
  await finale(sim);
  for (const id of sim.servers) expect(namesOnDisk(sim, id)).toEqual(['kept', 'next']);
});

test.each([3, 1])(
  'a follower that has committed the end of a session at server %i does not resume it on a stale revalidation from the leader',
  async (holder) => {
    const { sim } = stage({ seed: 3, ensemble: { earlyCommit: true } });
    await bringLedBy3(sim);
    const session = await sim.openSession(holder);
    const { id, password } = session;
    const held: (() => void)[] = [];
    // The REVALIDATE and the ACKs after it are slow, so the leader answers before it commits.
    sim.filterSends((from, to, message, send) => {
      if (from === 2 && isPacket(message, 'ACK')) return false;
      if (
        from !== 1 ||
        to !== 3 ||
        isPacket(message, 'REQUEST') ||
        (held.length === 0 && !isPacket(message, 'REVALIDATE'))
      )
        return true;
      held.push(send);
      return false;
    });
    const outcome = sim.connect({ servers: [1], resume: { id, password } }).then(
      () => 'resumed',
      ({ code }) => code,
    );
    await sim.until(() => held.length > 0);
    const closed = session.close();
    await sim.until(() => !sim.treeOf(1).sessions.has(id));
    sim.filterSends(null);
    for (const send of held) send();
    await closed;
    expect(await outcome).toBe('SESSION_EXPIRED');
  },
);
