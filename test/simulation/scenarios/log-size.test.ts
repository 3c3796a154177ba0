import { expect, test } from 'vitest';
import type { SharedOptions } from '../../../src/testing/simulation-options.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { bring, files, stage } from './kit.ts';

const VALUE = 'x'.repeat(10_000);

async function single(ensemble: SharedOptions): Promise<Simulator> {
  const { sim } = stage({ seed: 1, servers: 1, ensemble });
  await bring(sim, 1);
  return sim;
}

/** Writes 10 KB `count` times, to one znode or to new ones. */
async function write(sim: Simulator, count: number, mode: 'overwrite' | 'create'): Promise<void> {
  const session = await sim.node(1).openSession();
  const { path } = await session.create('/a', '', { mode: 'persistentSequential' });
  for (let i = 0; i < count; i++)
    await (mode === 'create' ? session.create(`${path}/${i}`, VALUE) : session.setData(path, VALUE));
  await sim.advance(1000);
}

const snapshots = (sim: Simulator): string[] => files(sim, 1).filter((name) => /^snapshot\.[^0]/.test(name));

test('large values trigger snapshots, and old logs are purged', async () => {
  const sim = await single({ snapSizeLimitInKb: 100 });
  await write(sim, 100, 'overwrite');
  expect(snapshots(sim)).toHaveLength(3);
  expect(files(sim, 1)).not.toContain('log.100000001');
});

test('the limit 0 leaves snapshots to snapCount', async () => {
  const sim = await single({ snapSizeLimitInKb: 0 });
  await write(sim, 20, 'overwrite');
  expect(snapshots(sim)).toEqual([]);
});

test('the log found at a start counts', async () => {
  const sim = await single({ snapSizeLimitInKb: 100 });
  for (let run = 0; run < 3; run++) {
    await write(sim, 4, 'overwrite');
    sim.crash(1);
    await bring(sim, 1);
  }
  expect(snapshots(sim)).toHaveLength(1);
});

test('a tree beyond the limit is written once for each log of its size', async () => {
  const sim = await single({ snapSizeLimitInKb: 20, snapRetainCount: Number.POSITIVE_INFINITY });
  await write(sim, 30, 'create');
  const before = snapshots(sim).length;
  await write(sim, 65, 'overwrite');
  expect(snapshots(sim).length - before).toBeOneOf([2, 3]);
});
