import { expect, test } from 'vitest';
import { finale } from '../../../src/testing/explore/finale.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { bring, bringLedBy3, create, cutBehind, isPacket, level, names, stage } from './kit.ts';
import { Held } from './seen.ts';

/* Which quorums a server requires when its history has reconfigurations that it has not seen committed. */

const membersAt = (sim: Simulator, id: number) => sim.node(id).members.servers.map((server) => server.id);

/** Server 3 leads the voters 1, 2 and 3. Servers 4 and 5 follow without a vote. */
async function begin(options = {}) {
  const { sim, seen } = stage({
    seed: 1,
    ensemble: { reconfigEnabled: true, skipAcl: true, leaderTimeout: 0, ...options },
  });
  sim.network.tear = 0;
  await bringLedBy3(sim);
  for (const id of [4, 5]) sim.addServer({ id });
  await sim.settled();
  const session = await sim.openSession(3);
  const change = (...ids: number[]) => session.reconfigure({ servers: sim.specs.filter(({ id }) => ids.includes(id)) });
  /** Resolves when the change is on the leader's disk. */
  const propose = async (...ids: number[]) => {
    const { lastZxid } = sim.treeOf(3);
    change(...ids).catch(() => {});
    await sim.until(() => sim.durable.of(3).gt(lastZxid));
  };
  await change(1, 2, 3);
  await sim.advance(100);
  return { sim, seen, session, change, propose };
}

/** Servers 1 and 2 are a quorum before and after the membership 3, 4, 5, whose quorum continues without them. */
async function expectOneLeader(sim: Simulator) {
  sim.crash(3);
  sim.filterSends(null);
  sim.filterVotes(null);
  for (const id of [1, 2]) sim.restart(id);
  await sim.advance(10 * sim.tickTime);
  expect([1, 2, 4, 5].filter((id) => sim.node(id).serving)).toEqual([4, 5]);
  await create(await sim.openSession(4), '/kept');
  sim.heal();
  sim.restart(3);
  await finale(sim);
  expect([membersAt(sim, 1), names(sim, 1)]).toEqual([[3, 4, 5], ['kept']]);
}

/** Server 2 has missed the move to 3, 4, 5. Server 1 has logged it, and the packets after that are held. */
async function moveAwayAndBack() {
  const { sim, seen, change, propose } = await begin();
  const held = new Held();
  sim.crash(2);
  sim.filterSends(
    (_from, to, message, send) =>
      to !== 1 || (held.count === 0 && !isPacket(message, 'COMMITANDACTIVATE')) || held.keep(send),
  );
  await change(3, 4, 5);
  await sim.advance(100);
  sim.partition([4, 5], [1, 2, 3]);
  await propose(1, 2, 3);
  return { sim, seen, held };
}

test('a membership is stored before a proposal that arrives together with its commit', async () => {
  const { sim, held } = await moveAwayAndBack();
  const writes: string[] = [];
  sim.addProbe({ agreed: () => writes.push('membership'), appending: () => writes.push('proposal') });
  sim.filterSends(null);
  held.release();
  await sim.until(() => sim.durable.of(1).equals(sim.durable.of(3)));
  expect(writes).toEqual(['membership', 'proposal']);
  sim.crash(1);
  await expectOneLeader(sim);
});

test.each(['keeps running', 'restarts'])(
  'a server that logs two reconfigurations in a synchronisation and %s requires the quorum of the first',
  async (fate) => {
    const { sim, change, propose } = await begin();
    const held = new Held();
    sim.crash(1);
    sim.filterSends((from, to, message, send) => {
      if (from === 1 && isPacket(message, 'ACKEPOCH')) return held.keep(send);
      return !(to === 1 && isPacket(message, 'UPTODATE')) && !(to === 2 && sim.node(3).members.servers[0].id === 3);
    });
    sim.restart(1);
    await sim.until(() => held.count > 0);
    await change(3, 4, 5);
    await sim.advance(100);
    sim.partition([4, 5], [1, 2, 3]);
    await propose(1, 2, 3);
    held.release();
    await sim.until(() => sim.durable.of(1).equals(sim.durable.of(3)));
    expect(membersAt(sim, 1)).toEqual([1, 2, 3]);
    for (const id of fate === 'restarts' ? [1, 2, 3] : [2, 3]) sim.crash(id);
    sim.restart(1);
    await sim.advance(sim.tickTime);
    expect(membersAt(sim, 1)).toEqual([3, 4, 5]);
    await expectOneLeader(sim);
  },
);

test('a server takes a snapshot with a pending reconfiguration only when it knows the membership before it', async () => {
  const { sim, seen, change, propose } = await begin({ commitLogCount: 1 });
  await change(3, 4, 5);
  await sim.advance(100);
  sim.filterSends((_from, _to, message) => !isPacket(message, 'ACK'));
  await propose(3, 4);
  // Server 4 leads next only if it has the change too.
  await sim.until(() => sim.durable.of(4).equals(sim.durable.of(3)));
  for (const id of sim.servers) sim.crash(id);
  const held = new Held();
  sim.filterSends((_from, _to, message, send) => !isPacket(message, 'ACK') || held.keep(send));
  // The votes that it gets at first are outdated.
  sim.filterVotes((_from, to, message, send) => {
    if (to !== 6 || message.kind !== 'notification' || seen.has('6<4 SNAP ')) return true;
    send({ ...message, config: '' });
    return false;
  });
  const known: number[][] = [];
  sim.addProbe({ installing: (id) => id === 6 && known.push(membersAt(sim, 6)) });
  for (const id of [3, 4]) sim.restart(id);
  sim.addServer({ id: 6 });
  await sim.until(() => known.length > 0, 2000);
  expect([known, seen.count('6<4 SNAP ')]).toEqual([[[3, 4, 5]], 2]);
  sim.filterSends(null);
  held.release();
  await sim.start();
  await finale(sim);
});

test('a truncated reconfiguration does not count in an election that starts while the tree is reloaded', async () => {
  const { sim, seen, session, propose } = await begin();
  await create(session, '/kept');
  await level(sim, 3, 1, 2);
  sim.filterSends((_from, _to, message) => !isPacket(message, 'PROPOSAL'));
  await propose(2, 3);
  for (const id of sim.servers) sim.crash(id);
  await bring(sim, 1, 2);
  sim.addProbe({ truncating: (id) => sim.disk(id).hang() });
  const isCut = cutBehind(sim, 3, 'NEWLEADER');
  sim.restart(3);
  await sim.until(isCut);
  sim.crash(2);
  await sim.advance(500);
  expect([seen.has('3 truncates'), seen.has('3 has truncated')]).toEqual([true, false]);
  const announced: string[] = [];
  sim.filterVotes((from, _to, message) => {
    if (from === 3 && message.kind === 'notification') announced.push(message.config!);
    return true;
  });
  sim.disk(3).resume();
  await sim.settled();
  await bring(sim, 2, 4, 5);
  await finale(sim);
  expect(new Set(announced.map((text) => text.includes('server.1=')))).toEqual(new Set([true]));
  expect(membersAt(sim, 3)).toEqual([1, 2, 3]);
});
