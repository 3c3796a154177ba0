import { expect, test } from 'vitest';
import { epochOf } from '../../../src/base/model/zxid.ts';
import { finale } from '../../../src/testing/explore/finale.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { create, isPacket, stage } from './kit.ts';

/* Nodes that change the members themselves: `node.reconfigure` and `node.leave`. */

async function begin(seed: number, servers: number): Promise<{ sim: Simulator; leader: number; follower: number }> {
  const { sim } = stage({ seed, servers, ensemble: { reconfigEnabled: true } });
  await sim.start();
  const leader = sim.leader as number;
  return { sim, leader, follower: leader === 1 ? 2 : 1 };
}

const members = (sim: Simulator, id: number): number[] => sim.node(id).members.servers.map((server) => server.id);

test('a leaving leader is replaced immediately, and the last participant stays', async () => {
  const { sim, leader, follower } = await begin(1, 2);
  const session = await sim.openSession(follower, { timeout: 30_000 });
  const since = sim.now;
  await sim.run(sim.node(leader).leave());
  expect([sim.isUp(leader), sim.leader]).toEqual([false, follower]);
  await session.ready();
  await create(session, '/after');
  // No timeout was waited for.
  expect(sim.now - since).toBeLessThan(sim.tickTime / 10);
  expect(members(sim, follower)).toEqual([follower]);
  const refused = sim.node(follower).leave();
  await expect(sim.run(refused)).rejects.toMatchObject({ code: 'BAD_ARGUMENTS', outcome: 'not-done' });
  await create(session, '/still');
  sim.restart(leader);
  await finale(sim);
});

test.each([
  ['has reached the others is not repeated', 'COMMITANDACTIVATE', 1],
  ['has reached no other server is retried', 'PROPOSAL', 2],
] as const)('the leader dies before the answer: a change that %s', async (_name, held, epoch) => {
  const { sim, leader, follower } = await begin(2, 5);
  const removed = [1, 2, 3, 4, 5].find((id) => id !== leader && id !== follower) as number;
  const hasAsked = (): boolean => sim.treeOf(follower).sessions.size > 0;
  sim.filterSends((from, _to, message) => from !== leader || !isPacket(message, held) || !hasAsked());
  const changing = sim.node(follower).reconfigure({ remove: [removed] });
  const isMade = (): boolean => hasAsked() && sim.durable.of(leader).gt(sim.treeOf(follower).lastZxid);
  await sim.until(() => (held === 'PROPOSAL' ? isMade() : members(sim, leader).length === 4));
  sim.crash(leader);
  sim.filterSends(null);
  const { servers, version } = await sim.run(changing);
  expect(servers.map(({ id }) => id)).toEqual([1, 2, 3, 4, 5].filter((id) => id !== removed));
  expect(epochOf(version)).toBe(epoch);
  sim.restart(leader);
  await finale(sim);
  expect(members(sim, leader)).toEqual(members(sim, follower));
});
