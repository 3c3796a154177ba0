import { describe, expect, test } from 'vitest';
import { type FleetOverview, fleetOverview } from '../../../../src/operations/admin/fleet-overview.ts';
import { fleetOf } from '../../../../src/operations/fleet/autopilot-service.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { SimVolume } from '../../../simulation/sim/volume.ts';
import { sample, THREAD_FIRST } from '../../../support/thorough.ts';
import type { FleetRig } from './fleet-rig.ts';
import { restart, restartFarBehind, shutDownSlowly, started, within, withRole } from './steps.ts';

/* What the admin page learns about a fleet. All times are simulated. */

const seenBy = (rig: FleetRig, { host }: SimInstance, canMonitor = true): Promise<FleetOverview> =>
  rig.kernel.keepRunning(fleetOverview(host!, fleetOf(host!)!, canMonitor));

/** The problems of each instance that is not known to be healthy. */
const problemsIn = ({ instances }: FleetOverview) =>
  Object.fromEntries(instances.flatMap(({ id, problems }) => (problems?.length === 0 ? [] : [[id, problems]])));

const UNKNOWN = { problems: null, isSpare: null };

describe.each(THREAD_FIRST)('thread: %s', (thread) => {
  test('every instance shows the same voters, spares and decisions', async () => {
    using rig = await started(4, { thread });
    const added = rig.add();
    rig.boot(added);
    await rig.settle();
    await rig.kernel.sleep(2000);
    const view = await seenBy(rig, rig.leader!);
    expect(view).toMatchObject({ state: 'current', leaderId: rig.leader!.id, targetVoters: 3, failuresTolerated: 1 });
    expect(view.decisions![0].text).toBe(`adding server ${added.id} as an observer`);
    for (const instance of rig.instances) {
      const { id, address, server } = instance;
      const isSpare = server!.role === 'observing';
      const row = { id, address: `${address}:2880`, role: isSpare ? 'observer' : 'voter', isSpare };
      expect(view.instances).toContainEqual({ ...row, problems: [], cutOffFrom: [] });
      expect(await seenBy(rig, instance)).toEqual(view);
    }
  });

  test('a killed leader is never shown as healthy', async () => {
    using rig = await started(4, { thread });
    const [leader, witness] = [rig.leader!, withRole(rig, 'following')];
    await seenBy(rig, witness);
    rig.crash(leader, 'power');
    expect(await seenBy(rig, witness)).toMatchObject({ state: 'no quorum', instances: Array(4).fill(UNKNOWN) });
    await within(rig, 5000, () => witness.server!.serving);
    expect(problemsIn(await seenBy(rig, witness))).toMatchObject({ [leader.id!]: ['down'] });
  });

  test('the decision to remove an instance names its address', async () => {
    using rig = await started(4, { thread });
    const lost = withRole(rig, 'observing');
    const { address } = (await seenBy(rig, lost)).instances.find(({ id }) => id === lost.id)!;
    rig.destroy(lost);
    await rig.settle();
    expect((await seenBy(rig, rig.leader!)).decisions![0].text).toContain(`(${lost.id} was at ${address})`);
  });

  test('decisions outlive their leader, also the one to replace itself', async () => {
    using rig = await started(5, { thread });
    const texts: unknown[] = [];
    for (let i = 0; i < 2; i++) {
      const leader = rig.leader!;
      texts.unshift(expect.stringContaining(`replacing voter ${leader.id}, which is shutting down`));
      await rig.kernel.keepRunning(leader.node!.shutdown());
      rig.destroy(leader);
      await rig.settle();
    }
    for (const instance of rig.instances) {
      const { decisions } = await seenBy(rig, instance);
      expect(decisions!.map(({ text, failure }) => failure ?? text)).toEqual(texts);
    }
  });

  test('shows an instance that is shutting down', async () => {
    using rig = await started(3, { thread });
    const [leaving, witness] = rig.instances.filter((instance) => instance !== rig.leader);
    await shutDownSlowly(rig, leaving);
    await rig.kernel.sleep(500);
    expect(problemsIn(await seenBy(rig, witness))).toEqual({ [leaving.id!]: ['shutting down'] });
  });
});

test('needs no application thread', async () => {
  using rig = await started(4, { thread: true });
  for (const instance of rig.instances) rig.of(instance).application!.block();
  expect(problemsIn(await seenBy(rig, withRole(rig, 'observing')))).toEqual({});
});

test.each(sample(['following', 'observing', 'leading'], 3))('shows the hung disk of a %s instance', async (role) => {
  using rig = await started(5);
  const hung = withRole(rig, role);
  const witness = rig.instances.findLast(({ server }) => server!.role === 'observing')!;
  hung.disk.hang();
  await rig.kernel.sleep(5500);
  for (const instance of [witness, hung])
    expect(problemsIn(await seenBy(rig, instance))).toEqual({ [hung.id!]: ['hung disk'] });
  await rig.kernel.sleep(10_000);
  expect((await seenBy(rig, witness)).decisions![0].text).toMatch(new RegExp(`${hung.id}, .*hung disk`));
});

test('shows an instance that is synchronising', async () => {
  using rig = await started(4);
  const observer = withRole(rig, 'observing');
  await restartFarBehind(rig, observer);
  await rig.kernel.sleep(4000);
  const view = await seenBy(rig, withRole(rig, 'following'));
  expect(problemsIn(view)).toEqual({ [observer.id!]: ['synchronising'] });
});

test('a flapping observer is not a spare', async () => {
  using rig = await started(4);
  const observer = withRole(rig, 'observing');
  for (let i = 0; i < 2; i++) await restart(rig, observer);
  await rig.kernel.sleep(2000);
  const { instances } = await seenBy(rig, observer);
  expect(instances.find(({ id }) => id === observer.id)).toMatchObject({ problems: ['flapping'], isSpare: false });
});

test('shows which followers are cut off from each other', async () => {
  using rig = await started(3);
  const [a, b] = rig.instances.filter((instance) => instance !== rig.leader);
  rig.network.partition([a.id], [b.id]);
  await rig.kernel.sleep(8000);
  const { instances, failuresTolerated } = await seenBy(rig, a);
  expect(instances.find(({ id }) => id === b.id)).toMatchObject({ problems: ['cut off'], cutOffFrom: [a.id] });
  expect(failuresTolerated).toBe(0);
});

test('shows which instance is short of space', async () => {
  using rig = await started(3);
  const small = withRole(rig, 'following');
  rig.crash(small);
  new SimVolume(small.disk, 32 << 20);
  rig.boot(small);
  await rig.settle();
  for (let i = 0; i < 40; i++) await rig.kernel.keepRunning(small.node!.session.set(`/${i}`, 'x'.repeat(100_000)));
  await rig.kernel.sleep(8000);
  for (const instance of rig.instances)
    expect(problemsIn(await seenBy(rig, instance))).toEqual({ [small.id]: ['short of space'] });
});

test('shows why a change has failed', async () => {
  using rig = await started(4);
  const [hung, leaving] = rig.instances.filter(({ server }) => server!.role === 'following');
  hung.disk.hang();
  void leaving.node!.shutdown();
  await rig.kernel.sleep(3500);
  expect((await seenBy(rig, rig.leader!)).decisions).toMatchObject([
    { text: expect.stringContaining(`replacing voter ${leaving.id}`), failure: expect.stringContaining('acknowledge') },
  ]);
});

test('does not repeat an earlier answer if the inquiry does not reach the leader', async () => {
  using rig = await started(4);
  const observer = withRole(rig, 'observing');
  await seenBy(rig, observer);
  rig.network.cut(observer.id, rig.leader!.machine.id);
  expect(await seenBy(rig, observer)).toMatchObject({ failuresTolerated: null, instances: Array(4).fill(UNKNOWN) });
});

test('a caller that cannot monitor sees only the members', async () => {
  using rig = await started(3);
  expect(await seenBy(rig, rig.leader!, false)).toMatchObject({
    state: 'not permitted',
    failuresTolerated: null,
    decisions: null,
    instances: Array(3).fill(UNKNOWN),
  });
});

test('a leader that was deposed during a pause is not ready, and reports no health', async () => {
  using rig = await started(3, { thread: false });
  const deposed = rig.leader!;
  deposed.machine.pause(8000);
  await rig.kernel.sleep(8005);
  expect([deposed.server!.role, deposed.host!.node.readiness().state]).toEqual(['leading', 'cut off']);
  expect((await seenBy(rig, deposed)).state).toBe('no quorum');
});
