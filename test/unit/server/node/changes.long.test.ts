import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { type ChangeSet, type ChangesOptions, READ_ACL, ZXID_NONE } from '../../../../src/index.ts';
import { createSimulation, type SimulationOptions } from '../../../../src/testing/index.ts';
import { isComplete, listOf } from '../../../../src/tree/closed-paths.ts';
import { resetThresholds } from '../../../simulation/sim/tiny-sizes.ts';

afterEach(resetThresholds);

const textOf = ({ changes }: ChangeSet): string =>
  changes.map(({ type, path, data }) => `${type} ${path}${data ? `=${Buffer.from(data)}` : ''}`).join(', ');

async function start(options: Partial<SimulationOptions> = {}) {
  const ensemble = { tickTime: 200, commitLogCount: 1, ...options.ensemble };
  const sim = createSimulation({ seed: 1, ...options, ensemble });
  onTestFinished(() => sim.close());
  await sim.start();
  const node = sim.node(sim.servers.find((id) => id !== sim.leader) ?? 1);
  const session = await sim.openSession(sim.leader!);
  const open = (given?: ChangesOptions, on = node) => {
    const stream = on.changes('/a', given);
    const next = async (): Promise<ChangeSet> => (await sim.run(() => stream.next())).value;
    return { stream, next, text: async () => textOf(await next()) };
  };
  const write = (count: number, path = '/a') =>
    sim.run(async () => {
      for (let i = 0; i < count; i++) await session.setData(path, `${i}`);
      await node.sync();
    });
  const { stat } = await sim.run(() => session.create('/a', 'first'));
  await sim.run(() => node.sync());
  return { sim, node, session, open, write, since: stat.czxid };
}

describe.each([
  ['in the thread of the application', {}],
  ['with a replica thread', { threadLatency: [0.1, 1] }],
] as const)('%s', (_name, options) => {
  test('a stream starts with a copy, and the log repeats what was delivered live', async () => {
    const { sim, session, open } = await start(options);
    const live = open();
    const copy = await live.next();
    expect([copy.isCopy, textOf(copy)]).toEqual([true, 'found /a=first']);
    await sim.run(async () => {
      await session.create('/ab');
      await session.multi([
        { type: 'create', path: '/a/e', data: 'x', mode: 'ephemeral' },
        { type: 'check', path: '/a' },
        { type: 'setData', path: '/ab', data: 'other' },
        { type: 'setData', path: '/a', data: 'second' },
      ]);
      const failing = session.multi([
        { type: 'create', path: '/a/never' },
        { type: 'delete', path: '/missing' },
      ]);
      await expect(failing).rejects.toMatchObject({ code: 'NO_NODE' });
      await session.setAcl('/a', READ_ACL);
      await session.close();
    });
    const elements = [await live.next(), await live.next(), await live.next()];
    expect(elements.map(textOf)).toEqual(['created /a/e=x, dataChanged /a=second', 'aclChanged /a', 'deleted /a/e']);
    for (const id of sim.servers) {
      const replay = open({ since: copy.position }, sim.node(id));
      expect([await replay.next(), await replay.next(), await replay.next()]).toEqual(elements);
    }
  });

  test('a consumer that falls behind its buffer reads from the log, and then is live again', async () => {
    Object.assign(THRESHOLDS, { changeBufferBytes: 2000, changeBatchBytes: 500 });
    const { sim, node, open, write } = await start(options);
    const replica = sim.replicaOf(node.id)!;
    const readBatch = replica.readBatch.bind(replica);
    let reads = 0;
    replica.readBatch = (...given) => {
      reads++;
      readBatch(...given);
    };
    const slow = open();
    await slow.next();
    await write(50);
    for (let i = 0; i < 50; i++) expect(await slow.text()).toBe(`dataChanged /a=${i}`);
    expect(reads).toBeGreaterThan(3);
    reads = 0;
    await write(1);
    expect([await slow.text(), reads]).toEqual(['dataChanged /a=0', 0]);
  });

  test('a copy is the state at its zxid, although the subtree changes while it is made', async () => {
    THRESHOLDS.changeTurnBytes = 0;
    const { sim, node, session, open } = await start(options);
    const paths = Array.from({ length: 20 }, (_, i) => `/a/${i}`);
    await sim.run(() => session.multi(paths.map((path) => ({ type: 'create', path, data: 'old' }))));
    await sim.run(() => node.sync());
    // Each turn of the copy takes 5 ms.
    const { clock } = sim.machine(node.id);
    const defer = vi.spyOn(clock, 'defer').mockImplementation((fn) => void clock.setTimer(5, fn));
    const { stream, text } = open();
    const copy = stream.next();
    await sim.run(() => session.multi(paths.map((path) => ({ type: 'setData', path, data: 'new' }))));
    const { value } = await sim.run(() => copy);
    defer.mockRestore();
    expect(node.tree.getData('/a/0')?.text()).toBe('new');
    expect(textOf(value).split(', ').sort()).toEqual(
      ['found /a=first', ...paths.map((path) => `found ${path}=old`)].sort(),
    );
    expect(await text()).toBe(paths.map((path) => `dataChanged ${path}=new`).join(', '));
  });

  test('a purged position is an error, or a new copy with copyIfLost', async () => {
    const { open, write, since } = await start({ ...options, ensemble: { snapCount: 10 } });
    await write(100);
    await expect(open({ since }).next()).rejects.toMatchObject({
      code: 'EXPIRED_HISTORY',
      path: '/a',
      message: expect.stringMatching(/after 0x1\w+ are not available.*is not in the log.*copyIfLost/),
    });
    const copying = open({ since, copyIfLost: true });
    expect(await copying.text()).toBe('found /a=99');
    await write(1);
    expect(await copying.text()).toBe('dataChanged /a=0');
  });
});

test('a stream can start at the empty history', async () => {
  const { open } = await start({ servers: 1 });
  expect(await open({ since: ZXID_NONE }).text()).toBe('created /a=first');
});

test('a stream can start at the snapshot with which its server has joined', async () => {
  const { sim, node, open, write } = await start({ ensemble: { snapCount: 1000 } });
  THRESHOLDS.logSyncBytes = 1;
  const other = sim.servers.find((id) => id !== node.id && id !== sim.leader)!;
  sim.crash(other);
  await write(5);
  sim.restart(other);
  await sim.settled();
  const since = sim.node(other).tree.lastZxid;
  await write(5);
  expect(await open({ since }, sim.node(other)).text()).toBe('dataChanged /a=0');
  await expect(open({ since: since.sub(1) }, sim.node(other)).next()).rejects.toMatchObject({
    code: 'EXPIRED_HISTORY',
  });
});

test('a member that lags behind a position waits for it', async () => {
  const { sim, node, session, open } = await start();
  sim.isolate(node.id);
  const { mzxid: since } = await sim.run(() => session.setData('/a', 'seen elsewhere'));
  const next = open({ since }).stream.next();
  await sim.advance(5000);
  await sim.run(() => session.setData('/a', 'next'));
  sim.heal();
  expect(textOf((await sim.run(() => next)).value)).toBe('dataChanged /a=next');
});

test('a stream waits for transactions that its server has applied but not yet logged', async () => {
  const { sim, node, session, open } = await start();
  sim.disk(node.id).latency = { cached: [0.01, 0.05], durable: [400, 400] };
  const { mzxid: since } = await sim.run(() => session.setData('/a', 'position'));
  for (const data of 'xyz') await sim.run(() => session.setData('/a', data));
  await sim.advance(20);
  expect(node.tree.getData('/a')?.text()).toBe('z');
  const read = vi.spyOn(sim.replicaOf(node.id)!, 'readBatch');
  expect([await open({ since }).text(), read.mock.calls.length]).toEqual(['dataChanged /a=x', 1]);
});

test('a failed disk ends a stream with its node, and does not count as lost history', async () => {
  const { sim, node, open, write, since } = await start();
  await write(3);
  await sim.advance(5);
  sim.disk(node.id).failOn(/watermark/, 'ENOSPC');
  await sim.advance(2000);
  expect(node.serving).toBe(true);
  await expect(open({ since }).next()).rejects.toMatchObject({ code: 'NODE_STOPPED', cause: { code: 'ENOSPC' } });
});

test('a position that this ensemble has never had is refused', async () => {
  const { node, open, since } = await start();
  await expect(open({ since: since.add(1000) }).next()).rejects.toThrow(/EXPIRED_HISTORY.*ends at 0x/);
  const { position } = await open().next();
  const foreign = position.replace(node.ensembleId!, '0123456789abcdef');
  await expect(open({ since: foreign }).next()).rejects.toThrow(
    /EXPIRED_HISTORY.*belongs to ensemble 0123456789abcdef/,
  );
});

test('the position of a quiet subtree advances', async () => {
  THRESHOLDS.changeProgressTxns = 10;
  const { sim, node, session, open, write, since } = await start();
  const live = open();
  await live.next();
  await sim.run(() => session.create('/b'));
  await write(9, '/b');
  const progress = { zxid: node.tree.lastZxid, isCopy: false, changes: [] };
  expect(await live.next()).toMatchObject(progress);
  expect(await open({ since }).next()).toMatchObject(progress);
});

test('ephemerals that a closeSession does not list are delivered live, and never skipped in the log', async () => {
  THRESHOLDS.closeSessionBytes = 20;
  const { sim, session, open } = await start();
  for (const name of 'xyz') await sim.run(() => session.create(`/a/${name}`, null, { mode: 'ephemeral' }));
  const live = open({ since: session.lastZxid });
  const next = live.stream.next();
  const since = session.lastZxid;
  await sim.advance(100);
  await sim.run(() => session.close());
  expect(textOf((await sim.run(() => next)).value)).toBe('deleted /a/x, deleted /a/y, deleted /a/z');
  await expect(open({ since }).next()).rejects.toThrow(/EXPIRED_HISTORY.*does not list all ephemeral znodes/);
});

test('a list of ephemerals is not trusted if an earlier release might have truncated it', () => {
  const paths = Array.from({ length: 1000 }, (_, i) => `/e${i}`);
  expect(isComplete(listOf(paths.slice(0, 100), 10_000), 10_000)).toBe(true);
  expect(isComplete(listOf(paths, 10_000).slice(0, -1), 10_000)).toBe(false);
  expect(isComplete(null, 10_000)).toBe(false);
});

test('a waiting stream ends with its signal, with return, and with its node', async () => {
  const { sim, node, open, since } = await start();
  const stopping = new AbortController();
  const [aborted, returned, stopped] = [stopping.signal, undefined, undefined].map((signal) => {
    const { stream } = open({ since, signal });
    return { stream, next: stream.next() };
  });
  await sim.advance(100);
  const done = { done: true, value: undefined };
  stopping.abort();
  expect(await aborted.next).toEqual(done);
  await returned.stream.return!();
  expect(await returned.next).toEqual(done);
  await sim.run(() => node.stop());
  expect(await stopped.next).toEqual(done);
  expect(() => node.changes('/a')).toThrow(expect.objectContaining({ code: 'NODE_STOPPED' }));
});

test.each([
  ['a/', {}],
  ['/a', { since: 5 }],
  ['/a', { since: '' }],
  ['/a', { since: '0x1@x' }],
  ['/a', { position: '0x100000001' }],
  ['/a', { copyIfLost: 'yes' }],
  ['/a', { signal: {} }],
  ['/a', '0x100000001'],
])('changes(%j, %j) is refused', async (path, options) => {
  const { node } = await start({ servers: 1 });
  expect(() => node.changes(path, options as never)).toThrow(expect.objectContaining({ code: 'BAD_ARGUMENTS' }));
});
