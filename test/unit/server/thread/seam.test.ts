import { isDeepStrictEqual } from 'node:util';
import Long from 'long';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { assembleApplication } from '../../../../src/assembly/assemble.ts';
import { Op } from '../../../../src/base/model/codes.ts';
import type { Octets } from '../../../../src/base/util/bytes.ts';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import type { WatchEvent } from '../../../../src/index.ts';
import { metricsWriter } from '../../../../src/operations/admin/metrics-text.ts';
import type { LocalNode } from '../../../../src/server/node/ensemble-node.ts';
import { resolveOptions } from '../../../../src/server/options/resolve.ts';
import { ReplicaHost } from '../../../../src/server/thread/replica-host.ts';
import { openThread } from '../../../../src/testing/threads.ts';
import { OPEN_ACL } from '../../../../src/tree/acl.ts';
import { CONFIG_PATH } from '../../../../src/tree/paths.ts';
import { ZnodeTree } from '../../../../src/tree/tree.ts';
import { eventually } from '../../../support/waiting.ts';
import { contents } from '../../../system/ensemble/client.ts';
import { FakeReplica, failure, isSettled, nodeOptions } from '../node/fake-replica.ts';

/** An application and its replica as in two threads, of which that of the application can be blocked. */
class Threads {
  readonly node: LocalNode;
  isBlocked = false;
  #replica: FakeReplica | undefined;
  readonly #waiting: (() => void)[] = [];

  constructor(maxUnread?: number, maxRequestBytes?: number) {
    const options = { ...nodeOptions(), maxRequestBytes };
    const { clock } = options;
    const arrive = (deliver: () => void): void => {
      if (this.isBlocked) this.#waiting.push(deliver);
      else deliver();
    };
    const engine = (hooks) => (this.#replica = new FakeReplica(hooks, maxRequestBytes));
    const open = () =>
      openThread(
        (deliver, to) => clock.defer(to === 'replica' ? deliver : () => arrive(deliver)),
        (link) => new ReplicaHost(resolveOptions(options), { link, engine, maxUnread, writeMetrics: metricsWriter() }),
      );
    this.node = assembleApplication(resolveOptions(options), { open }).node;
  }

  get replica(): FakeReplica {
    return this.#replica!;
  }

  free(): void {
    this.isBlocked = false;
    while (this.#waiting.length > 0) this.readOne();
  }

  /** Messages that have reached the blocked application. */
  get unread(): number {
    return this.#waiting.length;
  }

  /** The application gets one message and is blocked again. */
  readOne(): void {
    this.#waiting.shift()!();
  }

  /** Whether the two trees are equal. */
  isLevel(): boolean {
    return isDeepStrictEqual(contents(this.node), contents(this.replica as never));
  }
}

let threads: Threads;
afterEach(async () => {
  threads.free();
  await threads.node.stop();
});

async function started(maxUnread?: number, maxRequestBytes?: number): Promise<Threads> {
  threads = new Threads(maxUnread, maxRequestBytes);
  await threads.node.start();
  return threads;
}

const create = (path: string, data = '') =>
  ({ op: Op.create, path, data: data as Octets, acl: OPEN_ACL, flags: 0, ttl: 0 }) as const;

const isKept = ({ replica }: Threads, id: Long): boolean =>
  replica.hooks.liveSessions().some(({ sessionId }) => sessionId.equals(id));

test('the application’s tree begins with a snapshot and follows the replica’s', async () => {
  const { node, replica } = await started();
  expect(threads.isLevel()).toBe(true);
  const session = await node.openSession();
  await session.create('/mine', 'x');
  replica.elsewhere(create('/theirs', 'ÿ'));
  await node.tree.reached(replica.tree.lastZxid);
  expect(node.tree.getChildren('/')).toEqual(expect.arrayContaining(['mine', 'theirs']));
  expect(threads.isLevel()).toBe(true);
});

test('a large tree is transferred in slices, with concurrent changes', async () => {
  threads = new Threads();
  const { node } = threads;
  const starting = node.start();
  await eventually('the replica is there', () => threads.replica !== undefined);
  const { replica } = threads;
  for (let i = 0; i < 5000; i++) replica.elsewhere(create(`/${i}`, 'x'.repeat(500)));
  // The first slices are in flight when these follow.
  await eventually('the snapshot has begun', () => replica.serving);
  for (let i = 0; i < 10; i++) {
    replica.elsewhere({ op: Op.delete, path: `/${i}`, version: -1 });
    replica.elsewhere(create(`/new${i}`));
  }
  expect(node.serving).toBe(false);
  await starting;
  await node.tree.reached(replica.tree.lastZxid);
  expect(node.tree.nodeCount).toBe(replica.tree.nodeCount);
  expect(threads.isLevel()).toBe(true);
});

test('a blocked application keeps its sessions, and receives everything in order', async () => {
  const { node, replica } = await started();
  const session = await node.openSession();
  const seen: string[] = [];
  node.watch('/', ({ type, path }) => void seen.push(`${type} ${path}`), { recursive: true });
  threads.isBlocked = true;
  const late = node.openSession();
  const created = session.create('/mine');
  await eventually(
    'both have reached the replica',
    () => replica.tree.sessions.size === 2 && replica.tree.has('/mine'),
  );
  for (const { id } of replica.tree.sessions.values()) expect(isKept(threads, id)).toBe(true);
  replica.elsewhere(create('/theirs'));
  expect(seen).toEqual([]);
  threads.free();
  expect((await created).path).toBe('/mine');
  const opened = await late;
  expect(opened.state).toBe('connected');
  await node.tree.reached(replica.tree.lastZxid);
  expect(seen).toEqual(['created /mine', 'created /theirs']);
  await opened.detach();
  await eventually('the session that was left is not kept alive', () => !isKept(threads, opened.id));
  expect(isKept(threads, session.id)).toBe(true);
});

test('a detached session is not kept alive, even if there is always more to read', async () => {
  const { node, replica } = await started();
  threads.isBlocked = true;
  const opening = node.openSession();
  await eventually('it exists', () => replica.tree.sessions.size === 1);
  const [{ id }] = replica.tree.sessions.values();
  await eventually('the news has reached the application', () => threads.unread > 0);
  replica.elsewhere(create('/more'));
  threads.readOne();
  const session = await opening;
  expect(isKept(threads, id)).toBe(true);
  await session.detach();
  await eventually('it is not kept alive', () => !isKept(threads, id));
});

test('a resumed session is kept alive before the application has read the response', async () => {
  const { node } = await started();
  const session = await node.openSession();
  await session.detach();
  await eventually('it is not kept alive', () => !isKept(threads, session.id));
  threads.isBlocked = true;
  const resumed = node.openSession({ resume: session });
  await eventually('the replica keeps it alive', () => isKept(threads, session.id));
  threads.free();
  expect((await resumed).state).toBe('connected');
});

test('an application that leaves too much unread gets a new tree, and its watches the difference', async () => {
  const { node, replica } = await started(20_000);
  const session = await node.openSession();
  const states: string[] = [];
  session.on('state', (state) => void states.push(state));
  const seen: WatchEvent[] = [];
  node.watch('/', (event) => void seen.push(event), { recursive: true });
  threads.isBlocked = true;
  const lost = failure(session.create('/lost'));
  replica.manual();
  await eventually('the call has reached the replica', () => replica.jobs.length === 1);
  for (let i = 0; i < 200; i++) replica.elsewhere(create(`/${i}`, 'x'.repeat(200)));
  replica.stepAll();
  replica.auto = true;
  threads.free();
  expect(await lost).toEqual({ code: 'CONNECTION_LOSS', outcome: 'unknown', path: '/lost' });
  await session.ready();
  expect(states).toEqual(['suspended', 'connected']);
  expect(threads.isLevel()).toBe(true);
  expect(seen.map(({ type }) => type)).toEqual([...Array.from({ length: 201 }, () => 'created'), 'overflow']);
  expect(new Set(seen.map(({ path }) => path)).size).toBe(202);
});

test('one transaction of the maximum size does not suspend the sessions of the application', async () => {
  const { node, replica } = await started(undefined, 66 << 20);
  const session = await node.openSession();
  const states: string[] = [];
  session.on('state', (state) => void states.push(state));
  replica.elsewhere(create('/large', 'x'.repeat(65 << 20)));
  await node.tree.reached(replica.tree.lastZxid);
  expect(node.tree.exists('/large')?.dataLength).toBe(65 << 20);
  expect(states).toEqual([]);
});

test('the response to an abandoned sync does not resolve the next one', async () => {
  const { node, replica } = await started(20_000);
  replica.manual();
  const lost = failure(node.sync());
  await eventually('the sync has reached the replica', () => replica.jobs.length === 1);
  threads.isBlocked = true;
  for (let i = 0; i < 200; i++) replica.elsewhere(create(`/${i}`, 'x'.repeat(200)));
  threads.free();
  expect((await lost).code).toBe('CONNECTION_LOSS');
  await node.ready();
  const next = node.sync();
  await eventually('the next one has reached it too', () => replica.jobs.length === 2);
  replica.step();
  replica.elsewhere(create('/late'));
  await node.tree.reached(replica.tree.lastZxid);
  expect(await isSettled(next)).toBe(false);
  replica.step();
  await next;
});

test('requests that were sent to a replica which has lost its ensemble are not applied later', async () => {
  const { node, replica } = await started();
  const session = await node.openSession();
  replica.manual();
  const calls = ['/a', '/b'].map((path) => failure(session.create(path)));
  // The application has not heard of it yet.
  replica.serve(false);
  replica.serve(true);
  expect((await Promise.all(calls)).map(({ outcome }) => outcome)).toEqual(['unknown', 'unknown']);
  replica.auto = true;
  replica.stepAll();
  await session.ready();
  await session.create('/c');
  expect(replica.tree.getChildren('/')).toEqual(expect.not.arrayContaining(['a', 'b']));
});

test('the configuration that the replica writes without a transaction reaches the application too', async () => {
  const { node, replica } = await started();
  const version = Long.fromNumber(0x100000000, true);
  replica.tree.setConfig('server.1=memory:1:2:participant\nversion=100000000' as Octets, version, 0);
  replica.hooks.configChanged(version, replica.servers);
  await eventually('the znode', () => node.tree.getData(CONFIG_PATH)?.text().startsWith('server.1') === true);
  expect(node.members.version.equals(version)).toBe(true);
  expect(threads.isLevel()).toBe(true);
});

test('a tree that is replaced as a whole', async () => {
  const { node, replica } = await started();
  const session = await node.openSession();
  const states: string[] = [];
  session.on('state', (state) => void states.push(state));
  const tree = new ZnodeTree();
  for (const { id, timeout } of replica.tree.sessions.values()) tree.sessions.set(id, { id, timeout });
  tree.lastZxid = replica.tree.lastZxid;
  replica.serve(false);
  replica.replaceTree(tree);
  replica.serve(true);
  await eventually('connected again', () => states.length === 2);
  expect(states).toEqual(['suspended', 'connected']);
  expect(threads.isLevel()).toBe(true);
  await session.create('/after');
  expect(node.tree.exists('/after')).toBeDefined();
});

test('the ids of sessions differ from those that the replica gives to its clients', async () => {
  const { node } = await started();
  const ids = await Promise.all([1, 2, 3].map(async () => (await node.openSession()).id));
  expect(ids.map((id) => id.isOdd())).toEqual([false, false, false]);
});

test('the error that ends the replica ends the node', async () => {
  const { node, replica } = await started();
  const session = await node.openSession();
  replica.manual();
  const call = failure(session.create('/a'));
  await eventually('the call is under way', () => replica.jobs.length === 1);
  const error = Object.assign(new Error('no space left'), { code: 'ENOSPC' });
  replica.hooks.fatal(error);
  await expect(node.closed).rejects.toMatchObject({ message: 'no space left', code: 'ENOSPC' });
  expect(await call).toEqual({ code: 'NODE_STOPPED', outcome: 'unknown', path: '/a' });
  expect(replica.stops).toBe(1);
  expect(() => node.tree.exists('/')).toThrow('NODE_STOPPED: the node stopped because of an error: no space left');
});

test.each([
  [6, 0],
  [12, 1],
])(
  'an application that leaves %d MB unread in a container of 256 MiB loses its tree %d times',
  async (count, losses) => {
    THRESHOLDS.accountBytes = 64 << 20;
    onTestFinished(() => void Object.assign(THRESHOLDS, { accountBytes: Infinity }));
    const { node, replica } = await started();
    let outages = 0;
    node.on('serving', (serving) => (outages += Number(!serving)));
    threads.isBlocked = true;
    for (let i = 0; i < count; i++) replica.elsewhere(create(`/n${i}`, 'x'.repeat(1e6)));
    threads.free();
    await eventually('the whole tree', () => node.serving && threads.isLevel());
    expect(outages).toBe(losses);
  },
);
