import { ZabError } from 'zab-ensemble';
import * as recipes from 'zab-ensemble/recipes';
import type { Client } from './contest.ts';

/** What a process needs to take part in a recipe. */
export interface Part extends Pick<Client, 'source' | 'clock' | 'label'> {
  readonly path: string;
  /** The application shuts down. */
  readonly signal: AbortSignal;
  /** Works under a hold of `resource`, and ends soon after its signal or the application's is aborted. */
  readonly work: (resource: string, hold: { readonly signal: AbortSignal }, isShared?: boolean) => Promise<void>;
}

/** Uses a recipe once, or until `signal` is aborted, and gives up all that it has got. */
export type Activity = (part: Part) => Promise<unknown>;

const aborts = new WeakMap<AbortSignal, Promise<unknown>>();

/** All callers share one listener of a signal. */
export function aborted(signal: AbortSignal): Promise<unknown> {
  if (signal.aborted) return Promise.resolve();
  if (!aborts.has(signal))
    aborts.set(signal, new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true })));
  return aborts.get(signal)!;
}

/** Takes typed errors for what a failing ensemble or a shutdown may give. */
export function expected(error: unknown): void {
  if (error instanceof ZabError) return;
  // Both the body and the end of an `await using` above have failed.
  if (!(error instanceof Error && 'suppressed' in error && 'error' in error)) throw error;
  expected(error.suppressed);
  expected(error.error);
}

/** The recipes that give something to one process at a time. */
export const EXCLUSIVE: Readonly<Record<string, Activity>> = {
  Lock: ({ source, path, clock, signal, work }) =>
    new recipes.Lock(source, path, { clock }).run((hold) => work(path, hold), { signal }),
  ReadWriteLock: async ({ source, path, clock, signal, work }) => {
    const { read, write } = new recipes.ReadWriteLock(source, path, { clock });
    await read.run((hold) => work(path, hold, true), { signal });
    await write.run((hold) => work(path, hold), { signal });
  },
  MultiLock: ({ source, path, clock, signal, work }) =>
    new recipes.MultiLock(source, [`${path}/x`, `${path}/y`], { clock }).run((hold) => work(path, hold), { signal }),
  Semaphore: async ({ source, path, clock, signal, work }) => {
    await using hold = await new recipes.Semaphore(source, path, 1, { clock }).acquire({ signal });
    await work(path, hold);
  },
  holdZnode: async ({ source, path, signal, work }) => {
    const session = 'current' in source ? await source.ready({ signal }) : source;
    await session.create(path, '', { mode: 'ephemeral', signal }).catch(expected);
    await using hold = await recipes.holdZnode(source, path, { signal }).catch((error: unknown) => {
      // A call that rejects leaves the znode to the application, which has created it.
      if (signal.aborted)
        recipes
          .holdZnode(session, path)
          .then((left) => left.release())
          .catch(() => {});
      throw error;
    });
    await work(path, hold);
  },
  Election: ({ source, path, clock, signal, work }) =>
    new recipes.Election(source, path, { clock }).lead((term) => work(path, term), { signal }),
  Queue: async ({ source, path, clock, signal, work, label }) => {
    const queue = new recipes.Queue(source, path, { codec: recipes.text, limit: 3, clock });
    await queue.tryPut(label, { signal });
    await queue.run((delivery) => work(`${path} ${delivery.id}`, delivery), { signal });
  },
  Worker: async ({ source, path, clock, signal, work, label }) => {
    const queue = new recipes.Queue(source, path, { codec: recipes.text, clock });
    await queue.putAll([label, label], { signal });
    await queue.work((delivery) => work(`${path} ${delivery.id}`, delivery), { signal, concurrency: 2 });
  },
  Partitioner: ({ source, path, clock, signal, work, label }) =>
    new recipes.Partitioner(source, path, ['a', 'b', 'c'], { id: label, clock }).run(
      async (item, share) => {
        while (!share.signal.aborted) await work(`${path} ${item}`, share);
      },
      { signal },
    ),
  Schedule: ({ source, path, clock, signal, work }) =>
    new recipes.Schedule(source, path, { every: 500, clock }).run((job) => work(path, job), { signal }),
};

export const ACTIVITIES: Readonly<Record<string, Activity>> = {
  ...EXCLUSIVE,
  Observer: async ({ source, clock, signal }) => {
    for await (const _ of new recipes.Election(source, '/Election', { clock }).observe({ signal }));
  },
  Barrier: async ({ source, path, clock, signal }) => {
    const barrier = new recipes.Barrier(source, path, { clock });
    await barrier.set({ signal });
    await barrier.wait({ signal });
  },
  DoubleBarrier: ({ source, path, clock, signal }) =>
    new recipes.DoubleBarrier(source, path, 2, { clock }).run(() => aborted(signal), { signal }),
  CountdownLatch: async ({ source, path, clock, signal }) => {
    const latch = new recipes.CountdownLatch(source, path, 1000, { clock });
    await latch.countDown({ signal });
    await latch.wait({ signal });
  },
  Counter: ({ source, path, clock, signal }) => new recipes.Counter(source, path, { clock }).add(1, { signal }),
  Topic: ({ source, path, clock, signal, label }) =>
    new recipes.Topic(source, path, { codec: recipes.text, clock }).publish(label, { signal }),
  IdAllocator: ({ source, path, clock, signal }) => new recipes.IdAllocator(source, path, { clock }).next({ signal }),
  SharedValue: async ({ source, path, clock, signal, label }) => {
    const value = new recipes.SharedValue(source, path, { codec: recipes.text, initial: '', clock });
    await using _live = await value.follow({ signal });
    await value.update(() => label, { signal });
    await aborted(signal);
  },
  SharedMap: async ({ source, path, clock, signal, label }) => {
    await using map = await recipes.SharedMap.open(source, path, { codec: recipes.text, clock, signal });
    await map.update('key', () => label, { ttl: 500, signal });
    await aborted(signal);
  },
  Group: async ({ source, path, clock, signal, label }) => {
    await using group = new recipes.Group(source, path, { clock });
    await using _member = group.join(label);
    await group.when(() => false, { signal });
  },
  ServiceDiscovery: async ({ source, path, clock, signal, label }) => {
    const services = new recipes.ServiceDiscovery(source, path, { clock });
    await using _instances = services.instancesOf('mail');
    await using _instance = services.register({ name: 'mail', id: label });
    await aborted(signal);
  },
  mirrorTree: async ({ source, path, clock, signal }) => {
    await using mirror = recipes.mirrorTree(source, path, { clock });
    await mirror.ready({ signal });
    await aborted(signal);
  },
};
