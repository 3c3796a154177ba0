import { join } from 'node:path';
import { loopbackServers } from '../../examples/support/ports.ts';
import { RpcChild } from '../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import { eventually } from '../support/waiting.ts';
import { type Result, type Row, tenths, whole } from './report.ts';
import type { ScaleHandlers } from './scale-process.ts';
import { spread } from './stats.ts';

type Instance = RpcChild<ScaleHandlers>;
type Scenario = (all: readonly Instance[], quick: boolean) => Promise<Result[]>;

const PATIENCE = { timeout: 1_200_000, interval: 100 };
/** How many workers the application starts in one turn. */
const STARTS = 100;

/** Measures `work`, which all instances do at once. */
async function phase(
  what: string,
  all: readonly Instance[],
  work: (one: Instance) => Promise<unknown>,
): Promise<Result> {
  const ask = (name: 'longestTurn' | 'processorTime') => Promise.all(all.map((one) => one.call(name, undefined)));
  await ask('longestTurn');
  const [before, start] = [await ask('processorTime'), performance.now()];
  await Promise.all(all.map(work));
  const seconds = (performance.now() - start) / 1000;
  const used = spread((await ask('processorTime')).map((ms, i) => (ms - before[i]) / 1000));
  const note = `takes ${tenths(seconds)} s, and up to ${tenths(used.max)} s of CPU time per instance`;
  return { what: `longest turn, ${what}`, unit: 'ms', value: spread(await ask('longestTurn')), show: whole, note };
}

async function startWorkers(one: Instance, queues: number, instances: number): Promise<void> {
  for (let at = 0; at < queues; at += STARTS) await one.call('work', [at, Math.min(STARTS, queues - at)]);
  const areWaiting = async () => (await one.call('waitingWorkers', queues)) >= queues * instances;
  await eventually('waiting workers', areWaiting, PATIENCE);
}

async function expire(one: Instance, path: string, left: number): Promise<void> {
  await one.call('stepClock', undefined);
  await eventually('the expiry', async () => (await one.call('childrenOf', path)) === left, PATIENCE);
}

const idleQueues: Scenario = async (all, quick) => {
  const count = quick ? 500 : 5000;
  const shares = (ms: number) => Promise.all(all.map((one) => one.call('share', ms)));
  const idle = async (what: string, settling: number): Promise<Result> => {
    const periods: number[] = [];
    await shares(settling);
    for (let i = 0; i < (quick ? 2 : 5); i++) periods.push(Math.max(...(await shares(3000))));
    return { what: `idle, ${what}`, unit: '% of a core', value: spread(periods), show: tenths };
  };
  const without = await idle('no queue', 1000);
  await all[0].call('fillQueues', count);
  await Promise.all(all.map((one) => startWorkers(one, count, all.length)));
  return [without, await idle(`${whole(count)} queues`, 15_000)];
};

const largeQueue: Scenario = async (all, quick) => {
  const count = quick ? 20_000 : 200_000;
  await all[0].call('fillQueue', count);
  return [
    await phase(`start on ${whole(count)} elements`, all, (one) => startWorkers(one, 1, all.length)),
    await phase(`${whole(count)} elements due`, all, (one) => expire(one, '/queues/0/delayed', 0)),
  ];
};

const largeMap: Scenario = async (all, quick) => {
  const count = quick ? 20_000 : 200_000;
  await all[0].call('fillMap', count);
  return [
    await phase(`open of ${whole(count)} keys`, all, (one) => one.call('openMap', undefined)),
    await phase(`${whole(count)} keys expire`, all, (one) => expire(one, '/map', 1)),
  ];
};

async function measure(scenario: Scenario, instances: number, parent: string, quick: boolean): Promise<Result[]> {
  const folder = temporaryDirectory('scale', { parent });
  const servers = await loopbackServers(instances);
  const program = new URL('scale-process.ts', import.meta.url);
  const all = servers.map(({ id }): Instance => new RpcChild(`instance ${id}`, program));
  try {
    await Promise.all(
      servers.map(({ id }, i) => all[i].call('start', { id, servers, dataDir: join(folder, `${id}`) })),
    );
    return (await scenario(all, quick)).map((result) => ({ ...result, what: `${instances}: ${result.what}` }));
  } finally {
    await Promise.all(all.map((one) => one.kill()));
    removeDirectory(folder);
  }
}

export const scale: Row = {
  name: 'scale',
  warmth: 'Cold: an application does each of these things once.',
  how:
    'One instance, and then three, each with a replica and the same recipes: a worker on each of many queues that have one job for tomorrow, ' +
    'a worker on one queue with many such jobs, and a map with many keys that expire tomorrow. Then all clocks step past that time. Turns are in CPU time.',
  run: async ({ folder, quick }) => {
    const results: Result[] = [];
    for (const instances of [1, 3])
      for (const scenario of [idleQueues, largeQueue, largeMap])
        results.push(...(await measure(scenario, instances, folder, quick)));
    return results;
  },
};
