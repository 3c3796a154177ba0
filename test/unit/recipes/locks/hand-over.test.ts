import { expect, it, onTestFinished } from 'vitest';
import type { Session } from 'zab-ensemble';
import {
  Barrier,
  type Delivery,
  Lock,
  MultiLock,
  Queue,
  SharedMap,
  text,
  type WriteOptions,
} from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { sleep } from '../../../../src/io/async/waits.ts';

/** A holder and a waiter of one lock in one session of a follower, and a map that the follower serves. */
async function contended(isMulti = false) {
  const sim = createSimulation({ seed: 2 });
  onTestFinished(() => sim.close());
  await sim.start();
  const follower = sim.servers.find((id) => id !== sim.leader)!;
  const session = await sim.openSession(follower);
  const seatsIn = (own: Session) => sim.run(SharedMap.open(own, '/seats', { codec: text }));
  const seats = await seatsIn(session);
  const jobs = new Queue(session, '/jobs', { codec: text });
  await sim.run(Promise.all([seats.set('1A', 'crew'), jobs.putAll(['first', 'job'])]));
  // The first completion creates the queue's bookkeeping.
  await sim.run(jobs.run(() => {}));
  const job = await sim.run(jobs.take());
  const lock = new Lock(session, '/lock');
  const hold = await sim.run<{ release(): Promise<void> } & NonNullable<WriteOptions['fence']>>(
    (isMulti ? new MultiLock(session, ['/lock', '/other']) : lock).acquire({ fence: job }),
  );
  const next = lock.run(() => ({ at: sim.now, seat: sim.node(follower).tree.exists('/seats/7C') }));
  await sim.advance(100);
  return { sim, follower, session, seats, seatsIn, job, hold, next };
}

type Bed = Awaited<ReturnType<typeof contended>>;

it.each<[string, (bed: Bed) => Promise<unknown>, boolean?]>([
  ['is in flight', ({ seats, hold }) => seats.set('7C', 'Ada', { fence: hold })],
  ['has timed out', ({ seats, hold }) => seats.set('7C', 'Ada', { fence: hold, timeout: 20 })],
  ['is fenced by a MultiLock', ({ seats, hold }) => seats.set('7C', 'Ada', { fence: hold }), true],
  ['is fenced by the job of the hold', ({ seats, job }) => seats.set('7C', 'Ada', { fence: job })],
  ['completes the job of the hold', ({ seats, job }) => seats.transaction((tx) => [tx.set('7C', 'Ada'), tx.done(job)])],
  ['is part of done', ({ job }) => job.done([{ type: 'create', path: '/seats/7C' }])],
  ['sets a barrier', ({ session, hold }) => new Barrier(session, '/seats/7C').set({ fence: hold, timeout: 20 })],
])('the next holder in the session sees a write that %s', async (_, write, isMulti) => {
  const bed = await contended(isMulti);
  const { sim, hold, next } = bed;
  sim.pause(sim.leader!, 300);
  write(bed).catch(() => {});
  await sim.advance(100);
  void hold.release();
  expect((await sim.run(next)).seat).toBeDefined();
});

it('the next holder in the session sees a write that has resolved on another server', async () => {
  const { sim, follower, seatsIn, hold, next } = await contended();
  const seats = await seatsIn(await sim.openSession(sim.leader!));
  sim.network.slow(sim.leader!, follower, { latency: { min: 200, max: 200 } });
  await sim.run(seats.set('7C', 'Ada', { fence: hold }));
  void hold.release();
  expect((await sim.run(next)).seat).toBeDefined();
});

it.each([
  ['thrown', (seats: SharedMap<string>) => seats.set('7D', 'Ada', { timeout: 20 })],
  ['outlasted its job', (seats: SharedMap<string>) => seats.set('7D', 'Ada')],
])('the next holder in the session sees even an unfenced write of work that has %s', async (how, work) => {
  const { sim, follower, session, seats } = await contended();
  const [jobs, lock] = [new Queue(session, '/sales', { codec: text }), new Lock(session, '/row')];
  let next: Promise<unknown> | undefined;
  const sell = async () => {
    next = lock.run(() => sim.node(follower).tree.exists('/seats/7D'));
    await sleep(sim.clock, 100);
    sim.pause(sim.leader!, 1000);
    await work(seats);
  };
  await sim.run(jobs.put('sale'));
  const timeout = how === 'thrown' ? undefined : 500;
  jobs
    .on('failed', () => {})
    .work((job) => lock.run(sell, { fence: job }), { attempts: 1, timeout })
    .catch(() => {});
  await sim.until(() => next !== undefined);
  expect(await sim.run(next!)).toBeDefined();
});

it('a hold whose work has completed its job is handed over without a round trip', async () => {
  const { sim, follower, session, seats } = await contended();
  const [jobs, lock] = [new Queue(session, '/sales', { codec: text }), new Lock(session, '/row')];
  let [next, completedAt]: [Promise<unknown>?, number?] = [];
  const sell = async (job: Delivery<string>) => {
    next = lock.run(() => [sim.now, sim.node(follower).tree.exists('/seats/7D') !== undefined]);
    await sleep(sim.clock, 100);
    await seats.transaction((tx) => [tx.set('7D', 'Ada'), tx.done(job)]);
    completedAt = sim.now;
  };
  await sim.run(jobs.put('sale'));
  await sim.run(jobs.run((job) => lock.run(() => sell(job), { fence: job })));
  expect(await sim.run(next!)).toEqual([completedAt, true]);
});

it('a hold whose writes have resolved or were refused is handed over without a round trip', async () => {
  const { sim, session, seats, job, hold, next } = await contended();
  const releasedAt = await sim.run(async () => {
    await new Barrier(session, '/barrier').set({ fence: hold });
    await seats.set('1B', 'x'.repeat(2 ** 20), { fence: hold }).catch(() => {});
    await seats.set('1C', 'Bob', { fence: job });
    await seats.set('7C', 'Ada', { fence: hold });
    void hold.release();
    return sim.now;
  });
  expect(await sim.run(next)).toEqual({ at: releasedAt, seat: expect.anything() });
});
