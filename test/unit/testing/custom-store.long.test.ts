import { expect, test } from 'vitest';
import { fileStorage, memoryStorage, type Storage } from 'zab-ensemble';
import { createSimulation, type ExploreOptions, explore, type ProcessParts } from 'zab-ensemble/testing';
import { seedCount } from '../../support/thorough.ts';

type Factory = (kept: Storage, parts: ProcessParts) => Storage;

/** Another object over the same store, with some methods replaced. */
const over = (kept: Storage, own: Partial<Storage> = {}): Storage =>
  new Proxy(kept, { get: (_, key) => own[key] ?? kept[key]?.bind?.(kept) ?? kept[key] });

async function run(factory: Factory, more: Partial<ExploreOptions> = {}) {
  const [lines, kinds] = [[], new Set()];
  const { failures } = await explore({
    seeds: seedCount(1, 3),
    duration: 3000,
    faults: { kinds: ['crash', 'crashAll', 'powerLoss', 'restartNode', 'diskFull'], density: 30, longest: 500 },
    stopAtFirst: false,
    shrinkRuns: 0,
    player: false,
    print: (line) => lines.push(line),
    onRun: ({ injected }) => {
      for (const kind of injected.keys()) kinds.add(kind);
    },
    simulation: () => {
      const stores = {};
      const storage = (parts: ProcessParts) => factory((stores[parts.id] ??= memoryStorage()), parts);
      return { storage, ensemble: { tickTime: 200, snapCount: 10, commitLogCount: 2 } };
    },
    scenario: async (sim, { duration }) => {
      sim.spawn(async ({ node, server, sleep }) => {
        for (let i = 0; ; await sleep(100)) await node.session.set(`/${server}/${i++}`, 'é').catch(() => {});
      });
      await sim.advance(duration);
    },
    ...more,
  });
  return { failures: failures.map(({ failure }) => failure!.message), printed: lines.join('\n'), kinds };
}

test.for([
  ['the same object', (kept) => kept, false],
  ['a new object with the same lock', (kept) => over(kept), false],
  [
    'one that calls done()',
    (kept) => over(kept, { append: (entries, done) => kept.append(entries, (error) => done(error ?? undefined)) }),
    false,
  ],
  [
    'files in other directories',
    (_, { fs }) => fileStorage({ dataDir: '/a', dataLogDir: '/b', fs, preAllocSize: 0 }),
    true,
  ],
] as [string, Factory, boolean][])('a storage survives crashes as %s', async ([, factory, hasDiskFaults]) => {
  const { failures, kinds } = await run(factory);
  expect(failures).toEqual([]);
  expect([kinds.has('crash'), kinds.has('diskFull')]).toEqual([true, hasDiskFaults]);
});

test('a fleet is deployed on a custom storage', async () => {
  const { failures, kinds } = await run((kept) => kept, { fleet: true, faults: {}, duration: 12_000 });
  expect(failures).toEqual([]);
  expect(kinds).toContain('deploy');
});

test('a store that changes its snapshots fails without any restart', async () => {
  const garbling: Factory = (kept) =>
    over(kept, {
      recover: (sink, done) =>
        kept.recover(
          over(sink, { nodes: (batch) => sink.nodes(batch.map((znode) => ({ ...znode, data: null }))) }),
          done,
        ),
    });
  const { failures } = await run(garbling, { faults: false, seeds: 1 });
  expect(failures).toEqual([expect.stringMatching(/^RestartEqualsMemory: server \d \(memory, disk\)/)]);
});

test('a store that is empty after a crash fails, and the report names the option', async () => {
  const { failures, printed } = await run(() => memoryStorage(), { seeds: 1 });
  expect(failures).toEqual([expect.stringMatching(/^(DurableIsKept|EpochsNeverGoBack)/)]);
  expect(printed).toContain('Check simulation.storage');
});

test('the report names the option if a store is left over from another run', async () => {
  const shared = {};
  const { failures, printed } = await run((kept, { id }) => (shared[id] ??= kept), { seeds: 2, faults: false });
  expect(failures).toHaveLength(1);
  expect(printed).toContain('Check simulation.storage');
});

test('a storage among the node options is refused', () => {
  expect(() => createSimulation({ seed: 1, ensemble: { storage: memoryStorage } })).toThrow(
    /option storage has no effect.*use the simulation's option storage/,
  );
});

test('every store is closed at the end of a run', async () => {
  const open = new Set();
  const counting: Factory = (kept) => {
    const close = (done) => {
      open.delete(close);
      kept.close(done);
    };
    open.add(close);
    return over(kept, { close });
  };
  expect([(await run(counting, { seeds: 1 })).failures, open.size]).toEqual([[], 0]);
});
