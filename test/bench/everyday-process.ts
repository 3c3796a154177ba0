import { setImmediate as nextTurn } from 'node:timers/promises';
import type { FleetOptions } from 'zab-ensemble';
import { answerCalls } from '../../examples/support/processes.ts';

/*
 * An application of the rows `everyday` and `ordered`: an instance of a fleet, or a client of Redis. It loads only its
 * side's libraries.
 */

export type Operation =
  | 'ordered'
  | 'get'
  | 'znode'
  | 'set'
  | 'expiring'
  | 'hot'
  | 'spread'
  | 'hotSwap'
  | 'spreadSwap'
  | 'lock'
  | 'job'
  | 'order';

export interface Turn {
  readonly operation: Operation;
  readonly inFlight: number;
  /** The number of ordering keys. */
  readonly keys?: number;
  readonly seconds: number;
}

const KEYS = 10_000;
const TTL = 3_600_000;
/** The leader removes the parents of locks this often, in ms, instead of once a minute, so that their row pays for it. */
const CLEANING = 50;
const CONCURRENCY = 16;
const VALUE = { text: 'x'.repeat(100) };
const keyBelow = (count: number): string => `k${Math.floor(Math.random() * count)}`;
const allKeys = Array.from({ length: KEYS }, (_, i) => `k${i}`);

let operations: Record<Operation, (keys: number) => unknown>;
let transactions = (): number => 0;
let lockParents = (): number => 0;
let jobsDone = 0;
const handle = async (): Promise<void> => void jobsDone++;

let orderedJobs = 0;
/** Their workers start only then, because that of groupmq polls and would burden the other rows. */
const isFirstOrderedJob = (): boolean => orderedJobs++ === 0;

function found(value: unknown): void {
  if ((value as typeof VALUE | undefined)?.text !== VALUE.text) throw new Error('a key is missing');
}

async function useFleet(options: FleetOptions): Promise<void> {
  const { createEnsembleNode } = await import('zab-ensemble');
  const { int, json, Lock, Queue, SharedMap } = await import('zab-ensemble/recipes');
  const node = await createEnsembleNode({ ...options, containerCheckInterval: CLEANING, logger: () => {} });
  const { session } = node;
  const values = await SharedMap.open(node, '/values', { codec: json() });
  const expiring = await SharedMap.open(node, '/expiring', { codec: json() });
  const counts = await SharedMap.open(node, '/counts', { codec: int });
  const jobs = new Queue(session, '/jobs', { codec: json() });
  await Promise.all(allKeys.map((key) => session.set(`/znodes/${key}`, '')));
  await Promise.all(allKeys.map((key) => values.set(key, VALUE)));
  void jobs.work(handle, { concurrency: CONCURRENCY });
  const orders = new Queue(session, '/orders', { codec: json<string>() });
  void orders.work(
    (order) =>
      values
        .transaction((tx) => {
          tx.set(order.value, tx.get(order.value));
          tx.done(order);
        })
        .then(handle),
    { concurrency: CONCURRENCY },
  );
  const webhooks = new Queue(session, '/webhooks', { codec: json() });
  await session.set('/locks', '');
  lockParents = () => node.tree.exists('/locks')!.numChildren;
  const update = (key: string): Promise<number> => counts.update(key, (count = 0) => count + 1);
  transactions = () => node.tree.lastZxid.low;
  operations = {
    get: () => found(values.get(keyBelow(KEYS))),
    znode: () => session.setData(`/znodes/${keyBelow(KEYS)}`, JSON.stringify(VALUE)),
    set: () => values.set(keyBelow(KEYS), VALUE),
    expiring: () => expiring.set(keyBelow(KEYS), VALUE, { ttl: TTL }),
    hot: () => counts.increment('hot'),
    spread: () => counts.increment(keyBelow(100)),
    hotSwap: () => update('hot'),
    spreadSwap: () => update(keyBelow(100)),
    lock: () => new Lock(session, `/locks/${keyBelow(1e9)}`).run(() => {}),
    job: () => jobs.put(VALUE),
    order: () => orders.put(keyBelow(KEYS)),
    ordered(keys) {
      if (isFirstOrderedJob()) void webhooks.work(handle, { concurrency: CONCURRENCY });
      return webhooks.put(VALUE, { orderingKey: keyBelow(keys) });
    },
  };
}

/** A compare-and-set. After a conflict it returns the current value, which saves the retry a read. */
const SWAP = `local value = redis.call('get', KEYS[1]) or '0'
if value ~= ARGV[1] then return value end
redis.call('set', KEYS[1], ARGV[2])`;

async function useRedis(port: number): Promise<void> {
  const { Redis } = await import('ioredis');
  const { Queue, Worker } = await import('bullmq');
  const groupmq = await import('groupmq');
  const client = new Redis({ host: '127.0.0.1', port, maxRetriesPerRequest: null }).on('error', () => {});
  await client.set('ready', 1);
  await client.wait(2, 0);
  /** The writes of one turn of the event loop share a WAIT for one replica. */
  let replication: Promise<unknown> | undefined;
  const replicated = (write: Promise<unknown>): Promise<unknown[]> => {
    replication ??= nextTurn().then(() => {
      replication = undefined;
      return client.wait(1, 0);
    });
    return Promise.all([write, replication]);
  };
  const script = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end";
  const unlock = (await client.script('LOAD', script)) as string;
  const swap = (await client.script('LOAD', SWAP)) as string;
  const increment = async (key: string): Promise<void> => {
    let seen: unknown = (await client.get(key)) ?? '0';
    while (seen !== null) [seen] = await replicated(client.evalsha(swap, 1, key, `${seen}`, Number(seen) + 1));
  };
  const [jobs, orders] = ['jobs', 'orders'].map((name) => new Queue(name, { connection: client }));
  const options = { concurrency: CONCURRENCY, removeOnComplete: { count: 0 } };
  new Worker('jobs', handle, { connection: client.duplicate(), ...options });
  const confirm = async ({ data: key }: { data: string }): Promise<void> => {
    const value = JSON.parse((await client.get(`values:${key}`))!);
    await replicated(client.set(`values:${key}`, JSON.stringify(value))).then(handle);
  };
  new Worker('orders', confirm, { connection: client.duplicate(), ...options });
  await Promise.all(allKeys.map((key) => client.set(`values:${key}`, JSON.stringify(VALUE))));
  const webhooks = new groupmq.Queue({ redis: client, namespace: 'webhooks' });
  const set = (): Promise<unknown> => replicated(client.set(`values:${keyBelow(KEYS)}`, JSON.stringify(VALUE)));
  operations = {
    get: async () => found(JSON.parse((await client.get(`values:${keyBelow(KEYS)}`)) ?? '{}')),
    znode: set,
    set,
    expiring: () => replicated(client.set(`expiring:${keyBelow(KEYS)}`, JSON.stringify(VALUE), 'PX', TTL)),
    hot: () => replicated(client.incr('hot')),
    spread: () => replicated(client.incr(keyBelow(100))),
    hotSwap: () => increment('hot'),
    spreadSwap: () => increment(keyBelow(100)),
    async lock() {
      const name = `locks:${keyBelow(1e9)}`;
      await replicated(client.set(name, process.pid, 'PX', 20_000, 'NX'));
      await replicated(client.evalsha(unlock, 1, name, process.pid));
    },
    job: () => replicated(jobs.add('job', VALUE)),
    order: () => replicated(orders.add('order', keyBelow(KEYS))),
    ordered(keys) {
      if (isFirstOrderedJob()) {
        // The worker has a connection of its own, which no WAIT blocks.
        const queue = new groupmq.Queue({ redis: client.duplicate(), namespace: 'webhooks' });
        void new groupmq.Worker({ queue, handler: handle, concurrency: CONCURRENCY }).run();
      }
      return replicated(webhooks.add({ groupId: keyBelow(keys), data: VALUE }));
    },
  };
}

/** Runs a closed loop, and resolves to the number of operations. */
async function perform({ operation, inFlight, keys = 1, seconds }: Turn): Promise<number> {
  const end = performance.now() + 1000 * seconds;
  let count = 0;
  const loop = async (): Promise<void> => {
    do {
      await operations[operation](keys);
      // A loop of local reads would keep the replica from running.
      if (++count % 1000 === 0) await nextTurn();
    } while (performance.now() < end);
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  return count;
}

const handlers = {
  useFleet,
  useRedis,
  perform,
  totals: () => ({ jobsDone, lockParents: lockParents(), transactions: transactions() }),
};

export type EverydayHandlers = typeof handlers;
answerCalls(handlers);
