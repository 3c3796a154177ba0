import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { freePortRanges } from '../../examples/support/ports.ts';
import { RpcChild } from '../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import { eventually } from '../support/waiting.ts';
import type { EverydayHandlers, Turn } from './everyday-process.ts';
import { processorTime } from './processor-time.ts';
import { RedisServers, redisVersion } from './redis.ts';
import { hundredths, type Result, type Row, type Settings, whole } from './report.ts';
import { spread } from './stats.ts';
import { WARM, warmUp } from './warm-up.ts';

type Application = RpcChild<EverydayHandlers>;

interface Side {
  readonly name: string;
  readonly applications: readonly Application[];
  /** Set for Redis. */
  readonly servers?: RedisServers;
}

/** One turn of one side. The CPU time, in µs, and the transactions are per operation. */
interface Sample {
  readonly rate: number;
  readonly cpu: number;
  readonly transactions: number;
}

/** `target` is the least ratio to Redis. */
type Kind = Omit<Turn, 'seconds'> & { readonly name: string; readonly target?: number };

const KINDS: readonly Kind[] = [
  { name: 'get, 32', operation: 'get', inFlight: 32 },
  { name: 'setData, 32', operation: 'znode', inFlight: 32 },
  { name: 'set, 32', operation: 'set', inFlight: 32, target: 0.85 },
  { name: 'set with ttl, 32', operation: 'expiring', inFlight: 32, target: 0.6 },
  { name: 'increment of 1 key, 32', operation: 'hot', inFlight: 32, target: 1.2 },
  { name: 'increment of 100 keys, 32', operation: 'spread', inFlight: 32, target: 1.2 },
  { name: 'update of 1 key, 32', operation: 'hotSwap', inFlight: 32 },
  { name: 'update of 100 keys, 32', operation: 'spreadSwap', inFlight: 32 },
  { name: 'job, 16', operation: 'job', inFlight: 16, target: 0.9 },
  { name: 'job with a transaction, 16', operation: 'order', inFlight: 16 },
  { name: 'set, 1', operation: 'set', inFlight: 1, target: 0.75 },
  { name: 'increment of 100 keys, 1', operation: 'spread', inFlight: 1 },
  { name: 'update of 100 keys, 1', operation: 'spreadSwap', inFlight: 1 },
  { name: 'job, 1', operation: 'job', inFlight: 1 },
  { name: 'lock, 1', operation: 'lock', inFlight: 1 },
  { name: 'lock, 32', operation: 'lock', inFlight: 32, target: 0.5 },
];

const ORDERED: readonly Kind[] = [10, 1000, 100_000].map((keys) => ({
  name: `${whole(keys)} keys, 16`,
  operation: 'ordered',
  inFlight: 16,
  keys,
}));

/** Each side's time for each kind of work, in s. The lead-in is not measured. */
const FULL = { leadIn: 2, turn: 1, turns: 5 };
const QUICK = { leadIn: 2, turn: 0.5, turns: 2 };

export const everyday: Row = {
  name: 'everyday',
  warmth: WARM,
  how:
    'All three instances of a fleet with its defaults and a secret use maps, locks and a queue, with and without `thread`. ' +
    'Three clients do the same with ioredis and BullMQ, on a Redis primary and two replicas with `appendfsync always` and ' +
    'without TLS. The number is that of the calls in flight in each process. The sides take turns, and a ' +
    'ratio compares turns of the same round. CPU time is per operation, summed over the processes of a side.',
  run: (settings) => compare(selected(KINDS, settings), settings),
  turns: async function* (settings) {
    const { folder, quick } = settings;
    const kinds = selected(KINDS, settings);
    const time = quick ? QUICK : FULL;
    const root = temporaryDirectory('everyday', { parent: folder });
    const sides: Side[] = [];
    try {
      await startFleet(sides, 'fleet', root, false);
      await warmUpSide(sides[0], kinds);
      for (const kind of kinds) {
        await measure(sides[0], { ...kind, seconds: time.leadIn });
        for (let turn = 0; turn < time.turns; turn++)
          yield* resultsOf(kind, new Map([[sides[0], [await measure(sides[0], { ...kind, seconds: time.turn })]]]));
      }
    } finally {
      await Promise.all(sides.flatMap(({ applications }) => applications.map((application) => application.kill())));
      removeDirectory(root);
    }
  },
};

export const ordered: Row = {
  name: 'ordered',
  warmth: WARM,
  how: 'Jobs with random ordering keys, from put to done, on the sides of `everyday`. Redis has the npm package groupmq.',
  run: (settings) => compare(selected(ORDERED, settings), settings),
};

const selected = (kinds: readonly Kind[], { cases }: Settings): readonly Kind[] =>
  kinds.filter(({ name }) => cases?.test(name) ?? true);

async function compare(kinds: readonly Kind[], { folder, quick, isAlone }: Settings): Promise<Result[]> {
  const time = quick ? QUICK : FULL;
  const version = isAlone ? undefined : redisVersion();
  const root = temporaryDirectory('everyday', { parent: folder });
  const sides: Side[] = [];
  try {
    await startFleet(sides, 'fleet', root, false);
    if (!isAlone) await startFleet(sides, 'with thread', root, true);
    if (version !== undefined) await startRedis(sides, `Redis ${version}`, root);
    else if (!isAlone) console.log('  no comparison: redis-server is not installed');
    for (const side of sides) await warmUpSide(side, kinds);
    const results: Result[] = [];
    for (const kind of kinds) {
      const samples = new Map<Side, Sample[]>(sides.map((side) => [side, []]));
      for (const side of sides) await measure(side, { ...kind, seconds: time.leadIn });
      for (let round = 0; round < time.turns; round++)
        for (const side of round % 2 === 0 ? sides : sides.toReversed())
          samples.get(side)!.push(await measure(side, { ...kind, seconds: time.turn }));
      results.push(...resultsOf(kind, samples));
    }
    return results;
  } finally {
    await Promise.all(sides.flatMap(({ applications }) => applications.map((application) => application.kill())));
    await Promise.all(sides.map(({ servers }) => servers?.close()));
    removeDirectory(root);
  }
}

const warmUpSide = (side: Side, kinds: readonly Kind[]): Promise<void> =>
  warmUp(async () => {
    const busy = kinds.filter(({ inFlight }) => inFlight > 1);
    for (const kind of busy.length > 0 ? busy : kinds) await measure(side, { ...kind, seconds: 1 });
  });

const threeApplications = (name: string): Application[] =>
  [1, 2, 3].map((i) => new RpcChild(`${name} ${i}`, new URL('./everyday-process.ts', import.meta.url)));

async function startFleet(sides: Side[], name: string, root: string, thread: boolean): Promise<void> {
  const discover = (await freePortRanges(3, 3)).map((port) => `127.0.0.1:${port}`);
  const options = { discover, thread, secret: randomBytes(32).toString('hex') };
  const applications = threeApplications(name);
  sides.push({ name, applications });
  await Promise.all(applications.map((one) => one.call('useFleet', { ...options, dataDir: join(root, one.name) })));
}

async function startRedis(sides: Side[], name: string, root: string): Promise<void> {
  const servers = await RedisServers.start(root);
  const applications = threeApplications(name);
  sides.push({ name, applications, servers });
  await Promise.all(applications.map((application) => application.call('useRedis', servers.port)));
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

async function totalsOf({ applications }: Side): Promise<ReturnType<EverydayHandlers['totals']>> {
  const all = await Promise.all(applications.map((application) => application.call('totals', undefined)));
  return {
    jobsDone: sum(all.map(({ jobsDone }) => jobsDone)),
    lockParents: sum(all.map(({ lockParents }) => lockParents)),
    transactions: Math.max(...all.map(({ transactions }) => transactions)),
  };
}

/** The time of jobs lasts until a worker has handled the last one, and that of locks until their parents are gone. */
async function measure(side: Side, turn: Turn): Promise<Sample> {
  const pids = [...side.applications, ...(side.servers?.processes ?? [])].map(({ pid }) => pid as number);
  const used = async (): Promise<number> => sum(await Promise.all(pids.map(processorTime)));
  const [before, cpu] = [await totalsOf(side), await used()];
  const begin = performance.now();
  const count = sum(await Promise.all(side.applications.map((application) => application.call('perform', turn))));
  const jobs = ['job', 'order', 'ordered'].includes(turn.operation) ? count : 0;
  const isDone = async (): Promise<boolean> => {
    const { jobsDone, lockParents } = await totalsOf(side);
    return jobsDone >= before.jobsDone + jobs && lockParents === 0;
  };
  await eventually('all work is done', isDone, { timeout: Infinity, interval: 20 });
  return {
    rate: (1000 * count) / (performance.now() - begin),
    cpu: (1000 * ((await used()) - cpu)) / count,
    transactions: ((await totalsOf(side)).transactions - before.transactions) / count,
  };
}

function resultsOf({ name, target }: Kind, samples: ReadonlyMap<Side, Sample[]>): Result[] {
  const rates = [...samples].map(([side, turns]): Result => {
    const of = (field: keyof Sample) => spread(turns.map((turn) => turn[field]));
    const transactions = side.servers === undefined ? `, ${hundredths(of('transactions').median)} transactions` : '';
    const note = `CPU ${of('cpu').median.toFixed(1)} µs${transactions}`;
    return { what: `${name}: ${side.name}`, unit: 'per s', value: of('rate'), show: whole, note };
  });
  const [, redis] = [...samples].find(([side]) => side.servers !== undefined) ?? [];
  if (redis === undefined) return rates;
  const ratios = [...samples].slice(0, -1).map(
    ([side, turns], i): Result => ({
      what: `${name}: ${side.name} / Redis`,
      unit: 'times',
      value: spread(turns.map(({ rate }, round) => rate / redis[round].rate)),
      show: hundredths,
      target: i === 0 && target !== undefined ? { value: target, better: 'more' } : undefined,
    }),
  );
  return [...rates, ...ratios];
}
