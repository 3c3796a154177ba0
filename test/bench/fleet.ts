import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePortRanges } from '../../examples/support/ports.ts';
import { sharedNow } from '../../examples/support/processes.ts';
import { RpcChild } from '../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import type { InstanceHandlers } from './fleet-instance.ts';
import { type Result, type Row, TURN, tenths, whole } from './report.ts';
import { Histogram, spread } from './stats.ts';
import { WARM, warmUp } from './warm-up.ts';

const SIZES = [3, 10, 30];
const LOADS = [
  { count: 1000, inFlight: 1 },
  { count: 20_000, inFlight: 100 },
];

const LOCKS = 100;
/** The longest period of anything that an idle instance does, in ms. */
const IDLE_TIME = 20_000;

type Fleet = Awaited<ReturnType<typeof startFleet>>;
type Figure = readonly [what: string, unit: string, value: number];

export const fleet: Row = {
  name: 'fleet',
  warmth: `${WARM} The start is cold.`,
  how:
    'Identical instances with three voters and empty directories call createEnsembleNode at the same time. A follower ' +
    "then writes 100 bytes at a time, and the leader's CPU time is divided by the number of writes. The control is the " +
    'other follower, whose work is the same in every fleet: it shows the cost of sharing the processors. The lag is the ' +
    "time from the leader's watch event to an observer's. Idle figures are sums over all instances. Packets are those " +
    'of the loopback interface, on Linux only, so nothing else should use it.',
  run: async ({ folder, quick }) => {
    const results: Result[] = [];
    for (const size of SIZES) {
      const runs: Figure[][] = [];
      for (let run = 0; run < (quick ? 1 : 3); run++) runs.push(await measure(folder, size));
      for (const [i, [what, unit]] of runs[0].entries()) {
        const value = spread(runs.map((figures) => figures[i][2]));
        results.push({ what: `${size} instances: ${what}`, unit, value, show: value.median < 100 ? tenths : whole });
      }
    }
    return results;
  },
};

const SECRET_LOADS = [
  { count: 300, inFlight: 1, size: 100 },
  { count: 8000, inFlight: 100, size: 100 },
  { count: 12_000, inFlight: 1000, size: 100 },
  { count: 6000, inFlight: 1000, size: 1024 },
  { count: 600, inFlight: 10, size: 65_536 },
];

export const secret: Row = {
  name: 'secret',
  warmth: WARM,
  how: 'A follower of three identical instances with a secret writes in a closed loop.',
  run: async ({ folder }) => {
    const results: Result[] = [];
    for await (const result of writesOfFleet(folder, 1)) results.push(result);
    return results;
  },
  turns: ({ folder }) => writesOfFleet(folder, TURN.count),
};

async function* writesOfFleet(folder: string, turns: number): AsyncGenerator<Result, void> {
  await using fleet = await startFleet(folder, 3);
  await warmUp(async () => {
    for (const load of SECRET_LOADS) await fleet.follower.call('write', load);
  });
  for (let turn = 0; turn < turns; turn++) {
    for (const load of SECRET_LOADS) {
      const perSecond = (1000 * load.count) / (await fleet.follower.call('write', load));
      const what = `writes of ${whole(load.size)} B, ${load.inFlight} in flight`;
      yield { what, unit: 'writes/s', value: spread([perSecond]), show: whole };
    }
  }
}

async function measure(folder: string, size: number): Promise<Figure[]> {
  await using fleet = await startFleet(folder, size);
  const { instances, leader, follower, bystander, observers } = fleet;
  const cpu = (): Promise<number[]> =>
    Promise.all([leader, bystander].map((instance) => instance.call('cpu', undefined)));
  const run = async (load: (typeof LOADS)[number]): Promise<Figure[]> => {
    const before = await cpu();
    await follower.call('write', load);
    await Promise.all(instances.map((instance) => instance.call('sync', undefined)));
    const costs = (await cpu()).map((time, i) => (time - before[i]) / load.count);
    return ['leader', 'control'].map((who, i) => [`${who} CPU per write, ${load.inFlight} in flight`, 'µs', costs[i]]);
  };
  await warmUp(async () => {
    for (const load of LOADS) await run(load);
  });
  const figures: Figure[] = [['until all serve', 'ms', fleet.formedIn]];
  for (const load of LOADS) figures.push(...(await run(load)));
  if (observers.length > 0) figures.push(...(await lag(fleet)), await lockHandOver(fleet));
  figures.push(...(await idle(fleet)));
  if ((await leader.call('role', undefined)) !== 'leading') throw new Error('the leader has changed');
  return figures;
}

async function lag({ leader, follower, observers }: Fleet): Promise<Figure[]> {
  const traced = [leader, ...observers];
  await Promise.all(traced.map((instance) => instance.call('beginTrace', undefined)));
  await follower.call('write', LOADS[0]);
  const [committed, ...seen] = await Promise.all(traced.map((instance) => instance.call('endTrace', undefined)));
  const lags = new Histogram();
  for (const times of seen) for (const [i, time] of times.entries()) lags.add(time - committed[i]);
  return [
    ["an observer's lag, median", 'ms', lags.percentile(0.5)],
    ["an observer's lag, 99th percentile", 'ms', lags.percentile(0.99)],
  ];
}

async function lockHandOver({ observers }: Fleet): Promise<Figure> {
  const rivals = observers.slice(0, 2);
  const contend = (): Promise<unknown> => Promise.all(rivals.map((instance) => instance.call('lock', LOCKS)));
  await contend();
  const begin = sharedNow();
  await contend();
  return ['a lock that two observers contend for, per hold', 'ms', (sharedNow() - begin) / (rivals.length * LOCKS)];
}

async function idle({ instances }: Fleet): Promise<Figure[]> {
  const sample = async (): Promise<Figure[]> => {
    const times = await Promise.all(instances.map((instance) => instance.call('cpu', undefined)));
    const cpu: Figure = ['idle CPU', 'ms/s', times.reduce((a, b) => a + b) / 1000];
    const lo = /\blo: *(\d+) +(\d+)/.exec(await readFile('/proc/net/dev', 'utf8').catch(() => ''));
    if (lo === null) return [cpu];
    return [cpu, ['idle packets', 'per s', Number(lo[2])], ['idle traffic', 'kB/s', Number(lo[1]) / 1000]];
  };
  const before = await sample();
  await sleep(IDLE_TIME);
  return (await sample()).map(([what, unit, value], i) => [what, unit, (1000 * (value - before[i][2])) / IDLE_TIME]);
}

async function startFleet(folder: string, size: number) {
  const root = temporaryDirectory('fleet', { parent: folder });
  const discover = (await freePortRanges(size, 3)).map((port) => `127.0.0.1:${port}`);
  const instances = discover.map(
    (name) => new RpcChild<InstanceHandlers>(name, new URL('./fleet-instance.ts', import.meta.url)),
  );
  const close = async (): Promise<void> => {
    await Promise.all(instances.map((instance) => instance.kill()));
    removeDirectory(root);
  };
  try {
    await Promise.all(instances.map((instance) => instance.call('loaded', undefined)));
    const options = { discover, secret: randomBytes(32).toString('hex') };
    const begin = sharedNow();
    await Promise.all(
      instances.map((instance, i) => instance.call('start', { ...options, dataDir: join(root, `${i}`) })),
    );
    const formedIn = sharedNow() - begin;
    const roles = await Promise.all(instances.map((instance) => instance.call('role', undefined)));
    const [leader, follower] = [instances[roles.indexOf('leading')], instances[roles.indexOf('following')]];
    const observers = instances.filter((_, i) => roles[i] === 'observing');
    const bystander = instances[roles.lastIndexOf('following')];
    return { instances, leader, follower, bystander, observers, formedIn, [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}
