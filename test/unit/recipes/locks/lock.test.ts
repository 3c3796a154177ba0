import { beforeAll, expect, it, vi } from 'vitest';
import { compareZxid, type Session } from 'zab-ensemble';
import { type Hold, keepSession, Lock, type LockOptions, MultiLock, ReadWriteLock } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

let sim: Simulator;
let options: LockOptions;
beforeAll(async () => {
  sim = createSimulation({ seed: 5 });
  await sim.start();
  options = { clock: sim.machine(1).clock };
});

const open = (): Promise<Session> => sim.openSession(1);
const namesIn = (path: string): string[] => sim.node(1).tree.getChildren(path) ?? [];

/** Ends a session as if it had been silent for its timeout. */
async function expire({ id, password }: Session): Promise<void> {
  const other = await sim.node(1).openSession({ resume: { id, password } });
  await other.close();
}

it('is granted to clients in request order', async () => {
  const held: { name: string; token: Hold['token'] }[] = [];
  let holders = 0;
  const work = async (id: number, name: string) => {
    const { clock } = sim.machine(id);
    const session = await sim.node(id).openSession();
    const lock = new Lock(session, '/locks/printer', { clock, label: name });
    for (let i = 0; i < 5; i++) {
      await lock.run(async (hold) => {
        expect(++holders).toBe(1);
        held.push({ name, token: hold.token });
        await session.setData('/locks/printer', name);
        expect(hold.signal.aborted).toBe(false);
        holders--;
      });
    }
  };
  await sim.run(Promise.all([work(1, 'a'), work(2, 'b'), work(3, 'c')]));
  expect(held).toHaveLength(15);
  for (let i = 1; i < held.length; i++) expect(compareZxid(held[i - 1].token, held[i].token)).toBeLessThan(0);
  expect(new Set(held.slice(3, 6).map(({ name }) => name)).size).toBe(3);
  // The server that is looked at may hear of the last release later.
  await sim.until(() => namesIn('/locks/printer').length === 0);
});

it('leaves nothing behind when the wait is aborted, and lets the next waiter acquire it', async () => {
  const [a, b, c] = [await open(), await open(), await open()];
  const lock = (session: Session) => new Lock(session, '/given-up', options);
  const first = await sim.run(lock(a).acquire());
  const second = lock(b).acquire({ timeout: 1000 });
  const third = lock(c).acquire();
  await expect(sim.run(second)).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT', outcome: 'not-done' });
  await sim.until(() => namesIn('/given-up').length === 2);
  await sim.run(first.release());
  expect([first.signal.aborted, first.lost.aborted]).toEqual([true, true]);
  const hold = await sim.run(third);
  await sim.run(expire(c));
  await sim.until(() => hold.lost.aborted);
  expect(hold.signal.reason).toMatchObject({ code: 'SESSION_EXPIRED' });
});

it('passes to the next task of a session without waiting for the ensemble', async () => {
  const session = await open();
  const lock = new Lock(session, '/tasks', options);
  const first = await sim.run(lock.acquire());
  const [second, third] = [lock.acquire(), lock.acquire()];
  await sim.until(() => namesIn('/tasks').length === 3);
  await sim.advance(100);
  // Simulated time does not advance, so no message arrives.
  const released = [first.release(), (await second).release(), (await third).release()];
  expect(namesIn('/tasks')).toHaveLength(3);
  await sim.run(Promise.all(released));
  expect(namesIn('/tasks')).toEqual([]);
});

it('can be tried without waiting, and lists holders and waiters', async () => {
  const [a, b] = [await open(), await open()];
  const lockOf = (session: Session, label: string) => new Lock(session, '/tried', { ...options, label });
  expect(await sim.run(lockOf(a, 'a').contenders())).toEqual([]);
  const hold = (await sim.run(lockOf(a, 'a').tryAcquire()))!;
  expect(await sim.run(lockOf(b, 'b').tryAcquire())).toBeUndefined();
  expect(namesIn('/tried')).toHaveLength(1);
  const next = lockOf(b, 'b').acquire();
  await sim.until(() => namesIn('/tried').length === 2);
  expect(await sim.run(lockOf(a, 'a').contenders())).toMatchObject([
    { label: 'a', holds: true, token: hold.token, session: a.id },
    { label: 'b', holds: false, session: b.id },
  ]);
  await sim.run(hold.release());
  await sim.run((await sim.run(next)).release());
});

it('keeps waiting in the next session when one has ended, and rejects without a next one', async () => {
  const { clock } = sim.machine(1);
  const kept = keepSession((signal) => sim.node(1).openSession({ signal }), { clock });
  const single = await open();
  const hold = await sim.run(new Lock(await open(), '/goes-on', options).acquire());
  const waiting = new Lock(kept, '/goes-on', options).acquire();
  const failing = expect(new Lock(single, '/goes-on', options).acquire()).rejects.toMatchObject({
    code: 'SESSION_EXPIRED',
  });
  await sim.until(() => namesIn('/goes-on').length === 3);
  const before = kept.current!;
  await Promise.all([sim.run(expire(before)), sim.run(expire(single))]);
  await sim.run(failing);
  await sim.until(() => kept.current !== before && namesIn('/goes-on').length === 2);
  await sim.run(hold.release());
  await sim.run((await sim.run(waiting)).release());
  await sim.run(kept.close());
});

it('is held by all readers together or by one writer, in the order of their requests', async () => {
  const session = await open();
  const { read, write } = new ReadWriteLock(session, '/rw', options);
  const events: string[] = [];
  const hold = async (name: string, pending: Promise<Hold>) => {
    const held = await pending;
    events.push(name);
    return held;
  };
  const readers = await sim.run(Promise.all([hold('r1', read.acquire()), hold('r2', read.acquire())]));
  const writer = hold('w1', write.acquire());
  await sim.until(() => namesIn('/rw').length === 3);
  const late = hold('r3', read.acquire());
  await sim.until(() => namesIn('/rw').length === 4);
  expect((await sim.run(write.contenders())).map(({ holds }) => holds)).toEqual([true, true, false, false]);
  expect(await sim.run(read.tryAcquire())).toBeUndefined();
  await sim.run(readers[0].release());
  await sim.advance(1000);
  expect(events).toEqual(['r1', 'r2']);
  await sim.run(readers[1].release());
  await sim.run((await sim.run(writer)).release());
  await sim.run((await sim.run(late)).release());
  expect(events).toEqual(['r1', 'r2', 'w1', 'r3']);
});

it('acquires several locks or none, and two clients that need the same locks never deadlock', async () => {
  const [a, b] = [await open(), await open()];
  const paths = ['/many/x', '/many/y', '/many/z'];
  const [forth, back] = [new MultiLock(a, paths, options), new MultiLock(b, [...paths].reverse(), options)];
  for (let i = 0; i < 5; i++) {
    const both = [forth.run(({ tokens }) => [...tokens.keys()]), back.run(({ tokens }) => [...tokens.keys()])];
    expect(await sim.run(Promise.all(both))).toEqual([paths, paths]);
  }
  const one = await sim.run(new Lock(a, '/many/z', options).acquire());
  expect(await sim.run(back.tryAcquire())).toBeUndefined();
  await expect(sim.run(back.acquire({ timeout: 100 }))).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
  await sim.until(() => paths.every((path) => namesIn(path).length === (path === '/many/z' ? 1 : 0)));
  await sim.run(one.release());
  const all = await sim.run(forth.acquire());
  await sim.run(a.delete(`/many/y/${namesIn('/many/y')[0]}`));
  await sim.until(() => all.signal.aborted && all.lost.aborted);
  await sim.run(all.release());
  expect(paths.flatMap(namesIn)).toEqual([]);
});

it('rejects invalid input with the reason, and does not join the queue', async () => {
  const session = await open();
  const refused = (make: () => unknown, reason: string) =>
    expect(make).toThrow(expect.objectContaining({ code: 'BAD_ARGUMENTS', message: expect.stringContaining(reason) }));
  refused(() => new Lock(session, 'locks', options), 'does not begin with /');
  refused(
    () => new Lock(session, '/bad', { ...options, layout: 'zookeeper' as 'kazoo' }),
    'curator or kazoo, not zookeeper',
  );
  refused(() => new Lock(undefined as unknown as Session, '/bad', options), 'must be a session');
  refused(() => new MultiLock(session, [], options), 'a non-empty array');
  refused(() => new MultiLock(session, ['/bad', '/bad'], options), '/bad is listed twice');
  const lock = new Lock(session, '/bad', options);
  await expect(sim.run(lock.run(undefined as unknown as () => void))).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  await expect(sim.run(lock.acquire({ timeout: -1 }))).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  expect(sim.node(1).tree.exists('/bad')).toBeUndefined();

  const hold = await sim.run(lock.acquire());
  const foreign = new Lock(session, '/bad', { ...options, layout: 'kazoo' });
  await expect(sim.run(foreign.acquire())).rejects.toMatchObject({ code: 'BAD_ARGUMENTS', path: '/bad' });
  await sim.until(() => namesIn('/bad').length === 1);
  await sim.run(hold.release());
});

it('wakes only the next client, which reads nothing, and leaves no watch behind', async () => {
  const path = '/one-by-one';
  const sessions = await Promise.all(Array.from({ length: 6 }, open));
  // The containers of earlier tests go, and their watches with them.
  await sim.advance(200_000);
  const before = sim.node(1).metrics().watches;
  const acquiring = sessions.map((session) => new Lock(session, path, options).acquire());
  await sim.until(() => namesIn(path).length === 6);
  await sim.advance(1000);
  const reads = sessions.map((session) => vi.spyOn(session, 'getChildren'));
  for (const [i, pending] of acquiring.entries()) {
    const hold = await sim.run(pending);
    await sim.advance(1000);
    const { watchEvents } = sim.node(1).metrics();
    await sim.run(hold.release());
    await sim.advance(1000);
    // The holder is told of its own znode. The next one is told of that too, and from the third on of a sign before it.
    expect(sim.node(1).metrics().watchEvents - watchEvents).toBe([2, 3, 3, 3, 3, 1][i]);
  }
  expect(reads.flatMap((read) => read.mock.calls)).toEqual([]);
  // The session that created the directory watches it until it is removed.
  await sim.until(() => sim.node(1).tree.exists(path) === undefined, 120_000);
  expect(sim.node(1).metrics().watches).toBe(before);
});

it('is not granted early when a waiter in the middle aborts', async () => {
  const path = '/middle';
  const [first, second, third, fourth] = await Promise.all(Array.from({ length: 4 }, open));
  const lock = (session: Session) => new Lock(session, path, options);
  const hold = await sim.run(lock(first).acquire());
  const next = lock(second).acquire();
  await sim.until(() => namesIn(path).length === 2);
  const leaving = new AbortController();
  const left = expect(lock(third).acquire({ signal: leaving.signal })).rejects.toMatchObject({ code: 'ABORTED' });
  await sim.until(() => namesIn(path).length === 3);
  const last = lock(fourth).acquire();
  await sim.until(() => namesIn(path).length === 4);
  await sim.advance(1000);
  let hasLast = false;
  last.then(() => {
    hasLast = true;
  });
  leaving.abort();
  await sim.run(left);
  await sim.advance(1000);
  await sim.run(hold.release());
  const held = await sim.run(next);
  await sim.advance(1000);
  expect(hasLast).toBe(false);
  await sim.run(held.release());
  await sim.run((await sim.run(last)).release());
});
