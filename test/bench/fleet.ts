import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { freePortRanges } from '../../examples/support/ports.ts';
import { Child, sharedNow } from '../../examples/support/processes.ts';
import type { CopyHandlers } from './fleet-copy.ts';
import { type Result, type Row, TURN, whole } from './report.ts';
import { spread } from './stats.ts';

const SIZES = [3, 10, 30];
const LOADS = [
  { count: 1000, inFlight: 1 },
  { count: 20_000, inFlight: 100 },
];

export const fleet: Row = {
  name: 'fleet',
  how:
    'Identical copies with three voters and empty directories call createEnsembleNode at the same time. A follower ' +
    "then writes 100 bytes at a time, and the leader's CPU time is divided by the number of writes.",
  run: async ({ folder, quick }) => {
    const results: Result[] = [];
    for (const size of SIZES) {
      const runs: number[][] = [];
      for (let run = 0; run < (quick ? 1 : 3); run++) runs.push(await measure(folder, size));
      const names = ['until all serve', ...LOADS.map(({ inFlight }) => `leader CPU per write, ${inFlight} in flight`)];
      for (const [i, name] of names.entries()) {
        const value = spread(runs.map((figures) => figures[i]));
        results.push({ what: `${size} copies: ${name}`, unit: i === 0 ? 'ms' : 'µs', value, show: whole });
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
  how:
    'A follower of three identical copies with a secret writes in a closed loop. With --against and release 0.3.0, ' +
    'which does not encrypt, it shows the cost of the encryption.',
  run: async ({ folder }) => {
    const results: Result[] = [];
    for await (const result of writesOfFleet(folder, 1)) results.push(result);
    return results;
  },
  turns: ({ folder }) => writesOfFleet(folder, TURN.count),
};

async function* writesOfFleet(folder: string, turns: number): AsyncGenerator<Result, void> {
  await using fleet = await startFleet(folder, 3);
  // Warms up the compiler.
  for (const load of [...SECRET_LOADS, ...SECRET_LOADS]) await fleet.follower.call('write', load);
  for (let turn = 0; turn < turns; turn++) {
    for (const load of SECRET_LOADS) {
      const perSecond = (1000 * load.count) / (await fleet.follower.call('write', load));
      const what = `writes of ${whole(load.size)} B, ${load.inFlight} in flight`;
      yield { what, unit: 'writes/s', value: spread([perSecond]), show: whole };
    }
  }
}

/** The time to form in ms, and the leader's CPU time per write of each load in µs. */
async function measure(folder: string, size: number): Promise<number[]> {
  await using fleet = await startFleet(folder, size);
  const { copies, leader, follower } = fleet;
  const run = async (load: (typeof LOADS)[number]): Promise<number> => {
    const before = await leader.call('cpu', undefined);
    await follower.call('write', load);
    await Promise.all(copies.map((copy) => copy.call('sync', undefined)));
    return ((await leader.call('cpu', undefined)) - before) / load.count;
  };
  // Warms up the compiler.
  for (const load of LOADS) await run(load);
  const figures = [fleet.formedIn];
  for (const load of LOADS) figures.push(await run(load));
  if ((await leader.call('role', undefined)) !== 'leading') throw new Error('the leader has changed');
  return figures;
}

async function startFleet(folder: string, size: number) {
  const root = await mkdtemp(join(folder, 'zab-fleet-'));
  const discover = (await freePortRanges(size, 3)).map((port) => `127.0.0.1:${port}`);
  const copies = discover.map((name) => new Child<CopyHandlers>(name, new URL('./fleet-copy.ts', import.meta.url)));
  const close = async (): Promise<void> => {
    await Promise.all(copies.map((copy) => copy.kill()));
    await rm(root, { recursive: true, force: true });
  };
  try {
    await Promise.all(copies.map((copy) => copy.call('loaded', undefined)));
    const options = { discover, secret: randomBytes(32).toString('hex') };
    const begin = sharedNow();
    await Promise.all(copies.map((copy, i) => copy.call('start', { ...options, dataDir: join(root, `${i}`) })));
    const formedIn = sharedNow() - begin;
    const roles = await Promise.all(copies.map((copy) => copy.call('role', undefined)));
    const [leader, follower] = [copies[roles.indexOf('leading')], copies[roles.indexOf('following')]];
    return { copies, leader, follower, formedIn, [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}
