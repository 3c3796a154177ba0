import { expect, test } from 'vitest';
import { recordOf } from '../../../../src/testing/fleet/memberships.ts';
import { some } from '../../../support/thorough.ts';
import { linesWith, prepare } from './backup-rig.ts';
import { addBackup, MemoryStore, useBackups } from './data.ts';
import { FleetRig } from './fleet-rig.ts';
import { restartFarBehind, started, within, withRole } from './steps.ts';

/* A simulated start is held in each of its states. test/system/ensemble/start-reports.test.ts has real ones. */

const WAITING = 'shop is waiting to start: ';
const never = () => new Promise<never>(() => {});

/** The reasons that are reported within the next 5.5 simulated seconds. */
async function reasons(rig: FleetRig): Promise<string[]> {
  rig.lines.length = 0;
  await rig.kernel.sleep(5500);
  return [...new Set(linesWith(rig, WAITING).map((line) => line.slice(WAITING.length)))];
}

const expectReason = async (rig: FleetRig, pattern: RegExp) =>
  expect(await reasons(rig)).toEqual([expect.stringMatching(pattern)]);

const empty = (thread = false) => new FleetRig({ seed: 1, voters: 3, thread });

test('claiming: a disk that hangs is named, and the steps after it are not', async () => {
  using rig = empty();
  const instances = [rig.add(), rig.add(), rig.add()];
  for (const instance of instances) instance.disk.hang();
  for (const instance of instances) rig.boot(instance);
  await expectReason(rig, /^its storage has not opened yet.*check the disk$/);
  await rig.kernel.sleep(20_000);
  rig.lines.length = 0;
  for (const { disk } of instances) disk.resume();
  await rig.settle();
  expect(linesWith(rig, WAITING)).toEqual([]);
});

test('verifying: silent addresses delay a restart only briefly, and the missing leader is named', async () => {
  using rig = await started(3, { writes: false });
  const [instance, ...others] = rig.instances;
  rig.crash(instance);
  for (const { id } of others) rig.sim.pause(id, 60_000);
  rig.boot(instance);
  await expectReason(rig, /^no leader, as 2 of 3 voters are missing.*Start at least 1 of them/);
});

test('searching: an instance that lists only itself is told of the option voters', async () => {
  using rig = empty();
  rig.boot(rig.add());
  await expectReason(rig, /^found 1 of the 3 instances.*lists only this one.*`voters: 1`/);
});

test('searching: one that lists others is not, and repeats its reason once a minute', async () => {
  using rig = empty();
  const [instance] = [rig.add(), rig.add(), rig.add()];
  rig.boot(instance);
  await expectReason(rig, /^found 1 of the 3 instances.*does not respond.*\. Start the others[^`]*$/);
  await rig.kernel.sleep(150_000);
  expect(linesWith(rig, WAITING)).toHaveLength(3);
});

test('searching: a promise that cannot be stored names the disk', async () => {
  using rig = empty();
  const instances = [rig.add(), rig.add(), rig.add()];
  instances[0].disk.hang(/zab-ensemble\.copy/);
  for (const instance of instances) rig.boot(instance);
  expect((await reasons(rig)).sort()).toEqual([
    expect.stringMatching(/^its data directory \S+ is slow or does not respond\. Check the disk$/),
    expect.stringMatching(/^the instances are agreeing on the first members\. If this lasts, check their logs/),
  ]);
});

test('searching: a store that hangs is named', async () => {
  using rig = prepare(3, true);
  rig.store.list = never;
  rig.bootAll();
  await expectReason(rig, /^the store of backups has not been read yet\. Check that it responds$/);
});

test('restoring: the instance that downloads says so, and the others point to it', async () => {
  using rig = prepare(3, true);
  const name = addBackup(rig.sim, rig.store);
  let isReading = false;
  rig.store.read = () => {
    isReading = true;
    return never();
  };
  rig.bootAll();
  await within(rig, 20_000, () => isReading);
  expect((await reasons(rig)).sort()).toEqual([
    expect.stringMatching(new RegExp(`^it is restoring the newest backup \\(${name}\\).*check the store`)),
    expect.stringMatching(/^the instance with the lowest id is restoring.*its log says why$/),
  ]);
});

test.for([false, true])('joining: a slow load is named (thread: %s)', async (thread) => {
  using rig = await started(3, { writes: false, thread });
  const instance = withRole(rig, 'following');
  rig.crash(instance);
  rig.boot(instance);
  instance.storage.recover = () => {};
  await expectReason(rig, /^it is loading its data.*check the disk$/);
});

test('joining: a leader whose quorum port is blocked is named', async () => {
  using rig = await started(3, { writes: false });
  const instance = withRole(rig, 'following');
  rig.crash(instance);
  rig.blocked.add(`${rig.leader!.address}:2881`);
  rig.boot(instance);
  await expectReason(rig, /^not yet synchronised with the leader at .*quorum port$/);
});

test('joining: a start whose reason changes is reported once one of them has lasted', async () => {
  using rig = await started(3, { writes: false });
  await restartFarBehind(rig, withRole(rig, 'following'));
  await rig.kernel.sleep(1000);
  await expectReason(rig, /^no leader among|^not yet synchronised/);
});

test('joining: a member with the wrong secret is not advised to force a membership', async () => {
  using rig = await started(3, { writes: false });
  const instance = withRole(rig, 'following');
  rig.crash(instance);
  rig.deployment = { secret: 'other' };
  rig.boot(instance);
  await expectReason(rig, /^no leader, as .* refuse this one.*check the options name and secret(?!.*--force)/);
});

test.for([3000, 3500, 4000, 4500])('a founding whose last instance is %i ms late blames no brief step', async (ms) => {
  using rig = empty();
  const [late, ...early] = [rig.add(), rig.add(), rig.add()];
  for (const instance of early) rig.boot(instance);
  await rig.kernel.sleep(ms);
  rig.boot(late);
  await rig.settle();
  expect(linesWith(rig, WAITING).filter((line) => !line.includes('found 2 of the 3'))).toEqual([]);
});

test('abandoning: a replica that does not stop is named', async () => {
  using rig = await started(3, { writes: false });
  const store = new MemoryStore();
  store.entries.set(`backup.shop.20260101T000000Z.${rig.fleet.ensembleId}.100000001`, new Uint8Array());
  useBackups(rig.sim, { to: store, restore: true });
  const [survivor, ...lost] = rig.instances;
  const added = lost.map((one) => rig.add(rig.destroy(one)));
  for (const instance of added) rig.boot(instance);
  await within(rig, 10_000, () => added.every(({ node }) => node?.role === 'looking'));
  for (const { storage } of added) storage.close = () => {};
  rig.boot(rig.add(rig.destroy(survivor)));
  await within(rig, 60_000, () => added.some(({ node }) => node?.isStopping));
  expect(await reasons(rig)).toContainEqual(expect.stringMatching(/^it is stopping its replica.*check the disk$/));
  await within(rig, 60_000, () => added.every((one) => recordOf(one)?.lost !== undefined));
});

test.for(some([true], [false]))('an ordinary founding and deployment report no wait (thread: %s)', async (thread) => {
  using rig = prepare(5, true, thread);
  rig.bootAll();
  await rig.settle();
  for (const instance of rig.instances) {
    await rig.kernel.keepRunning(rig.sim.shutdown(instance.id));
    rig.boot(instance);
    await rig.settle();
  }
  await rig.kernel.sleep(10_000);
  expect(linesWith(rig, WAITING)).toEqual([]);
});
