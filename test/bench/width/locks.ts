import type { Session } from 'zab-ensemble';
import {
  Barrier,
  CountdownLatch,
  DoubleBarrier,
  Election,
  Lock,
  MultiLock,
  Partitioner,
  ReadWriteLock,
  Semaphore,
} from 'zab-ensemble/recipes';
import { eventually } from '../../support/waiting.ts';
import { BOTH, type Case, NODE, SESSIONS, timed } from './case.ts';
import { all, nothing, range, untilChildren } from './shapes.ts';

/* The recipes at which tasks wait for each other. */

/** Each function takes the turn of the contender `i`. */
const TURNS: Record<string, (session: Session, path: string, i: number) => Promise<unknown>> = {
  Lock: (session, path) => new Lock(session, path).run(nothing),
  ReadWriteLock: (session, path, i) => new ReadWriteLock(session, path)[i % 4 === 0 ? 'write' : 'read'].run(nothing),
  Semaphore: (session, path) => new Semaphore(session, path, 3).run(nothing),
  Election: (session, path) => new Election(session, path).lead(nothing),
};

const CONTENTION: Case[] = Object.entries(TURNS).flatMap(([kind, turn]) => [
  timed(`${kind}, n waiting tasks, each`, SESSIONS, 15, (stage, n) =>
    stage.repeat(n, () => all(n, (i) => turn(stage.session, stage.path, i))),
  ),
  timed(`${kind}, n waiting sessions, each`, BOTH, 15, async (stage, n) => {
    const sessions = await stage.sessions(n);
    return stage.repeat(n, () => all(n, (i) => turn(sessions[i], stage.path, i)));
  }),
]);

const HOLDS: Case[] = [
  timed('Lock, n tasks with a timeout, each', NODE, 30, (stage, n) =>
    stage.repeat(n, () => all(n, () => new Lock(stage.session, stage.path).run(nothing, { timeout: 60_000 }))),
  ),
  timed('Lock per key, n at once, each', SESSIONS, 50, (stage, n) =>
    stage.repeat(n, (turn) => all(n, (i) => new Lock(stage.session, `${stage.path}/${turn}-${i}`).run(nothing))),
  ),
  timed('Lock beside n held locks', BOTH, 200, async (stage, n) => {
    await all(n, (i) => new Lock(stage.session, `${stage.path}/${i}`).acquire());
    return stage.repeat(1, () => new Lock(stage.session, `${stage.path}/own`).run(nothing));
  }),
  timed('Lock.tryAcquire behind n waiters', BOTH, 100, async (stage, n) => {
    const [{ path, signal }, [other]] = [stage, await stage.sessions(1)];
    for (const _ of range(n)) stage.background(new Lock(other, path).acquire({ signal }));
    await untilChildren(stage, path, n);
    return stage.repeat(1, () => new Lock(stage.session, path).tryAcquire());
  }),
  timed('Semaphore beside n holders', BOTH, 50, async (stage, n) => {
    const semaphore = new Semaphore(stage.session, stage.path, n + 1);
    await all(n, () => semaphore.acquire());
    return stage.repeat(1, () => semaphore.run(nothing));
  }),
  timed('MultiLock of n paths, each', SESSIONS, 10, (stage, n) => {
    const paths = range(n).map((i) => `${stage.path}/${i}`);
    return stage.repeat(n, () => new MultiLock(stage.session, paths).run(nothing));
  }),
  timed('Election, a term with n observers, each', BOTH, 10, (stage, n) => {
    const election = new Election(stage.session, stage.path);
    const observe = async (): Promise<void> => {
      for await (const _ of election.observe({ signal: stage.signal }));
    };
    stage.background(all(n, observe));
    return stage.repeat(n, () => election.lead(nothing));
  }),
];

const BARRIERS: Case[] = [
  timed('Barrier opens for n waiters, each', SESSIONS, 50, (stage, n) => {
    const barrier = new Barrier(stage.session, stage.path);
    return stage.repeat(n, async () => {
      await barrier.set();
      await Promise.all([all(n, () => barrier.wait()), barrier.remove()]);
    });
  }),
  timed('DoubleBarrier, a round of n, each', SESSIONS, 15, (stage, n) =>
    stage.repeat(n, () => all(n, () => new DoubleBarrier(stage.session, stage.path, n).run(nothing))),
  ),
  timed('CountdownLatch of n with a waiter, each', SESSIONS, 30, (stage, n) =>
    stage.repeat(n, (turn) => {
      const latch = new CountdownLatch(stage.session, `${stage.path}/${turn}`, n);
      return Promise.all([latch.wait(), all(n, (i) => latch.countDown({ name: `task-${i}` }))]);
    }),
  ),
];

const OWNERS: Case = timed('Partitioner.ownerOf among n items', SESSIONS, 100, async (stage, n) => {
  const [{ session, path, signal }, items] = [stage, range(n).map(String)];
  const partitioner = new Partitioner(session, path, items);
  stage.background(partitioner.run(nothing, { signal }));
  await eventually('the owners', () => items.every((item) => partitioner.ownerOf(item)));
  return stage.read((i) => partitioner.ownerOf(items[i % n]));
});

export const LOCKS: readonly Case[] = [...CONTENTION, ...HOLDS, ...BARRIERS, OWNERS];
