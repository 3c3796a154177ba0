import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { freePortRanges } from '../../../../examples/support/ports.ts';
import { WITH_REQUIRE } from '../../../support/bundle.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { some, thorough } from '../../../support/thorough.ts';
import { eventually } from '../../../support/waiting.ts';
import { InstanceProcess } from './instance-process.ts';
import type { ProducerCommands } from './producer-program.ts';

/* Real processes with small heaps. */

const pathOf = (relative: string): string => join(import.meta.dirname, relative);
// The thread's file lies next to the program, as in the package. A compiler in the thread would use up its heap.
const outdir = pathOf('../../../../tmp/bundles/producer');
await build({
  entryPoints: { program: pathOf('producer-program.ts'), worker: pathOf('../../../../src/worker.ts') },
  bundle: true,
  packages: 'external',
  platform: 'node',
  target: 'node26',
  format: 'esm',
  banner: WITH_REQUIRE,
  outdir,
});
const program = join(outdir, 'program.js');
type Producer = InstanceProcess<ProducerCommands>;

/** Returns the directory of a new fleet, and a function that starts one of its instances with a heap in MiB. */
async function fleetOf(size: number, options: object = {}) {
  const root = temporaryDirectory('memory');
  const ports = await freePortRanges(size, 3);
  const all: Producer[] = [];
  onTestFinished(async ({ task }) => {
    await Promise.all(all.map((instance) => instance.kill()));
    if (task.result?.state === 'fail') for (const { log } of all) console.error(log);
  });
  const discover = ports.map((port) => `127.0.0.1:${port}`);
  const start = (i: number, heap: number): Producer => {
    const own = {
      name: 'shop',
      discover,
      voters: size,
      host: '127.0.0.1',
      port: ports[i],
      dataDir: join(root, `${i}`),
    };
    const command = [process.execPath, `--max-old-space-size=${heap}`, program];
    all.push(new InstanceProcess(command, { ...own, leaderTimeout: 5000, ...options }));
    return all.at(-1)!;
  };
  return { root, start };
}

const statusOf = (instances: readonly Producer[]) => Promise.all(instances.map((one) => one.call('status')));

thorough(
  test.each(
    some(
      [{ thread: true, into: 'queue', value: 'text' }],
      [
        { thread: false, into: 'map', value: 'objects' },
        { thread: false, into: 'queue', value: 'text' },
        { thread: true, into: 'map', value: 'objects' },
      ],
    ),
  ),
)('a producer without a consumer kills no instance: %j', async ({ thread, into, value }) => {
  const { start } = await fleetOf(3, { thread });
  const instances = [0, 1, 2].map((i) => start(i, 64));
  await statusOf(instances);
  // The budget is an estimate, which can rise after a refusal.
  for (const instance of [...instances, instances[0]])
    expect(await instance.call('produce', into, value)).toContain(
      into === 'map' ? 'are /map (' : 'are /jobs/entries (',
    );
  for (const instance of instances) await instance.logged('of the memory budget is used');
  const [{ memoryBudgetUsed }] = await statusOf(instances);
  expect(memoryBudgetUsed).toBeGreaterThan(into === 'map' ? 1e6 : 12e6);
  await instances[0].kill();
  instances[0] = start(0, 64);
  await instances[0].call('recover');
  await statusOf(instances);
});

test('the smallest voter sets the budget of the fleet', async () => {
  const { start } = await fleetOf(3);
  const instances = [0, 1, 2].map((i) => start(i, 512));
  const budgets = async () => (await statusOf(instances)).map(({ memoryBudget }) => memoryBudget);
  expect(Math.min(...(await budgets()))).toBeGreaterThan(64e6);
  // It returns as a follower.
  await instances[0].stop();
  instances[0] = start(0, 64);
  await eventually('the smaller budget', async () => Math.max(...(await budgets())) < 32e6);
  await instances[1].call('produce', 'map', 'text');
  await statusOf(instances);
});

test.each(some(['stop'], ['kill']))('after a deletion and a %s, a start needs little memory', async (end) => {
  const { root, start } = await fleetOf(1);
  const snapshots = () =>
    readdirSync(root, { recursive: true }).filter((name) => /snapshot\.[\da-f]+$/.test(`${name}`));
  const first = start(0, 1024);
  await first.call('status');
  const before = snapshots().length;
  await first.call('bulge', 100);
  if (end === 'kill') await eventually('a snapshot', () => snapshots().length > before, { interval: 25 });
  await first[end]();
  expect(snapshots()).toHaveLength(before + 1);
  expect((await start(0, 64).call('status')).memoryBudgetUsed).toBeLessThan(10_000);
});

thorough(test.each(some(['session'], ['node'])))('a map that does not fit is refused at open: %s', async (through) => {
  const instance = (await fleetOf(1, { memoryBudget: 20e6 })).start(0, 64);
  await expect(instance.call('openLate', 900, through)).rejects.toThrow(
    /QUOTA_EXCEEDED \/late: the map was not opened/,
  );
  // The refused map has released its memory.
  expect(await instance.call('openLate', 200, through)).toBe(200);
});

thorough(test)('a backlog of tiny jobs leaves the heap that its consumer will need', async () => {
  expect(await (await fleetOf(1)).start(0, 128).call('takeFromTinyJobs')).toBeGreaterThan(100_000);
});

thorough(test.each(some([true], [false])))(
  'results that are costly to decode kill no instance (tx.done: %s)',
  async (isAtomic) => {
    const { start } = await fleetOf(1);
    const first = start(0, 96);
    await first.call('produce', 'queue', 'text');
    expect(await first.call('storeResults', isAtomic)).toContain('no memory for the decoded value');
    await first.kill();
    // The map opens again.
    await start(0, 96).call('status');
  },
);
