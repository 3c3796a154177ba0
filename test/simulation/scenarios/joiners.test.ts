import type Long from 'long';
import { expect, test } from 'vitest';
import { Op } from '../../../src/base/model/codes.ts';
import { decodeTxn } from '../../../src/io/wire/txn.ts';
import { finale } from '../../../src/testing/explore/finale.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { bring, create, isPacket, level, linesOf, names, stage } from './kit.ts';

/* Servers that come to a running ensemble, that leave it, and that start again afterwards. */

const ensemble = { reconfigEnabled: true, skipAcl: true, standaloneEnabled: false };

/** Ids of the members that a server knows. */
const membersAt = (sim: Simulator, id: number): string =>
  [...(sim.treeOf(id).getData('/zookeeper/config')?.text() ?? '').matchAll(/^server\.(\d+)=/gm)]
    .map((match) => match[1])
    .join('');

test('a server joins, follows without a vote, and gets one without losing its connection', async () => {
  const { sim, seen } = stage({ seed: 1, ensemble });
  await bring(sim, 1, 2, 3);
  const session = await sim.openSession(1);
  await create(session, '/before');
  const joiner = sim.addServer({ id: 4 });
  await sim.until(() => sim.isUp(4) && sim.node(4).serving);
  expect([sim.node(4).role, membersAt(sim, 4)]).toEqual(['following', '123']);
  const from = seen.lines.length;
  await session.reconfigure({ add: [joiner] });
  await sim.until(() => [1, 2, 3, 4].every((id) => membersAt(sim, id) === '1234'));
  await create(session, '/after');
  expect(linesOf(seen, /looking/, from)).toEqual([]);
  await finale(sim);
  expect(names(sim, 4)).toEqual(['after', 'before']);
});

test('a removed server restarts from its stored membership, and so does one that dies right after it was added', async () => {
  const { sim } = stage({ seed: 3, ensemble });
  await bring(sim, 1, 2, 3);
  const leader = sim.leader!;
  const [gone, other] = [1, 2, 3].filter((id) => id !== leader);
  const session = await sim.openSession(leader);
  await session.reconfigure({ remove: [gone] });
  await sim.until(() => membersAt(sim, gone).length === 2);
  sim.crash(gone);
  sim.restart(gone);
  await sim.settled();
  expect(sim.node(gone).role).toBe('following');
  const joiner = sim.addServer({ id: 4 });
  await sim.settled();
  await session.reconfigure({ add: [joiner] });
  sim.crash(4);
  sim.crash(other);
  await sim.until(() => sim.leader === undefined);
  // Two of the three members are a quorum.
  sim.restart(4);
  await sim.until(() => sim.leader !== undefined && sim.serves(4, sim.leader));
  sim.restart(other);
  await finale(sim);
});

test('an ensemble that has shrunk to one server restarts without the others', async () => {
  const { sim } = stage({ seed: 4, ensemble });
  await bring(sim, 1, 2, 3);
  const last = sim.leader!;
  const others = [1, 2, 3].filter((id) => id !== last);
  const session = await sim.openSession(last);
  await session.reconfigure({ remove: others });
  await create(session, '/a');
  for (const id of [1, 2, 3]) sim.crash(id, { power: true });
  await bring(sim, last);
  await create(await sim.openSession(last), '/b');
  expect(sim.leader).toBe(last);
  for (const id of others) sim.restart(id);
  await finale(sim);
  expect(names(sim, others[0])).toEqual(['a', 'b']);
});

test('the remaining servers elect a leader although an old voter does not know the new ones', async () => {
  const { sim } = stage({ seed: 5, ensemble });
  await bring(sim, 2, 3);
  await bring(sim, 1);
  const joiners = [4, 5].map((id) => sim.addServer({ id }));
  await sim.settled();
  const session = await sim.openSession(3);
  let change: Long | null = null;
  sim.filterSends((from, to, message) => {
    if (from !== 3 || isPacket(message, 'PING')) return true;
    // No server hears that the change is committed. Server 2 hears nothing of it, and server 1 of nothing behind it.
    if (isPacket(message, 'COMMITANDACTIVATE')) return false;
    if (!('entry' in message)) return true;
    const { header, body } = decodeTxn(message.entry.bytes);
    if (body.type === Op.reconfig) change = header.zxid;
    return change === null || to > 3 || (to === 1 && header.zxid.equals(change));
  });
  await session.reconfigure({ add: joiners });
  await create(session, '/x');
  sim.crash(3);
  sim.filterSends(null);
  await sim.until(() => sim.leader !== undefined && [1, 2, 4, 5].every((id) => sim.serves(id, sim.leader!)));
  expect([1, 2, 4, 5].map((id) => names(sim, id))).toEqual([['x'], ['x'], ['x'], ['x']]);
  expect(membersAt(sim, 2)).toBe('12345');
  sim.restart(3);
  await finale(sim);
});

test('a server whose ports change keeps its connections, and is found at the new ones afterwards', async () => {
  const { sim, seen } = stage({ seed: 6, ensemble });
  await bring(sim, 2, 3);
  await bring(sim, 1);
  const session = await sim.openSession(1);
  const states: string[] = [];
  session.on('state', (state) => states.push(state));
  const from = seen.lines.length;
  const moved = { ...sim.specs.find(({ id }) => id === 2)!, quorumPort: 2900, electionPort: 3900 };
  await session.reconfigure({ add: [moved] });
  await create(session, '/moved');
  expect([linesOf(seen, /looking/, from), states]).toEqual([[], []]);
  // Server 2 leads next, so server 1 has to find both of its ports.
  sim.crash(3);
  await sim.until(() => sim.leader === 2 && sim.serves(1, 2));
  // Its options still name the old ports.
  sim.crash(2);
  sim.restart(2);
  await sim.until(() => sim.leader !== undefined && sim.serves(2, sim.leader));
  sim.restart(3);
  await finale(sim);
});

test.each([1, 4, 6, 7, 8, 9])('the only participant changes its ports and keeps leading, seed %i', async (seed) => {
  const { sim } = stage({ seed, servers: 2, ensemble });
  await sim.start();
  const session = await sim.openSession(1);
  const [only] = sim.specs;
  await session.reconfigure({ servers: [only] });
  await session.ready();
  const moved = { ...only, quorumPort: 2900, electionPort: 3900 };
  await session.reconfigure({ add: [moved] });
  await create(session, '/moved');
  expect([sim.leader, sim.node(1).members.servers]).toEqual([1, [expect.objectContaining(moved)]]);
  // Server 2 follows without a vote, and has to find it again.
  await level(sim, 1, 2);
  // It stores the members after it has applied the change, and knows nobody else to ask.
  await sim.until(() => new TextDecoder().decode(sim.disk(2).get('/data/zab-ensemble.config')).includes(':2900:'));
  sim.crash(2);
  sim.restart(2);
  await finale(sim);
  expect(names(sim, 2)).toEqual(['moved']);
});

// The limit that the wait in the test above avoids (docs/zookeeper/membership.md).
test('a removed server that was down while every member moved cannot find the ensemble unaided', async () => {
  const { sim } = stage({ seed: 1, servers: 2, ensemble });
  await sim.start();
  const [only] = sim.specs;
  await sim.run(sim.node(1).reconfigure({ servers: [only] }));
  await level(sim, 1, 2);
  sim.crash(2);
  const members = await sim.run(sim.node(1).reconfigure({ add: [{ ...only, quorumPort: 2900, electionPort: 3900 }] }));
  sim.restart(2);
  await sim.advance(120_000);
  expect([sim.node(1).role, sim.node(2).role]).toEqual(['leading', 'looking']);
  sim.crash(2);
  sim.guide(2, members);
  sim.restart(2);
  await finale(sim);
  expect(sim.node(2).role).toBe('following');
});

test('a server that has missed a change finds the ensemble through one that had moved and was removed', async () => {
  const { sim } = stage({ seed: 10, ensemble });
  await bring(sim, 1, 2, 3);
  const [one, two] = sim.specs;
  const moved = { ...two, quorumPort: 2900, electionPort: 3900 };
  await sim.run(sim.node(1).reconfigure({ servers: [one, moved] }));
  await sim.run(sim.node(1).reconfigure({ remove: [1] }));
  await sim.settled();
  sim.crash(3);
  await sim.run(sim.node(2).reconfigure({ servers: [one] }));
  // Server 3 knows no other server than 2, where it was last.
  sim.restart(3);
  await finale(sim);
  expect([1, 2, 3].map((id) => membersAt(sim, id))).toEqual(['1', '1', '1']);
});

test('with the basic election, too, the remaining servers find each other after a change', async () => {
  const { sim } = stage({ seed: 9, ensemble: { ...ensemble, election: 'basic' } });
  await bring(sim, 1, 2, 3);
  const old = sim.leader!;
  const joiners = [4, 5].map((id) => sim.addServer({ id }));
  await sim.settled();
  const session = await sim.openSession(old);
  const behind = old === 1 ? 2 : 1;
  sim.crash(behind);
  await session.reconfigure({ servers: [...joiners, ...sim.specs.filter(({ id }) => id <= 3 && id !== old)] });
  await sim.until(() =>
    [4, 5].every((id) => sim.leader !== undefined && sim.leader !== old && sim.serves(id, sim.leader)),
  );
  // It knows only the members of before, and none of those comes back.
  for (const id of sim.servers) sim.crash(id);
  await bring(sim, behind, 4, 5);
  await create(await sim.openSession(behind), '/after');
  await sim.start();
  await finale(sim);
  expect(names(sim, old)).toEqual(['after']);
});

test('a change that a leader without a quorum could not make leaves no session behind', async () => {
  const { sim } = stage({ seed: 7, ensemble });
  await bring(sim, 1, 2, 3);
  const leader = sim.leader!;
  const others = [1, 2, 3].filter((id) => id !== leader);
  const limit = new AbortController();
  const change = sim.node(leader).reconfigure({ remove: [others[0]] }, { signal: limit.signal });
  change.catch(() => {});
  await sim.until(() => sim.treeOf(leader).sessions.size === 1);
  sim.partition([leader], others);
  await sim.until(() => sim.node(leader).role === 'looking');
  limit.abort();
  await expect(change).rejects.toThrow();
  sim.heal();
  await sim.settled();
  await sim.until(() => [1, 2, 3].every((id) => sim.treeOf(id).sessions.size === 0));
});
