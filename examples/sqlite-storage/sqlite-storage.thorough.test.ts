import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { createEnsembleNode } from 'zab-ensemble';
import { createSimulation, storageConformance } from 'zab-ensemble/testing';
import { sqliteHarness } from './harness.ts';
import { SqliteStorage } from './sqlite-storage.ts';

const root = mkdtempSync(join(tmpdir(), 'sqlite-storage-'));
const newDirectory = () => mkdtempSync(join(root, 'store-'));
afterAll(() => rmSync(root, { recursive: true }));

describe('the conformance suite', () => {
  // A plain `it(name, run)` reports skipped tests. This accepts only those of the optional parts that the store omits.
  const skip = (reason: string) => expect(reason).toMatch(/^the storage .* (markCommitted|usage|flushed)/);
  for (const { name, run } of storageConformance(async () => sqliteHarness(newDirectory())))
    it(name, () => run({ skip }));
});

it('a node keeps its tree through a restart', async () => {
  const directory = newDirectory();
  await using first = await createEnsembleNode({ storage: new SqliteStorage(directory) });
  await first.session.create('/greeting', 'grüß dich');
  await first.shutdown();
  await using second = await createEnsembleNode({ storage: new SqliteStorage(directory) });
  expect(second.tree.getData('/greeting')?.text()).toBe('grüß dich');
});

it('an ensemble keeps every acknowledged write through failovers', async () => {
  const ids = [1, 2, 3];
  const stores = ids.map(() => sqliteHarness(newDirectory()));
  for (const { dispose } of stores) onTestFinished(dispose);
  using sim = createSimulation({
    seed: 1,
    ensemble: { snapCount: 10, snapRetainCount: 3 },
    storage: ({ id }) => stores[id - 1].reopen(),
  });
  function crash(id: number): void {
    sim.crash(id);
    stores[id - 1].crash();
  }
  await sim.run(async () => {
    await sim.start();
    const written: string[] = [];
    // After 3 writes the old leader catches up from the log. After 60 that is purged.
    for (const writes of [3, 60, 3, 60]) {
      const leader = sim.node(1).leaderId as number;
      crash(leader);
      const { session } = sim.node((leader % 3) + 1);
      for (let i = 0; i < writes; i++) written.push((await session.create(`/n${written.length}`)).path);
      sim.restart(leader);
      await sim.settled();
    }
    for (const id of ids) crash(id);
    for (const id of ids) sim.restart(id);
    await sim.settled();
    for (const id of ids) {
      await sim.node(id).sync();
      expect(written.filter((path) => sim.node(id).tree.exists(path) === undefined)).toEqual([]);
    }
  });
});
