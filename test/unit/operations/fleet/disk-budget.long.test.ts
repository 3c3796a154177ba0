import { expect, onTestFinished, test } from 'vitest';
import type { FileSystem } from '../../../../src/seams/file-system.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { SimVolume } from '../../../simulation/sim/volume.ts';
import { some, THREAD_FIRST } from '../../../support/thorough.ts';
import { FleetRig, type RigOptions } from './fleet-rig.ts';

const MIB = 2 ** 20;
const VALUE = 'x'.repeat(100_000);

/** Three voters, of which a follower has a volume of 32 MiB. */
async function fleet(options: Partial<RigOptions> = {}) {
  const rig = new FleetRig({ seed: 1, voters: 3, ...options });
  onTestFinished(() => rig[Symbol.dispose]());
  for (let i = 0; i < 3; i++) rig.boot(rig.add());
  await rig.settle();
  const leader = rig.instances.find(({ node }) => node?.role === 'leading')!;
  const small = rig.instances.find((instance) => instance !== leader)!;
  rig.crash(small);
  const volume = new SimVolume(small.disk, 32 * MIB);
  rig.boot(small);
  await rig.settle();
  await rig.kernel.sleep(3000);
  const set = (i: number, { node }: SimInstance = leader) =>
    rig.kernel.keepRunning(node!.session.set(`/values/${i}`, VALUE));
  const write = async (count: number, keys = count): Promise<void> => {
    for (let i = 0; i < count; i++) await set(i % keys);
  };
  const budgets = () => rig.instances.map(({ node }) => node!.metrics().memoryBudget / MIB);
  return { rig, leader, small, volume, set, write, budgets };
}

const everywhere = (mib: number) => Array(3).fill(expect.closeTo(mib, 1));

test.each(THREAD_FIRST)('the smallest volume sets the budget, and is named (thread: %s)', async (thread) => {
  const { rig, small, volume, set, write, budgets } = await fleet({ thread });
  expect(budgets()).toEqual(everywhere(32 / 5 - 1));
  await write(56);
  const message = expect.stringMatching(`the disk of .* \\(server ${small.node!.id}\\).* enlarge its volume`);
  for (const instance of rig.instances)
    await expect(set(56, instance)).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED', outcome: 'not-done', message });

  volume.total = 90 * MIB;
  await rig.kernel.sleep(6000);
  expect(budgets()).toEqual(everywhere(16));
  await set(56);
  volume.foreign = 45 * MIB;
  await rig.kernel.sleep(6000);
  expect(budgets()).toEqual(everywhere(8));
});

test.each([20 * MIB, Number.POSITIVE_INFINITY])('a memoryBudget of %d is not lowered', async (memoryBudget) => {
  const { small, write } = await fleet({ memoryBudget });
  await write(60);
  expect(small.node!.metrics().memoryBudget ?? Number.POSITIVE_INFINITY).toBe(memoryBudget);
});

test('an observer with a small volume has no say, and does not blame itself', async () => {
  const { rig, small, set, write } = await fleet();
  const observer = rig.add();
  new SimVolume(observer.disk, 24 * MIB);
  rig.boot(observer);
  await rig.settle();
  await write(56);
  expect(observer.node!.metrics().memoryBudget).toBeLessThan(4 * MIB);
  await expect(set(56, observer)).rejects.toThrow(`(server ${small.node!.id})`);
});

test('overwrites at the budget neither move it nor fill the volume', async () => {
  const { rig, small, volume, write, budgets } = await fleet();
  Object.assign(volume, { total: 48 * MIB, foreign: 16 * MIB });
  const before = budgets();
  expect(before).toEqual(everywhere(32 / 5 - 1));
  await write(56);
  for (let round = 0; round < 12; round++) {
    await write(30);
    await rig.kernel.sleep(2500);
    expect(budgets()).toEqual(before);
  }
  expect(small.disk.counts.ENOSPC).toBe(0);
});

test('a follower whose disk lags by more than its volume catches up', async () => {
  const { rig, small, write } = await fleet();
  await write(56);
  small.disk.hang();
  await write(400, 56);
  small.disk.resume();
  await rig.kernel.sleep(3000);
  expect(small.disk.counts.ENOSPC).toBe(0);
  rig.crash(small, 'power');
  rig.boot(small);
  await rig.settle();
});

test('a follower that has missed more than fits gets a snapshot at the budget, and writes on', async () => {
  const { rig, leader, small, write } = await fleet();
  await write(100, 56);
  const { snapshotsSent } = leader.node!.metrics();
  rig.crash(small);
  await write(250, 56);
  rig.boot(small);
  while (!small.node?.serving && small.disk.counts.ENOSPC === 0) await rig.kernel.sleep(1);
  await write(200, 56);
  expect(small.disk.counts.ENOSPC).toBe(0);
  expect(leader.node!.metrics().snapshotsSent).toBe(snapshotsSent + 1);
  await rig.settle();
});

test('a volume that was filled without a budget can be emptied with its last bytes', async () => {
  using rig = new FleetRig({ seed: 1, voters: 1 });
  const only = rig.add();
  const set = (i: number) => rig.kernel.keepRunning(only.node!.session.set(`/values/${i}`, VALUE));
  rig.boot(only);
  await rig.settle();
  for (let i = 0; i < 40; i++) await set(i);
  await rig.kernel.keepRunning(only.node!.stop());
  rig.crash(only);
  const volume = new SimVolume(only.disk, 32 * MIB);
  volume.foreign = volume.free - 50_000;
  rig.boot(only);
  await rig.settle();
  await expect(set(40)).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED' });
  await rig.kernel.keepRunning(only.node!.session.deleteTree('/values'));
  for (let i = 0; i < 50; i++) await set(0);
  expect(only.disk.counts.ENOSPC).toBe(0);
});

test.each(some([1], [2, 3]))(
  'servers that skip their backlogs lose no write in power failures (seed %i)',
  async (seed) => {
    using rig = new FleetRig({ seed, voters: 3, writes: true, memoryBudget: Number.POSITIVE_INFINITY });
    let installs = 0;
    for (let i = 0; i < 3; i++) {
      const instance = rig.add();
      const { disk } = instance;
      (disk as FileSystem).space = (path, done) => disk.stat(path, () => done(null, { free: 250_000, total: MIB }));
      disk.onStep((line) => void (instance.node?.serving && /^rename .*install\./.test(line) && installs++));
      rig.boot(instance);
    }
    for (let round = 0; round < 6; round++) {
      await rig.settle();
      const [slow, writer] = [rig.instances[round % 3], rig.instances[(round + 1) % 3]];
      const { latency } = slow.disk;
      slow.disk.latency = { cached: [0.1, 1], durable: [15, 30] };
      for (let i = 0; i < 40; i++) {
        const { session } = writer.node!;
        await rig.kernel.keepRunning(session.set('/value', 'x'.repeat(25_000)));
        rig.acknowledged.push((await rig.kernel.keepRunning(session.create(`/${round}-${i}`))).path);
      }
      await rig.kernel.sleep(250 * round);
      slow.disk.latency = latency;
      for (const instance of rig.instances) rig.crash(instance, 'power');
      for (const instance of rig.instances) rig.boot(instance);
    }
    await rig.settle();
    expect(installs).toBeGreaterThan(0);
  },
);
