import { createInterface } from 'node:readline';
import { createEnsembleNode, type FleetOptions, type Logger, ZabError } from '../../../../src/index.ts';
import { json, Queue, SharedMap } from '../../../../src/recipes/index.ts';

/* An instance for memory.long.test.ts, with the protocol of instance-program.ts. */

const logger: Logger = (level, line) => console.error(`${level}: ${line}`);
const node = await createEnsembleNode({ ...(JSON.parse(process.argv[2]) as FleetOptions), logger });
const queue = new Queue(node.session, '/jobs', { codec: json() });
const map = await SharedMap.open(node, '/map', { codec: json() });
const VALUES = {
  text: { text: 'x'.repeat(20_000) },
  /** Takes several times its size when it is decoded. */
  objects: Array.from({ length: 1000 }, (_, i) => ({ a: [i] })),
};

const commands = {
  status: async () => node.metrics(),
  /** Writes until each of 20 writers is refused. Returns one of the errors. */
  async produce(into: 'queue' | 'map', value: keyof typeof VALUES): Promise<string> {
    let count = 0;
    const writer = async (): Promise<string> => {
      try {
        for (;;)
          await (into === 'queue' ? queue.put(VALUES[value]) : map.set(`${process.pid}-${count++}`, VALUES[value]));
      } catch (error) {
        if (error instanceof ZabError && error.code === 'QUOTA_EXCEEDED') return error.message;
        throw error;
      }
    };
    return (await Promise.all(Array.from({ length: 20 }, writer)))[0];
  },
  /** Fills the budget with the smallest jobs before any consumer runs, and then takes one. Returns their number. */
  async takeFromTinyJobs(): Promise<number> {
    let count = 0;
    try {
      for (; ; count += 500) await queue.putAll(Array(500).fill(0));
    } catch (error) {
      if ((error as ZabError).code !== 'QUOTA_EXCEEDED') throw error;
    }
    await (await queue.take()).done();
    return count;
  },
  /** Replaces jobs with smaller results that are costly to decode. Returns the first refusal. */
  async storeResults(isAtomic: boolean): Promise<string> {
    const stop = new AbortController();
    queue.on('failed', (error) => stop.abort(error));
    const complete = (job) =>
      map.transaction((tx) => {
        tx.set(job.id, VALUES.objects);
        tx.done(job);
      });
    await queue.work((job) => (isAtomic ? complete(job) : map.set(job.id, VALUES.objects)), { signal: stop.signal });
    return stop.signal.reason.message;
  },
  /** Completes every job, deletes every key, and writes again. */
  async recover(): Promise<void> {
    while (node.tree.getAllChildrenNumber('/jobs/entries'))
      await Promise.all((await queue.takeAll(200)).map((job) => job.done()));
    await Promise.all([...map.keys()].map((key) => map.delete(key)));
    await queue.put(VALUES.text);
  },
  /** Stores that many entries without opening their map, and then opens it. Returns its size. */
  async openLate(count: number, through: 'node' | 'session'): Promise<number> {
    await node.session.deleteTree('/late');
    for (let i = 0; i < count; i++) await node.session.set(`/late/k${i}`, JSON.stringify(VALUES.objects));
    await using late = await SharedMap.open(through === 'node' ? node : node.session, '/late', { codec: json() });
    return late.size;
  },
  /** Writes that many MB and deletes them. */
  async bulge(megabytes: number): Promise<void> {
    for (let i = 0; i < 2 * megabytes; i++) await node.session.set(`/excess/${i}`, Buffer.alloc(500_000, i));
    await node.session.deleteTree('/excess');
  },
};
export type ProducerCommands = typeof commands;

for await (const line of createInterface({ input: process.stdin })) {
  const [id, name, ...args] = JSON.parse(line) as [number, keyof ProducerCommands, never, never];
  (commands[name] as (...args: never[]) => Promise<unknown>)(...args).then(
    (result) => console.log(JSON.stringify({ id, result })),
    (error) => console.log(JSON.stringify({ id, error: `${error.code}: ${error.message}` })),
  );
}
await node.shutdown({ timeout: 60_000 });
