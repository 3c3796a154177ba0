import { expect, test } from 'vitest';
import { writeHeartbeat } from '../../../../src/operations/archive/store/heartbeat.ts';
import { sample, some, THREAD_FIRST, thorough } from '../../../support/thorough.ts';
import { ages, linesWith, prepare, stored } from './backup-rig.ts';
import { addBackup, MemoryStore, useBackups, withSingleServer } from './data.ts';
import { FleetRig } from './fleet-rig.ts';
import { within } from './steps.ts';

/* When a simulated fleet with the option `backups` and no other setting starts without data. */

function withDefaults(size = 3, thread = false) {
  const rig = prepare(size, true, thread);
  useBackups(rig.sim, { to: rig.store });
  return rig;
}

async function expectWait(rig, reason: string): Promise<void> {
  await rig.kernel.sleep(70_000);
  expect(rig.fleet.ensembleId).toBeUndefined();
  expect(linesWith(rig, 'waiting to start').join('\n')).toContain(reason);
}

function restartWith(rig, backups, instances = rig.instances): void {
  useBackups(rig.sim, backups);
  for (const instance of instances) rig.crash(instance);
  for (const instance of instances) rig.boot(instance);
}

const otherName = (rig) => rig.store.entries.set('backup.blog.20260101T000000Z.0123456789abcdef.1', new Uint8Array());

test('it restores its backup, also beside those of another fleet', async () => {
  using rig = withDefaults();
  const name = addBackup(rig.sim, rig.store);
  otherName(rig);
  rig.bootAll();
  await rig.settle();
  expect(linesWith(rig, `founded from ${name}`)).toHaveLength(1);
});

thorough(test.each(some([true], [false])))(
  'a restore resumes by itself after a crash at any step (power: %s)',
  async (power) => {
    for (let step = 1, hasCrashed = true; hasCrashed; step++) {
      using rig = new FleetRig({ seed: step, voters: 1 });
      const [instance, store] = [rig.add(), new MemoryStore()];
      useBackups(rig.sim, { to: store });
      addBackup(rig.sim, store);
      hasCrashed = false;
      instance.disk.crashAt(step, 'torn', () => {
        hasCrashed = true;
        rig.sim.crash(instance.id, { power });
      });
      rig.boot(instance);
      await within(rig, 30_000, () => hasCrashed || instance.isReady);
      if (hasCrashed) rig.boot(instance);
      await within(rig, 30_000, () => instance.isReady);
      expect(instance.node!.tree.exists('/kept')).toBeDefined();
    }
  },
);

test.each(
  sample(
    [
      ['backups of another name', otherName, 'has backups of blog, but none of shop'],
      [
        'only a heartbeat',
        ({ store }) => writeHeartbeat(store, 'shop', { ensembleId: '0123456789abcdef', time: 1, period: 3000 }),
        'alive.shop.0123456789abcdef shows that it has run',
      ],
      ['no listing', ({ store }) => store.broken.add('list'), 'cannot list the backups'],
      ['no write', ({ store }) => store.broken.add('write'), 'cannot write to the store of backups'],
    ],
    3,
  ),
)('it waits beside a store with %s, until restore is false', async (_, arrange, reason) => {
  using rig = withDefaults();
  await arrange(rig);
  rig.bootAll();
  await expectWait(rig, reason);
  restartWith(rig, { to: rig.store, restore: false });
  await rig.settle();
});

test('data on a disk is founded beside the backups of another name', async () => {
  using rig = withDefaults();
  otherName(rig);
  withSingleServer(rig.sim, rig.instances[0].id);
  rig.bootAll();
  await rig.settle();
});

test('a rehearsal waits if there is nothing to restore, and writes nothing', async () => {
  using rig = withDefaults();
  useBackups(rig.sim, { to: rig.store, readOnly: true });
  rig.bootAll();
  await expectWait(rig, 'no backup to rehearse with');
  expect(rig.store.entries.size).toBe(0);
});

test.each(some([3], [5, 20]))(
  '%i instances beside an empty store start as soon as without one, and leave no mark',
  async (size) => {
    const startTime = async (rig) => {
      rig.bootAll();
      await within(rig, 10_000, () => rig.instances.every(({ isReady }) => isReady));
      return rig.sim.now;
    };
    using plain = withDefaults(size);
    useBackups(plain.sim, undefined);
    const expected = await startTime(plain);
    using rig = withDefaults(size);
    // The time is simulated. The store shifts the random numbers, and with them the moments of the queries.
    expect(await startTime(rig)).toBeLessThan(expected + 300);
    await within(rig, 20_000, () => linesWith(rig, 'wrote the backup').length > 0);
    await within(rig, 1000, () => ![...rig.store.entries.keys()].some((name) => name.startsWith('founder')));
    expect(rig.lines.filter((line) => /waiting to start|backup has failed|store of backups/.test(line))).toEqual([]);
  },
);

test('an instance that joins writes no mark', async () => {
  using rig = withDefaults();
  rig.bootAll();
  await within(rig, 20_000, () => linesWith(rig, 'wrote the backup').length > 0);
  const written = [];
  const write = rig.store.write.bind(rig.store);
  rig.store.write = (name, data) => write(name, data).then(() => void written.push(name));
  for (let i = 0; i < 3; i++) rig.boot(rig.add());
  await rig.settle();
  expect(written.filter((name) => name.startsWith('founder'))).toEqual([]);
});

test.each(
  sample(
    [
      [0, undefined],
      [2, undefined],
      [1, false],
    ],
    2,
  ),
)('a store that founder %i does not share stops the founding (restore: %s)', async (index, restore) => {
  using rig = withDefaults();
  const alone = rig.instances.toSorted((a, b) => a.id - b.id)[index];
  for (const instance of rig.instances) {
    useBackups(rig.sim, { to: instance === alone ? new MemoryStore() : rig.store, restore });
    rig.boot(instance);
  }
  await expectWait(rig, 'they do not share that store');
  restartWith(rig, { to: rig.store, restore }, [alone]);
  await rig.settle();
});

thorough(test.each(THREAD_FIRST))('a backup that no other voter lists is not good (thread: %s)', async (thread) => {
  using rig = withDefaults(3, thread);
  useBackups(rig.sim, undefined);
  rig.bootAll();
  await rig.settle();
  const stores = rig.instances.map(() => new MemoryStore());
  const deploy = async (storeOf) => {
    for (const [i, instance] of rig.instances.entries()) {
      restartWith(rig, { to: storeOf(i), every: 20_000, keep: 2 }, [instance]);
      await rig.settle();
    }
  };
  await deploy((i) => stores[i]);
  rig.lines.length = 0;
  await rig.kernel.sleep(200_000);
  expect(linesWith(rig, 'wrote the backup')).toEqual([]);
  expect(linesWith(rig, 'a backup has failed: no other voter lists')).not.toEqual([]);
  for (const age of ages(rig)) expect(age).toBeGreaterThan(190_000);
  for (const store of stores) expect(stored({ store }).length).toBeLessThanOrEqual(3);

  // A restart of all instances recovers the ledger from the store of one.
  for (const instance of rig.instances) rig.crash(instance);
  for (const [i, instance] of rig.instances.entries()) {
    useBackups(rig.sim, { to: stores[i] });
    rig.boot(instance);
  }
  await rig.kernel.sleep(60_000);
  for (const age of ages(rig)) expect(age).toBeGreaterThan(190_000);

  await deploy(() => rig.store);
  await within(rig, 120_000, () => ages(rig).every((age) => age < 20_000));
});
