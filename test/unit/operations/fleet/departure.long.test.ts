import { expect, test } from 'vitest';
import { voterIds } from '../../../../src/operations/fleet/policy.ts';
import { text as codec, Lock, Queue } from '../../../../src/recipes/index.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import type { FleetRig } from './fleet-rig.ts';
import { shutDownSlowly, started, within, withRole } from './steps.ts';

/* When a shutdown lets a voter go, and what it says. */

const all = (rig: FleetRig, role: string): SimInstance[] => rig.instances.filter(({ server }) => server?.role === role);
const linesWith = (rig: FleetRig, text: string): string[] => rig.lines.filter((line) => line.includes(text));

/** Resolves to the simulated duration. */
async function shutDown(rig: FleetRig, instances: readonly SimInstance[], timeout = 30_000): Promise<number> {
  const from = rig.kernel.now;
  await rig.kernel.keepRunning(Promise.all(instances.map(({ id }) => rig.sim.shutdown(id, { timeout }))));
  return rig.kernel.now - from;
}

test.each([
  ['two followers', 5],
  ['all voters', 6],
])('%s wait for spares that are paused', async (_name, size) => {
  using rig = await started(size, { writes: false });
  const leaving = [...all(rig, 'following'), ...(size === 6 ? [rig.leader!] : [])];
  for (const { id } of all(rig, 'observing')) rig.sim.pause(id, 12_000);
  await shutDown(rig, leaving);
  expect(leaving.filter((one) => one.hasShutdownWarning)).toEqual([]);
  for (const instance of leaving) rig.destroy(instance);
  await rig.settle();
});

test('the second of three voters waits until the first is back', async () => {
  using rig = await started(3);
  const [first, second] = all(rig, 'following');
  expect(await shutDown(rig, [first])).toBeLessThan(1000);
  expect([first.hasShutdownWarning, linesWith(rig, 'no spare can take this vote').length]).toEqual([false, 1]);
  const done = rig.sim.shutdown(second.id, { timeout: 30_000 });
  await rig.kernel.sleep(10_000);
  expect(second.node?.serving).toBe(true);
  rig.boot(first);
  await rig.kernel.keepRunning(done);
  expect(second.hasShutdownWarning).toBe(false);
});

test('a voter that must leave says that its disk is needed, and the rest name it', async () => {
  using rig = await started(3);
  const [first, second] = all(rig, 'following');
  rig.crash(first, 'power');
  expect(await shutDown(rig, [second], 5000)).toBeGreaterThan(4000);
  expect(linesWith(rig, `shutdown of server ${second.id} ends with its vote`)).toEqual([
    expect.stringContaining('Its disk is still needed'),
  ]);
  await rig.kernel.sleep(20_000);
  const [outage] = linesWith(rig, 'has had no quorum');
  const names = [first, second].map(({ id }) => `instance-${id} (server ${id}, last at`);
  for (const text of [...names, 'zab-ensemble members DATA_DIR --force']) expect(outage).toContain(text);
});

test('a release is taken back if another voter dies before the exit', async () => {
  using rig = await started(3);
  const [first, second] = all(rig, 'following');
  await shutDownSlowly(rig, first);
  await rig.kernel.sleep(1000);
  rig.crash(second);
  await within(rig, 6000, () => first.state === 'down');
  expect(linesWith(rig, 'which the fleet needs for a majority')).toHaveLength(1);
});

test.each([1, 3, 5, 12])('a whole fleet of %i stops quickly', async (size) => {
  using rig = await started(size, { voters: Math.min(size, 3) });
  expect(await shutDown(rig, rig.instances)).toBeLessThan(2000);
  expect(linesWith(rig, 'which the fleet needs')).toEqual([]);
});

test.each(['leading', 'following', 'observing'])(
  'a stopping fleet waits for a job of 20 s where it is %s',
  async (role) => {
    using rig = await started(4, { writes: false });
    const { session } = all(rig, role)[0].node!;
    const queue = new Queue(session, '/jobs', { codec });
    const job = await rig.kernel.keepRunning(queue.put('long').then(() => queue.take()));
    const done = rig.kernel.sleep(20_000).then(() => job.done());
    const from = rig.kernel.now;
    await rig.kernel.keepRunning(Promise.all([done, ...rig.instances.map(({ id }) => rig.sim.shutdown(id))]));
    expect(rig.kernel.now - from).toBeLessThan(22_000);
    expect([...linesWith(rig, 'which the fleet needs'), ...linesWith(rig, 'timed out')]).toEqual([]);
  },
);

test('by default a voter that must leave waits less than 5 s for a successor', async () => {
  using rig = await started(3);
  const [first, second] = all(rig, 'following');
  rig.crash(first, 'power');
  const from = rig.kernel.now;
  await rig.kernel.keepRunning(rig.sim.shutdown(second.id));
  expect(Math.floor((rig.kernel.now - from) / 1000)).toBe(4);
  expect(linesWith(rig, 'which the fleet needs')).toHaveLength(1);
});

test('the last instance stops quickly', async () => {
  using rig = await started(3);
  const last = rig.leader!;
  for (const instance of all(rig, 'following')) rig.crash(instance);
  await within(rig, 15_000, () => !last.node!.serving);
  expect(await shutDown(rig, [last])).toBeLessThan(2000);
});

test.each([1, 2, 3, 4])('an election passes over a voter that is shutting down (seed %i)', async (seed) => {
  using rig = await started(3, { seed, writes: false });
  const leader = rig.leader!;
  const [staying, leaving] = all(rig, 'following').sort((a, b) => a.id - b.id);
  await shutDownSlowly(rig, leaving);
  await rig.kernel.sleep(500);
  rig.crash(leader);
  await within(rig, 2000, () => rig.leader !== undefined);
  expect(rig.leader).toBe(staying);
});

test('a leader does not name a successor that has begun to shut down', async () => {
  using rig = await started(4, { writes: false });
  const leader = rig.leader!;
  const [staying, leaving] = all(rig, 'following').sort((a, b) => a.id - b.id);
  const spare = withRole(rig, 'observing');
  // The change is logged only after the leader has heard of the second shutdown.
  leaving.disk.latency = { cached: [0, 0], durable: [300, 300] };
  void rig.sim.shutdown(leader.id);
  await within(rig, 2000, () => rig.proposals.length > 0);
  void rig.sim.shutdown(leaving.id);
  await within(rig, 3000, () => rig.leader !== undefined && rig.leader !== leader);
  expect(voterIds(rig.leader!.server!.members.servers)).toContain(spare.id);
  expect(rig.leader).toBe(staying);
});

test.each(['following', 'observing'])(
  'a fleet that stops keeps its quorum for the job of a %s instance',
  async (role) => {
    using rig = await started(4);
    const { node, machine } = withRole(rig, role);
    const hold = await rig.kernel.keepRunning(new Lock(node!.session, '/lock').acquire());
    let result = 'pending';
    machine.clock.setTimer(
      3000,
      () =>
        void node!.session
          .create('/result')
          .then(() => (result = 'stored'))
          .then(() => hold.release()),
    );
    expect(await shutDown(rig, rig.instances)).toBeLessThan(5000);
    expect([result, linesWith(rig, 'timed out')]).toEqual(['stored', []]);
  },
);
