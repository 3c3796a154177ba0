import { afterEach, expect, test } from 'vitest';
import type { EnsembleNode, ServerSpec } from '../../../src/index.ts';
import { eventually, within } from '../../support/waiting.ts';
import { failureOf } from './client.ts';
import { DiskRig } from './disk-rig.ts';

/* Nodes change the members of their ensemble, on real sockets and disks. */

let rig: DiskRig;
afterEach(() => rig.close());

const ids = (node: EnsembleNode): number[] => node.members.servers.map(({ id }) => id);

/** Addresses for `count` servers, of which the first `members` are an ensemble. */
async function begin(count: number, members: number): Promise<readonly ServerSpec[]> {
  rig = await DiskRig.create({ voters: count, tickTime: 100, reconfigEnabled: true });
  const servers = rig.servers.slice(0, members);
  await within('the members serve', Promise.all(servers.map(({ id }) => rig.start(id, { servers }))));
  return servers;
}

/** Starts a server that is not a member: it knows the members, and observes until it receives the configuration. */
const follow = (id: number, members: readonly ServerSpec[]): Promise<void> =>
  rig.start(id, { servers: [...members, { ...rig.servers[id - 1], role: 'observer' }] });

test('an ensemble of one grows to three under load, and shrinks to another one', async () => {
  const first = await begin(3, 1);
  const writer = rig.writer(1);
  await within('both follow', Promise.all([2, 3].map((id) => follow(id, first))));
  expect(ids(rig.node(2))).toEqual([1]);
  const { servers, version } = await within('both are added', rig.node(3).reconfigure({ add: rig.servers.slice(1) }));
  expect(servers.map(({ id }) => id)).toEqual([1, 2, 3]);
  expect(rig.node(3).members.version).toEqual(version);
  await eventually('all know', () => [1, 2, 3].every((id) => ids(rig.node(id)).length === 3));
  await rig.progress([writer]);

  const others = [2, 3].map((id) => rig.writer(id));
  await rig.progress(others);
  const leader = rig.leader() as EnsembleNode;
  rig.nodes.delete(leader.id);
  await within('the leader leaves', leader.leave());
  expect(leader.role).toBe('stopped');
  const { leader: next, others: rest } = await rig.roles();
  expect([ids(next), ids(rest[0])]).toEqual(
    Array.from({ length: 2 }, () => [1, 2, 3].filter((id) => id !== leader.id)),
  );
  await rig.progress([writer, ...others]);
  rig.nodes.delete(rest[0].id);
  await within('a follower leaves', rest[0].leave());
  expect(ids(next)).toEqual([next.id]);
  await rig.verify([writer, ...others]);
  expect(await failureOf(next.leave())).toEqual({ code: 'BAD_ARGUMENTS', outcome: 'not-done' });
  expect(next.serving).toBe(true);
});

test('concurrent changes through all servers are all applied', async () => {
  const members = await begin(5, 2);
  await within('three follow', Promise.all([3, 4, 5].map((id) => follow(id, members))));
  const changes = [3, 4, 5].map((id) => rig.node(id).reconfigure({ add: [rig.servers[id - 1]] }));
  await within('all are added', Promise.all(changes));
  await eventually('all know', () => [1, 2, 3, 4, 5].every((id) => ids(rig.node(id)).length === 5));
  const { version } = rig.node(1).members;
  await within('one leaves', rig.node(1).reconfigure({ remove: [5] }, { version }));
  expect(await failureOf(rig.node(2).reconfigure({ remove: [4] }, { version }))).toEqual({
    code: 'BAD_VERSION',
    outcome: 'not-done',
  });
  expect(await failureOf(rig.node(2).reconfigure({ add: [{ ...rig.servers[4], id: 6, host: '' }] }))).toMatchObject({
    code: 'BAD_ARGUMENTS',
  });
  const missing = { ...rig.servers[4], id: 7, host: '127.0.0.2' };
  expect(await failureOf(rig.node(2).reconfigure({ servers: [rig.servers[0], missing] }))).toMatchObject({
    code: 'NEW_CONFIG_NO_QUORUM',
  });
});

test('without reconfigEnabled nothing changes', async () => {
  rig = await DiskRig.create({ voters: 1, tickTime: 100 });
  await rig.startAll();
  expect(ids(rig.node(1))).toEqual([1]);
  expect(await failureOf(rig.node(1).reconfigure({ remove: [2] }))).toEqual({
    code: 'RECONFIG_DISABLED',
    outcome: 'not-done',
  });
});

test('a sole surviving server continues with a newer configuration of its own', async () => {
  rig = await DiskRig.create({ voters: 3, tickTime: 100, reconfigEnabled: true });
  await rig.startAll();
  const session = await rig.node(1).openSession();
  await session.create('/kept');
  const { version } = await rig
    .node(1)
    .reconfigure({ add: [{ ...rig.servers[2], client: { host: '0.0.0.0', port: 2181 } }] });
  await rig.converge();
  await rig.stopAll();
  const servers = rig.servers.slice(0, 1);
  await within('it serves alone', rig.start(1, { servers, configVersion: version.add(1000) }));
  expect([ids(rig.node(1)), rig.node(1).tree.exists('/kept') !== undefined]).toEqual([[1], true]);
  for (const id of [2, 3]) await rig.wipe(id);
  await within('another one follows', follow(2, servers));
  await within('it is added', rig.node(1).reconfigure({ add: [rig.servers[1]] }));
  expect(ids(rig.node(1))).toEqual([1, 2]);
  await rig.stopAll();
  await within('a restart needs no version', Promise.all([1, 2].map((id) => rig.start(id))));
  expect(ids(rig.node(2))).toEqual([1, 2]);
});
