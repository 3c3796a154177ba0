import type { Session } from 'zab-ensemble';
import * as recipes from 'zab-ensemble/recipes';
import {
  Barrier,
  CountdownLatch,
  Counter,
  type Delivery,
  Election,
  int,
  Lock,
  MultiLock,
  Queue,
  ReadWriteLock,
  Semaphore,
  SharedMap,
  SharedValue,
  text,
} from 'zab-ensemble/recipes';

/* The calls whose messages and disk syncs trip-counts.ts counts. */

export interface Stage {
  /** The caller's session, and what it opens maps on. */
  readonly session: Session;
  readonly source: Parameters<typeof SharedMap.open>[0];
  /** A session at another follower. */
  readonly other: Session;
  readonly leader: Session;
  /** The simulated time, in ms. */
  now(): number;
  /** Waits for the time of so many messages or syncs. */
  after(steps: number): Promise<void>;
}

/** Simulated times that replace the start or the end of a call. */
export interface Span {
  readonly from?: number;
  readonly to?: number;
}

/** Prepares a call, which is then made several times. */
export type Prepare = (stage: Stage) => Promise<() => Promise<unknown>> | (() => Promise<unknown>);

export const procedures = { touch: (tx) => void tx.set('/touched', '') };

const onMap =
  (call: (map: SharedMap<number>, now: number) => Promise<unknown>): Prepare =>
  async ({ source, now }) => {
    const map = await SharedMap.open(source, '/map', { codec: int });
    return () => call(map, Math.round(now()));
  };

const queues = new WeakMap<Session, Queue<string>>();
const queueIn = (session: Session): Queue<string> =>
  queues.getOrInsertComputed(session, () => new Queue(session, '/queue', { codec: text }));

const untilHeld =
  (of: (session: Session, fresh: string) => { run(work: () => number): Promise<number> }): Prepare =>
  ({ session, now }) =>
  async () => ({ to: await of(session, `/locks/${now()}`).run(now) });

const fromRelease =
  (of: (session: Session) => Lock | Semaphore): Prepare =>
  ({ session, other, now, after }) =>
  async () => {
    const hold = await of(other).acquire();
    await after(40);
    const entered = of(session).run(now);
    await after(40);
    const from = now();
    await hold.release();
    return { from, to: await entered };
  };

/** From the moment when the fourth of six jobs has done its work until the fifth starts. */
const betweenJobs =
  (concurrency: number, orderingKey?: string, end?: (job: Delivery<string>) => Promise<void>): Prepare =>
  ({ session, now }) => {
    let times: number[] = [];
    let finished = Promise.withResolvers<void>();
    const handle = async (job: Delivery<string>): Promise<void> => {
      if (times.push(now()) === 6) finished.resolve();
      await end?.(job);
    };
    queueIn(session)
      .work(handle, { concurrency })
      .catch(() => {});
    return async () => {
      [times, finished] = [[], Promise.withResolvers()];
      await queueIn(session).putAll([...'abcdef'], { orderingKey });
      await finished.promise;
      return { from: times[3], to: times[4] };
    };
  };

/** Times a call on the postponed first element of an ordering key. */
const onStuckKey =
  (call: (queue: Queue<string>, id: string) => Promise<unknown>): Prepare =>
  ({ session, now }) =>
  async () => {
    const queue = queueIn(session);
    await queue.put('x', { orderingKey: 'key' });
    const job = await queue.take();
    await job.release({ delay: 60_000 });
    const from = now();
    await call(queue, job.id);
    const to = now();
    await queue.setAside(job.id);
    return { from, to };
  };

const sessionCalls: Record<string, Prepare> = {
  'session.setData': async ({ session }) => {
    await session.set('/raw', '');
    return () => session.setData('/raw', 'x');
  },
  'session.set of a new path':
    ({ session, now }) =>
    () =>
      session.set(`/new/${now()}/leaf`, 'x'),
  'session.call':
    ({ session }) =>
    () =>
      session.call('touch'),
  'session.sync':
    ({ session }) =>
    () =>
      session.sync('/'),
  // The leader proposes the write just before the sync arrives.
  'session.sync beside writes': async ({ session, leader, now, after }) => {
    await leader.set('/raw', '');
    return async () => {
      const writing = after(0.9).then(() => leader.setData('/raw', 'x'));
      const [to] = await Promise.all([session.sync('/').then(now), writing]);
      return { to };
    };
  },
};

const valueCalls: Record<string, Prepare> = {
  'map.set': onMap((map, now) => map.set('key', now)),
  'map.update': onMap((map) => map.update('key', (count = 0) => count + 1)),
  'map.increment with ttl': onMap((map) => map.increment('key', 1, { ttl: 600_000, keepTtl: true })),
  'map.transaction': onMap((map) => map.transaction((tx) => tx.set('to', (tx.get('to') ?? tx.get('from') ?? 0) + 1))),
  'map.sync': onMap((map) => map.sync()),
  'map.when that holds': onMap((map) => map.when('key', () => true)),
  'Counter.add':
    ({ session }) =>
    () =>
      new Counter(session, '/counter').add(),
  'SharedValue.update':
    ({ session }) =>
    () =>
      new SharedValue(session, '/value', { codec: int, initial: 0 }).update((n) => n + 1),
  'CountdownLatch.countDown':
    ({ session }) =>
    () =>
      new CountdownLatch(session, '/latch', 100).countDown(),
  'Barrier.set':
    ({ session, now }) =>
    () =>
      new Barrier(session, `/barriers/${now()}`).set(),
};

/** An earlier release, which `--against` loads, has no Topic to import by name. */
const topicIn = (session: Session) => new recipes.Topic(session, '/topic', { codec: text });

const topicCalls: Record<string, Prepare> = {
  'topic.publish':
    ({ session }) =>
    () =>
      topicIn(session).publish('x'),
  'tx.publish': async ({ session, source }) => {
    const [map, topic] = [await SharedMap.open(source, '/map', { codec: int }), topicIn(session)];
    return () => map.transaction((tx) => void [tx.set('to', (tx.get('to') ?? 0) + 1), tx.publish(topic, 'x')]);
  },
  // A session of `connect` cannot subscribe, so it publishes.
  'a message, from its publish elsewhere': ({ session, source, other, now }) => {
    const [from, to] = source === session ? [session, other] : [other, session];
    const messages = topicIn(to).subscribe();
    return async () => ({ to: (await Promise.all([messages.next().then(now), topicIn(from).publish('x')]))[0] });
  },
};

const lockCalls: Record<string, Prepare> = {
  'a free lock, until held': untilHeld((session, path) => new Lock(session, path)),
  'a free lock, run':
    ({ session, now }) =>
    () =>
      new Lock(session, `/locks/${now()}`).run(() => {}),
  'a lock, from its release elsewhere': fromRelease((session) => new Lock(session, '/lock')),
  'a free read lock, until held': untilHeld((session) => new ReadWriteLock(session, '/lock').read),
  'two free locks, until held': untilHeld((session, path) => new MultiLock(session, [`${path}a`, `${path}b`])),
  'a free leadership, until held': untilHeld((session) => ({
    run: (work) => new Election(session, '/lead').lead(work),
  })),
  'a free permit, until held': untilHeld((session) => new Semaphore(session, '/permits', 3)),
  'a permit, from its release elsewhere': fromRelease((session) => new Semaphore(session, '/permits', 1)),
};

const queueCalls: Record<string, Prepare> = {
  'queue.put':
    ({ session }) =>
    () =>
      queueIn(session).put('x'),
  'queue.put with an id':
    ({ session, now }) =>
    () =>
      queueIn(session).put('x', { id: `${now()}` }),
  'queue.take':
    ({ session, now }) =>
    async () => {
      await queueIn(session).put('x');
      const from = now();
      const job = await queueIn(session).take();
      const to = now();
      await job.done();
      return { from, to };
    },
  'queue.inspect': onStuckKey((queue) => queue.inspect('key')),
  'queue.runNow': onStuckKey((queue, id) => queue.runNow(id)),
  'queue.setAside': onStuckKey((queue, id) => queue.setAside(id)),
  'a job, from its put elsewhere to its start': ({ session, other, now }) => {
    let started = Promise.withResolvers<number>();
    queueIn(session)
      .work(() => started.resolve(now()))
      .catch(() => {});
    return async () => {
      started = Promise.withResolvers();
      await queueIn(other).put('x');
      return { to: await started.promise };
    };
  },
  'a job, from the end of the one before it': betweenJobs(1),
  'a job, from the end of the one before it in its key': betweenJobs(4, 'key'),
  'the same with one slot': betweenJobs(1, 'key'),
  'the same after done()': betweenJobs(4, 'key', (job) => job.done()),
};

export const CALLS: Readonly<Record<string, Prepare>> = {
  ...sessionCalls,
  ...valueCalls,
  ...topicCalls,
  ...lockCalls,
  ...queueCalls,
};
