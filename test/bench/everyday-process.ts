import { setImmediate as nextTurn } from 'node:timers/promises';
import type { FleetOptions } from 'zab-ensemble';
import { answerCalls } from '../../examples/support/processes.ts';

/* An application of the row `everyday`: an instance of a fleet, or a client of Redis. It loads only its side's libraries. */

export type Operation = 'get' | 'znode' | 'set' | 'expiring' | 'hot' | 'spread' | 'lock' | 'job';

export interface Turn {
  readonly operation: Operation;
  readonly inFlight: number;
  readonly seconds: number;
}

const KEYS = 10_000;
const TTL = 3_600_000;
const CONCURRENCY = 16;
const VALUE = { text: 'x'.repeat(100) };
const keyBelow = (count: number): string => `k${Math.floor(Math.random() * count)}`;
const allKeys = Array.from({ length: KEYS }, (_, i) => `k${i}`);

let operations: Record<Operation, () => unknown>;
let transactions = (): number => 0;
let jobsDone = 0;
const handle = async (): Promise<void> => void jobsDone++;

function found(value: unknown): void {
  if ((value as typeof VALUE | undefined)?.text !== VALUE.text) throw new Error('a key is missing');
}

async function useFleet(options: FleetOptions): Promise<void> {
  const { createEnsembleNode } = await import('zab-ensemble');
  const { int, json, Lock, Queue, SharedMap } = await import('zab-ensemble/recipes');
  const node = await createEnsembleNode({ ...options, logger: () => {} });
  const { session } = node;
  const values = await SharedMap.open(node, '/values', { codec: json() });
  const expiring = await SharedMap.open(node, '/expiring', { codec: json() });
  const counts = await SharedMap.open(node, '/counts', { codec: int });
  const jobs = new Queue(session, '/jobs', { codec: json() });
  await Promise.all(allKeys.map((key) => session.set(`/znodes/${key}`, '')));
  await Promise.all(allKeys.map((key) => values.set(key, VALUE)));
  void jobs.work(handle, { concurrency: CONCURRENCY });
  transactions = () => node.tree.lastZxid.low;
  operations = {
    get: () => found(values.get(keyBelow(KEYS))),
    znode: () => session.setData(`/znodes/${keyBelow(KEYS)}`, JSON.stringify(VALUE)),
    set: () => values.set(keyBelow(KEYS), VALUE),
    expiring: () => expiring.set(keyBelow(KEYS), VALUE, { ttl: TTL }),
    hot: () => counts.update('hot', (count = 0) => count + 1),
    spread: () => counts.update(keyBelow(100), (count = 0) => count + 1),
    lock: () => new Lock(session, `/locks/${keyBelow(1e9)}`).run(() => {}),
    job: () => jobs.put(VALUE),
  };
}

async function useRedis(port: number): Promise<void> {
  const { Redis } = await import('ioredis');
  const { Queue, Worker } = await import('bullmq');
  const client = new Redis({ host: '127.0.0.1', port, maxRetriesPerRequest: null }).on('error', () => {});
  await client.set('ready', 1);
  await client.wait(2, 0);
  /** The writes of one turn of the event loop share a WAIT for one replica. */
  let replication: Promise<unknown> | undefined;
  const replicated = (write: Promise<unknown>): Promise<unknown> => {
    replication ??= nextTurn().then(() => {
      replication = undefined;
      return client.wait(1, 0);
    });
    return Promise.all([write, replication]);
  };
  const script = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end";
  const unlock = (await client.script('LOAD', script)) as string;
  const jobs = new Queue('jobs', { connection: client });
  new Worker('jobs', handle, {
    connection: client.duplicate(),
    concurrency: CONCURRENCY,
    removeOnComplete: { count: 0 },
  });
  await Promise.all(allKeys.map((key) => client.set(`values:${key}`, JSON.stringify(VALUE))));
  const set = (): Promise<unknown> => replicated(client.set(`values:${keyBelow(KEYS)}`, JSON.stringify(VALUE)));
  operations = {
    get: async () => found(JSON.parse((await client.get(`values:${keyBelow(KEYS)}`)) ?? '{}')),
    znode: set,
    set,
    expiring: () => replicated(client.set(`expiring:${keyBelow(KEYS)}`, JSON.stringify(VALUE), 'PX', TTL)),
    hot: () => replicated(client.incr('hot')),
    spread: () => replicated(client.incr(keyBelow(100))),
    async lock() {
      const name = `locks:${keyBelow(1e9)}`;
      await replicated(client.set(name, process.pid, 'PX', 20_000, 'NX'));
      await replicated(client.evalsha(unlock, 1, name, process.pid));
    },
    job: () => replicated(jobs.add('job', VALUE)),
  };
}

/** Runs a closed loop, and resolves to the number of operations. */
async function perform({ operation, inFlight, seconds }: Turn): Promise<number> {
  const end = performance.now() + 1000 * seconds;
  let count = 0;
  const loop = async (): Promise<void> => {
    do {
      await operations[operation]();
      // A loop of local reads would keep the replica from running.
      if (++count % 1000 === 0) await nextTurn();
    } while (performance.now() < end);
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  return count;
}

const handlers = { useFleet, useRedis, perform, totals: () => ({ jobsDone, transactions: transactions() }) };

export type EverydayHandlers = typeof handlers;
answerCalls(handlers);
