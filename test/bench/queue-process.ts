import { setTimeout as sleep } from 'node:timers/promises';
import { connect, createEnsembleNode, type Session } from 'zab-ensemble';
import { Queue, text } from 'zab-ensemble/recipes';
import { freePorts } from '../../examples/support/ports.ts';
import { answerCalls } from '../../examples/support/processes.ts';
import { warmUp } from './warm-up.ts';

/* The server and the client of the row "queue". */

const BATCH = 1000;

/** The CPU time of each run, in ms per operation, by operation. */
type Costs = Record<string, number[]>;

async function measure(session: Session, path: string, size: number, quick: boolean): Promise<Costs> {
  const costs: Costs = {};
  const [runs, count] = quick ? [1, 100] : [5, 300];
  const once = async (what: string, operations: number, work: () => Promise<unknown>): Promise<void> => {
    const before = process.cpuUsage();
    await work();
    const { user, system } = process.cpuUsage(before);
    costs[what] = [...(costs[what] ?? []), (user + system) / 1000 / operations];
  };
  const repeated = (what: string, step: (i: number) => Promise<unknown>): Promise<void> =>
    once(what, count, async () => {
      for (let i = 0; i < count; i++) await step(i);
    });
  const priority = (i: number): number => 50 + (i % 3) * 50;

  // Dead letters, as setAside() leaves them.
  await session.createPath(`${path}/set-aside`);
  for (let i = 0; i < size; i += BATCH) {
    const create = {
      type: 'create',
      path: `${path}/set-aside/entry-100-`,
      data: 'x',
      mode: 'persistentSequential',
    } as const;
    await session.multi(Array(BATCH).fill(create));
  }
  const open = new Queue(session, path, { codec: text });
  const full = new Queue(session, path, { codec: text, limit: size });
  await once('restore, per element', size, () => open.restore());
  await once('first take', 1, async () => (await open.take()).release());
  for (let run = 0; run < runs; run++) {
    await repeated('put', (i) => open.put('x', { priority: priority(i) }));
    await repeated('take and done', () => open.run(() => {}));
    await repeated('take and release', async () => (await open.take()).release());
    await repeated('counts', () => open.counts());
    await repeated('put, take and done when full', () => Promise.all([full.put('x'), open.run(() => {})]));
    await once('put, take and done once a second', 1, async () => {
      await sleep(1000);
      await open.put('x', { priority: priority(run) });
      await open.run(() => {});
    });
  }

  const [keys, line] = ['keys', 'line'].map((name) => new Queue(session, `${path}-${name}`, { codec: text }));
  for (let from = 0; from < size; from += BATCH) {
    await Promise.all(Array.from({ length: BATCH }, (_, i) => keys.put('x', { orderingKey: `${from + i}` })));
    await line.putAll(Array(BATCH).fill('x'), { orderingKey: 'long' });
  }
  const cycle = (queue: Queue<string>, orderingKey: string): Promise<void> =>
    queue.put('x', { orderingKey }).then(() => queue.run(() => {}));
  await once('first take, a key each', 1, async () => (await keys.take()).release());
  await once('first take, one key', 1, async () => (await line.take()).release());
  for (let run = 0; run < runs; run++) {
    await repeated('put, take and done, a key each', (i) => cycle(keys, `${i}`));
    await repeated('put, take and done, one key', () => cycle(line, 'long'));
    await using _stuck = await line.take();
    await repeated('put, take and done, beside a stuck key', () => cycle(line, 'other'));
  }

  const later = new Queue(session, `${path}-delayed`, { codec: text });
  for (let i = 0; i < size; i += BATCH) await later.putAll(Array(BATCH).fill('x'), { delay: 86_400_000 });
  await later.tryTake();
  const waiting = later.take();
  for (let run = 0; run < runs; run++) await once('a second idle on delayed elements', 1, () => sleep(1000));
  await later.put('x');
  await (await waiting).done();
  return costs;
}

const handlers = {
  /** The costs for each of `sizes`. */
  costs: async ({ dataDir, sizes, quick }: { dataDir: string; sizes: number[]; quick: boolean }): Promise<Costs[]> => {
    const [clientPort, quorumPort, electionPort] = await freePorts(3);
    const servers = [{ id: 1, host: '127.0.0.1', quorumPort, electionPort }];
    await createEnsembleNode({ id: 1, servers, dataDir, clientPort, clientHost: '127.0.0.1' }).start();
    await using session = await connect(`127.0.0.1:${clientPort}`, { timeout: 40_000 });
    let round = 0;
    await warmUp(() => measure(session, `/warm-${round++}`, 1000, true));
    const all: Costs[] = [];
    for (const size of sizes) all.push(await measure(session, `/${size}`, size, quick));
    return all;
  },
};
export type QueueHandlers = typeof handlers;

answerCalls(handlers);
