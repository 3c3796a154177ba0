import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';
import type { EnsembleNode } from 'zab-ensemble';
import {
  CountdownLatch,
  Counter,
  IdAllocator,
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
import { createSimulation } from 'zab-ensemble/testing';
import { IS_THOROUGH, some } from '../../../support/thorough.ts';

/* Three instances offer a recipe four times what it can do, with timeouts. Time is simulated, so only the design counts. */

type Call = (options: { timeout?: number }) => Promise<unknown>;

interface Workload {
  /** Enough concurrent calls of each instance to reach the capacity. */
  readonly callers: number;
  /** The time of a disk sync, in ms. A slow disk keeps the number of calls small where they share transactions. */
  readonly disk: number;
  /** The unit of the test's times, in ms. */
  readonly scale: number;
  open(node: EnsembleNode): Call | Promise<Call>;
}

const codec = int;
const hold = () => sleep(10);
const single = (open: Workload['open'], callers = 4): Workload => ({ callers, disk: 5, scale: 20, open });
const batched = (open: Workload['open']): Workload => ({ callers: 5000, disk: 500, scale: 125, open });
const withMap = (call: (map: SharedMap<number>) => Call) => async (node: EnsembleNode) =>
  call(await SharedMap.open(node, '/map', { codec }));

const WORKLOADS: Record<string, Workload> = {
  lock: single((node) => (options) => new Lock(node.session, '/lock').run(hold, options)),
  'read-write lock': single((node) => {
    const { read, write } = new ReadWriteLock(node.session, '/lock');
    let count = 0;
    return (options) => (count++ % 2 ? read : write).run(hold, options);
  }),
  'several locks': single((node) => (options) => new MultiLock(node.session, ['/a', '/b']).run(hold, options)),
  semaphore: single((node) => (options) => new Semaphore(node.session, '/leases', 3).run(hold, options)),
  latch: single((node) => (options) => new CountdownLatch(node.session, '/latch', 1e9).countDown(options)),
  ids: single((node) => {
    const ids = new IdAllocator(node.session, '/ids', { block: 2 });
    return (options) => ids.next(options);
  }),
  'put into a full queue': single((node) => {
    const queue = new Queue(node.session, '/queue', { codec, limit: 20 });
    void queue.work(hold, { concurrency: 2 });
    return (options) => queue.put(1, options);
  }, 20),
  'take from an empty queue': single((node) => {
    const queue = new Queue(node.session, '/queue', { codec });
    void (async () => {
      for (;;) await Promise.all([queue.put(1), sleep(30)]);
    })();
    return (options) => queue.run(() => {}, options);
  }),
  put: {
    ...batched((node) => {
      const queue = new Queue(node.session, '/queue', { codec });
      return (options) => queue.put(1, options);
    }),
    callers: 1200,
  },
  'put with an id': {
    ...batched((node) => {
      const queue = new Queue(node.session, '/queue', { codec });
      return (options) => queue.put(1, { ...options, id: `${Math.random()}` });
    }),
    callers: 400,
  },
  'set of many keys': {
    ...batched(async (node) => {
      const [map, value] = [await SharedMap.open(node, '/map', { codec: text }), 'x'.repeat(8000)];
      return (options) => map.set(`${Math.floor(Math.random() * 1e9)}`, value, options);
    }),
    callers: 400,
    // A transaction of this size takes six syncs.
    scale: 375,
  },
  'update of one key': batched(withMap((map) => (options) => map.update('hot', (n = 0) => n + 1, options))),
  transaction: batched(withMap((map) => (options) => map.transaction((tx) => tx.set('a', tx.get('a') ?? 0), options))),
  value: batched((node) => {
    const value = new SharedValue(node.session, '/value', { codec, initial: 0 });
    return (options) => value.update((n) => n + 1, options);
  }),
  counter: batched((node) => {
    const counter = new Counter(node.session, '/counter');
    return (options) => counter.add(1, options);
  }),
};

/** In units of `scale`. */
const [TIMEOUT, WARM_UP] = [50, 150];
/** With a slow disk, a short window has so few transactions that the result varies threefold between seeds. */
const windowOf = ({ disk, scale }: Workload): number => (IS_THOROUGH || disk > scale ? 150 : 50);

/** Counts the results in the window after the warm-up. Without a `rate` per unit, each caller waits for its last call. */
async function measure(workload: Workload, rate?: number) {
  const { callers, disk, scale, open } = workload;
  const ensemble = { tickTime: 20_000, leaderTimeout: 0 };
  const options = { latency: [0.3, 0.7], diskLatency: [disk / 2, disk * 1.5] } as const;
  using sim = createSimulation({ seed: 1, simulateGlobals: true, maxEvents: 1e8, ensemble, ...options });
  await sim.start();
  const from = sim.now + WARM_UP * scale;
  const counts: Record<string, number> = { ok: 0, 'not-done': 0, unknown: 0 };
  const count = (result: string) => void (sim.now >= from && counts[result]++);
  for (const id of sim.servers)
    sim.spawn(id, async ({ node }) => {
      const call = await open(node);
      const loop = async () => {
        for (;;) await call({}).then(() => count('ok'));
      };
      if (rate === undefined) await Promise.all(Array.from({ length: callers }, loop));
      for (let due = 0; ; await sleep(scale / 4))
        for (due += rate! / 12; due >= 1; due--)
          call({ timeout: TIMEOUT * scale }).then(
            () => count('ok'),
            (error) => count(error.outcome),
          );
    });
  await sim.advance((WARM_UP + windowOf(workload)) * scale);
  return counts;
}

/** `lock` stands for the calls that wait for their place, and `put with an id` for those that share transactions. */
const ALWAYS = ['lock', 'ids', 'put with an id'];
const FURTHER = Object.keys(WORKLOADS).filter((name) => !ALWAYS.includes(name));

it.each(some(ALWAYS, FURTHER))('%s', async (name) => {
  const workload = WORKLOADS[name];
  const capacity = (await measure(workload)).ok;
  const counts = await measure(workload, (4 * capacity) / windowOf(workload));
  expect(counts.ok / capacity).toBeGreaterThanOrEqual(0.8);
  expect(counts['not-done']).toBeGreaterThan(capacity);
  expect(counts.unknown).toBeLessThan(0.05 * counts['not-done']);
});

it.each(['timeout', 'signal'])('a burst of waiters that give up by their %s causes few listings', async (kind) => {
  using sim = createSimulation({ seed: 1, simulateGlobals: true, latency: [0.3, 0.7], diskLatency: [5, 15] });
  await sim.start();
  const { session } = sim.node(1);
  const lock = new Lock(session, '/lock');
  const held = await sim.run(lock.acquire());
  const listings = vi.spyOn(session, 'getChildren');
  const stop = new AbortController();
  const options = kind === 'signal' ? { signal: stop.signal } : { timeout: 2 };
  const calls = Promise.allSettled(Array.from({ length: 1000 }, () => lock.run(hold, options)));
  await sim.advance(1);
  stop.abort();
  const unknown = (await sim.run(calls)).filter((call) => call.reason.outcome === 'unknown');
  await sim.run(held.release().then(() => lock.run(() => {})));
  expect(listings.mock.calls.length).toBeLessThan(20);
  if (kind === 'timeout') expect(unknown.length).toBeLessThanOrEqual(100);
});

it('the readers of a lock regain their rate after a writer has made them time out', async () => {
  using sim = createSimulation({ seed: 1, simulateGlobals: true, latency: [0.3, 0.7], diskLatency: [5, 15] });
  await sim.start();
  let timeouts = 0;
  sim.spawn(1, async ({ node }) => {
    const { read, write } = new ReadWriteLock(node.session, '/lock');
    void write.run(() => sleep(500));
    for (; ; await sleep(4)) read.run(hold, { timeout: 300 }).catch(() => timeouts++);
  });
  await sim.advance(1500);
  expect(timeouts).toBeGreaterThan(0);
  timeouts = 0;
  await sim.advance(400);
  expect(timeouts).toBe(0);
});

it('deletes starve neither the expiry of other keys nor a further open', async () => {
  using sim = createSimulation({ seed: 1, simulateGlobals: true, latency: [0.3, 0.7], diskLatency: [5, 15] });
  await sim.start();
  for (const id of sim.servers)
    sim.spawn(id, async ({ node }) => {
      const map = await SharedMap.open(node, '/map', { codec });
      await Promise.all(Array.from({ length: 300 }, (_, i) => map.set(`expiring ${id} ${i}`, 1, { ttl: 1000 })));
      for (let i = 0; ; await sleep(5)) {
        const key = `used ${id} ${i++}`;
        void map.set(key, 1).then(() => map.delete(key));
      }
    });
  const stored = () =>
    sim
      .node(1)
      .tree.getChildren('/map')
      ?.filter((name) => name.startsWith('expiring'));
  await sim.advance(900);
  expect(stored()).toHaveLength(900);
  await sim.advance(300);
  let isOpen = false;
  sim.spawn(2, ({ node }) => SharedMap.open(node, '/map', { codec }).then(() => void (isOpen = true)));
  await sim.advance(1500);
  expect([stored(), isOpen]).toEqual([[], true]);
});
