import { expect, test } from 'vitest';
import type { PortableNodeOptions } from '../../../../src/api/node-options.ts';
import type { Session } from '../../../../src/api/session.ts';
import { Err, Op } from '../../../../src/base/model/codes.ts';
import type { Request, WriteRequest } from '../../../../src/base/model/records.ts';
import { TreeLoader } from '../../../../src/tree/tree-loader.ts';
import { type FakeReplica, failure, isSettled, makeRig, type Rig, startRig } from './fake-replica.ts';

const transparentFailover = true;

/** A session with `/a`, on a replica that only moves when the test says so. */
async function open(more: Partial<PortableNodeOptions> = {}): Promise<Rig & { session: Session }> {
  const rig = await startRig(more);
  const session = await rig.node.openSession({ transparentFailover });
  await session.create('/a', '0');
  rig.replica.manual();
  rig.replica.requests.length = 0;
  return { ...rig, session };
}

function commit(replica: FakeReplica, { sessionId, cxid, record }: Request, instead?: WriteRequest): void {
  replica.write(sessionId, cxid, instead ?? (record as WriteRequest));
}

function recover(replica: FakeReplica): void {
  replica.serve(true);
  while (replica.jobs.length > 0) replica.step();
}

function installSnapshot(replica: FakeReplica, write: () => void): void {
  const shown = replica.tree;
  const { applying, applied } = replica.hooks;
  const copy = (): FakeReplica['tree'] => {
    const [source, loader] = [replica.tree.openSnapshot(), new TreeLoader()];
    loader.begin(source.zxid, source.head);
    loader.nodes(source.next(1000));
    loader.end(null);
    source.close();
    return loader.tree;
  };
  replica.tree = copy();
  replica.serve(false);
  Object.assign(replica.hooks, { applying: () => false, applied: () => {} });
  write();
  Object.assign(replica.hooks, { applying, applied });
  const next = replica.tree;
  replica.tree = shown;
  replica.replaceTree(next);
}

test('calls in flight are settled from the history or resent, after their events and in order', async () => {
  const { node, session, replica } = await open();
  const seen: unknown[] = [];
  session.watch('/a', ({ type }) => seen.push(type));
  const calls = [
    session.setData('/a', '1').then(({ version }) => seen.push(version)),
    session.getData('/a').then((znode) => seen.push(znode.text())),
    session.create('/a').catch(({ code }) => seen.push(code)),
    session.sync().then(() => seen.push('synced')),
    session.setData('/a', '2').then(({ version }) => seen.push(version)),
  ];
  replica.serve(false);
  calls.push(session.getData('/a').then((znode) => seen.push(znode.text())));
  const ready = session.ready();
  for (const request of replica.requests.slice(0, 2)) commit(replica, request);
  // A second failover comes before the barrier.
  replica.serve(true);
  replica.step();
  replica.serve(false);
  expect([await isSettled(ready), session.state, seen]).toEqual([false, 'suspended', []]);
  replica.serve(true);
  replica.step(2);
  await ready;
  await calls[2];
  replica.stepAll();
  await Promise.all(calls);
  expect(seen).toEqual(['dataChanged', 1, '1', 'NODE_EXISTS', 'dataChanged', 'synced', 2, '2']);
  expect(node.metrics().callsUnderWay).toBe(0);
});

test('the same leader can commit or reject old requests after the revalidation; each write is applied and audited once', async () => {
  const audited: string[] = [];
  const { session, replica } = await open({
    audit: (_line, { operation, result }) => audited.push(`${operation} ${result}`),
  });
  audited.length = 0;
  const writes = [session.setData('/a', '1'), session.setData('/a', '2')];
  const closing = session.close();
  expect(replica.requests).toHaveLength(2);
  const [kept, refused] = replica.requests;
  replica.serve(false);
  replica.serve(true);
  replica.step();
  commit(replica, kept);
  commit(replica, refused, { op: Op.error, err: Err.sessionMoved });
  replica.step();
  // An old link may deliver even after the barrier.
  commit(replica, refused, { op: Op.error, err: Err.sessionMoved });
  replica.step(2);
  expect((await Promise.all(writes)).map(({ version }) => version)).toEqual([1, 2]);
  await closing;
  expect([session.state, audited]).toEqual(['closed', ['setData success', 'setData failure', 'setData success']]);
});

test('a write is not resent after a later one that was applied', async () => {
  const { session, replica } = await open();
  const first = session.setData('/a', '1');
  session.setData('/a', '2').catch(() => {});
  replica.serve(false);
  commit(replica, replica.requests[0], { op: Op.error, err: Err.sessionMoved });
  commit(replica, replica.requests[1]);
  recover(replica);
  expect((await failure(first)).code).toBe('SESSION_MOVED');
  expect(replica.tree.getData('/a')?.text()).toBe('2');
});

test.each([
  ['a procedure call', 3, 'might be blocking the leader', (session: Session) => session.call('slow', null)],
  ['a large write', 10, 'maxRequestBytes', (session: Session) => session.setData('/a', new Uint8Array(70_000))],
])('%s that is lost %i times is abandoned, in order with the other calls', async (_what, limit, cause, call) => {
  const { node, session, replica } = await open();
  const ended: string[] = [];
  const calls = [session.create('/b'), call(session).catch((error) => error), session.create('/c')];
  for (const [i, one] of calls.entries()) one.then(() => ended.push(`call ${i}`));
  for (let losses = 0; losses < limit; losses++) {
    expect(ended).toEqual([]);
    replica.jobs.length = 0;
    replica.serve(false);
    replica.serve(true);
    replica.step(2);
    await session.ready();
  }
  while (!(await isSettled(calls[2]))) replica.step();
  const [, error] = await Promise.all(calls);
  expect(error).toMatchObject({
    code: 'CONNECTION_LOSS',
    outcome: 'not-done',
    message: expect.stringContaining(cause),
  });
  expect([ended, node.metrics().callsUnderWay]).toEqual([['call 0', 'call 1', 'call 2'], 0]);
});

test('a snapshot leaves only the writes in flight unknown', async () => {
  const { session, replica } = await open();
  const [first, between, second, after] = [
    session.create('/b'),
    session.exists('/b'),
    session.create('/c'),
    session.exists('/b'),
  ];
  replica.serve(false);
  const later = session.create('/d');
  installSnapshot(replica, () => commit(replica, replica.requests[0]));
  recover(replica);
  expect(await Promise.all([first, between, second].map(failure))).toMatchObject(
    ['unknown', 'not-done', 'unknown'].map((outcome) => ({ code: 'CONNECTION_LOSS', outcome })),
  );
  expect([await after, (await later).path, replica.tree.has('/c')]).toEqual([expect.anything(), '/d', false]);
});

test('a call that is aborted before it is sent is never sent, and frees its slot', async () => {
  const { node, session, replica } = await open();
  const abort = new AbortController();
  const { signal } = abort;
  let events = 0;
  const calls = [
    session.create('/b'),
    session.getData('/a', { signal, watch: () => events++ }),
    session.create('/c', null, { signal }),
  ];
  replica.serve(false);
  commit(replica, replica.requests[0]);
  calls.push(session.create('/d', null, { signal }));
  abort.abort();
  expect(await Promise.all(calls.slice(1).map(failure))).toMatchObject(
    ['not-done', 'unknown', 'not-done'].map((outcome) => ({ code: 'ABORTED', outcome })),
  );
  expect(node.metrics().callsUnderWay).toBe(1);
  replica.elsewhere({ op: Op.setData, path: '/a', data: null, version: -1 });
  recover(replica);
  await calls[0];
  expect([replica.tree.has('/c'), replica.tree.has('/d'), events, node.metrics().callsUnderWay]).toEqual([
    false,
    false,
    0,
    0,
  ]);
});

test('a stop delivers the known results, and distinguishes sent calls from queued ones', async () => {
  const { node, session, replica } = await open();
  const [done, sent] = [session.create('/b'), session.create('/c')];
  replica.serve(false);
  commit(replica, replica.requests[0]);
  const failures = Promise.all(
    [sent, session.create('/d'), session.close(), node.openSession({ transparentFailover })].map(failure),
  );
  await session[Symbol.asyncDispose]();
  await node.stop();
  expect((await done).path).toBe('/b');
  expect(await failures).toMatchObject(
    ['unknown', 'not-done', 'not-done', 'not-done'].map((outcome) => ({ code: 'NODE_STOPPED', outcome })),
  );
});

test('an expiry is reported after the barrier, so a write before it gets its result', async () => {
  const { session, replica } = await open();
  const [done, lost] = [session.create('/b'), session.create('/c')];
  replica.serve(false);
  replica.alive = () => false;
  replica.serve(true);
  replica.step();
  commit(replica, replica.requests[0]);
  replica.step();
  expect(await failure(lost)).toMatchObject({ code: 'SESSION_EXPIRED', outcome: 'not-done' });
  expect([(await done).path, session.state]).toEqual(['/b', 'expired']);
});

test('detach waits for the calls before it', async () => {
  const { session, replica } = await open();
  replica.serve(false);
  const [write, detached] = [session.create('/b'), session.detach()];
  expect(await isSettled(detached)).toBe(false);
  recover(replica);
  await Promise.all([write, detached]);
  expect([session.state, replica.tree.sessions.has(session.id)]).toEqual(['closed', true]);
});

test.each([true, false])(
  'openSession waits, and opens one session (lost creation committed: %s)',
  async (isCommitted) => {
    const { node, replica } = makeRig();
    replica.manual();
    const opening = node.openSession({ transparentFailover });
    await node.start();
    expect(await isSettled(opening)).toBe(false);
    replica.serve(false);
    if (isCommitted) commit(replica, replica.requests[0]);
    replica.auto = true;
    replica.serve(true);
    const { id, password } = await opening;
    expect([replica.tree.sessions.size, id.equals(replica.requests[0].sessionId)]).toEqual([1, isCommitted]);
    const resuming = node.openSession({ transparentFailover, resume: { id, password } });
    replica.serve(false);
    expect(await isSettled(resuming)).toBe(false);
    replica.serve(true);
    expect((await resuming).id).toEqual(id);
  },
);

test.each([true, false])(
  'maxOutstandingBytes admits one call alone, and idle sessions within a bound (option: %s)',
  async (option) => {
    const { node, replica } = await startRig({ maxOutstandingBytes: 1000, maxRequestBytes: 2000 });
    const [busy, idle, second, third] = await Promise.all(
      [1, 2, 3, 4].map(() => node.openSession({ transparentFailover: option })),
    );
    replica.manual();
    if (option) replica.serve(false);
    const calls: Promise<unknown>[] = [busy.create('/a', 'x'.repeat(1500)), busy.exists('/a')];
    await expect(busy.create('/b')).rejects.toMatchObject({
      code: 'OVERLOADED',
      outcome: 'not-done',
      message: expect.stringContaining('maxOutstandingBytes'),
    });
    calls.push(idle.create('/c', 'x'.repeat(1000)), second.create('/d', 'x'.repeat(1000)));
    for (const session of [idle, third])
      expect((await failure(session.create('/e', 'x'.repeat(1000)))).code).toBe('OVERLOADED');
    if (option) replica.serve(true);
    while (replica.jobs.length > 0) replica.step();
    await Promise.all(calls);
    replica.auto = true;
    await Promise.all([busy.create('/f', 'x'.repeat(300)), busy.create('/g', 'x'.repeat(300))]);
  },
);

test('maxOutstanding admits idle sessions up to twice the limit', async () => {
  const { node, replica } = await startRig({ maxOutstanding: 1 });
  const [busy, idle, late] = await Promise.all([1, 2, 3].map(() => node.openSession()));
  replica.manual();
  const calls = [busy.create('/a'), idle.create('/b')];
  for (const session of [busy, late]) expect((await failure(session.create('/c'))).code).toBe('OVERLOADED');
  replica.stepAll();
  await Promise.all(calls);
});

test('no more than maxOutstanding calls of openSession wait for a leader', async () => {
  const { node, replica } = await startRig({ maxOutstanding: 3 });
  replica.serve(false);
  const abort = new AbortController();
  const aborted = failure(node.openSession({ transparentFailover, signal: abort.signal }));
  const waiting = [node.openSession({ transparentFailover }), node.openSession({ transparentFailover })];
  expect(await failure(node.openSession({ transparentFailover }))).toMatchObject({
    code: 'OVERLOADED',
    outcome: 'not-done',
  });
  abort.abort();
  expect(await aborted).toMatchObject({ code: 'ABORTED' });
  waiting.push(node.openSession({ transparentFailover }));
  replica.serve(true);
  expect((await Promise.all(waiting)).map(({ state }) => state)).toEqual(['connected', 'connected', 'connected']);
});
