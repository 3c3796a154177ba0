import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Acl, CREATOR_ALL_ACL, digestId, OPEN_ACL, Perms } from 'zab-ensemble';
import { amongZnodes, BOTH, type Case, NODE, REPLICAS, SESSIONS, timed } from './case.ts';
import { Arrivals, all, document, fill, inBatches, NOT_ASCII, nothing, range, untilChildren } from './shapes.ts';
import type { Stage } from './stage.ts';

/* The calls of a session, and the reads of a node's tree. */

const writesTo = (path: string, count: number) =>
  range(count).map((i) => ({ type: 'setData' as const, path: `${path}/key-${i}`, data: 'x' }));

const WRITES: Case[] = [
  amongZnodes('setData, n in flight, each', SESSIONS, 100, (stage, n) =>
    stage.repeat(n, () => all(n, (i) => stage.session.setData(`${stage.path}/key-${i}`, 'x'))),
  ),
  timed('set and getData of n KB, per KB', SESSIONS, 90, (stage, n) => {
    const [{ session, path }, data] = [stage, 'x'.repeat(1000 * n)];
    return stage.repeat(n, () => session.set(path, data).then(() => session.getData(path)));
  }),
  timed('set, n at once in new parents, each', SESSIONS, 50, (stage, n) =>
    stage.repeat(n, (turn) => all(n, (i) => stage.session.set(`${stage.path}/${turn}/${i}/leaf`, 'x'))),
  ),
  timed('createPath and deleteTree of n levels, each', BOTH, 24, (stage, n) => {
    const { session, path } = stage;
    return stage.repeat(n, () => session.createPath(path + '/level'.repeat(n)).then(() => session.deleteTree(path)));
  }),
  timed('set, a path of n levels', BOTH, 5, (stage, n) => {
    const parent = stage.path + '/level'.repeat(n);
    return stage.repeat(32, () => all(32, (i) => stage.session.set(`${parent}/${i}`, 'x')));
  }),
  timed('set, a name of n characters, not ASCII', BOTH, 100, (stage, n) => {
    const name = ''.padEnd(n, 'é商');
    return stage.repeat(32, () => all(32, (i) => stage.session.set(`${stage.path}/${name}${i}`, NOT_ASCII)));
  }),
  amongZnodes('setData, a burst of n after an idle second, each', ['node', 'thread'], 300, async (stage, n) => {
    await sleep(1100);
    return stage.once(n, () => all(n, (i) => stage.session.setData(`${stage.path}/key-${i}`, 'x')));
  }),
  amongZnodes('sequential create beside n', SESSIONS, 1000, (stage) =>
    stage.repeat(32, () =>
      all(32, () => stage.session.create(`${stage.path}/job-`, '', { mode: 'persistentSequential' })),
    ),
  ),
  amongZnodes('multi of n writes, each', SESSIONS, 100, (stage, n) =>
    stage.repeat(n, () => stage.session.multi(writesTo(stage.path, n))),
  ),
  timed('multi of n writes that is refused, each', BOTH, 100, (stage, n) =>
    stage.repeat(n, () => assert.rejects(stage.session.multi(writesTo(stage.path, n)), { code: 'NO_NODE' })),
  ),
  amongZnodes('deleteTree of n, each', SESSIONS, 1000, (stage, n) =>
    stage.once(n, () => stage.session.deleteTree(stage.path)),
  ),
  timed('n znodes with ttl come and expire, each', NODE, 50, async (stage, n) => {
    await fill(stage, 0);
    return stage.once(n, async () => {
      await all(n, (i) => stage.session.create(`${stage.path}/${i}`, '', { mode: 'persistentTtl', ttl: 1 }));
      await untilChildren(stage, stage.path, 0);
    });
  }),
  timed('setData beside n containers and znodes with ttl', NODE, 1000, async (stage, n) => {
    const { session, path } = stage;
    const modes = [{ mode: 'container' }, { mode: 'persistentTtl', ttl: 3_600_000 }] as const;
    await fill(stage, 0);
    await inBatches(n, (i) => session.create(`${path}/${i}`, '', modes[i % 2]));
    return stage.repeat(1, () => session.setData(`${path}/1`, 'x'));
  }),
  timed('set under one of n quotas', BOTH, 50, async (stage, n) => {
    const { session, path } = stage;
    await fill(stage, n);
    await all(n, async (i) => {
      const quota = `/zookeeper/quota${path}/key-${i}`;
      await session.set(`${quota}/zookeeper_limits`, 'count=-1,bytes=-1=;byteHardLimit=100000;countHardLimit=100');
      await session.create(`${quota}/zookeeper_stats`, 'count=0,bytes=0');
    });
    return stage.repeat(32, () => all(32, (i) => session.set(`${path}/key-0/${i}`, 'x')));
  }),
];

const READS: Case[] = [
  amongZnodes('getData, n in flight, each', SESSIONS, 100, (stage, n) =>
    stage.repeat(n, () => all(n, (i) => stage.session.getData(`${stage.path}/key-${i}`))),
  ),
  amongZnodes('multiRead of n, each', BOTH, 100, (stage, n) =>
    stage.repeat(n, () =>
      stage.session.multiRead(range(n).map((i) => ({ type: 'getData', path: `${stage.path}/key-${i}` }))),
    ),
  ),
  amongZnodes('getChildren of n after a create, each', SESSIONS, 1000, (stage, n) => {
    const { session, path } = stage;
    return stage.repeat(n, (turn) => session.create(`${path}/new-${turn}`).then(() => session.getChildren(path)));
  }),
  timed('getChildren on each event of a burst of n, per name', SESSIONS, 300, async (stage, n) => {
    const [{ session, path, signal }, lists] = [stage, new Arrivals()];
    await fill(stage, 0);
    session.watch(path, () => void session.getChildren(path).then(lists.arrive, nothing), { signal });
    await session.sync();
    return stage.once(n * n, () => lists.after(n, () => all(n, (i) => session.create(`${path}/${i}`))));
  }),
  amongZnodes('tree.getData among n', REPLICAS, 2000, (stage, n) =>
    stage.read((i) => stage.node.tree.getData(`${stage.path}/key-${(i * 7919) % n}`)?.text()),
  ),
  amongZnodes('tree.walk of n, each', NODE, 2000, (stage, n) =>
    stage.repeat(n, () => [...stage.node.tree.walk(stage.path)]),
  ),
  timed('node.sync, n at once, each', REPLICAS, 100, (stage, n) =>
    stage.repeat(n, () => all(n, () => stage.node.sync())),
  ),
];

const reader = (name: string): Acl => ({ scheme: 'digest', id: digestId(`${name}:secret`), perms: Perms.READ });

const ACLS: Case[] = [
  timed('create with one of n different ACLs, each', BOTH, 500, async (stage, n) => {
    const acls = range(n).map((i) => [...OPEN_ACL, reader(`user-${i}`)]);
    await fill(stage, 0);
    return stage.once(n, () => inBatches(n, (i) => stage.session.create(`${stage.path}/${i}`, '', { acl: acls[i] })));
  }),
  timed('setAcl and getAcl of n entries, each', SESSIONS, 20, async (stage, n) => {
    const [{ session, path }, acl] = [stage, [...range(n).map((i) => reader(`user-${i}`)), ...OPEN_ACL]];
    await fill(stage, 0);
    return stage.repeat(n, () => session.setAcl(path, acl).then(() => session.getAcl(path)));
  }),
  timed('set and getData with n identities', BOTH, 5, async (stage, n) => {
    const [session] = await stage.sessions(1, { defaultAcl: CREATOR_ALL_ACL });
    await all(n, (i) => session.addAuth('digest', `user-${i}:secret`));
    const path = (i: number): string => `${stage.path}/${i}`;
    return stage.repeat(32, () => all(32, (i) => session.set(path(i), 'x').then(() => session.getData(path(i)))));
  }),
];

async function ephemerals(stage: Stage, count: number): Promise<Stage['session']> {
  const [session] = await stage.sessions(1);
  await fill(stage, 0);
  await inBatches(count, (i) => session.create(`${stage.path}/${i}`, '', { mode: 'ephemeral' }));
  return session;
}

const LIFETIMES: Case[] = [
  timed('session opens and closes beside n others', SESSIONS, 30, async (stage, n) => {
    await stage.sessions(n);
    return stage.repeat(1, async () => (await stage.server.openSession()).close());
  }),
  timed('setData by n sessions at once, each', SESSIONS, 30, async (stage, n) => {
    const sessions = await stage.sessions(n);
    await fill(stage, 0);
    return stage.repeat(n, () => all(n, (i) => sessions[i].setData(stage.path, 'x')));
  }),
  timed('session with n ephemerals closes, each', SESSIONS, 1000, async (stage, n) => {
    const session = await ephemerals(stage, n);
    return stage.once(n, () => session.close());
  }),
  timed('session with n ephemerals is resumed', BOTH, 500, async (stage, n) => {
    let session = await ephemerals(stage, n);
    const resume = { id: session.id, password: session.password };
    const time = await stage.repeat(1, async () => {
      await session.detach();
      session = await stage.server.openSession({ resume });
    });
    stage.own(session);
    return time;
  }),
  timed('setData, n with a timeout and a signal, each', BOTH, 300, async (stage, n) => {
    const { session, path, signal } = stage;
    await fill(stage, 0);
    return stage.repeat(n, () => all(n, () => session.setData(path, 'x', { timeout: 60_000, signal })));
  }),
];

const PROCEDURES: Case[] = [
  timed('procedure, n calls at once, each', SESSIONS, 100, (stage, n) =>
    stage.repeat(n, () => all(n, () => stage.session.call('add', stage.path))),
  ),
  timed('procedure, n refusals at once, each', BOTH, 100, (stage, n) =>
    stage.repeat(n, () => all(n, () => assert.rejects(stage.session.call('refuse'), { reason: 'SOLD_OUT' }))),
  ),
  timed('procedure with n writes, each', NODE, 50, (stage, count) =>
    stage.repeat(count, () => stage.session.call('write', { path: stage.path, count })),
  ),
  amongZnodes('procedure walks n znodes, each', NODE, 200, (stage, n) =>
    stage.repeat(n, () => stage.session.call('count', stage.path)),
  ),
  timed('procedure takes and returns n KB, per KB', BOTH, 20, (stage, n) => {
    const value = document(n);
    return stage.repeat(n, () => stage.session.call('echo', value));
  }),
];

export const ZNODES: readonly Case[] = [...WRITES, ...READS, ...ACLS, ...LIFETIMES, ...PROCEDURES];
