import { setTimeout as sleep } from 'node:timers/promises';
import type { FleetOptions } from 'zab-ensemble';
import { answerCalls } from '../../examples/support/processes.ts';
import { eventually } from '../support/waiting.ts';
import { divert } from './divert.ts';
import { spread } from './stats.ts';

/* An application of the row `topic`, which publishes and subscribes: an instance of a fleet, or a client of Redis. */

interface Message {
  readonly sentAt: number;
  readonly text: string;
}

const TEXT = 'x'.repeat(100);

let publish: (message: Message) => Promise<unknown>;
let role = (): string => '';
/** The time that each message has taken since the last `collect`, in ms. */
let times: number[] = [];

/** All processes of a machine share this clock. */
const now = (): number => Number(process.hrtime.bigint()) / 1e6;
const received = ({ sentAt }: Message): void => void times.push(now() - sentAt);

async function useFleet({ options, routes }: { options: FleetOptions; routes: [number, number][] }): Promise<void> {
  divert(new Map(routes));
  const { createEnsembleNode } = await import('zab-ensemble');
  const { json, Topic } = await import('zab-ensemble/recipes');
  const node = await createEnsembleNode({ ...options, logger: () => {} });
  const topic = new Topic(node.session, '/topic', { codec: json<Message>() });
  role = () => node.role;
  publish = (message) => topic.publish(message);
  void (async () => {
    for await (const { value } of topic.subscribe()) received(value);
  })();
}

/** The writes of one iteration of the event loop share a pipeline and a WAITAOF. */
async function useRedis({ primary, source }: { primary: number; source: number }): Promise<void> {
  const { Redis } = await import('ioredis');
  const [writer, reader] = [primary, source].map((port) =>
    new Redis({ host: '127.0.0.1', port, maxRetriesPerRequest: null }).on('error', () => {}),
  );
  await writer.set('ready', 1);
  await writer.wait(2, 0);
  let batch: { pipeline: ReturnType<typeof writer.pipeline>; done: Promise<unknown> } | undefined;
  const send = async (): Promise<void> => {
    const { pipeline } = batch!;
    batch = undefined;
    for (const [error] of (await pipeline.call('WAITAOF', 1, 1, 0).exec())!) if (error) throw error;
  };
  publish = (message) => {
    batch ??= { pipeline: writer.pipeline(), done: new Promise(setImmediate).then(send) };
    batch.pipeline.xadd('topic', 'MAXLEN', '~', 100_000, '*', 'value', JSON.stringify(message));
    return batch.done;
  };
  void (async () => {
    for (let last = '0'; ;) {
      const [[, entries]] = (await reader.xread('BLOCK', 0, 'STREAMS', 'topic', last))!;
      for (const [, [, value]] of entries) received(JSON.parse(value));
      [last] = entries.at(-1)!;
    }
  })();
}

/** Publishes in closed loops, and resolves to the number of messages. */
async function perform({ inFlight, seconds, pause }: { inFlight: number; seconds: number; pause?: number }) {
  const end = performance.now() + 1000 * seconds;
  let count = 0;
  const loop = async (): Promise<void> => {
    for (; performance.now() < end; count++) {
      await publish({ sentAt: now(), text: TEXT });
      if (pause !== undefined) await sleep(pause);
    }
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  return count;
}

/** Waits for this many messages, and resolves to the median of their times. */
async function collect(count: number): Promise<number> {
  await eventually('all messages', () => times.length >= count, { interval: 1 });
  if (times.length > count) throw new Error(`${times.length} messages have arrived instead of ${count}`);
  const { median } = spread(times);
  times = [];
  return median;
}

const handlers = { useFleet, useRedis, perform, collect, role: () => role() };

export type TopicHandlers = typeof handlers;
answerCalls(handlers);
