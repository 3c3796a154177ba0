import { int, json, Queue } from 'zab-ensemble/recipes';
import { BOTH, type Case, NODE, SESSIONS, timed } from './case.ts';
import {
  Arrivals,
  all,
  backlog,
  countOf,
  document,
  inBatches,
  NOT_ASCII,
  openMap,
  queueOf,
  range,
  untilChildren,
} from './shapes.ts';
import type { Stage } from './stage.ts';

const LATER = { delay: 3_600_000 };

function onlyNumbers(value: unknown): unknown {
  if (typeof value !== 'number') throw new TypeError('not a number');
  return value;
}

async function cycle(queue: Queue<unknown>, value: unknown, options = {}): Promise<void> {
  await queue.put(value, options);
  await (await queue.take()).done();
}

/** Takes all `count` elements. */
async function claim(queue: Queue<unknown>, count: number): ReturnType<Queue<unknown>['takeAll']> {
  const jobs = [];
  while (jobs.length < count) jobs.push(...(await queue.takeAll(Math.min(500, count - jobs.length))));
  return jobs;
}

async function deadLetters(stage: Stage, count: number): Promise<Queue<unknown>> {
  const queue = await backlog(stage, count);
  await Promise.all((await claim(queue, count)).map((job) => job.setAside()));
  return queue;
}

/** Times a worker until `handler` has returned `count` times. */
function work(
  stage: Stage,
  queue: Queue<unknown>,
  count: number,
  options: Parameters<Queue<unknown>['work']>[1] = {},
  handler: Parameters<Queue<unknown>['work']>[0] = () => {},
): Promise<number> {
  const jobs = new Arrivals();
  const counted: typeof handler = async (job, attempt) => {
    await handler(job, attempt);
    jobs.arrive();
  };
  const start = (): void =>
    stage.background(queue.work(counted, { concurrency: 16, ...options, signal: stage.signal }));
  return stage.once(count, () => jobs.after(count, start));
}

const PUTS: Case[] = [
  timed('queue.put of n, each', SESSIONS, 500, (stage, n) => {
    const queue = queueOf(stage);
    return stage.once(n, () => inBatches(n, (i) => queue.put(i)));
  }),
  timed('queue.put of n with long ids, not ASCII, each', BOTH, 200, (stage, n) => {
    const queue = queueOf(stage);
    return stage.once(n, () => inBatches(n, (i) => queue.put(i, { id: `${NOT_ASCII.repeat(8)}${i}` })));
  }),
  timed('queue.tryPut of n with a limit, each', BOTH, 100, (stage, n) => {
    const queue = new Queue(stage.session, stage.path, { codec: json(), limit: Math.ceil(n / 2) });
    return stage.once(n, () => all(n, (i) => queue.tryPut(i)));
  }),
  timed('queue.put and tryPut of n in turn with a limit, each', BOTH, 100, (stage, n) => {
    const queue = new Queue(stage.session, stage.path, { codec: json(), limit: n });
    return stage.once(n, () => all(n, (i) => (i % 2 === 0 ? queue.put(i) : queue.tryPut(i))));
  }),
  timed('queue.tryPut of n behind a put that waits, each', BOTH, 100, async (stage, n) => {
    const queue = new Queue(stage.session, stage.path, { codec: json(), limit: 1 });
    await queue.put(0);
    stage.background(queue.put(1, { signal: stage.signal }));
    await untilChildren(stage, `${stage.path}/producers`, 1);
    return stage.repeat(n, () => all(n, (i) => queue.tryPut(i)));
  }),
  timed('queue.putAll of n, which is too large', BOTH, 100_000, (stage, n) => {
    const [queue, elements] = [queueOf(stage), Array(n).fill('x'.repeat(100))];
    return stage.repeat(1, () => queue.putAll(elements).catch(() => {}));
  }),
  timed('queue.put, n wait for room, each', BOTH, 30, (stage, n) => {
    const queue = new Queue<unknown>(stage.session, stage.path, { codec: json(), limit: 5 });
    stage.background(all(n, (i) => queue.put(i)));
    return work(stage, queue, n);
  }),
  timed('queue.put with an id and remove, n delayed', BOTH, 1000, async (stage, n) => {
    const queue = await backlog(stage, n, LATER);
    return stage.repeat(1, () => queue.put(0, { id: 'trial', ...LATER }).then(() => queue.remove('trial')));
  }),
];

const CYCLES: Case[] = [
  timed('queue put, take and done, backlog of n', SESSIONS, 1000, async (stage, n) => {
    const queue = await backlog(stage, n);
    return stage.repeat(1, (turn) => cycle(queue, turn));
  }),
  timed('queue cycle of n KB, per KB', BOTH, 20, (stage, n) => {
    const [queue, value] = [queueOf(stage), document(n)];
    return stage.repeat(n, () => cycle(queue, value));
  }),
  timed('queue cycle, n priorities', BOTH, 100, async (stage, n) => {
    const queue = queueOf(stage);
    await all(n, (priority) => queue.put(0, { priority }));
    return stage.repeat(1, (turn) => cycle(queue, turn, { priority: (7 * turn) % n }));
  }),
  timed('queue cycle beside n delayed', BOTH, 1000, async (stage, n) => {
    const queue = await backlog(stage, n, LATER);
    return stage.repeat(1, (turn) => cycle(queue, turn));
  }),
  timed('queue cycle beside n held', BOTH, 100, async (stage, n) => {
    const queue = await backlog(stage, n);
    await claim(queue, n);
    return stage.repeat(1, (turn) => cycle(queue, turn));
  }),
  timed('queue cycle beside n kept ids', BOTH, 100, async (stage, n) => {
    const [queue, keepId] = [queueOf(stage), LATER.delay];
    await all(n, (i) => queue.put(i, { id: `old-${i}`, keepId }));
    await Promise.all((await claim(queue, n)).map((job) => job.done()));
    return stage.repeat(1, (turn) => cycle(queue, turn, { id: `new-${turn}`, keepId }));
  }),
  timed('queue cycle beside n that the codec rejects', BOTH, 100, async (stage, n) => {
    await queueOf(stage).putAll(Array(n).fill('of another version'));
    const queue = new Queue<unknown>(stage.session, stage.path, { codec: json(onlyNumbers) });
    await queue.tryTake();
    return stage.repeat(1, (turn) => cycle(queue, turn));
  }),
  timed('queue take and release, backlog of n', BOTH, 1000, async (stage, n) => {
    const queue = await backlog(stage, n);
    return stage.repeat(1, async () => (await queue.take()).release());
  }),
  timed('queue, first take of a backlog of n, each', BOTH, 2000, async (stage, n) => {
    const queue = await backlog(stage, n);
    return stage.once(n, () => queue.take());
  }),
  timed('queue.counts, backlog of n', BOTH, 1000, async (stage, n) => {
    const queue = await backlog(stage, n);
    return stage.repeat(1, () => queue.counts());
  }),
];

const WORKERS: Case[] = [
  timed('queue.work drains n, each', SESSIONS, 200, async (stage, n) => work(stage, await backlog(stage, n), n)),
  timed('queue.work drains n that were delayed, each', BOTH, 100, async (stage, n) =>
    work(stage, await backlog(stage, n, { delay: 20 }), n),
  ),
  timed('queue.work with a concurrency of n, a job', BOTH, 50, async (stage, n) =>
    work(stage, await backlog(stage, 3 * n), 3 * n, { concurrency: n, timeout: 60_000 }),
  ),
  timed('queue.work retries n, each', BOTH, 50, async (stage, n) =>
    work(stage, await backlog(stage, n), n, { backoff: () => 1 }, (_job, attempt) => {
      if (attempt === 1) throw new Error('the first attempt fails');
    }),
  ),
  timed('queue.work saves n results with tx.done, each', SESSIONS, 100, async (stage, n) => {
    const results = await openMap(stage, int, `${stage.path}-results`);
    return work(stage, await backlog(stage, n), n, {}, (job) =>
      results.transaction((tx) => {
        tx.set(job.id, 1);
        tx.done(job);
      }),
    );
  }),
  timed('job for the idle worker of one of n queues', BOTH, 30, async (stage, n) => {
    const [{ session, path, signal }, jobs] = [stage, new Arrivals()];
    const queues = range(n).map((i) => queueOf({ session, path: `${path}/${i}` }));
    for (const queue of queues) stage.background(queue.work(jobs.arrive, { signal }));
    await jobs.after(n, () => all(n, (i) => queues[i].put(0)));
    return stage.repeat(1, (turn) => jobs.after(1, () => queues[turn % n].put(turn)));
  }),
  timed('job for one of n idle worker sessions', BOTH, 10, async (stage, n) => {
    const [{ path, signal }, jobs, queue] = [stage, new Arrivals(), queueOf(stage)];
    for (const session of await stage.sessions(n))
      stage.background(queueOf({ session, path }).work(jobs.arrive, { signal }));
    await untilChildren(stage, `${path}/consumers`, n);
    return stage.repeat(1, (turn) => jobs.after(1, () => queue.put(turn)));
  }),
  timed('queue.run, n wait for a burst, each', BOTH, 30, (stage, n) => {
    const queue = queueOf(stage);
    return stage.repeat(n, () => Promise.all([all(n, () => queue.run(() => {})), queue.putAll(range(n))]));
  }),
];

async function ordered(stage: Stage, count: number, keys: number, hasIds = false): Promise<Queue<unknown>> {
  const queue = queueOf(stage);
  await inBatches(count, (i) => queue.put(i, { orderingKey: `${i % keys}`, ...(hasIds && { id: `${i}` }) }));
  return queue;
}

const ORDERING_KEYS: Case[] = [
  timed('queue.put of n with long ordering keys, not ASCII, each', BOTH, 200, (stage, n) => {
    const queue = queueOf(stage);
    return stage.once(n, () => inBatches(n, (i) => queue.put(i, { orderingKey: `${NOT_ASCII.repeat(8)}${i}` })));
  }),
  timed('queue cycle among n ordering keys', SESSIONS, 1000, async (stage, n) => {
    const queue = await ordered(stage, n, n);
    return stage.repeat(1, (turn) => cycle(queue, turn, { orderingKey: `${turn % n}` }));
  }),
  timed('queue, first take among n ordering keys, each', BOTH, 2000, async (stage, n) => {
    const queue = await ordered(stage, n, n);
    return stage.once(n, () => queue.take());
  }),
  timed('queue, first take of n with 20 ordering keys, each', BOTH, 2000, async (stage, n) => {
    const queue = await ordered(stage, n, 20);
    return stage.once(n, () => queue.take());
  }),
  timed('queue cycle of one ordering key, backlog of n', SESSIONS, 1000, async (stage, n) => {
    const queue = await ordered(stage, n, 1);
    return stage.repeat(1, (turn) => cycle(queue, turn, { orderingKey: '0' }));
  }),
  timed('queue cycle beside a stuck ordering key with n', BOTH, 1000, async (stage, n) => {
    const queue = await ordered(stage, n, 1);
    await (await queue.take()).release(LATER);
    return stage.repeat(1, (turn) => cycle(queue, turn, { orderingKey: 'other' }));
  }),
  timed('queue.work drains n with ids and 20 ordering keys, each', SESSIONS, 200, async (stage, n) =>
    work(stage, await ordered(stage, n, 20, true), n),
  ),
  timed('queue.work retries n with 20 ordering keys, each', BOTH, 50, async (stage, n) =>
    work(stage, await ordered(stage, n, 20), n, { backoff: () => 1 }, (_job, attempt) => {
      if (attempt === 1) throw new Error('the first attempt fails');
    }),
  ),
];

const OPERATORS: Case[] = [
  timed('queue.inspect of a stuck ordering key with n', BOTH, 1000, async (stage, n) => {
    const queue = await ordered(stage, n, 1);
    await (await queue.take()).release(LATER);
    return stage.repeat(1, () => queue.inspect('0'));
  }),
  timed('queue.inspect of an ordering key with n that no worker has started', BOTH, 1000, async (stage, n) => {
    const queue = await ordered(stage, n, 1);
    return stage.repeat(1, () => queue.inspect('0'));
  }),
  timed('queue.inspect among n ordering keys', BOTH, 1000, async (stage, n) => {
    const queue = await ordered(stage, n, n);
    return stage.repeat(1, (turn) => queue.inspect(`${turn % n}`));
  }),
  timed('queue.runNow and a release of the first of n with one ordering key', BOTH, 1000, async (stage, n) => {
    const queue = await ordered(stage, n, 1, true);
    await (await queue.take()).release(LATER);
    return stage.repeat(1, async () => {
      await queue.runNow('0');
      await (await queue.take()).release(LATER);
    });
  }),
  timed('queue.setAside of n with one ordering key, each', BOTH, 100, async (stage, n) => {
    const queue = await ordered(stage, n, 1, true);
    return stage.once(n, () => all(n, (i) => queue.setAside(`${i}`)));
  }),
];

const DEAD_LETTERS: Case[] = [
  timed('queue.deadLetters lists n, each', BOTH, 100, async (stage, n) => {
    const queue = await deadLetters(stage, n);
    return stage.repeat(n, () => countOf(queue.deadLetters()));
  }),
  timed('queue.retry or discard of n, each', BOTH, 50, async (stage, n) => {
    const queue = await deadLetters(stage, n);
    return stage.once(n, async () => {
      let count = 0;
      for await (const { id } of queue.deadLetters()) await (count++ % 2 === 0 ? queue.retry(id) : queue.discard(id));
    });
  }),
  timed('setAside with a reason and retry by the id of the put, n dead letters', BOTH, 100, async (stage, n) => {
    const queue = await deadLetters(stage, n);
    await queue.put(0, { id: 'hook' });
    return stage.repeat(1, () => queue.run((job) => job.setAside('gone')).then(() => queue.retry('hook')));
  }),
  timed('queue.restore of n, each', NODE, 100, async (stage, n) => {
    const queue = await deadLetters(stage, n);
    return stage.once(n, () => queue.restore());
  }),
];

export const QUEUES: readonly Case[] = [
  ...PUTS,
  ...CYCLES,
  ...WORKERS,
  ...ORDERING_KEYS,
  ...OPERATORS,
  ...DEAD_LETTERS,
];
