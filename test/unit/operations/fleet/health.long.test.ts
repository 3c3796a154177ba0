import { expect, test } from 'vitest';
import { voterIds } from '../../../../src/operations/fleet/policy.ts';
import { FAILURE_MEMORY } from '../../../../src/operations/fleet/survey.ts';
import { Lock } from '../../../../src/recipes/index.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { Ailments } from '../../../simulation/sim/fleet/ailments.ts';
import { sample, some, THREAD_FIRST, thorough } from '../../../support/thorough.ts';
import type { FleetRig } from './fleet-rig.ts';
import { restart, restartFarBehind, started, within, withRole } from './steps.ts';

/* How the autopilot judges instances, and how soon it acts. All times are simulated. */

const tolerated = ({ server }: SimInstance): number => server!.metrics().failuresTolerated;
/** True while there is no leader. */
const hasVote = (rig: FleetRig, { id }: SimInstance): boolean =>
  rig.leader === undefined || voterIds(rig.leader.server!.members.servers).includes(id!);

async function writesAgain(rig: FleetRig): Promise<void> {
  const before = rig.acknowledged.length;
  await within(rig, 5000, () => rig.acknowledged.length > before + rig.instances.length);
}

test.each(sample(['following', 'leading'], 2))(
  'a %s instance whose disk hangs counts as failed, and loses its vote',
  async (role) => {
    using rig = await started(5);
    const [hung, witness] = [withRole(rig, role), withRole(rig, 'observing')];
    hung.disk.hang();
    await within(rig, 4000, () => tolerated(witness) === 0);
    await within(rig, 7000, () => !hasVote(rig, hung) && tolerated(witness) === 1);
    rig.destroy(rig.leader!);
    await writesAgain(rig);
  },
);

test.each(['following', 'leading'])('a %s instance whose disk hangs loses its vote in an idle fleet', async (role) => {
  using rig = await started(4, { writes: false });
  const [hung, witness] = [withRole(rig, role), withRole(rig, 'observing')];
  const { lastZxid } = witness.server!.tree;
  await rig.kernel.sleep(20_000);
  expect([witness.server!.tree.lastZxid, tolerated(witness)]).toEqual([lastZxid, 1]);
  hung.disk.hang();
  await within(rig, 9000, () => tolerated(witness) === 0);
  await within(rig, 7000, () => !hasVote(rig, hung) && tolerated(witness) === 1);
});

test('a leader that shuts down keeps its vote if the others reach only it', async () => {
  using rig = await started(4);
  const hub = rig.leader!;
  const others = rig.instances.filter((instance) => instance !== hub).map(({ machine }) => machine.id);
  for (const [i, id] of others.entries()) rig.network.partition([id], others.slice(i + 1));
  await rig.kernel.sleep(8000);
  await rig.kernel.keepRunning(hub.node!.shutdown());
  rig.crash(hub);
  rig.boot(hub);
  await writesAgain(rig);
  expect(hasVote(rig, hub)).toBe(true);
});

test('a uniformly slow disk costs no instance its vote', async () => {
  using rig = await started(4);
  const changes = rig.proposals.length;
  for (let i = 0; i < 5; i++) {
    for (const { disk } of rig.instances) disk.hang();
    await rig.kernel.sleep(4000);
    for (const { disk } of rig.instances) disk.resume();
    await rig.kernel.sleep(500);
  }
  await rig.settle();
  expect(rig.proposals).toHaveLength(changes);
});

test('a vote does not move if the new voters would need a disk that has just hung', async () => {
  using rig = await started(4);
  const [hung, leaving] = rig.instances.filter(({ server }) => server!.role === 'following');
  const changes = rig.proposals.length;
  hung.disk.hang();
  void leaving.node!.shutdown();
  await rig.kernel.sleep(2500);
  expect(rig.proposals).toHaveLength(changes);
});

test('a voter keeps its vote after one quick restart, and loses it after the second', async () => {
  using rig = await started(4);
  const voter = withRole(rig, 'following');
  await restart(rig, voter);
  await rig.kernel.sleep(5000);
  expect([hasVote(rig, voter), tolerated(voter)]).toEqual([true, 1]);
  rig.crash(voter);
  rig.boot(voter);
  await within(rig, 1000, () => !hasVote(rig, voter));
});

test('a voter loses its vote if its event loop is blocked for leaderTimeout repeatedly', async () => {
  using rig = await started(4);
  const voter = withRole(rig, 'following');
  voter.machine.pause(1300);
  await rig.kernel.sleep(5000);
  expect([hasVote(rig, voter), tolerated(voter)]).toEqual([true, 1]);
  voter.machine.pause(1300);
  await within(rig, 3000, () => !hasVote(rig, voter));
});

thorough(test.each(some([2900], [1300, 3500, 6000])))(
  'one pause of %i ms is one failure, and a second one is flapping',
  async (ms) => {
    using rig = await started(3, { writes: false });
    const [leader, voter] = [rig.leader!, withRole(rig, 'following')];
    // Whether the leader looks between the voter's first answer and its next depends on the moment of the pause.
    for (let round = 0; round < 8; round++) {
      await rig.kernel.sleep(FAILURE_MEMORY + 1137);
      voter.machine.pause(ms);
      await rig.kernel.sleep(ms + 2500);
      expect(tolerated(leader), `round ${round}`).toBe(1);
    }
    voter.machine.pause(ms);
    await rig.kernel.sleep(ms + 8000);
    expect(tolerated(leader)).toBe(0);
    await within(rig, 4000, () => tolerated(leader) === 1);
  },
);

test('voters that crash whenever they lead lose their votes', async () => {
  using rig = await started(5);
  const founders = rig.instances.filter((instance) => hasVote(rig, instance));
  for (let i = 0; i < 6 && founders.every((instance) => hasVote(rig, instance)); i++) {
    await restart(rig, rig.leader!);
    await rig.kernel.sleep(1000);
  }
  expect(founders.every((instance) => hasVote(rig, instance))).toBe(false);
});

test('a leader that resumes from a pause does not rely on what it heard before', async () => {
  using rig = await started(3);
  const leader = rig.leader!;
  for (const instance of rig.instances) if (instance !== leader) rig.crash(instance, 'power');
  leader.machine.pause(8000);
  await within(rig, 8300, () => tolerated(leader) === 0);
});

test('a flapping spare gets a vote only when it has stayed up', async () => {
  using rig = await started(4);
  const spare = withRole(rig, 'observing');
  for (let i = 0; i < 2; i++) await restart(rig, spare);
  rig.destroy(withRole(rig, 'following'));
  await rig.kernel.sleep(8000);
  expect(hasVote(rig, spare)).toBe(false);
  await within(rig, 3000, () => hasVote(rig, spare));
});

test('an instance that does not hear from the leader tolerates no failure', async () => {
  using rig = await started(3);
  const follower = withRole(rig, 'following');
  rig.network.isolate(follower.id);
  await within(rig, 4500, () => follower.node!.metrics().failuresTolerated === 0);
});

test('two followers that are cut off from each other tolerate no failure, until a spare replaces one', async () => {
  using rig = await started(4);
  const [a, b] = rig.instances.filter(({ server }) => server!.role === 'following');
  const leader = rig.leader!;
  rig.network.partition([a.id], [b.id]);
  await within(rig, 6000, () => tolerated(leader) === 0);
  await within(rig, 6000, () => tolerated(leader) === 1);
  rig.destroy(leader);
  await writesAgain(rig);
});

test.each(THREAD_FIRST)('voters that are killed 1.5 s apart are replaced in time (thread: %s)', async (thread) => {
  using rig = await started(6, { thread });
  for (const voter of rig.instances.filter((instance) => hasVote(rig, instance))) {
    rig.destroy(voter);
    await rig.kernel.sleep(1500);
    expect(hasVote(rig, voter)).toBe(false);
  }
  await rig.settle();
});

test('a voter that is only silent keeps its vote for replaceAfter', async () => {
  using rig = await started(4);
  const voter = withRole(rig, 'following');
  rig.destroy(voter, 'power');
  await rig.kernel.sleep(4900);
  expect(hasVote(rig, voter)).toBe(true);
  await within(rig, 4000, () => !hasVote(rig, voter));
});

test('the autopilot works while all applications hang', async () => {
  using rig = await started(5, { thread: true });
  const ailments = new Ailments(rig);
  for (const instance of rig.instances) ailments.inflict(instance, 'hung application');
  const witness = rig.instances.findLast(({ server }) => server!.role === 'observing')!;
  for (const role of ['following', 'leading']) {
    const voter = rig.instances.find((instance) => instance !== witness && instance.server?.role === role)!;
    rig.destroy(voter);
    await within(rig, 300, () => tolerated(witness) === 0);
    await within(rig, 1500, () => !hasVote(rig, voter) && tolerated(witness) === 1);
  }
});

test('an application hangs after 60 s, and its session then expires. A pause of its whole process is no hang', async () => {
  using rig = await started(3, { thread: true, writes: false });
  const hung = withRole(rig, 'following');
  hung.machine.pause(90_000);
  await rig.kernel.sleep(90_000);
  for (let i = 0; i < 20; i++) await rig.kernel.sleep(100).then(() => expect(hung.host!.isHung()).toBe(false));
  await rig.settle();
  await rig.kernel.keepRunning(hung.node!.session.create('/mine', '', { mode: 'ephemeral' }));
  new Ailments(rig).inflict(hung, 'hung application');
  await rig.kernel.sleep(59_000);
  expect(hung.host!.isHung()).toBe(false);
  await within(rig, 3000, () => hung.host!.isHung());
  await within(rig, 25_000, () => rig.leader!.server!.tree.exists('/mine') === undefined);
});

test.each([
  [50_000, false],
  [65_000, true],
])('a holder that wakes after %i ms is in doubt: %s', async (ms, isInDoubt) => {
  using rig = await started(3, { thread: true, writes: false });
  const [holder, ailments] = [withRole(rig, 'following'), new Ailments(rig)];
  const { signal } = await rig.kernel.keepRunning(new Lock(holder.node!.session, '/lock').acquire());
  ailments.inflict(holder, 'hung application');
  await rig.kernel.sleep(ms);
  ailments.cure(holder);
  await rig.kernel.sleep(5000);
  expect([signal.aborted, holder.host!.isHung()]).toEqual([isInDoubt, false]);
});

test("instances join and leave while the leader's application hangs", async () => {
  using rig = await started(3, { thread: true });
  new Ailments(rig).inflict(rig.leader!, 'hung application');
  const spare = rig.add();
  rig.boot(spare);
  await within(rig, 6000, () => spare.isReady);
  const { node } = withRole(rig, 'following');
  void node!.shutdown();
  await within(rig, 1000, () => node!.role === 'stopped');
  expect(hasVote(rig, spare)).toBe(true);
});

test.each(['following', 'leading'])('a %s instance passes its vote on before it waits for its jobs', async (role) => {
  using rig = await started(4);
  const voter = withRole(rig, role);
  const node = voter.node!;
  const held = await rig.kernel.keepRunning(new Lock(node.session, '/lock').acquire());
  const done = node.shutdown({ timeout: 30_000 });
  await within(rig, 1000, () => !hasVote(rig, voter) && node.serving);
  await rig.kernel.sleep(10_000);
  await rig.kernel.keepRunning(node.session.create('/result', 'x').then(() => held.release()));
  await rig.kernel.keepRunning(done);
  expect(rig.lines.filter((line) => line.includes('timed out'))).toEqual([]);
});

test('an observer stays a member while its synchronisation outlasts replaceAfter', async () => {
  using rig = await started(4);
  const observer = withRole(rig, 'observing');
  const [changes, crashedAt] = [rig.proposals.length, rig.kernel.now];
  await restartFarBehind(rig, observer);
  await within(rig, 30_000, () => observer.isReady);
  expect(rig.kernel.now - crashedAt).toBeGreaterThan(8000);
  await rig.settle();
  expect(rig.proposals).toHaveLength(changes);
});

test('a raised leaderTimeout lets a follower pause for longer', async () => {
  using rig = await started(4, { leaderTimeout: 8000 });
  const [changes, witness] = [rig.proposals.length, rig.leader!];
  rig.sim.pause(withRole(rig, 'following').id, 7000);
  await rig.kernel.sleep(6000);
  expect(tolerated(witness)).toBe(1);
  await rig.kernel.sleep(6000);
  expect(rig.proposals).toHaveLength(changes);
});
