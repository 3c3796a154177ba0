import { setTimeout as sleep } from 'node:timers/promises';
import type { FleetOptions } from 'zab-ensemble';
import { answerCalls } from '../../examples/support/processes.ts';
import { divert } from './divert.ts';
import { spread } from './stats.ts';

/* An application of the row `zones`: an instance of a fleet, or a client of Redis or etcd. */

export type Operation = 'write' | 'increment' | 'swap' | 'read' | 'acquire' | 'lock' | 'job';

/** A call, which invokes `reached` if its time ends before it does. */
type Call = (reached: () => void) => Promise<unknown>;

let calls: Partial<Record<Operation, Call>> = {};
let serial = 0;
let isFollower = (): boolean => false;
let startWorker = (): void => {};

/** The job in flight. */
let job = Promise.withResolvers<void>();
const handle = async (): Promise<void> => job.resolve();
const untilStarted =
  (put: () => Promise<unknown>): Call =>
  (reached) => {
    job = Promise.withResolvers();
    return Promise.all([job.promise.then(reached), put()]);
  };

async function useFleet({ options, routes }: { options: FleetOptions; routes: [number, number][] }): Promise<void> {
  divert(new Map(routes));
  const { createEnsembleNode } = await import('zab-ensemble');
  const { int, Lock, Queue, SharedMap, text } = await import('zab-ensemble/recipes');
  const node = await createEnsembleNode({ ...options, logger: () => {} });
  const map = await SharedMap.open(node, '/map', { codec: int });
  const queue = new Queue(node.session, '/queue', { codec: text });
  const locked = (work: () => void): Promise<void> => new Lock(node.session, `/locks/${serial++}`).run(work);
  isFollower = () => node.role === 'following';
  startWorker = () => void queue.work(handle);
  calls = {
    write: () => map.set('key', serial++),
    increment: () => map.increment('count'),
    swap: () => map.update(`count ${serial++ % 100}`, (count = 0) => count + 1),
    read: () => map.sync().then(() => map.get('key')),
    acquire: locked,
    lock: () => locked(() => {}),
    job: untilStarted(() => queue.put('job')),
  };
}

const SWAP = `if (redis.call('get', KEYS[1]) or '0') == ARGV[1] then redis.call('set', KEYS[1], ARGV[2]) end`;

async function useRedis(port: number): Promise<void> {
  const { Redis } = await import('ioredis');
  const { Queue, Worker } = await import('bullmq');
  const client = new Redis({ host: '127.0.0.1', port, maxRetriesPerRequest: null }).on('error', () => {});
  await client.set('ready', 1);
  await client.wait(2, 0);
  const replicated = (write: Promise<unknown>): Promise<unknown> => Promise.all([write, client.wait(1, 0)]);
  const queue = new Queue('queue', { connection: client });
  new Worker('queue', handle, { connection: client.duplicate(), removeOnComplete: { count: 0 } });
  const locked = async (work: () => void): Promise<void> => {
    const name = `locks:${serial++}`;
    await replicated(client.set(name, process.pid, 'PX', 20_000, 'NX'));
    work();
    await replicated(client.del(name));
  };
  calls = {
    write: () => replicated(client.set('key', serial++)),
    increment: () => replicated(client.incr('count')),
    async swap() {
      const key = `count ${serial++ % 100}`;
      const seen = (await client.get(key)) ?? '0';
      await replicated(client.eval(SWAP, 1, key, seen, Number(seen) + 1));
    },
    acquire: locked,
    lock: () => locked(() => {}),
    job: untilStarted(() => queue.add('job', 'job')),
  };
}

async function useEtcd(port: number): Promise<void> {
  const { Etcd3 } = await import('etcd3');
  const client = new Etcd3({ hosts: `127.0.0.1:${port}` });
  const lease = await client.lease(3600).grant();
  const swap = async (key: string): Promise<void> => {
    const [{ value = 0, mod_revision = 0 } = {}] = (await client.get(key).exec()).kvs;
    await client
      .if(key, 'Mod', '==', mod_revision)
      .then(client.put(key).value(Number(value) + 1))
      .commit();
  };
  const locked = async (work: () => void): Promise<void> => {
    const name = `locks/${serial++}`;
    await client.if(name, 'Create', '==', 0).then(client.put(name).value('').lease(lease)).commit();
    work();
    await client.delete().key(name);
  };
  calls = {
    write: () => client.put('key').value(serial++).exec(),
    increment: () => swap('count'),
    swap: () => swap(`count ${serial++ % 100}`),
    read: () => client.get('key').string(),
    acquire: locked,
    lock: () => locked(() => {}),
  };
}

/** The median time of calls that are made one at a time, in ms. Null if this side has no such call. */
async function measure({ operation, seconds, pause }: { operation: Operation; seconds: number; pause: number }) {
  const call = calls[operation];
  if (call === undefined) return null;
  const times: number[] = [];
  for (const end = performance.now() + 1000 * seconds; performance.now() < end; await sleep(pause)) {
    const from = performance.now();
    let to: number | undefined;
    await call(() => {
      to = performance.now();
    });
    times.push((to ?? performance.now()) - from);
  }
  return spread(times).median;
}

const handlers = { useFleet, useRedis, useEtcd, measure, isFollower: () => isFollower(), work: () => startWorker() };

export type ZoneHandlers = typeof handlers;
answerCalls(handlers);
