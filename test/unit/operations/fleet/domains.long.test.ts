import { expect, test } from 'vitest';
import type { RunOptions } from 'zab-ensemble/testing';
import { voterIds } from '../../../../src/operations/fleet/policy.ts';
import { runSeed } from '../../../../src/testing/explore/run.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { THREAD_FIRST, thorough } from '../../../support/thorough.ts';
import { FleetRig } from './fleet-rig.ts';
import { within } from './steps.ts';

/* The votes of a fleet whose instances share machines. */

/** Instance i runs on the machine `placements[i]`. */
async function startOn(placements: readonly number[], thread = false): Promise<FleetRig> {
  const rig = new FleetRig({ seed: 1, voters: 3, writes: true, thread });
  for (const placement of placements) rig.boot(Object.assign(rig.add(), { placement }));
  await rig.settle();
  return rig;
}

const machinesOfVotes = (rig: FleetRig): string =>
  voterIds(rig.leader!.node!.members.servers)
    .map((id) => rig.fleet.all.get(id)!.placement)
    .sort()
    .join('');
const on = (rig: FleetRig, machine: number): SimInstance[] => rig.instances.filter((one) => one.placement === machine);
const metrics = (rig: FleetRig) => [...new Set(rig.instances.map(({ node }) => node!.metrics().majorityInOneDomain))];
const warnings = (rig: FleetRig): string[] => rig.lines.filter((line) => line.includes('has a majority of the votes'));

test('the founders spread the votes, without a later change', async () => {
  using rig = await startOn([1, 1, 1, 2, 2, 3]);
  await rig.kernel.sleep(20_000);
  expect([machinesOfVotes(rig), rig.proposals.length, metrics(rig)]).toEqual(['123', 0, [0]]);
});

thorough(test.each(THREAD_FIRST))('a machine that returns gets its vote back, once (thread: %s)', async (thread) => {
  using rig = await startOn([1, 1, 2, 2, 3, 3], thread);
  const lost = on(rig, (rig.leader!.placement % 3) + 1);
  for (const instance of lost) rig.crash(instance, 'power');
  await within(rig, 75_000, () => warnings(rig).length > 0);
  expect(rig.leader!.node!.metrics()).toMatchObject({ failuresTolerated: 1, majorityInOneDomain: 1 });
  const { epoch } = rig.leader!.node!;
  for (const instance of lost) rig.boot(instance);
  await rig.settle(15_000);
  const changes = rig.proposals.length;
  await rig.kernel.sleep(70_000);
  expect([machinesOfVotes(rig), metrics(rig), warnings(rig).length]).toEqual(['123', [0], 1]);
  expect([rig.proposals.length, rig.leader!.node!.epoch]).toEqual([changes, epoch]);
});

test('a voter is replaced from its own machine', async () => {
  using rig = await startOn([1, 1, 2, 2, 3, 3]);
  await rig.kernel.sleep(2000);
  for (const id of voterIds(rig.leader!.node!.members.servers)) {
    await rig.kernel.keepRunning(rig.sim.shutdown(id));
    await within(rig, 3000, () => rig.leader !== undefined);
    expect(machinesOfVotes(rig)).toBe('123');
  }
});

test('a fleet on one machine has the metric, but no warning', async () => {
  using rig = await startOn([1, 1, 1, 1]);
  await rig.kernel.sleep(70_000);
  expect([metrics(rig), warnings(rig), rig.proposals]).toEqual([[1], [], []]);
});

test.each<[string, Partial<RunOptions>]>([
  [
    'the loss of the machine that has the lowest ids',
    {
      simulation: { servers: [1, 3, 4, 2].map((id) => ({ id })) },
      faults: [{ at: 3000, kind: 'machineLoss', servers: [1], how: 'permanent' }],
    },
  ],
  [
    'a scale-in by two voters while the spares pause',
    {
      simulation: { servers: 5 },
      faults: [
        ...[4, 5].map((id) => ({ at: 0, kind: 'pause', servers: [id], ms: 9000 })),
        { at: 4500, kind: 'scaleIn', servers: [1, 2] },
      ],
    },
  ],
])('a fleet survives %s', async (_name, options) => {
  const { failure } = await runSeed(1, { fleet: true, scenario: (sim) => sim.advance(15_000), ...options });
  expect(failure).toBeNull();
});

test('an instance warns if its host is a loopback address and the others are elsewhere', async () => {
  using rig = await startOn([1, 2, 3]);
  const { launch } = rig.fleet.surroundings;
  rig.fleet.surroundings.launch = (instance) => {
    const usual = launch!(instance);
    return { ...usual, settings: { ...usual.settings, host: '127.0.1.1', listenHost: '::' } };
  };
  rig.boot(rig.add());
  await within(rig, 5000, () => rig.lines.some((line) => line.includes('127.0.1.1 is the loopback address')));
  expect(rig.lines.filter((line) => line.includes('option host'))).toHaveLength(1);
});
