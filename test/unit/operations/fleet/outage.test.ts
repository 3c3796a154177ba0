import { expect, test } from 'vitest';
import { leaderlessReason } from '../../../../src/operations/fleet/outage.ts';
import { voterIds } from '../../../../src/operations/fleet/policy.ts';
import { specOf } from '../../../../src/operations/fleet/status.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { recordOf } from '../../../../src/testing/fleet/memberships.ts';
import type { FleetRig } from './fleet-rig.ts';
import { started, withRole } from './steps.ts';

/* What a fleet without a majority tells its operator. */

const votersOf = (rig: FleetRig): SimInstance[] =>
  rig.instances.filter(({ id }) => voterIds(rig.leader!.node!.members.servers).includes(id));

const shutDown = (rig: FleetRig, instances: readonly SimInstance[]) =>
  rig.kernel.keepRunning(Promise.all(instances.map(({ id }) => rig.sim.shutdown(id))));

/** Starts instances at new addresses, and expects each of them to name the hosts of `missing`. */
async function expectNamed(rig: FleetRig, starting: SimInstance[], missing: SimInstance[]): Promise<void> {
  for (const instance of rig.instances) rig.fleet.move(instance);
  const from = rig.lines.length;
  for (const instance of starting) rig.boot(instance);
  await rig.kernel.sleep(8000);
  const lines = rig.lines.slice(from).filter((line) => line.includes('is waiting to start'));
  const hosts = missing.map(({ id }) => `instance-${id}`).sort();
  expect(lines.map((line) => line.match(/instance-\d+/g)?.sort())).toEqual(starting.map(() => hosts));
  for (const line of lines) expect(line).toMatch(/Start at least 1 of them.*return to the earlier size/);
}

test.for([false, true])('after 5, 0 and 3 instances, each names the missing hosts (thread: %s)', async (thread) => {
  using rig = await started(5, { thread });
  const missing = votersOf(rig).slice(1);
  await shutDown(rig, rig.instances);
  await expectNamed(
    rig,
    rig.instances.filter((one) => !missing.includes(one)),
    missing,
  );

  for (const instance of missing) rig.boot(instance);
  await rig.settle();
  await shutDown(rig, missing);
  for (const instance of missing) rig.destroy(instance);
  await rig.settle();
});

test('voters that joined later are named, also by an instance that has never met them', async () => {
  using rig = await started(3);
  const [survivor, ...replaced] = rig.instances;
  for (const instance of replaced) {
    rig.destroy(instance);
    rig.boot(rig.add());
    await rig.settle();
  }
  const missing = votersOf(rig).filter((one) => one !== survivor);
  for (const instance of rig.instances) rig.crash(instance, 'power');
  await expectNamed(rig, [survivor, rig.add()], missing);
});

test('the warning is corrected when one of the missing voters starts', async () => {
  using rig = await started(5, { writes: false });
  const [observer, [late, ...missing]] = [withRole(rig, 'observing'), votersOf(rig)];
  await shutDown(rig, rig.instances);
  for (const instance of [observer, late]) {
    rig.boot(instance);
    await rig.kernel.sleep(8000);
  }
  const lines = rig.lines.filter((line) => line.includes('voters are missing'));
  expect(lines.map((line) => line.match(/instance-\d+/g)?.length)).toEqual([3, missing.length, missing.length]);
});

test('the host of an instance that has left is forgotten', async () => {
  using rig = await started(4, { writes: false });
  rig.destroy(withRole(rig, 'observing'));
  await rig.kernel.sleep(60_000);
  rig.boot(rig.add());
  await rig.settle();
  const [first, ...others] = rig.instances;
  expect(new Set(recordOf(first)?.hosts?.map(({ id }) => id))).toEqual(new Set(others.map(({ id }) => id)));
});

test('a voter that has sent no name is named by its id and address', () => {
  const members = [1, 2, 3].map((id) => specOf(id, { host: `10.0.0.${id}`, port: 2880 }));
  const round = { peers: [], gaps: [], quietFor: 0, listed: [] };
  expect(leaderlessReason({ id: 1, hosts: [{ id: 3, name: 'shop-2' }] }, members, round)).toContain(
    'missing: server 2 (last at 10.0.0.2:2880), shop-2 (server 3, last at 10.0.0.3:2880). Start at least 1 ',
  );
});
