import { expect, test } from 'vitest';
import type { WatchEvent } from '../../../../src/api/watches.ts';
import { Op } from '../../../../src/base/model/codes.ts';
import type { SetDataRequest } from '../../../../src/base/model/records.ts';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { octetsFromText } from '../../../../src/base/util/bytes.ts';
import { OPEN_ACL } from '../../../../src/tree/acl.ts';
import { Preparer } from '../../../../src/tree/prepare.ts';
import type { ZnodeTree } from '../../../../src/tree/tree.ts';
import { TreeLoader } from '../../../../src/tree/tree-loader.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { failure, isSettled, makeRig, openRig, startRig } from './fake-replica.ts';

const setData = (path: string, data: string): SetDataRequest => ({
  op: Op.setData,
  path,
  data: octetsFromText(data),
  version: -1,
});
const create = (path: string) => ({ op: Op.create, path, data: null, acl: OPEN_ACL, flags: 0, ttl: 0 }) as const;
const remove = (path: string) => ({ op: Op.delete, path, version: -1 }) as const;

/** Collects events as short texts. */
function recorder(): { seen: string[]; note: (event: WatchEvent) => void } {
  const seen: string[] = [];
  return { seen, note: ({ type, path }) => void seen.push(`${type} ${path}`) };
}

/** The same tree in a new object, as a snapshot gives it; `change` may do more to it. */
function copyOf(
  tree: ZnodeTree,
  change: (write: (record: ReturnType<typeof create> | ReturnType<typeof remove> | SetDataRequest) => void) => void,
): ZnodeTree {
  const loader = new TreeLoader();
  const source = tree.openSnapshot();
  loader.begin(source.zxid, source.head);
  for (let batch = source.next(100); batch.length > 0; batch = source.next(100)) loader.nodes(batch);
  source.close();
  loader.end(null);
  const copy = loader.tree as ZnodeTree;
  const preparer = new Preparer(copy);
  let counter = 0;
  change((record) => copy.apply(preparer.prepare(makeZxid(0, 0), 0, [], record, makeZxid(2, ++counter), 0), false));
  return copy;
}

test('a one-shot watch is called once, with the next change', async () => {
  const { session, replica } = await openRig();
  await session.create('/a', 'x');
  const { seen, note } = recorder();
  await session.getData('/a', { watch: note });
  await session.getChildren('/a', { watch: note });
  await session.exists('/later', { watch: note });
  replica.elsewhere(setData('/a', '1'));
  replica.elsewhere(setData('/a', '2'));
  replica.elsewhere(create('/a/b'));
  replica.elsewhere(create('/a/c'));
  replica.elsewhere(create('/later'));
  replica.elsewhere(remove('/later'));
  expect(seen).toEqual(['dataChanged /a', 'childrenChanged /a', 'created /later']);
  expect(replica.tree.onEvent).toBeNull();
});

test('a callback fires once per deletion, and two callbacks both fire', async () => {
  const { session, replica } = await openRig();
  await session.create('/a');
  const [one, two] = [recorder(), recorder()];
  await session.getData('/a', { watch: one.note });
  await session.exists('/a', { watch: one.note });
  await session.getChildren('/a', { watch: one.note });
  await session.getChildren('/a', { watch: two.note });
  replica.elsewhere(remove('/a'));
  expect([one.seen, two.seen]).toEqual([['deleted /a'], ['deleted /a']]);
});

test('a failed read leaves no watch', async () => {
  const { session, replica, node } = await openRig();
  const { seen, note } = recorder();
  await failure(session.getData('/a', { watch: note }));
  await failure(session.getChildren('/a', { watch: note }));
  replica.elsewhere(create('/a'));
  expect(seen).toEqual([]);
  expect(node.metrics().watches).toBe(0);
});

test('the event comes before any read that shows the change', async () => {
  const { session, replica } = await openRig();
  await session.create('/a', 'old');
  const order: string[] = [];
  await session.getData('/a', { watch: () => void order.push('event') });
  replica.manual();
  const write = session.setData('/a', 'new').then(() => order.push('write'));
  const read = session.getData('/a').then((data) => order.push(data.text()));
  replica.step();
  // Already delivered when the hook returns, before any reaction of a promise can run.
  expect(order).toEqual(['event']);
  await Promise.all([write, read]);
  expect(order).toEqual(['event', 'write', 'new']);
});

test('a callback never sees a partially applied multi', async () => {
  const { session, node } = await openRig();
  const seen: boolean[] = [];
  node.watch('/a', () => seen.push(node.tree.exists('/b') !== undefined));
  await session.multi([
    { type: 'create', path: '/a' },
    { type: 'create', path: '/b' },
  ]);
  expect(seen).toEqual([true]);
});

test('a watch set by a callback fires for the next change only', async () => {
  const { session, replica } = await openRig();
  await session.create('/a');
  const [first, second] = [recorder(), recorder()];
  const reads: Promise<unknown>[] = [];
  // Called first; the one-shot watch of the session on the same change is still to be delivered then.
  session.watch('/a', () => void reads.push(session.getData('/a', { watch: second.note })));
  await session.getData('/a', { watch: first.note });
  replica.elsewhere(setData('/a', '1'));
  expect([first.seen, second.seen]).toEqual([['dataChanged /a'], []]);
  replica.elsewhere(setData('/a', '2'));
  expect(second.seen).toEqual(['dataChanged /a']);
  await Promise.all(reads);
});

test('a callback that throws is logged and affects nothing else', async () => {
  const { session, replica, logged } = await openRig();
  await session.create('/a');
  const { seen, note } = recorder();
  session.watch('/a', () => {
    throw new Error('mine');
  });
  session.watch('/a', note);
  const write = session.setData('/a', 'x');
  await write;
  expect(seen).toEqual(['dataChanged /a']);
  expect(logged).toContainEqual({ level: 'error', message: 'a listener of the application failed' });
  expect(replica.serving).toBe(true);
});

test('persistent watches stay registered, and recursive ones cover the whole subtree', async () => {
  const { session, node } = await openRig();
  const [flat, deep] = [recorder(), recorder()];
  const endFlat = session.watch('/a', flat.note);
  const stop = new AbortController();
  node.watch('/a', deep.note, { recursive: true, signal: stop.signal });
  await session.create('/a');
  await session.create('/a/b');
  await session.setData('/a/b', 'x');
  await session.setData('/a', 'x');
  endFlat();
  endFlat();
  await session.delete('/a/b');
  stop.abort();
  await session.delete('/a');
  expect(flat.seen).toEqual(['created /a', 'childrenChanged /a', 'dataChanged /a']);
  expect(deep.seen).toEqual(['created /a', 'created /a/b', 'dataChanged /a/b', 'dataChanged /a', 'deleted /a/b']);
  expect(node.metrics().watches).toBe(0);
});

test('a watch on the root fires with either spelling of its path', async () => {
  const { session } = await openRig();
  const { seen, note } = recorder();
  await session.getChildren('', { watch: note });
  session.watch('', note, { recursive: true });
  await session.create('/a');
  await session.setData('/', 'x');
  expect(seen).toEqual(['created /a', 'childrenChanged /', 'dataChanged /']);
});

test('events carry the zxid of their transaction', async () => {
  const { session } = await openRig();
  const zxids: string[] = [];
  session.watch('/a', ({ zxid }) => void zxids.push(zxid.toString()));
  const { stat } = await session.create('/a');
  expect(zxids).toEqual([stat.czxid.toString()]);
});

test('removeWatches removes watches of one kind on a path, in call order', async () => {
  const { session, replica } = await openRig();
  await session.create('/a');
  const { seen, note } = recorder();
  await session.getData('/a', { watch: note });
  await session.getChildren('/a', { watch: note });
  session.watch('/a', note);
  session.watch('/b', note);
  await session.removeWatches('/a', 'data');
  expect(await failure(session.removeWatches('/a', 'data'))).toEqual({
    code: 'NO_WATCHER',
    outcome: 'not-done',
    path: '/a',
  });
  replica.elsewhere(setData('/a', 'x'));
  expect(seen).toEqual(['dataChanged /a']);
  await session.removeWatches('/a');
  expect(await failure(session.removeWatches('/a', 'any'))).toMatchObject({ code: 'NO_WATCHER' });
  replica.elsewhere(create('/a/x'));
  replica.elsewhere(create('/b'));
  expect(seen).toEqual(['dataChanged /a', 'created /b']);
});

test('events during a suspension are delivered on reconnect, before reads', async () => {
  const { session, replica, node } = await openRig();
  await session.create('/a', 'x');
  const [shot, stays, own] = [recorder(), recorder(), recorder()];
  await session.getData('/a', { watch: shot.note });
  session.watch('/a', stays.note);
  node.watch('/a', own.note);
  replica.manual();
  replica.serve(false);
  replica.elsewhere(setData('/a', '1'));
  replica.elsewhere(setData('/a', '2'));
  expect([...shot.seen, ...stays.seen, ...own.seen]).toEqual([]);
  replica.serve(true);
  expect(own.seen).toEqual(['dataChanged /a', 'dataChanged /a']);
  expect([...shot.seen, ...stays.seen]).toEqual([]);
  replica.step();
  expect(session.state).toBe('connected');
  expect(shot.seen).toEqual(['dataChanged /a']);
  expect(stays.seen).toEqual(['dataChanged /a', 'dataChanged /a']);
});

test("an expired session's one-shot watches get overflow, and no further events", async () => {
  const { session, replica } = await openRig();
  const { seen, note } = recorder();
  await session.exists('/a', { watch: note });
  await session.exists('/b', { watch: note });
  session.watch('/a', note);
  session.on('state', (state) => seen.push(state));
  replica.manual();
  replica.serve(false);
  replica.elsewhere(create('/a'));
  replica.alive = () => false;
  replica.serve(true);
  replica.step();
  expect(session.state).toBe('expired');
  replica.elsewhere(remove('/a'));
  expect(seen).toEqual(['suspended', 'expired', 'overflow /a', 'overflow /b']);
  expect(() => session.watch('/a', note)).toThrow(/expired/);
});

test('replacing the tree fires one event for each difference', async () => {
  const { session, replica, node } = await openRig();
  for (const path of ['/same', '/changed', '/gone', '/again', '/parent']) await session.create(path);
  const [shots, deep, flat] = [recorder(), recorder(), recorder()];
  for (const path of ['/same', '/changed', '/gone', '/again']) await session.getData(path, { watch: shots.note });
  await session.exists('/new', { watch: shots.note });
  await session.getChildren('/parent', { watch: shots.note });
  await session.getChildren('/same', { watch: shots.note });
  node.watch('/', deep.note, { recursive: true });
  node.watch('/parent', flat.note);
  replica.manual();
  replica.serve(false);
  const tree = copyOf(replica.tree, (write) => {
    write(setData('/changed', 'x'));
    write(remove('/gone'));
    write(remove('/again'));
    write(create('/again'));
    write(create('/new'));
    write(create('/parent/child'));
  });
  replica.replaceTree(tree);
  replica.serve(true);
  replica.step();
  expect(shots.seen.sort()).toEqual(['changed', 'gone', 'again', 'new', 'parent'].map((name) => shotFor[name]).sort());
  expect(deep.seen.sort()).toEqual(
    [
      'created /again',
      'created /new',
      'created /parent/child',
      'dataChanged /changed',
      'deleted /again',
      'deleted /gone',
      'overflow /',
    ].sort(),
  );
  expect(flat.seen).toEqual(['childrenChanged /parent', 'overflow /parent']);
  // What fired is gone from the table, what did not is still there, and the new tree's events count.
  shots.seen.length = 0;
  for (const path of ['/same', '/changed', '/again', '/new', '/parent']) replica.elsewhere(setData(path, 'later'));
  expect(shots.seen).toEqual(['dataChanged /same']);
});

test('persistent watches get overflow if a new tree hides every change', async () => {
  const { session, replica, node } = await openRig();
  const { seen, note } = recorder();
  node.watch('/brief', note);
  session.watch('/', note, { recursive: true });
  const events = node.watch('/brief');
  replica.serve(false);
  replica.replaceTree(
    copyOf(replica.tree, (write) => [create('/brief'), remove('/brief')].forEach((op) => void write(op))),
  );
  expect(seen).toEqual([]);
  replica.serve(true);
  await session.ready();
  replica.elsewhere(create('/later'));
  expect(seen).toEqual(['overflow /brief', 'overflow /', 'created /later']);
  expect((await events.next()).value).toMatchObject({ type: 'overflow', path: '/brief' });
});

const shotFor: Record<string, string> = {
  changed: 'dataChanged /changed',
  gone: 'deleted /gone',
  again: 'deleted /again',
  new: 'created /new',
  parent: 'childrenChanged /parent',
};

test('watches that a new tree has fired leave no listener on it', async () => {
  const { session, replica } = await openRig();
  await session.create('/a');
  const { seen, note } = recorder();
  await session.getData('/a', { watch: note });
  await session.getChildren('/a', { watch: note });
  replica.serve(false);
  replica.replaceTree(copyOf(replica.tree, (write) => write(remove('/a'))));
  replica.serve(true);
  await eventually(
    'the event',
    passes(() => expect(seen).toEqual(['deleted /a'])),
  );
  expect(replica.tree.onEvent).toBeNull();
});

test('recovery at startup fires no events', async () => {
  const { node, replica } = makeRig();
  const { seen, note } = recorder();
  node.watch('/', note, { recursive: true });
  const tree = copyOf(replica.tree, (write) => write(create('/recovered')));
  replica.replaceTree(tree);
  await node.start();
  expect(seen).toEqual([]);
  replica.elsewhere(create('/new'));
  expect(seen).toEqual(['created /new']);
});

test('an iterator yields events in order, including buffered ones, and ends when the loop exits', async () => {
  const { session, node } = await openRig();
  const events = node.watch('/a');
  await session.create('/a');
  await session.setData('/a', 'x');
  const seen: string[] = [];
  for await (const { type, path } of events) {
    seen.push(`${type} ${path}`);
    if (seen.length === 2) break;
  }
  expect(seen).toEqual(['created /a', 'dataChanged /a']);
  expect(node.metrics().watches).toBe(0);
  expect(await events.next()).toEqual({ done: true, value: undefined });
});

test('an iterator waits for events, even with concurrent calls of next', async () => {
  const { session, node } = await openRig();
  const events = session.watch('/', { recursive: true });
  const waiting = [events.next(), events.next()];
  expect(await isSettled(waiting[0])).toBe(false);
  await session.create('/a');
  await session.create('/b');
  expect((await Promise.all(waiting)).map(({ value }) => (value as WatchEvent).path)).toEqual(['/a', '/b']);
  const last = events.next();
  await session.close();
  expect(await last).toEqual({ done: true, value: undefined });
  expect(node.metrics().watches).toBe(0);
});

test('a slow iterator gets one overflow in place of its dropped events, and every event after it', async () => {
  const { node, replica } = await startRig();
  replica.elsewhere(create('/a'));
  const events = node.watch('/a', { capacity: 3 });
  for (let i = 0; i < 5; i++) replica.elsewhere(setData('/a', `${i}`));
  const { lastZxid } = node.tree;
  const take = async () => (await events.next()).value as WatchEvent;
  // The fourth event dropped the three before it; the fifth came after.
  const first = await take();
  expect([first.type, first.path]).toEqual(['overflow', '/a']);
  const second = await take();
  expect(second.type).toBe('dataChanged');
  expect(second.zxid.eq(lastZxid)).toBe(true);
  for (let i = 0; i < 3; i++) replica.elsewhere(setData('/a', `${i}`));
  for (let i = 0; i < 3; i++) expect((await take()).type).toBe('dataChanged');
  for (const capacity of [0, 1.5, Number.NaN]) expect(() => node.watch('/a', { capacity })).toThrow(/capacity/);
});

test('an iterator overflows below its capacity when the waiting paths are very long, and not when they are read', async () => {
  const { node, replica } = await startRig();
  const path = `/${'x'.repeat(500_000)}`;
  replica.elsewhere(create(path));
  const events = node.watch('/', { recursive: true });
  const change = (times: number) => {
    for (let i = 0; i < times; i++) replica.elsewhere(setData(path, ''));
  };
  const take = async () => (await events.next()).value?.type;
  change(20);
  for (let i = 0; i < 20; i++) {
    change(1);
    expect(await take()).toBe('dataChanged');
  }
  change(2);
  expect(await take()).toBe('overflow');
  change(1);
  expect(await take()).toBe('dataChanged');
});

test('an iterator ends immediately on abort, and drains its buffer when the node stops', async () => {
  const { node, replica } = await startRig();
  const stop = new AbortController();
  const bySignal = node.watch('/a', { signal: stop.signal });
  const byStop = node.watch('/a');
  replica.elsewhere(create('/a'));
  stop.abort();
  expect(await bySignal.next()).toEqual({ done: true, value: undefined });
  await node.stop();
  expect((await byStop.next()).value).toMatchObject({ type: 'created' });
  expect((await byStop.next()).done).toBe(true);
  expect(() => node.watch('/a')).toThrow(/stopped/);
  const late = new AbortController();
  late.abort();
  const { node: other } = await startRig();
  expect(await other.watch('/a', { signal: late.signal }).next()).toEqual({ done: true, value: undefined });
});
