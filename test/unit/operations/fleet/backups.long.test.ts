import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { epochOf } from '../../../../src/base/model/zxid.ts';
import { clockEpoch } from '../../../../src/server/replica/restored-state.ts';
import { sample, THREAD_FIRST, thorough } from '../../../support/thorough.ts';
import { ages, linesWith, prepare, stored } from './backup-rig.ts';
import { addBackup, MemoryStore, useBackups, withSingleServer } from './data.ts';
import { within } from './steps.ts';

/* A simulated fleet that takes backups, and one that is founded from data. */

test.each(THREAD_FIRST)('one instance takes each backup, and the newest are kept (thread: %s)', async (thread) => {
  using rig = prepare(3, true, thread);
  rig.bootAll();
  await rig.settle();
  const from = rig.sim.now;
  await within(rig, 40_000, () => linesWith(rig, 'wrote the backup').length === 5);
  await rig.kernel.sleep(1000);
  expect(rig.sim.now - from).toBeGreaterThan(15_000);
  expect(stored(rig)).toEqual(
    linesWith(rig, 'wrote the backup')
      .slice(-2)
      .map((line) => /backup\.\S+/.exec(line)![0]),
  );
  for (const age of ages(rig)) expect(age).toBeLessThan(5000);
});

test.each(['write', 'read', 'list'] as const)(
  'a store that cannot %s causes a warning, and the age grows',
  async (method) => {
    using rig = prepare(3);
    rig.bootAll();
    await within(rig, 20_000, () => linesWith(rig, 'wrote the backup').length > 0);
    const good = stored(rig);
    rig.store.broken.add(method);
    await rig.kernel.sleep(30_000);
    expect(linesWith(rig, 'a backup has failed')[0]).toContain(`the store cannot ${method}`);
    for (const age of ages(rig)) expect(age).toBeGreaterThan(25_000);
    expect(stored(rig)).toEqual(expect.arrayContaining(good));
    rig.store.broken.clear();
    await within(rig, 30_000, () => ages(rig)[0] < 5000);
  },
);

test('a backup that is corrupt when it is read back is removed', async () => {
  using rig = prepare(3);
  rig.store.read = async function* (name) {
    yield rig.store.entries.get(name)!.subarray(0, 200);
  };
  rig.bootAll();
  await within(rig, 60_000, () => linesWith(rig, 'cannot be read back').length > 0);
  const [name] = /backup\.\S+/.exec(linesWith(rig, 'cannot be read back')[0])!;
  expect(rig.store.entries.has(name)).toBe(false);
});

test('a backup stays if the fleet stops while it is read back', async () => {
  using rig = prepare(3);
  let [isRead, written] = [false, ''];
  rig.store.read = async function* (name) {
    written = name;
    await Promise.all(rig.instances.map(({ node }) => node!.closed));
    isRead = true;
    yield rig.store.entries.get(name)!;
  };
  rig.bootAll();
  await within(rig, 20_000, () => written !== '');
  for (const { node } of rig.instances) void node!.stop();
  await within(rig, 20_000, () => isRead);
  await rig.kernel.sleep(1000);
  expect(stored(rig)).toEqual([written]);
});

test("a fleet that has started empty keeps another's backups, and warns of them", async () => {
  using rig = prepare(3);
  const name = 'backup.shop.20260101T000000Z.0123456789abcdef.900000001';
  rig.store.entries.set(name, new Uint8Array());
  rig.bootAll();
  await within(rig, 40_000, () => linesWith(rig, 'wrote the backup').length === 4);
  expect([rig.store.entries.has(name), linesWith(rig, `the store has ${name}`).length > 0]).toEqual([true, true]);
});

test.each([3, 5])(
  '%i empty instances restore the newest good backup, and their zxids follow the clock',
  async (size) => {
    using rig = prepare(size, true);
    const name = addBackup(rig.sim, rig.store);
    rig.store.entries.set(`${name.slice(0, -1)}9`, rig.store.entries.get(name)!.subarray(0, 200));
    const epoch = clockEpoch(rig.sim.clock.wall());
    rig.bootAll();
    await rig.settle();
    expect(linesWith(rig, `founded from ${name}`)).toEqual([expect.stringContaining('Newer ones are corrupt')]);
    expect(epochOf(rig.leader!.node!.tree.lastZxid)).toBeGreaterThanOrEqual(epoch);
  },
);

test('a fleet restores no backup of a fleet with another name', async () => {
  using rig = prepare(3, true);
  const name = addBackup(rig.sim, rig.store);
  rig.store.entries.set(`${name.replace('shop', 'staging').slice(0, -1)}9`, rig.store.entries.get(name)!);
  rig.bootAll();
  await rig.settle();
  expect(linesWith(rig, 'founded from')).toEqual([expect.stringMatching(`${name}. Later writes are lost$`)]);
});

test.each(
  sample(
    [
      ['list', 'cannot list the backups'],
      ['read', 'cannot restore a backup: the store cannot read'],
    ] as const,
    2,
  ),
)('a store that cannot %s does not count as empty', async (method, reason) => {
  using rig = prepare(3, true);
  addBackup(rig.sim, rig.store);
  rig.store.broken.add(method);
  rig.bootAll();
  await rig.kernel.sleep(20_000);
  expect([rig.fleet.ensembleId, linesWith(rig, reason).length > 0]).toEqual([undefined, true]);
  rig.store.broken.clear();
  await rig.settle();
});

test('nor does one whose backups are compressed', async () => {
  using rig = prepare(3, true);
  rig.store.entries.set('backup.shop.20260101T000000Z.0123456789abcdef.100000001.gz', gzipSync('snapshot'));
  rig.bootAll();
  await within(rig, 20_000, () => linesWith(rig, 'none is usable').length > 0);
  expect(rig.fleet.ensembleId).toBeUndefined();
});

test('nor does one whose backups are all corrupt, or one that only some instances see', async () => {
  using rig = prepare(3, true);
  const [first, ...others] = rig.instances.toSorted((a, b) => a.id - b.id);
  rig.store.entries.set('snapshot.100000001', new Uint8Array(100));
  for (const instance of others) rig.boot(instance);
  useBackups(rig.sim, { to: new MemoryStore(), restore: true });
  rig.boot(first);
  await within(rig, 10_000, () => linesWith(rig, 'sees another newest backup').length > 0);
  rig.crash(first);
  useBackups(rig.sim, { to: rig.store, restore: true });
  rig.boot(first);
  await within(rig, 10_000, () => linesWith(rig, 'none is usable').length > 0);
  expect(rig.fleet.ensembleId).toBeUndefined();
});

thorough(test)(
  'empty instances wait for their ensemble instead of restoring, and join it even if the store is down',
  async () => {
    using rig = prepare(3, true);
    rig.bootAll();
    await within(rig, 20_000, () => stored(rig).length > 0);
    const [, ...down] = rig.instances;
    for (const instance of down) rig.crash(instance);
    for (let i = 0; i < 3; i++) rig.boot(rig.add());
    await rig.kernel.sleep(15_000);
    rig.store.broken.add('list');
    for (const instance of [...down, rig.add()]) rig.boot(instance);
    await rig.settle();
    expect(linesWith(rig, 'founded from')).toEqual([]);
  },
);

test('an instance with data is ready only when a second voter has that', async () => {
  using rig = prepare(3);
  const [seed, ...others] = rig.instances;
  withSingleServer(rig.sim, seed.id);
  rig.bootAll();
  await within(rig, 10_000, () => seed.node !== null);
  for (const instance of others) rig.crash(instance);
  await rig.kernel.sleep(10_000);
  expect([seed.node!.serving, seed.isReady]).toEqual([true, false]);
  for (const instance of others) rig.boot(instance);
  await rig.settle();
});
