import { expect, test } from 'vitest';
import type { Session, ZabError } from '../../../src/index.ts';
import { finale } from '../../../src/testing/explore/finale.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { bringLedBy3, create, isPacket, names, stage } from './kit.ts';

/*
 * Changes of the members, and what can come between the proposal and the end. Server 5 leads 1, 2 and 5; servers 3 and
 * 4 follow without a vote.
 */

async function begin(seed: number): Promise<{ sim: Simulator; session: Session }> {
  const { sim } = stage({ seed, servers: 5, ensemble: { tickTime: 500, reconfigEnabled: true, skipAcl: true } });
  await sim.start();
  expect(sim.leader).toBe(5);
  const session = await sim.openSession(5, { timeout: 60_000 });
  await session.reconfigure({ remove: [3, 4] });
  await create(session, '/before');
  await sim.settled();
  return { sim, session };
}

const specs = (sim: Simulator, ...ids: number[]) => sim.specs.filter(({ id }) => ids.includes(id));

/** The participants as each server knows them. */
const known = (sim: Simulator, ids = sim.servers): string[] =>
  ids.map((id) => {
    const text = sim.treeOf(id).getData('/zookeeper/config')!.text();
    return [...text.matchAll(/^server\.(\d)=/gm)].map((match) => match[1]).join('');
  });

const all = (members: string, n = 5): string[] => Array.from({ length: n }, () => members);

const codeOf = (error: unknown): string => (error as ZabError).code;

test('a non-voter counts from the reconfiguration on, and a removed server continues without a vote', async () => {
  const { sim, session } = await begin(1);
  const { epoch } = sim.node(5);
  const { version, servers } = await session.reconfigure({ add: specs(sim, 3), remove: [1] });
  expect(servers.map(({ id }) => id)).toEqual([2, 3, 5]);
  expect(version).toEqual(sim.treeOf(5).getData('/zookeeper/config')!.stat.mzxid);
  // 3 and 5 are a quorum of the new voters, 1, 4 and 5 are not.
  sim.crash(2);
  await create(session, '/with-3');
  sim.crash(3);
  const lost = session.create('/without');
  await expect(lost).rejects.toMatchObject({ code: 'CONNECTION_LOSS' });
  for (const id of [2, 3]) sim.restart(id);
  await sim.settled();
  expect(sim.node(5).epoch).toBeGreaterThan(epoch);
  await finale(sim);
  expect(known(sim)).toEqual(all('235'));
});

test('a leaving leader hands over immediately, without an election', async () => {
  const { sim, session } = await begin(2);
  const other = await sim.openSession(4, { timeout: 60_000 });
  const { epoch } = sim.node(5);
  const since = sim.now;
  const { servers } = await session.reconfigure({ servers: specs(sim, 1, 3) });
  expect(servers.map(({ id }) => id)).toEqual([1, 3]);
  await sim.until(() => sim.leader !== undefined && sim.leader !== 5);
  expect([1, 3]).toContain(sim.leader);
  expect(sim.node(sim.leader!).epoch).toBe(epoch + 1);
  await other.ready();
  await create(other, '/after');
  // No timeout was waited for: the shortest is a tick.
  expect(sim.now - since).toBeLessThan(sim.tickTime);
  await session.ready();
  await create(session, '/still');
  await finale(sim);
  expect([known(sim), names(sim, 5)]).toEqual([all('13'), ['after', 'before', 'still']]);
});

test.each([
  ['nobody else has the change', [], '125'],
  ['one new voter has it', [3], '125'],
  ['one old voter has it', [1], '125 or 345'],
  ['a quorum of both has it', [1, 3, 4], '345'],
])('the leader dies while %s', async (_name, have, after) => {
  const { sim, session } = await begin(3);
  sim.filterSends((from, to, message) => from !== 5 || !isPacket(message, 'PROPOSAL') || have.includes(to));
  const { lastZxid } = sim.treeOf(5);
  session.reconfigure({ servers: specs(sim, 3, 4, 5) }).catch(() => {});
  await sim.until(() => [5, ...have].every((id) => sim.durable.of(id).gt(lastZxid)));
  sim.crash(5);
  sim.filterSends(null);
  // The rest is a quorum of the old and of the new voters.
  await sim.settled();
  const next = await sim.openSession(2);
  await create(next, '/next');
  expect(after).toContain(known(sim, [2])[0]);
  sim.restart(5);
  await sim.settled();
  await finale(sim);
  const [members] = known(sim);
  expect(after).toContain(members);
  expect(known(sim)).toEqual(all(members));
  expect(names(sim, 5)).toEqual(['before', 'next']);
});

test('a partition between the old and the new voters stops both, and the change is completed when it ends', async () => {
  const { sim, session } = await begin(4);
  const { lastZxid } = sim.treeOf(5);
  session.reconfigure({ servers: specs(sim, 3, 4) }).catch(() => {});
  await sim.until(() => [1, 2, 3, 4, 5].every((id) => sim.durable.of(id).gt(lastZxid)));
  sim.partition([1, 2, 5], [3, 4]);
  await sim.until(() => sim.leader === undefined || sim.treeOf(5).lastZxid.gt(lastZxid));
  if (sim.leader === undefined) {
    await sim.advance(20 * sim.tickTime);
    expect(sim.leader).toBeUndefined();
  }
  sim.heal();
  await sim.settled();
  await finale(sim);
  expect(known(sim)).toEqual(all('34'));
});

test('of two concurrent reconfigurations one wins, and the other detects that', async () => {
  const { sim } = await begin(5);
  const sessions = await Promise.all([1, 2].map((id) => sim.openSession(id)));
  const { version } = await sessions[0].getConfig();
  const changes = [3, 4].map((id, k) =>
    sessions[k].reconfigure({ add: specs(sim, id) }, { version }).then(() => 'done', codeOf),
  );
  const outcomes = await sim.run(Promise.all(changes));
  expect(outcomes.filter((outcome) => outcome === 'done')).toHaveLength(1);
  expect(['RECONFIG_IN_PROGRESS', 'BAD_VERSION']).toContain(outcomes.find((outcome) => outcome !== 'done'));
  await finale(sim);
  expect(known(sim)[0]).toMatch(/^12[34]5$/);
});

test('a voter that goes silent during the promotion of an observer delays writes only for leaderTimeout', async () => {
  const { sim } = stage({ seed: 1, observers: 1, ensemble: { reconfigEnabled: true, leaderTimeout: 1000 } });
  await bringLedBy3(sim);
  await sim.start();
  sim.crash(1, { power: true });
  // Of the new voters only server 3 can acknowledge the change, until an election tells server 4 of it.
  const promoted = { ...sim.specs[3], role: 'participant' as const };
  sim
    .node(3)
    .reconfigure({ remove: [2], add: [promoted] })
    .catch(() => {});
  await sim.until(() => sim.node(4).role === 'following' || sim.leader === 4, 3000);
  await create(await sim.openSession(4), '/during');
  sim.restart(1);
  await finale(sim);
});
