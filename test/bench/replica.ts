import { Queue, text } from 'zab-ensemble/recipes';
import { answerCalls } from '../../examples/support/processes.ts';
import { ReplicaProcess } from '../../examples/support/replica.ts';
import { liveBytes } from './live-memory.ts';
import {
  type FillOptions,
  fill,
  Load,
  type LoadOptions,
  type LoadResult,
  prepareZnodes,
  SteadyWriter,
} from './load.ts';
import { TurnMeter } from './turns.ts';

/* One replica of the bench, in a process of its own, with the clients that use it. */

const replica = new ReplicaProcess();
const turns = new TurnMeter();
let load: Load | undefined;
let writer: SteadyWriter | undefined;
let blocking: ReturnType<typeof setInterval> | undefined;
const NOBODY_WAKES = new Int32Array(new SharedArrayBuffer(4));

const handlers = {
  ...replica.handlers,

  prepare: (): Promise<void> => prepareZnodes(replica.node),
  openClients: async (): Promise<void> => {
    load = new Load(replica.node);
    await load.open();
  },
  load: (options: LoadOptions): Promise<LoadResult> => {
    if (load === undefined) throw new Error('no clients');
    return load.run(options);
  },

  fill: ({ parent, znodes, ...options }: { parent: string; znodes: number } & FillOptions): Promise<void> =>
    fill(replica.node, parent, znodes, options),

  /** `count` workers of the queue at `path` start together, and each finishes one job. */
  work: async ({ path, count }: { path: string; count: number }): Promise<void> => {
    const queues = Array.from({ length: count }, () => new Queue(replica.node.session, path, { codec: text }));
    await Promise.all(queues.map(async (queue) => (await queue.take()).done()));
  },
  /** `count` sessions open together, and each lists `path` or else makes a write. */
  callers: async ({ path, count }: { path?: string; count: number }): Promise<void> => {
    const sessions = await Promise.all(Array.from({ length: count }, () => replica.node.openSession()));
    await Promise.all(
      sessions.map((one) => (path ? one.getChildren(path).then(() => {}) : one.setData('/quiet', 'x'))),
    );
    await Promise.all(sessions.map((session) => session.close()));
  },

  startWriter: async ({
    outstanding,
    pausePerWrite,
  }: {
    outstanding: number;
    pausePerWrite: number;
  }): Promise<void> => {
    writer = new SteadyWriter(await replica.node.openSession({ timeout: 30_000 }));
    writer.start(outstanding, pausePerWrite);
  },
  written: (): number => writer?.acknowledged ?? 0,
  /** The longest wait of the writer between two acknowledgements since the last question, ms. */
  longestWait: (): number => writer?.takeLongestWait() ?? 0,
  stopWriter: async (): Promise<void> => {
    await writer?.stop();
    await writer?.session.close();
  },

  /** From now on the event loop stands still for `block` of every so many ms; with null it runs again. */
  block: (often: { block: number; every: number } | null): void => {
    clearInterval(blocking);
    if (often !== null) blocking = setInterval(() => Atomics.wait(NOBODY_WAKES, 0, 0, often.block), often.every);
  },

  /**
   * The longest turn of the event loop since the last question, see {@link TurnMeter}; the first one starts the
   * measurement.
   */
  longestTurn: (): number => turns.take(),

  /** Bytes of memory that the process has from the system. */
  residentBytes: (): number => process.memoryUsage.rss(),

  liveBytes,
};
export type BenchHandlers = typeof handlers;

answerCalls(handlers);
