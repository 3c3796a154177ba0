import { expect, onTestFinished, test } from 'vitest';
import type { FileSystem } from '../../../../src/seams/file-system.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { SimVolume } from '../../../simulation/sim/volume.ts';
import { sample, some, THREAD_FIRST, thorough } from '../../../support/thorough.ts';
import { FleetRig, type RigOptions } from './fleet-rig.ts';

const MIB = 2 ** 20;
const VALUE = 'x'.repeat(100_000);

/** Three voters, of which the followers have volumes of 32 MiB, so that every quorum has one. */
async function fleet(options: Partial<RigOptions> = {}) {
  const rig = new FleetRig({ seed: 1, voters: 3, ...options });
  onTestFinished(() => rig[Symbol.dispose]());
  for (let i = 0; i < 3; i++) rig.boot(rig.add());
  await rig.settle();
  const leader = rig.instances.find(({ node }) => node?.role === 'leading')!;
  const [small, other] = rig.instances.filter((instance) => instance !== leader);
  const volumes: SimVolume[] = [];
  for (const instance of [small, other]) {
    rig.crash(instance);
    volumes.push(new SimVolume(instance.disk, 32 * MIB));
    rig.boot(instance);
    await rig.settle();
  }
  await rig.kernel.sleep(3000);
  const set = (i: number, { node }: SimInstance = leader) =>
    rig.kernel.keepRunning(node!.session.set(`/values/${i}`, VALUE));
  const write = async (count: number, keys = count): Promise<void> => {
    for (let i = 0; i < count; i++) await set(i % keys);
  };
  const budgets = () => rig.instances.map(({ node }) => node!.metrics().memoryBudget / MIB);
  return { rig, leader, small, other, volume: volumes[0], volumes, set, write, budgets };
}

const everywhere = (mib: number) => Array(3).fill(expect.closeTo(mib, 1));

test.each(THREAD_FIRST)('the volumes of a quorum set the budget, and one is named (thread: %s)', async (thread) => {
  const { rig, small, other, volume, set, write, budgets } = await fleet({ thread });
  expect(budgets()).toEqual(everywhere(32 / 5 - 1));
  await write(56);
  const message = expect.stringMatching(
    `the disk of .* \\(server (${small.node!.id}|${other.node!.id})\\).* enlarge its volume`,
  );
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

test.each(sample([20 * MIB, Number.POSITIVE_INFINITY], 2))(
  'a memoryBudget of %d is not lowered',
  async (memoryBudget) => {
    const { small, write } = await fleet({ memoryBudget });
    await write(60);
    expect(small.node!.metrics().memoryBudget ?? Number.POSITIVE_INFINITY).toBe(memoryBudget);
  },
);

test('an observer with a small volume has no say, and does not blame itself', async () => {
  const { rig, small, other, set, write } = await fleet();
  const observer = rig.add();
  new SimVolume(observer.disk, 24 * MIB);
  rig.boot(observer);
  await rig.settle();
  await write(56);
  expect(observer.node!.metrics().memoryBudget).toBeLessThan(4 * MIB);
  await expect(set(56, observer)).rejects.toThrow(new RegExp(`server (${small.node!.id}|${other.node!.id})\\)`));
});

/** Instances on equal volumes of 256 MiB, and a tree of 8 MB. */
async function roomy(size: number) {
  const rig = new FleetRig({ seed: 1, voters: 3 });
  onTestFinished(() => rig[Symbol.dispose]());
  const instances = Array.from({ length: size }, () => rig.add());
  const volumes = instances.map(({ disk }) => new SimVolume(disk, 256 * MIB));
  for (const instance of instances) rig.boot(instance);
  await rig.settle();
  const withRole = (role: string) => instances.filter(({ node }) => node!.role === role);
  const set = (path: string) => rig.kernel.keepRunning(instances[0].node!.session.set(path, VALUE));
  for (let i = 0; i < 80; i++) await set(`/orders/${i}`);
  const leave = (instance: SimInstance, mib: number) => {
    volumes[instances.indexOf(instance)].foreign = (256 - mib) * MIB;
  };
  const warnings = () => rig.sim.story(Infinity).match(/warn: autopilot: server \d+ is short of disk space/g) ?? [];
  return { rig, withRole, set, leave, warnings };
}

const CROWDINGS = some<[role: string, size: number]>(
  [['leading', 3]],
  [
    ['following', 4],
    ['leading', 5],
    ['following', 3],
  ],
);

thorough(test.each(CROWDINGS))('a crowded volume at a %s voter of %d instances refuses nothing', async (role, size) => {
  const { rig, withRole, set, leave, warnings } = await roomy(size);
  const [crowded] = withRole(role);
  leave(crowded, 36);
  for (let i = 0; i < 15; i++) {
    await rig.kernel.sleep(1000);
    await set(`/orders/new-${i}`);
  }
  expect(crowded.node!.role).toBe(size === 3 ? role : 'observing');
  expect(crowded.node!.metrics().failuresTolerated).toBe(size === 3 ? 0 : 1);
  expect(warnings()[0]).toContain(`server ${crowded.node!.id} is`);
  const changes = rig.proposals.length;
  await rig.kernel.sleep(30_000);
  expect(rig.proposals).toHaveLength(changes);
});

thorough(test)('spares take the votes of a crowded majority, and writes resume', async () => {
  const { rig, withRole, set, leave } = await roomy(5);
  const crowded = withRole('following');
  for (const instance of crowded) leave(instance, 36);
  await rig.kernel.sleep(15_000);
  await set('/orders/new');
  expect(crowded.map(({ node }) => node!.role)).toEqual(['observing', 'observing']);
});

thorough(test)('volumes that are all small and similar refuse growth, and move no vote', async () => {
  const { rig, set, leave, warnings } = await roomy(4);
  const changes = rig.proposals.length;
  for (const [i, instance] of rig.instances.entries()) leave(instance, 36 + i);
  await rig.kernel.sleep(30_000);
  await expect(set('/orders/new')).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED' });
  expect([rig.proposals.length, warnings()]).toEqual([changes, []]);
});

thorough(test)('overwrites at the budget neither move it nor fill the volume', async () => {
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

thorough(test)('a follower whose disk lags by more than its volume catches up', async () => {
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

thorough(test)('a follower that has missed more than fits gets a snapshot at the budget, and writes on', async () => {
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
