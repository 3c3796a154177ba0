import { expect, test } from 'vitest';
import type { WatchEvent } from '../../../../src/api/watches.ts';
import { Err, EventType, Op } from '../../../../src/base/model/codes.ts';
import { formatZxid, makeZxid } from '../../../../src/base/model/zxid.ts';
import { writeNames } from '../../../../src/io/wire/client-replies.ts';
import type { SetWatchesRequest } from '../../../../src/io/wire/client-requests.ts';
import { type FakeConnection, type FakeRequest, Lab, statBody } from './fake-servers.ts';

const { nodeCreated, nodeDeleted, nodeDataChanged, nodeChildrenChanged } = EventType;

/** A callback that records its events. */
function notes(): { (event: WatchEvent): void; seen: string[] } {
  const seen: string[] = [];
  const note = (event: WatchEvent): void => void seen.push(`${event.type} ${event.path}`);
  return Object.assign(note, { seen });
}

const dataBody = (w: Parameters<ReturnType<typeof statBody>>[0]): void => {
  w.int(-1);
  statBody()(w);
};
const childrenBody = (w: Parameters<ReturnType<typeof statBody>>[0]): void => {
  writeNames(w, []);
  statBody()(w);
};

/** Answers everything that has been asked since the last time. */
function answerer(server: FakeConnection): (zxid?: number, missing?: readonly string[]) => void {
  let answered = 0;
  const body = ({ op }: FakeRequest) => {
    if (op === Op.getData) return dataBody;
    if (op === Op.getChildren2) return childrenBody;
    return op === Op.addWatch ? (w: Parameters<typeof dataBody>[0]) => w.int(0) : statBody();
  };
  return (zxid = 10, missing = []) => {
    for (const request of server.requests.slice(answered)) {
      answered++;
      const err = missing.includes(request.record.path) ? Err.noNode : 0;
      server.reply(request.xid, zxid, err, body(request));
    }
  };
}

const watchFlags = (server: FakeConnection) =>
  server.requests.filter(({ record }) => 'watch' in record).map(({ record }) => [record.path, record.watch]);
const registrations = (server: FakeConnection) =>
  server.requests
    .filter(({ op }) => op === Op.addWatch || op === Op.removeWatches)
    .map(({ op, record }) =>
      op === Op.addWatch ? `add ${record.path} ${record.mode}` : `remove ${record.path} ${record.kind}`,
    );

test('one-shot watches: are set when their read completes, and fire once, before a read can observe the change', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const answer = answerer(server);
  const data = notes();
  const absent = notes();
  const failed = notes();
  const child = notes();
  const reads = [
    session.getData('/a', { watch: data }),
    session.exists('/a', { watch: data }),
    session.exists('/b', { watch: absent }),
    session.getData('/b', { watch: failed }).catch(() => null),
    session.getChildren('/a', { watch: child }),
  ];
  await lab.clock.turn();
  expect(watchFlags(server).every(([, watch]) => watch)).toBe(true);
  answer(10, ['/b']);
  await Promise.all(reads);

  const order: string[] = [];
  const read = session.exists('/a').then(() => order.push(`answer after ${data.seen.length} event`));
  await lab.clock.turn();
  server.event(nodeDataChanged, '/a');
  answer();
  await read;
  server.event(nodeDataChanged, '/a');
  server.event(nodeCreated, '/b');
  server.event(nodeDeleted, '/a');
  expect([order, data.seen, absent.seen, failed.seen, child.seen]).toEqual([
    ['answer after 1 event'],
    ['dataChanged /a'],
    ['created /b'],
    [],
    ['deleted /a'],
  ]);
});

test('events: have the zxid if the server sends it, and unknown types are dropped', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const zxids: string[] = [];
  session.watch('/a', ({ zxid }) => zxids.push(formatZxid(zxid)));
  session.watch('/a', () => {
    throw new Error('a bad listener');
  });
  server.event(nodeDataChanged, '/a');
  server.event(nodeDataChanged, '/a', makeZxid(1, 9));
  server.event(99, '/a');
  server.event(-1, '');
  expect(zxids).toEqual(['0x0', '0x100000009']);
  expect(lab.log.filter((line) => line.includes('a listener of the application failed'))).toHaveLength(2);
});

test('persistent watches: one registration for many, until the last one ends', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const [a, b] = [notes(), notes()];
  const endA = session.watch('/a', a);
  const endB = session.watch('/a', b);
  const stream = session.watch('/a');
  await lab.clock.turn();
  expect(registrations(server)).toEqual(['add /a 0']);
  server.event(nodeChildrenChanged, '/a');
  endA();
  endA();
  server.event(nodeDataChanged, '/a');
  endB();
  await lab.clock.turn();
  expect(registrations(server)).toEqual(['add /a 0']);
  expect([(await stream.next()).value?.type, (await stream.next()).value?.type]).toEqual([
    'childrenChanged',
    'dataChanged',
  ]);
  await stream.return?.();
  await lab.clock.turn();
  expect(registrations(server)).toEqual(['add /a 0', 'remove /a 3']);
  answerer(server)();
  expect([a.seen, b.seen]).toEqual([['childrenChanged /a'], ['childrenChanged /a', 'dataChanged /a']]);
});

test('persistent watches: a recursive and a plain one on one path both fire, whichever mode the server keeps', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const [plain, recursive] = [notes(), notes()];
  session.watch('/a', plain);
  const end = session.watch('/a', recursive, { recursive: true });
  session.watch('/a', () => {});
  await lab.clock.turn();
  expect(registrations(server)).toEqual(['add /a 0', 'add /a 1']);
  const answer = answerer(server);
  answer();
  // 3.8.0 with the recursive mode alone: creations and deletions imply child events.
  server.event(nodeCreated, '/a/x');
  server.event(nodeCreated, '/a/x/y');
  server.event(nodeDeleted, '/a/x');
  // A server that keeps both.
  server.event(nodeCreated, '/a/z');
  server.event(nodeChildrenChanged, '/a');
  server.event(nodeDataChanged, '/a');
  const changes = ['childrenChanged /a', 'childrenChanged /a', 'childrenChanged /a', 'dataChanged /a'];
  expect(plain.seen).toEqual(changes);
  expect(recursive.seen).toEqual(['created /a/x', 'created /a/x/y', 'deleted /a/x', 'created /a/z', 'dataChanged /a']);
  end();
  await lab.clock.turn();
  // A server with both modes is told which of them is no longer needed.
  expect(registrations(server)).toEqual(['add /a 0', 'add /a 1', 'add /a 0', 'remove /a 5']);
  answer();
  // Events that it sent before reading that request match no watch.
  server.event(nodeCreated, '/a/w');
  server.event(nodeChildrenChanged, '/a');
  expect(plain.seen).toEqual([...changes, 'childrenChanged /a']);
  expect(recursive.seen).toHaveLength(5);
});

test('persistent watches: a mode applies until the server has confirmed another', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const [plain, child] = [notes(), notes()];
  const end = session.watch('/a', () => {}, { recursive: true });
  session.watch('/a', plain);
  const read = session.getChildren('/a', { watch: child });
  await lab.clock.turn();
  answerer(server)();
  await read;
  end();
  await lab.clock.turn();
  expect(registrations(server)).toEqual(['add /a 1', 'add /a 0', 'remove /a 5']);
  // The server has not read that yet, and so sends no child events.
  server.event(nodeCreated, '/a/x');
  expect([plain.seen, child.seen]).toEqual([['childrenChanged /a'], ['childrenChanged /a']]);
  server.reply(server.requests.at(-2)!.xid);
  // A server before 3.9 does not know this watch type.
  server.reply(server.requests.at(-1)!.xid, 5, Err.marshallingError);
  server.event(nodeChildrenChanged, '/a');
  expect(plain.seen).toEqual(['childrenChanged /a', 'childrenChanged /a']);
});

test('persistent watches: a child event is reported twice only if it happened twice', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const plain = notes();
  session.watch('/a', plain);
  session.watch('/a', () => {}, { recursive: true });
  const reads = [session.exists('/p'), session.exists('/q')];
  await lab.clock.turn();
  const [first, second] = server.requests.filter(({ op }) => op === Op.exists);
  for (const { xid } of server.requests.filter(({ xid }) => xid < first.xid)) server.reply(xid);
  server.event(nodeCreated, '/a/x');
  server.reply(first.xid, 5, Err.noNode);
  server.event(nodeChildrenChanged, '/a');
  server.reply(second.xid, 5, Err.noNode);
  await Promise.all(reads);
  expect(plain.seen).toEqual(['childrenChanged /a', 'childrenChanged /a']);
});

test('persistent and one-shot watches: a read does not replace the mode, and uses the registration', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const answer = answerer(server);
  const [data, child] = [notes(), notes()];
  const end = session.watch('/a', () => {}, { recursive: true });
  const reads = [session.getData('/a', { watch: data }), session.getChildren('/a', { watch: child })];
  await lab.clock.turn();
  expect(watchFlags(server)).toEqual([
    ['/a', false],
    ['/a', false],
  ]);
  // The registration ends with its last user only, and those in flight count: but they need nothing of what is below.
  end();
  await lab.clock.turn();
  answer();
  await Promise.all(reads);
  await lab.clock.turn();
  const narrowed = ['add /a 1', 'add /a 0', 'remove /a 5'];
  expect(registrations(server)).toEqual(narrowed);
  server.event(nodeChildrenChanged, '/a');
  await lab.clock.turn();
  expect([child.seen, registrations(server)]).toEqual([['childrenChanged /a'], narrowed]);
  server.event(nodeDataChanged, '/a');
  await lab.clock.turn();
  expect([data.seen, registrations(server)]).toEqual([['dataChanged /a'], [...narrowed, 'remove /a 3']]);
});

test('removeWatches: runs in order, and removes the registration with the last watch', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const answer = answerer(server);
  const data = notes();
  void session.getData('/a', { watch: data });
  session.watch('/a', data);
  const removed = session.removeWatches('/a', 'data');
  const none = session.removeWatches('/a', 'children').catch((error) => error.code);
  await lab.clock.turn();
  answer();
  await removed;
  expect(await none).toBe('NO_WATCHER');
  expect(registrations(server)).toEqual(['add /a 0']);
  await session.removeWatches('/a');
  await lab.clock.turn();
  expect(registrations(server)).toEqual(['add /a 0', 'remove /a 3']);
  server.event(nodeDataChanged, '/a');
  expect(data.seen).toEqual([]);
});

test('removeWatches: the server drops a watch on a missing znode', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const answer = answerer(server);
  const absent = notes();
  const read = session.exists('/b', { watch: absent });
  await lab.clock.turn();
  answer(10, ['/b']);
  await read;
  await session.removeWatches('/b', 'data');
  await lab.clock.turn();
  expect(registrations(server)).toEqual(['remove /b 2']);
  server.event(nodeCreated, '/b');
  expect(absent.seen).toEqual([]);
});

/** A session with watches of every kind, which has lost its server after zxid 10. */
async function withWatches() {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const seen = { data: notes(), absent: notes(), child: notes(), plain: notes(), recursive: notes() };
  const reads = [
    session.getData('/data', { watch: seen.data }),
    session.exists('/absent', { watch: seen.absent }),
    session.getChildren('/child', { watch: seen.child }),
  ];
  session.watch('/plain', seen.plain);
  session.watch('/recursive', seen.recursive, { recursive: true });
  await lab.clock.turn();
  answerer(server)(10, ['/absent']);
  await Promise.all(reads);
  server.close();
  return { lab, session, seen };
}

const ALL = {
  data: ['/data'],
  exist: ['/absent'],
  child: ['/child'],
  persistent: ['/plain'],
  persistentRecursive: ['/recursive'],
};

test('a new connection: first restores all watches from the last zxid of the old one', async () => {
  const { lab, session, seen } = await withWatches();
  const next = await lab.reconnect();
  expect(next.requests).toHaveLength(1);
  const { op, record } = next.requests[0];
  expect([op, formatZxid(record.since), record.lists]).toEqual([Op.setWatches2, formatZxid(makeZxid(1, 10)), ALL]);
  next.event(nodeDataChanged, '/data');
  next.event(nodeCreated, '/absent');
  next.reply(next.requests[0].xid, 25);
  next.event(nodeDataChanged, '/plain');
  expect([seen.data.seen, seen.absent.seen, seen.child.seen]).toEqual([['dataChanged /data'], ['created /absent'], []]);
  // It is unknown what the persistent watches have missed.
  expect([seen.plain.seen, seen.recursive.seen]).toEqual([
    ['overflow /plain', 'dataChanged /plain'],
    ['overflow /recursive'],
  ]);
  void session;
});

test('a new connection: a watch on a missing znode survives other failed reads of that path', async () => {
  const { lab, session, seen } = await withWatches();
  const second = await lab.reconnect();
  second.reply(second.requests[0].xid, 10);
  const reads = [session.getData('/absent', { watch: notes() }), session.getChildren('/absent', { watch: notes() })];
  await lab.clock.turn();
  for (const { xid } of second.requests.slice(1)) second.reply(xid, 10, -101);
  for (const read of reads) await expect(read).rejects.toMatchObject({ code: 'NO_NODE' });
  second.close();
  const third = await lab.reconnect();
  expect(third.requests[0].record.lists).toEqual(ALL);
  expect(seen.absent.seen).toEqual([]);
});

test('a new connection: events that one-shot watches missed are not delivered to persistent ones', async () => {
  const { lab, session, seen } = await withWatches();
  const [there, fresh] = [notes(), notes()];
  session.watch('/data', there);
  session.watch('/', fresh, { recursive: true });
  const next = await lab.reconnect();
  // It was deleted and recreated, which is reported as one change.
  next.event(nodeDataChanged, '/data');
  expect([seen.data.seen, there.seen, fresh.seen]).toEqual([['dataChanged /data'], [], []]);
  next.reply(next.requests[0].xid, 25);
  expect([there.seen, fresh.seen]).toEqual([['overflow /data'], ['overflow /']]);
  next.event(nodeDataChanged, '/data');
  expect([there.seen, fresh.seen]).toEqual([
    ['overflow /data', 'dataChanged /data'],
    ['overflow /', 'dataChanged /data'],
  ]);
});

test('a new connection: persistent watches get no event if nothing changed', async () => {
  const { lab, seen } = await withWatches();
  const next = await lab.reconnect();
  next.reply(next.requests[0].xid, 10);
  expect([seen.plain.seen, seen.recursive.seen]).toEqual([[], []]);
});

test('a new connection that closes before the watches are restored: the next one starts from the same zxid', async () => {
  const { lab, session, seen } = await withWatches();
  const second = await lab.reconnect();
  await lab.clock.advance(3001);
  second.reply(-2, 30);
  second.close();
  const third = await lab.reconnect();
  expect(formatZxid(third.hello!.lastZxidSeen)).toBe(formatZxid(makeZxid(1, 30)));
  expect(formatZxid(third.requests[0].record.since)).toBe(formatZxid(makeZxid(1, 10)));
  session.watch('/later', seen.plain);
  third.reply(third.requests[0].xid, 30);
  expect(seen.plain.seen).toEqual(['overflow /plain']);
});

test('a new connection: uses setWatches without persistent watches, sends nothing without any, and a new watch gets no overflow', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const answer = answerer(server);
  server.close();
  const second = await lab.reconnect();
  expect(second.requests).toEqual([]);
  const read = session.exists('/a', { watch: () => {} });
  await lab.clock.turn();
  second.reply(1, 12, 0, statBody());
  await read;
  second.close();
  const third = await lab.reconnect();
  expect(third.ops).toEqual([Op.setWatches]);
  third.reply(third.requests[0].xid, 12);
  third.close();
  const meanwhile = notes();
  session.watch('/b', meanwhile);
  const fourth = await lab.reconnect();
  expect([fourth.ops, fourth.requests[0].record.lists.persistent]).toEqual([[Op.setWatches2], ['/b']]);
  fourth.reply(fourth.requests[0].xid, 50);
  expect(meanwhile.seen).toEqual([]);
  void answer;
});

test('a new connection: does not restore a watch that ended in the meantime', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const end = session.watch('/a', () => {});
  await lab.clock.turn();
  server.close();
  end();
  const next = await lab.reconnect();
  void session.exists('/a', { watch: () => {} });
  await lab.clock.turn();
  expect(next.requests.map(({ op, record }) => [op, record.watch])).toEqual([[Op.exists, true]]);
});

test('a new connection: restores many watches in several bounded requests, persistent ones last', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const path = (i: number) => `/${'x'.repeat(1000)}-${i}`;
  const reads = Array.from({ length: 100 }, (_, i) => session.exists(path(i), { watch: () => {} }));
  const ends = Array.from({ length: 10 }, (_, i) => session.watch(path(1000 + i), () => {}));
  await lab.clock.turn();
  answerer(server)();
  await Promise.all(reads);
  server.close();
  const next = await lab.reconnect();
  const requests = next.requests.map(({ record }) => record as SetWatchesRequest);
  expect(requests.length).toBeGreaterThan(1);
  const bytes = requests.map(({ lists }) =>
    Object.values(lists)
      .flat()
      .reduce((sum, at) => sum + 4 + at.length, 0),
  );
  expect(Math.max(...bytes)).toBeLessThanOrEqual(128 * 1024);
  expect(requests.flatMap(({ lists }) => lists.data)).toEqual(Array.from({ length: 100 }, (_, i) => path(i)));
  expect(requests.at(-1)!.lists.persistent.length).toBeGreaterThan(0);
  expect(requests.flatMap(({ lists }) => lists.persistent)).toHaveLength(10);
  for (const end of ends) end();
});

test('a server without persistent watches: they end, and the session continues', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const seen = notes();
  session.watch('/a', seen);
  const stream = session.watch('/a');
  await lab.clock.turn();
  server.reply(server.last(Op.addWatch).xid, 5, Err.unimplemented);
  await lab.clock.turn();
  void session.exists('/a', { watch: () => {} }).catch(() => null);
  await lab.clock.turn();
  expect(server.requests.map(({ op, record }) => [op, record.watch])).toEqual([
    [Op.addWatch, undefined],
    [Op.exists, true],
  ]);
  server.close();
  expect(await stream.next()).toEqual({ done: true, value: undefined });
  const next = await lab.reconnect();
  expect(next.requests).toEqual([]);
  expect(lab.log.some((line) => line.includes('rejected a persistent watch'))).toBe(true);
});

test('iterators: end with the session, and are bounded', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session();
  const bounded = session.watch('/a', { capacity: 2 });
  const waiting = session.watch('/a');
  for (let i = 0; i < 3; i++) server.event(nodeDataChanged, '/a');
  expect((await bounded.next()).value?.type).toBe('overflow');
  const closing = session.close();
  await lab.clock.turn();
  for (const { xid } of server.requests) server.reply(xid);
  await closing;
  const left: string[] = [];
  for await (const event of waiting) left.push(event.type);
  expect(left).toEqual(['dataChanged', 'dataChanged', 'dataChanged']);
  expect(() => session.watch('/a')).toThrow(/SESSION_EXPIRED/);
});

test('a session with a chroot: watch paths get the prefix, and events lose it', async () => {
  const lab = new Lab();
  const { session, server } = await lab.session({}, 'a:1/app/one');
  const [root, below] = [notes(), notes()];
  session.watch('/', root, { recursive: true });
  const read = session.exists('/x', { watch: below });
  await lab.clock.turn();
  expect(server.requests.map(({ record }) => record.path)).toEqual(['/app/one', '/app/one/x']);
  answerer(server)(10, ['/app/one/x']);
  expect(await read).toBeNull();
  server.event(nodeCreated, '/app/one/x');
  server.event(nodeDataChanged, '/app/one');
  server.event(nodeDataChanged, '/app/other');
  expect(root.seen).toEqual(['created /x', 'dataChanged /']);
  expect(below.seen).toEqual(['created /x']);
  void session.exists('/y', { watch: below });
  await lab.clock.turn();
  server.reply(server.last(Op.exists).xid, 11, Err.noNode);
  server.close();
  const next = await lab.reconnect();
  expect(next.requests[0].record.lists).toMatchObject({ exist: ['/app/one/y'], persistentRecursive: ['/app/one'] });
});
