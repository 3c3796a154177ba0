import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { digestId, type Session } from 'zab-ensemble';
import { Lock, long, mirrorTree, SharedMap } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { Err } from '../../../../src/base/model/codes.ts';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { internalsOf } from '../../../../src/client/session/internals.ts';
import { FEED_PATH, FeedEvent } from '../../../../src/io/wire/feed.ts';
import type { TimerHandle } from '../../../../src/seams/clock.ts';
import { ClientReads } from '../../../../src/server/client-port/client-reads.ts';
import { withoutFeeds } from '../support/old-server.ts';

const HIDDEN = [{ perms: 31, scheme: 'digest', id: digestId('me:word') }];
const USUAL = { ...THRESHOLDS };
afterEach(() => {
  Object.assign(THRESHOLDS, USUAL);
  vi.restoreAllMocks();
});

/** A server, and a client whose round trip takes 20 ms. */
async function started(options = {}) {
  const sim = createSimulation({ seed: 1, servers: 1 });
  onTestFinished(() => sim.close());
  await sim.start();
  const [node, client, warnings] = [sim.node(1), sim.client('client'), [] as string[]];
  const logger = (level: string, line: string) => void (level === 'warn' && warnings.push(line));
  const session = await client.connect({ logger, ...options });
  const distance = () => {
    sim.network.slow(1, client.id, { latency: { min: 10, max: 10 } });
    sim.network.slow(client.id, 1, { latency: { min: 10, max: 10 } });
  };
  distance();
  /** Writes 200 times a second, until the returned function is called. */
  const steadily = (write: (n: number) => Promise<unknown>, interval = 5): (() => void) => {
    let timer: TimerHandle;
    const next = (n: number): void => {
      void write(n).catch(() => {});
      timer = sim.clock.setTimer(interval, () => next(n + 1));
    };
    next(0);
    return () => sim.clock.clearTimer(timer);
  };
  const hits = await sim.run(SharedMap.open(node, '/hits', { codec: long }));
  /** Each key is new, and is written four times. */
  const load = () => steadily((n) => hits.update(`request/${n >> 2}`, (count = 0) => count + 1));
  const open = (source: Session) => sim.run(SharedMap.open(source, '/hits', { codec: long }));
  return { sim, node, client, session, warnings, distance, steadily, hits, load, open };
}

/** The records that a feed of `path` gets, as text. */
async function recordsOf(sim, session: Session, path: string): Promise<string[]> {
  const names = Object.fromEntries(Object.entries(FeedEvent).map(([name, type]) => [type, name]));
  const transactions: string[] = [];
  const received = (records) => transactions.push(records.map((one) => `${names[one.type]} ${one.path}`).join(', '));
  await sim.run(new Promise((answered) => internalsOf(session).openFeed!(path, { answered, received, delaying() {} })));
  return transactions;
}

it('a map opens under steady load, and then follows it without a read', async () => {
  const { sim, session, warnings, hits, load, open } = await started();
  load();
  await sim.advance(1000);
  const view = await open(session);
  const reads = (['getData', 'getChildren', 'multiRead'] as const).map((name) => vi.spyOn(session, name));
  sim.always('the map keeps up', () => view.isCurrent && hits.size - view.size <= 1);
  await sim.advance(3000);
  expect(view.size).toBeGreaterThan(200);
  expect([reads.flatMap(({ mock }) => mock.calls), warnings]).toEqual([[], []]);
  await sim.run(new Lock(session, '/lock').run(() => {}, { timeout: 500 }));
});

it('a map catches up after a lost connection while the load goes on', async () => {
  const { sim, client, session, distance, hits, load, open } = await started();
  const view = await open(session);
  const stop = load();
  await sim.advance(500);
  sim.network.reset(1, client.id);
  distance();
  await sim.until(() => !view.isCurrent);
  await sim.until(() => view.isCurrent, 3000);
  expect(hits.size - view.size).toBeLessThanOrEqual(1);
  stop();
  await sim.advance(100);
  expect(new Map(view)).toEqual(new Map(hits));
});

it('a feed has the final state of each znode, with the Stat of its parent, and one end for a transaction', async () => {
  const { sim, node, session } = await started();
  await sim.run(node.session.createPath('/r/old'));
  const transactions = await recordsOf(sim, session, '/r');
  await sim.run(
    node.session.multi([
      { type: 'create', path: '/r/new' },
      { type: 'setData', path: '/r/new', data: 'x' },
      { type: 'delete', path: '/r/old' },
      { type: 'create', path: '/beside' },
    ]),
  );
  await sim.run(node.session.setData('/r/new', 'y'));
  await sim.advance(50);
  expect(transactions).toEqual(['written /r/new, deleted /r/old, stat /r', 'written /r/new']);
  expect(session.lastZxid).toEqual(node.tree.lastZxid);
});

it('a feed says nothing of a znode that the session may not read', async () => {
  const { sim, node, session } = await started();
  const owner = await sim.openSession(1);
  await owner.addAuth('digest', 'me:word');
  await sim.run(owner.createPath('/r/replaced'));
  const transactions = await recordsOf(sim, session, '/r');
  await sim.run(owner.create('/r/secret', 'x', { acl: HIDDEN }));
  await sim.run(owner.setData('/r/secret', 'y'));
  await sim.run(owner.delete('/r/secret'));
  const hide = { type: 'create', path: '/r/replaced', data: 'x', acl: HIDDEN } as const;
  await sim.run(owner.multi([{ type: 'delete', path: '/r/replaced' }, hide]));
  await sim.run(owner.create('/r/replaced/open', 'x', { acl: node.tree.getAcl('/r')!.acl }));
  await sim.advance(50);
  expect(transactions).toEqual(['deleted /r/replaced, stat /r', 'written /r/replaced/open, forbidden /r/replaced']);
});

it('a grant waits for the writes of the transaction that has released the lock', async () => {
  const { sim, node, client, session, open } = await started();
  const view = await open(session);
  await sim.run(node.session.createPath('/hits/.map'));
  const hold = await sim.run(new Lock(node.session, '/lock').acquire());
  const [ticket] = node.tree.getChildren('/lock')!.filter((name) => name.includes('lock'));
  const seen = new Lock(session, '/lock').run(() => view.has('late'));
  await sim.advance(500);
  // The event of the lock arrives long before the record.
  sim.network.slowReader(client.id, 1);
  const write = { type: 'create', path: '/hits/late', data: long.encode(1) } as const;
  await sim.run(node.session.multi([{ type: 'delete', path: `/lock/${ticket}` }, write]));
  expect(await sim.run(seen)).toBe(true);
  await sim.run(hold.release());
});

it('mirrors of one session overlap below a chroot, and the last of a path closes its feed', async () => {
  const { sim, node, client } = await started();
  await sim.run(node.session.createPath('/app/a'));
  const session = await client.connect({ chroot: '/app' });
  const mirrors = ['/', '/a', '/a'].map((path) => mirrorTree(session, path));
  await sim.run(Promise.all(mirrors.map((mirror) => mirror.ready())));
  expect(node.metrics().clientWatches).toBe(2);
  await sim.run(mirrors.pop()!.close());
  await sim.run(node.session.create('/app/a/b', 'x'));
  await sim.advance(50);
  for (const mirror of mirrors) {
    expect([mirror.getData('/a/b')?.text(), mirror.exists('/a')]).toEqual(['x', node.tree.exists('/app/a')]);
    await sim.run(mirror.close());
  }
  await sim.advance(50);
  expect(node.metrics().clientWatches).toBe(0);
});

it.each([
  [100_000, 50],
  [800, 0.4],
])('a client skips the states of a value of %d bytes that its connection cannot carry', async (bytes, interval) => {
  const { sim, node, client, session, warnings, steadily, open } = await started();
  await sim.run(node.session.create('/hot', '0'));
  const [mirror] = [mirrorTree(session, '/hot'), await open(session)];
  await sim.run(mirror.ready());
  sim.network.slowReader(client.id, 1000);
  steadily((n) => node.session.setData('/hot', `${n}`.padEnd(bytes)), interval);
  const age = () => node.tree.exists('/hot')!.mtime - mirror.exists('/hot')!.mtime;
  sim.always('the mirror is recent', () => mirror.isCurrent && age() < 600);
  await sim.advance(1500);
  await sim.run(new Lock(session, '/lock').run(() => {}, { timeout: 2000 }));
  expect(warnings).toEqual([]);
});

it('a mirror keeps up if more than a window of deletions is always in flight', async () => {
  THRESHOLDS.portFeedWindow = 100;
  const { sim, node, session, steadily } = await started();
  await sim.run(node.session.create('/churn'));
  const mirror = mirrorTree(session, '/churn');
  await sim.run(mirror.ready());
  steadily((n) => Promise.all([node.session.create(`/churn/${n}`), node.session.delete(`/churn/${n - 1}`)]));
  sim.always('the mirror is recent', () => node.tree.lastZxid.sub(mirror.lastZxid).lessThan(40));
  await sim.advance(1000);
  expect(mirror.nodeCount).toBe(2);
});

it('a mirror shows the transactions of one turn together', async () => {
  const { sim, node, client, session } = await started();
  await sim.run(node.session.create('/hot'));
  const mirror = mirrorTree(session, '/hot');
  await sim.run(mirror.ready());
  const versions: unknown[] = [];
  mirror.on('change', () => versions.push(mirror.exists('/hot')!.version));
  sim.pause(client.id, 100);
  await sim.run(Promise.all([1, 2, 3].map(() => node.session.setData('/hot', ''))));
  await sim.advance(200);
  expect(versions).toEqual([3]);
});

it('a znode that was held back is not sent once the session may no longer read it', async () => {
  THRESHOLDS.portFeedWindow = 0;
  const { sim, node, session } = await started();
  await sim.run(node.session.createPath('/r/a'));
  const transactions = await recordsOf(sim, session, '/r');
  await sim.run(node.session.setData('/r/a', 'public'));
  await sim.run(Promise.all([node.session.setData('/r/a', 'public'), node.session.setAcl('/r/a', HIDDEN)]));
  await sim.advance(100);
  expect(transactions).toEqual(['written /r/a', 'forbidden /r/a']);
});

it('a large value for many clients stays within the memory for output', async () => {
  THRESHOLDS.portTotalBacklog = 500_000;
  const { sim, node, client } = await started();
  const mirrors = await Promise.all(
    Array.from({ length: 20 }, async () => mirrorTree(await client.connect(), '/large')),
  );
  await sim.run(Promise.all(mirrors.map((mirror) => mirror.ready())));
  await sim.run(node.session.create('/large', 'x'.repeat(200_000)));
  expect(node.metrics().clientBytesToSend).toBeLessThan(1_000_000);
  sim.always('the mirrors are current', () => mirrors.every(({ isCurrent }) => isCurrent));
  await sim.until(() => mirrors.every((mirror) => mirror.exists('/large')?.dataLength === 200_000));
});

it('a client that cannot carry the records of many small znodes is cut off, and recovers', async () => {
  const { sim, node, client, session, steadily } = await started();
  THRESHOLDS.portBacklog = 20_000;
  await sim.run(node.session.create('/small'));
  const mirror = mirrorTree(session, '/small');
  await sim.run(mirror.ready());
  sim.network.slowReader(client.id, 10);
  const stop = steadily((n) => node.session.create(`/small/${n}`, ''.padEnd(1000)), 1);
  await sim.until(() => node.metrics().clientConnections === 0, 5000);
  stop();
  sim.heal();
  await sim.run(mirror.reached(node.tree.lastZxid));
  expect(mirror.exists('/small')).toEqual(node.tree.exists('/small'));
});

it('a record over the reply limit stops the mirror that needs it, and no other', async () => {
  const { sim, node, session } = await started({ maxReplyBytes: 1024 });
  const [large, small] = ['/large', '/small'].map((path) => mirrorTree(session, path).on('unreadable', () => {}));
  await sim.run(Promise.all([large.ready(), small.ready()]));
  const data = (path: string) => (path === '/large' ? 'x'.repeat(2000) : 'x');
  await sim.run(node.session.multi(['/large', '/small'].map((path) => ({ type: 'create', path, data: data(path) }))));
  await sim.advance(500);
  expect(() => large.exists('/large')).toThrow(expect.objectContaining({ code: 'MARSHALLING_ERROR' }));
  expect([small.getData('/small')?.text(), session.state]).toEqual(['x', 'connected']);
});

it('a map follows its session between servers with and without feeds', async () => {
  const { sim, node, client, session, hits, open } = await started();
  const { answer } = ClientReads.prototype;
  let hasFeeds = false;
  vi.spyOn(ClientReads.prototype, 'answer').mockImplementation(function (this: ClientReads, ...args) {
    return !hasFeeds && args[1].path?.startsWith(FEED_PATH) ? Err.noNode : answer.apply(this, args);
  });
  const view = await open(session);
  const getData = vi.spyOn(session, 'getData');
  for (const round of [1, 2, 3]) {
    hasFeeds = !hasFeeds;
    sim.network.reset(1, client.id);
    await sim.run(hits.set('missed', round));
    await sim.until(() => view.isCurrent && view.get('missed') === round);
    getData.mockClear();
    await sim.run(hits.set('seen', round));
    await sim.until(() => view.get('seen') === round);
    expect([getData.mock.calls.length === 0, node.metrics().clientWatches]).toEqual([hasFeeds, 1]);
  }
});

it('without feeds, a map that stands still is not current, says why, and recovers', async () => {
  const { sim, session, warnings, hits, load, open } = await started();
  const view = await open(withoutFeeds(session));
  const stop = load();
  await sim.advance(2100);
  expect([view.size, view.isCurrent]).toEqual([0, false]);
  expect(warnings).toEqual([
    expect.stringMatching(/^\/hits: .* stands still, because its server sends changes without/),
  ]);
  stop();
  await sim.until(() => view.isCurrent);
  expect(new Map(view)).toEqual(new Map(hits));
});

it('without feeds, the warning has the failure of a multiRead', async () => {
  const { sim, session, warnings, load, open } = await started();
  await open(withoutFeeds(session));
  vi.spyOn(session, 'multiRead').mockRejectedValue(new Error('refused'));
  load();
  await sim.advance(2100);
  expect(warnings).toEqual([expect.stringContaining('a multiRead has failed: refused')]);
});

it('a pause of the process is no standstill', async () => {
  const { sim, client, session, warnings, hits, open } = await started({ timeout: 30_000 });
  const view = await open(withoutFeeds(session));
  await sim.run(hits.set('key', 1));
  await sim.advance(15);
  expect(view.has('key')).toBe(false);
  sim.always('the map is current', () => view.isCurrent);
  sim.pause(client.id, 5000);
  await sim.advance(6000);
  expect([view.get('key'), warnings]).toEqual([1, []]);
});

it('a client whose map stands still leaves a lock to others, and gets it with a current map', async () => {
  const { sim, node, session, hits, load, open } = await started();
  const view = await open(withoutFeeds(session));
  const stop = load();
  await sim.advance(200);
  const granted = new Lock(session, '/lock').run(() => view.size === hits.size);
  await sim.advance(200);
  await sim.run(new Lock(node.session, '/lock').run(() => {}, { timeout: 2500 }));

  // A call that begins now does not even take the lock.
  const create = vi.spyOn(session, 'multi');
  await expect(sim.run(new Lock(session, '/other').acquire({ timeout: 3000 }))).rejects.toMatchObject({
    code: 'OPERATION_TIMEOUT',
    message: expect.stringContaining('the map /hits of this session is not current'),
  });
  expect([create.mock.calls, node.tree.exists('/other')]).toEqual([[], undefined]);
  stop();
  expect(await sim.run(granted)).toBe(true);
});
