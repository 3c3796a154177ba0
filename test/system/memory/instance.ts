import { randomBytes } from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { createInterface } from 'node:readline';
import { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises';
import v8 from 'node:v8';
import { createEnsembleNode, type FleetOptions, type Logger, type ZabError } from '../../../src/index.ts';
import { Lock, Queue, SharedMap, text } from '../../../src/recipes/index.ts';
import { countForcedCollections, fillHeap, serve } from '../../support/busy-application.mjs';

/* An instance for the runs in this folder, with the protocol of test/unit/operations/fleet/instance-program.ts. */

const VALUE = randomBytes(50_000).toString('hex');
const WRITERS = 8;
const BATCH = 250;

const flags: string[] = [];
const { setFlagsFromString } = v8;
v8.setFlagsFromString = (flag) => {
  if (flag !== flags.at(-1)) flags.push(flag);
  setFlagsFromString(flag);
};
syncBuiltinESMExports();

/** `heap` is what the application keeps, in MiB. */
const { heap = 0, ...options } = JSON.parse(process.argv[2]) as FleetOptions & { heap?: number };
fillHeap(heap);
const forced = countForcedCollections();

const logger: Logger = (level, line) => console.error(`${new Date().toISOString()} ${level}: ${line}`);
const node = await createEnsembleNode({ ...options, logger });
const map = await SharedMap.open(node, '/map', { codec: text });
const queue = new Queue(node.session, '/jobs', { codec: text });

let [completed, keys] = [0, 0];

const concurrently = (task: (i: number) => Promise<unknown>) =>
  Promise.all(Array.from({ length: WRITERS }, (_, i) => task(i)));

async function outcomesOf(count: number, call: (i: number) => Promise<unknown>): Promise<Record<string, number>> {
  const outcomes: Record<string, number> = {};
  for (const result of await Promise.allSettled(Array.from({ length: count }, (_, i) => call(i)))) {
    const outcome = result.status === 'fulfilled' ? 'done' : result.reason.code;
    outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  }
  return outcomes;
}

const commands = {
  serve,
  collect: async () => globalThis.gc!(),
  /** What has been done to the garbage collector of this thread. */
  async collector() {
    const young = v8.getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')!.space_size;
    return { forced: forced(), flags, young };
  },
  smallWrites: (count: number) => outcomesOf(count, (i) => map.set(`small-${i}`, 'x')),
  /** Runs jobs that each add a key. */
  async storeResults(count: number) {
    await queue.putAll(Array(count).fill('job'));
    return outcomesOf(count, async () => {
      const job = await queue.take();
      await map.transaction((tx) => {
        tx.set(job.id, 'result');
        tx.done(job);
      });
    });
  },
  status: async () => ({ ...node.metrics(), role: node.role, epoch: node.epoch, pid: process.pid }),
  /** Fills the budget with the entries of a map and with jobs. */
  async fill(): Promise<void> {
    await concurrently((i) => map.set(`hot-${i}`, VALUE));
    await node.session.set('/hot', VALUE);
    await concurrently(async (i) => {
      try {
        for (;;) await (i % 2 ? queue.put(VALUE) : map.set(randomBytes(8).toString('hex'), VALUE));
      } catch (error) {
        if ((error as ZabError).code !== 'QUOTA_EXCEEDED') throw error;
      }
    });
  },
  /** Puts some jobs of that many bytes, each with its own key if `hasKeys`. Returns 0 if the budget is used up. */
  async putJobs(bytes: number, hasKeys: boolean): Promise<number> {
    const value = 'j'.repeat(bytes);
    const putWithKeys = (): Promise<void> =>
      map.transaction((tx) => {
        for (let i = 0; i < BATCH; i++) tx.put(queue, value, { orderingKey: `${keys++}` });
      });
    // The budget is an estimate, which can rise after a refusal.
    for (let refusals = 0; refusals < 3; refusals++) {
      try {
        await (hasKeys ? putWithKeys() : queue.putAll(Array(BATCH).fill(value)));
        return BATCH;
      } catch (error) {
        if ((error as ZabError).code !== 'QUOTA_EXCEEDED') throw error;
        await sleep(2000);
      }
    }
    return 0;
  },
  work: async () => void queue.work(() => void completed++, { concurrency: 32 }),
  completed: async () => completed,
  /** Replaces that many MB of values. */
  async overwrite(megabytes: number): Promise<void> {
    await concurrently(async (i) => {
      for (let n = 0; n < (10 * megabytes) / WRITERS; n++) await map.set(`hot-${i}`, VALUE);
    });
  },
  /** Makes large and small calls without awaiting them. Returns how often each outcome occurred. */
  async flood(): Promise<Record<string, number>> {
    const outcomes: Record<string, number> = {};
    let pending = 0;
    const count = (outcome: string): void => {
      outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
      pending--;
    };
    const [done, failed] = [() => count('done'), ({ code }: ZabError) => count(code)];
    const kinds: [total: number, perTurn: number, call: (i: number) => Promise<unknown>][] = [
      [3000, 100, () => node.session.setData('/hot', VALUE)],
      [3000, 100, (i) => map.set(`hot-${i % WRITERS}`, VALUE)],
      [3000, 100, () => queue.put(VALUE)],
      [60_000, 2000, () => node.session.setData('/map', '')],
      [60_000, 2000, (i) => map.delete(`absent-${i}`)],
    ];
    for (const [total, perTurn, call] of kinds)
      for (let i = 1; i <= total; i++) {
        pending++;
        call(i).then(done, failed);
        if (i % perTurn === 0) await turn();
      }
    while (pending > 0) await node.sync().catch(() => turn());
    return outcomes;
  },
  /** Shows that the instance has caught up and can coordinate. Returns the number of keys. */
  async check(): Promise<number> {
    await new Lock(node.session, '/lock').run(() => map.sync());
    return map.size;
  },
};
export type Commands = typeof commands;

for await (const line of createInterface({ input: process.stdin })) {
  const [id, name, ...args] = JSON.parse(line) as [number, keyof Commands, never];
  (commands[name] as (...args: never[]) => Promise<unknown>)(...args).then(
    (result) => console.log(JSON.stringify({ id, result })),
    (error) => console.log(JSON.stringify({ id, error: `${error.code}: ${error.message}` })),
  );
}
await node.shutdown();
