import { expect, test } from 'vitest';
import { voterIds } from '../../src/fleet/policy.ts';
import { Lock } from '../../src/recipes/index.ts';
import { Ailments } from '../sim/fleet/ailments.ts';
import type { SimInstance, World } from '../sim/fleet/world.ts';
import { restart, restartFarBehind, started, within, withRole } from './steps.ts';

/* How the autopilot judges instances, and how soon it acts. All times are simulated. */

const tolerated = ({ server }: SimInstance): number => server!.metrics().failuresTolerated;
/** True while there is no leader. */
const hasVote = (world: World, { id }: SimInstance): boolean =>
  world.leader === undefined || voterIds(world.leader.server!.members.servers).includes(id!);

async function writesAgain(world: World): Promise<void> {
  const before = world.acknowledged.length;
  await within(world, 5000, () => world.acknowledged.length > before + world.instances.length);
}

test.each(['following', 'leading'])(
  'a %s instance whose disk hangs counts as failed, and loses its vote',
  async (role) => {
    using world = await started(5);
    const [hung, witness] = [withRole(world, role), withRole(world, 'observing')];
    hung.disk.hang();
    await within(world, 4000, () => tolerated(witness) === 0);
    await within(world, 7000, () => !hasVote(world, hung) && tolerated(witness) === 1);
    world.destroy(world.leader!);
    await writesAgain(world);
  },
);

test.each(['following', 'leading'])('a %s instance whose disk hangs loses its vote in an idle fleet', async (role) => {
  using world = await started(4, { writes: false });
  const [hung, witness] = [withRole(world, role), withRole(world, 'observing')];
  const { lastZxid } = witness.server!.tree;
  await world.kernel.sleep(20_000);
  expect([witness.server!.tree.lastZxid, tolerated(witness)]).toEqual([lastZxid, 1]);
  hung.disk.hang();
  await within(world, 9000, () => tolerated(witness) === 0);
  await within(world, 7000, () => !hasVote(world, hung) && tolerated(witness) === 1);
});

test('a leader that shuts down keeps its vote if the others reach only it', async () => {
  using world = await started(4);
  const hub = world.leader!;
  const others = world.instances.filter((instance) => instance !== hub).map(({ machine }) => machine.id);
  for (const [i, id] of others.entries()) world.network.partition([id], others.slice(i + 1));
  await world.kernel.sleep(8000);
  await world.kernel.keepRunning(hub.node!.shutdown());
  world.crash(hub);
  world.boot(hub);
  await writesAgain(world);
  expect(hasVote(world, hub)).toBe(true);
});

test('a uniformly slow disk costs no instance its vote', async () => {
  using world = await started(4);
  const changes = world.proposals.length;
  for (let i = 0; i < 5; i++) {
    for (const { disk } of world.instances) disk.hang();
    await world.kernel.sleep(4000);
    for (const { disk } of world.instances) disk.resume();
    await world.kernel.sleep(500);
  }
  await world.settle();
  expect(world.proposals).toHaveLength(changes);
});

test('a vote does not move if the new voters would need a disk that has just hung', async () => {
  using world = await started(4);
  const [hung, leaving] = world.instances.filter(({ server }) => server!.role === 'following');
  const changes = world.proposals.length;
  hung.disk.hang();
  void leaving.node!.shutdown();
  await world.kernel.sleep(2500);
  expect(world.proposals).toHaveLength(changes);
});

test('a voter keeps its vote after one quick restart, and loses it after the second', async () => {
  using world = await started(4);
  const voter = withRole(world, 'following');
  await restart(world, voter);
  await world.kernel.sleep(5000);
  expect([hasVote(world, voter), tolerated(voter)]).toEqual([true, 1]);
  world.crash(voter);
  world.boot(voter);
  await within(world, 1000, () => !hasVote(world, voter));
});

test('a voter loses its vote if its event loop is blocked for leaderTimeout repeatedly', async () => {
  using world = await started(4);
  const voter = withRole(world, 'following');
  voter.machine.pause(1300);
  await world.kernel.sleep(5000);
  expect([hasVote(world, voter), tolerated(voter)]).toEqual([true, 1]);
  voter.machine.pause(1300);
  await within(world, 3000, () => !hasVote(world, voter));
});

test('voters that crash whenever they lead lose their votes', async () => {
  using world = await started(5);
  const founders = world.instances.filter((instance) => hasVote(world, instance));
  for (let i = 0; i < 6 && founders.every((instance) => hasVote(world, instance)); i++) {
    await restart(world, world.leader!);
    await world.kernel.sleep(1000);
  }
  expect(founders.every((instance) => hasVote(world, instance))).toBe(false);
});

test('a leader that resumes from a pause does not rely on what it heard before', async () => {
  using world = await started(3);
  const leader = world.leader!;
  for (const instance of world.instances) if (instance !== leader) world.crash(instance, 'power');
  leader.machine.pause(8000);
  await within(world, 8300, () => tolerated(leader) === 0);
});

test('a flapping spare gets a vote only when it has stayed up', async () => {
  using world = await started(4);
  const spare = withRole(world, 'observing');
  for (let i = 0; i < 2; i++) await restart(world, spare);
  world.destroy(withRole(world, 'following'));
  await world.kernel.sleep(8000);
  expect(hasVote(world, spare)).toBe(false);
  await within(world, 3000, () => hasVote(world, spare));
});

test('an instance that does not hear from the leader tolerates no failure', async () => {
  using world = await started(3);
  const follower = withRole(world, 'following');
  world.network.isolate(follower.machine.id);
  await within(world, 4500, () => follower.node!.metrics().failuresTolerated === 0);
});

test('two followers that are cut off from each other tolerate no failure, until a spare replaces one', async () => {
  using world = await started(4);
  const [a, b] = world.instances.filter(({ server }) => server!.role === 'following');
  const leader = world.leader!;
  world.network.partition([a.machine.id], [b.machine.id]);
  await within(world, 6000, () => tolerated(leader) === 0);
  await within(world, 6000, () => tolerated(leader) === 1);
  world.destroy(leader);
  await writesAgain(world);
});

test.each([false, true])('voters that are killed 1.5 s apart are replaced in time (thread: %s)', async (thread) => {
  using world = await started(6, { thread });
  for (const voter of world.instances.filter((instance) => hasVote(world, instance))) {
    world.destroy(voter);
    await world.kernel.sleep(1500);
    expect(hasVote(world, voter)).toBe(false);
  }
  await world.settle();
});

test('a voter that is only silent keeps its vote for replaceAfter', async () => {
  using world = await started(4);
  const voter = withRole(world, 'following');
  world.destroy(voter, 'power');
  await world.kernel.sleep(4900);
  expect(hasVote(world, voter)).toBe(true);
  await within(world, 4000, () => !hasVote(world, voter));
});

test('the autopilot works while all applications hang', async () => {
  using world = await started(5, { thread: true });
  const ailments = new Ailments(world);
  for (const instance of world.instances) ailments.inflict(instance, 'hung application');
  const witness = world.instances.findLast(({ server }) => server!.role === 'observing')!;
  for (const role of ['following', 'leading']) {
    const voter = world.instances.find((instance) => instance !== witness && instance.server?.role === role)!;
    world.destroy(voter);
    await within(world, 300, () => tolerated(witness) === 0);
    await within(world, 1500, () => !hasVote(world, voter) && tolerated(witness) === 1);
  }
});

test("instances join and leave while the leader's application hangs", async () => {
  using world = await started(3, { thread: true });
  new Ailments(world).inflict(world.leader!, 'hung application');
  const spare = world.add();
  world.boot(spare);
  await within(world, 6000, () => spare.isReady);
  const { node } = withRole(world, 'following');
  void node!.shutdown();
  await within(world, 1000, () => node!.role === 'stopped');
  expect(hasVote(world, spare)).toBe(true);
});

test.each(['following', 'leading'])('a %s instance passes its vote on before it waits for its jobs', async (role) => {
  using world = await started(4);
  const voter = withRole(world, role);
  const node = voter.node!;
  const held = await world.kernel.keepRunning(new Lock(node.session, '/lock').acquire());
  const done = node.shutdown({ timeout: 30_000 });
  await within(world, 1000, () => !hasVote(world, voter) && node.serving);
  await world.kernel.sleep(10_000);
  await world.kernel.keepRunning(node.session.create('/result', 'x').then(() => held.release()));
  await world.kernel.keepRunning(done);
  expect(world.lines.filter((line) => line.includes('timed out'))).toEqual([]);
});

test('an observer stays a member while its synchronisation outlasts replaceAfter', async () => {
  using world = await started(4);
  const observer = withRole(world, 'observing');
  const [changes, crashedAt] = [world.proposals.length, world.kernel.now];
  await restartFarBehind(world, observer);
  await within(world, 30_000, () => observer.isReady);
  expect(world.kernel.now - crashedAt).toBeGreaterThan(8000);
  await world.settle();
  expect(world.proposals).toHaveLength(changes);
});
