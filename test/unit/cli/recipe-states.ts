import type { Session } from '../../../src/index.ts';
import * as recipes from '../../../src/recipes/index.ts';
import { eventually } from '../../support/waiting.ts';

/* Gives each recipe a state, and asks the recipe for it. */

export interface RecipeState {
  fill(session: Session, path: string, other: () => Promise<Session>): Promise<unknown>;
  /** It can consume the state. */
  report(session: Session, path: string): Promise<unknown>;
}

/** Ten times the keys that one transaction of an import holds. */
export const SIZE = 5000;
export const HOUR = 3_600_000;
const { text } = recipes;

const times = <T>(count: number, call: (n: number) => Promise<T>) =>
  Promise.all(Array.from({ length: count }, (_, n) => call(n)));

export const queueAt = (session: Session, path: string) =>
  new recipes.Queue(session, path, { codec: text }).on('deadLetter', () => {}).on('failed', () => {});

/** The jobs in the order of their delivery to one worker, which completes them. */
export async function drained(session: Session, path: string, concurrency = 1) {
  const queue = queueAt(session, path);
  const { entries } = await queue.counts();
  const [jobs, stopping] = [[] as Record<string, unknown>[], new AbortController()];
  if (entries === 0) return jobs;
  await queue.work(
    ({ value, callerId, orderingKey }, attempt) => {
      if (jobs.push({ value, callerId, orderingKey, attempt }) === entries) stopping.abort();
    },
    { signal: stopping.signal, concurrency },
  );
  return jobs;
}

/** The keys with their values and their remaining lifetimes, in hours. */
export async function keysOf(session: Session, path: string) {
  await using map = await recipes.SharedMap.open(session, path, { codec: text });
  return Object.fromEntries([...map].map(([key, value]) => [key, [value, Math.ceil(map.ttlOf(key)! / HOUR)]]));
}

/** Leaves a job with one attempt, as a crash does. */
async function crashInJob(session: Session, path: string) {
  const started = Promise.withResolvers<void>();
  const working = queueAt(session, path).work(({ signal }) => {
    started.resolve();
    return new Promise((_, reject) => signal.addEventListener('abort', reject));
  });
  await started.promise;
  await Promise.allSettled([session.close(), working]);
}

const SharedMap: RecipeState = {
  async fill(session, path) {
    await using map = await recipes.SharedMap.open(session, path, { codec: text });
    await times(SIZE, (n) => map.set(`${'-./kÄ'[n % 5]}${n}`, `${n}`, n % 10 ? { ttl: (1 + (n % 7)) * HOUR } : {}));
    await map.set('large', 'x'.repeat(1_000_000), { ttl: HOUR });
    await map.update('k3', () => 'keeps its deadline');
    await map.set('pinned', 'at first', { ttl: HOUR });
    await session.setData(`${path}/pinned`, 'by another client');
  },
  report: keysOf,
};

const Queue: RecipeState = {
  async fill(session, path, other) {
    const queue = queueAt(session, path);
    await times(SIZE / 10, (n) => queue.put(`done ${n}`, { id: `done/${n}`, keepId: n % 2 ? HOUR : 0 }));
    await drained(session, path, 50);
    await times(SIZE / 10, (n) => queue.put(`dead ${n}`, n % 2 ? { id: `dead/${n}` } : {}));
    for (let left = SIZE / 10; left > 0;) {
      const jobs = await queue.takeAll(left);
      await Promise.all(jobs.map((job) => job.setAside(new Error(`bad ${job.value}`))));
      left -= jobs.length;
    }
    await queue.put('x'.repeat(1_000_000), { id: 'crashed', priority: 0 });
    await crashInJob(await other(), path);
    await times(SIZE / 10, (n) => queue.put(`later ${n}`, { id: `later/${n}`, delay: HOUR }));
    await times(SIZE, (n) =>
      queue.put(`${n}`, { ...(n % 5 && { id: `job/${n}` }), ...(n % 2 && { orderingKey: `key ${n % 50}` }) }),
    );
  },
  async report(session, path) {
    const queue = queueAt(session, path);
    const [counts, deadLetters] = [await queue.counts(), await Array.fromAsync(queue.deadLetters())];
    const accepted = await Promise.all(
      ['done', 'dead', 'later', 'job'].map(async (kind) => {
        const puts = await times(SIZE / 10, (n) => queue.put('again', { id: `${kind}/${n}`, delay: HOUR }));
        return puts.map(Number).join('');
      }),
    );
    const jobs = await drained(session, path, 50);
    const byKey = Object.groupBy(jobs, ({ orderingKey, value }) => String(orderingKey ?? value).slice(0, 10));
    return { counts, deadLetters, accepted, byKey };
  },
};

const yearly = (session: Session, path: string) => new recipes.Schedule(session, path, { cron: '0 0 1 1 *' });
const latchAt = (session: Session, path: string) => new recipes.CountdownLatch(session, path, 2 * SIZE);
const valueAt = (session: Session, path: string) =>
  new recipes.SharedValue(session, path, { codec: text, initial: '' });

/** The recipes whose state outlasts their sessions. */
export const STATES: Readonly<Record<string, RecipeState>> = {
  SharedMap,
  Queue,
  Schedule: {
    async fill(session, path) {
      const schedule = new recipes.Schedule(session, path, { every: 20 }).on('missed', () => {});
      const stopping = new AbortController();
      const running = schedule.run(() => {}, { signal: stopping.signal });
      await eventually('a run has ended', async () => (await schedule.history()).some(({ ended }) => ended));
      stopping.abort();
      await running;
    },
    report: (session, path) => yearly(session, path).history(),
  },
  SharedValue: {
    fill: (session, path) => valueAt(session, path).set('set'),
    report: async (session, path) => (await valueAt(session, path).get()).value,
  },
  Counter: {
    fill: (session, path) => new recipes.Counter(session, path).add(SIZE),
    report: (session, path) => new recipes.Counter(session, path).add(1),
  },
  IdAllocator: {
    fill: (session, path) => new recipes.IdAllocator(session, path).next(),
    report: (session, path) => new recipes.IdAllocator(session, path).next(),
  },
  CountdownLatch: {
    fill: (session, path) => times(SIZE / 50, (n) => latchAt(session, path).countDown({ name: `${n}` })),
    report: (session, path) => latchAt(session, path).countDown({ name: '7' }),
  },
  Barrier: {
    fill: (session, path) => new recipes.Barrier(session, path).set(),
    report: (session, path) => new recipes.Barrier(session, path).wait({ timeout: 100 }).catch(({ code }) => code),
  },
};
