import { describe, expect, test } from 'vitest';
import { type FleetOverview, fleetOverview } from '../../src/admin/fleet-overview.ts';
import { readiness } from '../../src/admin/readiness.ts';
import type { SimInstance, World } from '../sim/fleet/world.ts';
import { restart, restartFarBehind, shutDownSlowly, started, within, withRole } from './steps.ts';

/* What the admin page learns about a fleet. All times are simulated. */

const seenBy = (world: World, { host }: SimInstance, canMonitor = true): Promise<FleetOverview> =>
  world.kernel.keepRunning(fleetOverview(host!, host!.fleet()!, canMonitor));

/** The problems of each instance that is not known to be healthy. */
const problemsIn = ({ instances }: FleetOverview) =>
  Object.fromEntries(instances.flatMap(({ id, problems }) => (problems?.length === 0 ? [] : [[id, problems]])));

const UNKNOWN = { problems: null, isSpare: null };

describe.each([false, true])('thread: %s', (thread) => {
  test('every instance shows the same voters, spares and decisions', async () => {
    using world = await started(4, { thread });
    const added = world.add();
    world.boot(added);
    await world.settle();
    await world.kernel.sleep(2000);
    const view = await seenBy(world, world.leader!);
    expect(view).toMatchObject({ state: 'current', leaderId: world.leader!.id, targetVoters: 3, failuresTolerated: 1 });
    expect(view.decisions![0].text).toBe(`adding server ${added.id} as an observer`);
    for (const instance of world.instances) {
      const { id, address, server } = instance;
      const isSpare = server!.role === 'observing';
      const row = { id, address: `${address}:2880`, role: isSpare ? 'observer' : 'voter', isSpare };
      expect(view.instances).toContainEqual({ ...row, problems: [], cutOffFrom: [] });
      expect(await seenBy(world, instance)).toEqual(view);
    }
  });

  test('a killed leader is never shown as healthy', async () => {
    using world = await started(4, { thread });
    const [leader, witness] = [world.leader!, withRole(world, 'following')];
    await seenBy(world, witness);
    world.crash(leader, 'power');
    expect(await seenBy(world, witness)).toMatchObject({ state: 'no quorum', instances: Array(4).fill(UNKNOWN) });
    await within(world, 5000, () => witness.server!.serving);
    expect(problemsIn(await seenBy(world, witness))).toMatchObject({ [leader.id!]: ['down'] });
  });

  test('the decision to remove an instance names its address', async () => {
    using world = await started(4, { thread });
    const lost = withRole(world, 'observing');
    const { address } = (await seenBy(world, lost)).instances.find(({ id }) => id === lost.id)!;
    world.destroy(lost);
    await world.settle();
    expect((await seenBy(world, world.leader!)).decisions![0].text).toContain(`(${lost.id} was at ${address})`);
  });

  test('decisions outlive their leader, also the one to replace itself', async () => {
    using world = await started(5, { thread });
    const texts: unknown[] = [];
    for (let i = 0; i < 2; i++) {
      const leader = world.leader!;
      texts.unshift(expect.stringContaining(`replacing voter ${leader.id}, which is shutting down`));
      await world.kernel.keepRunning(leader.node!.shutdown());
      world.destroy(leader);
      await world.settle();
    }
    for (const instance of world.instances) {
      const { decisions } = await seenBy(world, instance);
      expect(decisions!.map(({ text, failure }) => failure ?? text)).toEqual(texts);
    }
  });

  test('shows an instance that is shutting down', async () => {
    using world = await started(3, { thread });
    const [leaving, witness] = world.instances.filter((instance) => instance !== world.leader);
    await shutDownSlowly(world, leaving);
    await world.kernel.sleep(500);
    expect(problemsIn(await seenBy(world, witness))).toEqual({ [leaving.id!]: ['shutting down'] });
  });
});

test('needs no application thread', async () => {
  using world = await started(4, { thread: true });
  for (const { application } of world.instances) application.block(10_000);
  expect(problemsIn(await seenBy(world, withRole(world, 'observing')))).toEqual({});
});

test.each(['following', 'observing', 'leading'])('shows the hung disk of a %s instance', async (role) => {
  using world = await started(5);
  const hung = withRole(world, role);
  const witness = world.instances.findLast(({ server }) => server!.role === 'observing')!;
  hung.disk.hang();
  await world.kernel.sleep(5500);
  for (const instance of [witness, hung])
    expect(problemsIn(await seenBy(world, instance))).toEqual({ [hung.id!]: ['hung disk'] });
  await world.kernel.sleep(10_000);
  expect((await seenBy(world, witness)).decisions![0].text).toMatch(new RegExp(`${hung.id}, .*hung disk`));
});

test('shows an instance that is synchronising', async () => {
  using world = await started(4);
  const observer = withRole(world, 'observing');
  await restartFarBehind(world, observer);
  await world.kernel.sleep(4000);
  const view = await seenBy(world, withRole(world, 'following'));
  expect(problemsIn(view)).toEqual({ [observer.id!]: ['synchronising'] });
});

test('a flapping observer is not a spare', async () => {
  using world = await started(4);
  const observer = withRole(world, 'observing');
  for (let i = 0; i < 2; i++) await restart(world, observer);
  await world.kernel.sleep(2000);
  const { instances } = await seenBy(world, observer);
  expect(instances.find(({ id }) => id === observer.id)).toMatchObject({ problems: ['flapping'], isSpare: false });
});

test('shows which followers are cut off from each other', async () => {
  using world = await started(3);
  const [a, b] = world.instances.filter((instance) => instance !== world.leader);
  world.network.partition([a.machine.id], [b.machine.id]);
  await world.kernel.sleep(8000);
  const { instances, failuresTolerated } = await seenBy(world, a);
  expect(instances.find(({ id }) => id === b.id)).toMatchObject({ problems: ['cut off'], cutOffFrom: [a.id] });
  expect(failuresTolerated).toBe(0);
});

test('shows why a change has failed', async () => {
  using world = await started(4);
  const [hung, leaving] = world.instances.filter(({ server }) => server!.role === 'following');
  hung.disk.hang();
  void leaving.node!.shutdown();
  await world.kernel.sleep(3500);
  expect((await seenBy(world, world.leader!)).decisions).toMatchObject([
    { text: expect.stringContaining(`replacing voter ${leaving.id}`), failure: expect.stringContaining('acknowledge') },
  ]);
});

test('does not repeat an earlier answer if the inquiry does not reach the leader', async () => {
  using world = await started(4);
  const observer = withRole(world, 'observing');
  await seenBy(world, observer);
  world.network.cut(observer.machine.id, world.leader!.machine.id);
  expect(await seenBy(world, observer)).toMatchObject({ failuresTolerated: null, instances: Array(4).fill(UNKNOWN) });
});

test('a caller that cannot monitor sees only the members', async () => {
  using world = await started(3);
  expect(await seenBy(world, world.leader!, false)).toMatchObject({
    state: 'not permitted',
    failuresTolerated: null,
    decisions: null,
    instances: Array(3).fill(UNKNOWN),
  });
});

test('a leader that was deposed during a pause is not ready, and reports no health', async () => {
  using world = await started(3, { thread: false });
  const deposed = world.leader!;
  deposed.machine.pause(8000);
  await world.kernel.sleep(8005);
  expect([deposed.server!.role, readiness(deposed.host!)]).toEqual(['leading', 'cut off']);
  expect((await seenBy(world, deposed)).state).toBe('no quorum');
});
