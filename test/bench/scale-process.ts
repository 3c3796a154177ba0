import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, SharedMap, text } from 'zab-ensemble/recipes';
import { answerCalls } from '../../examples/support/processes.ts';
import { ReplicaProcess } from '../../examples/support/replica.ts';
import { TurnMeter } from './turns.ts';

/* An instance of the row `scale`: a replica, and an application with many recipes or a large one. */

const DAY = 86_400_000;
const BATCH = 500;

const replica = new ReplicaProcess();
const turns = new TurnMeter();

const queueAt = (path: string): Queue<string> => new Queue(replica.node.session, path, { codec: text });
const openMap = (): Promise<SharedMap<string>> => SharedMap.open(replica.node, '/map', { codec: text });
const childrenOf = (path: string): number => replica.node.tree.exists(path)?.numChildren ?? 0;
const range = (length: number, from = 0): number[] => Array.from({ length }, (_, i) => from + i);

function processorTime(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

const handlers = {
  ...replica.handlers,
  childrenOf,
  processorTime,
  longestTurn: (): number => turns.take(),

  fillQueues: async (count: number): Promise<void> => {
    for (let at = 0; at < count; at += 50)
      await Promise.all(range(50, at).map((i) => queueAt(`/queues/${i}`).put('x', { delay: DAY })));
  },
  fillQueue: async (count: number): Promise<void> => {
    for (let at = 0; at < count; at += BATCH) await queueAt('/queues/0').putAll(Array(BATCH).fill('x'), { delay: DAY });
  },
  fillMap: async (count: number): Promise<void> => {
    await using map = await openMap();
    for (let at = 0; at < count; at += BATCH)
      await Promise.all(range(BATCH, at).map((i) => map.set(`key-${i}`, 'x', { ttl: DAY })));
  },

  work: ([from, count]: [number, number]): void => {
    for (const i of range(count, from)) void queueAt(`/queues/${i}`).work(() => {}, { concurrency: 16 });
  },
  waitingWorkers: (queues: number): number =>
    range(queues).reduce((sum, i) => sum + childrenOf(`/queues/${i}/consumers`), 0),
  /** Reads `size` each second, as a gauge would. */
  openMap: async (): Promise<void> => {
    const map = await openMap();
    setInterval(() => map.size, 1000).unref();
  },

  /** In percent of a core. */
  share: async (ms: number): Promise<number> => {
    const [used, start] = [processorTime(), performance.now()];
    await sleep(ms);
    return (100 * (processorTime() - used)) / (performance.now() - start);
  },
  /** Makes everything due at the same moment, however long it took to store. */
  stepClock: (): void => {
    const { now } = Date;
    Date.now = () => now() + 2 * DAY;
  },
};
export type ScaleHandlers = typeof handlers;

answerCalls(handlers);
