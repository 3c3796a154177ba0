import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Session } from 'zab-ensemble';
import { type Acquirable, Lock, type LockOptions, ReadWriteLock } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

let sim: Simulator;
let options: LockOptions;
beforeEach(async () => {
  sim = createSimulation({ seed: 31, maxEvents: 500_000 });
  await sim.start();
  options = { clock: sim.machine(1).clock };
});
afterEach(() => sim.close());

/** Returns a function that counts the reads of sessions and the names in their lists. */
function meter(sessions: readonly Session[]): () => number {
  const lists = sessions.map((session) => vi.spyOn(session, 'getChildren').mock);
  const reads = sessions.flatMap((session) => [vi.spyOn(session, 'exists').mock, vi.spyOn(session, 'getData').mock]);
  const names = (): number[] =>
    lists.flatMap(({ settledResults }) => settledResults.map(({ value }) => value?.children?.length ?? 0));
  return () => [...names(), ...reads.map(({ calls }) => calls.length)].reduce((sum, n) => sum + n);
}

const WAITERS = 100;
const writer = (session: Session): Acquirable => new ReadWriteLock(session, '/busy', options).write;
const reader = (session: Session): Acquirable => new ReadWriteLock(session, '/busy', options).read;

it.each([
  ['writers of one session', 1, writer, false],
  ['writers of three sessions', 3, writer, false],
  ['writers of three sessions that give up in order', 3, writer, true],
  ['readers of one session', 1, reader, false],
] as const)('costs a few reads for each of many %s', async (_what, count, side, givesUp) => {
  const hold = await sim.run(writer(await sim.openSession(1)).acquire());
  const sessions = await Promise.all(Array.from({ length: count }, () => sim.openSession(1)));
  const cost = meter(sessions);
  const order: number[] = [];
  const runs: Promise<unknown>[] = [];
  for (let n = 0; n < WAITERS; n++) {
    const run = side(sessions[n % count]).run(() => order.push(n), givesUp ? { timeout: 20 * WAITERS } : {});
    runs.push(run.catch(() => order.push(n)));
    await sim.advance(20);
  }
  if (!givesUp) await sim.run(hold.release());
  await sim.run(Promise.all(runs));
  // Readers hold together, in no order.
  expect(side === reader ? order.sort((a, b) => a - b) : order).toEqual([...runs.keys()]);
  expect(cost() / WAITERS).toBeLessThan(20);
});

it('reads no nested directory but those that are named like entries', async () => {
  const session = await sim.openSession(1);
  await sim.run(session.create('/orders'));
  await sim.run(
    session.multi(
      Array.from({ length: 500 }, (_, n) => ({ type: 'create', path: `/orders/${String(n).padStart(13, '0')}` })),
    ),
  );
  const cost = meter([session]);
  await sim.run(new Lock(session, '/orders', options).run(() => {}));
  expect(cost()).toBeLessThan(500 + 5);
});

it('fails once for each call when the list is over the reply limit, and leaves the queue', async () => {
  const session = await sim.connect({ maxReplyBytes: 2048 });
  const other = await sim.openSession(1);
  await sim.run(other.create('/orders'));
  await sim.run(
    other.multi(Array.from({ length: 50 }, (_, n) => ({ type: 'create', path: `/orders/${'x'.repeat(50)}${n}` }))),
  );
  const lists = vi.spyOn(session, 'getChildren');
  const results = await sim.run(
    Promise.allSettled(Array.from({ length: 5 }, () => new Lock(session, '/orders', options).acquire())),
  );
  const reason = { code: 'MARSHALLING_ERROR', path: '/orders', message: expect.stringContaining('maxReplyBytes') };
  expect(results).toMatchObject(Array(5).fill({ reason }));
  await sim.until(() => sim.node(1).tree.getChildren('/orders')?.length === 50);
  // The other tickets are created after the first, and share a list.
  expect(lists).toHaveBeenCalledTimes(2);
});

it.each([
  ['in process', () => sim.openSession(1)],
  ['over the wire', () => sim.connect()],
])('takes two transactions for a free lock at a new path, %s', async (_place, open) => {
  const session = await open();
  const transactions = () => Math.max(...sim.servers.map((id) => sim.node(id).tree.lastZxid.low));
  for (const path of ['/locks/orders/1', '/locks/orders/2', '/locks/users/1', '/locks/orders/1']) {
    const before = transactions();
    await sim.run(new Lock(session, path).run(() => {}));
    expect(transactions() - before, path).toBe(2);
  }
});

it.each([
  ['in process', () => sim.openSession(1)],
  ['over the wire', () => sim.connect()],
])('keeps the order of the first calls at a new path, %s', async (_place, open) => {
  const lock = new Lock(await open(), '/locks/new');
  const order: number[] = [];
  await sim.run(Promise.all([0, 1, 2, 3].map((i) => lock.run(() => order.push(i)))));
  expect(order).toEqual([0, 1, 2, 3]);
});
