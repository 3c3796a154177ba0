import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { THRESHOLDS } from '../../../src/base/util/thresholds.ts';
import { Lock, Queue, SharedMap, text } from '../../../src/recipes/index.ts';
import { Replica } from '../../../src/server/replica/replica.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import { resetThresholds } from '../sim/tiny-sizes.ts';

/* A container of 256 MiB with nothing to spare, at a scale of 1 to 100: a 64th of the account is ten values. */

const VALUE = 'x'.repeat(1000);
afterEach(resetThresholds);

async function started(servers: number, options = {}) {
  Object.assign(THRESHOLDS, {
    accountBytes: 640_000,
    proposalWindowBytes: 20_000,
    linkHighWater: 10_000,
    logPieceBytes: 5000,
    backlogCheckBytes: 2000,
  });
  // No timeout and no periodic check ends a fault.
  const ensemble = { maxRequestBytes: 10_000, tickTime: 60_000, commitLogCount: 5, ...options };
  const sim = createSimulation({ seed: 1, servers, ensemble });
  onTestFinished(() => sim.close());
  await sim.start();
  const leader = sim.leader!;
  const session = await sim.openSession(leader);
  await session.create('/a', '');
  const write = async (count: number) => {
    for (let i = 0; i < count; i++) await session.setData('/a', VALUE);
  };
  const converged = () =>
    sim.until(
      () => sim.servers.every((id) => sim.node(id).serving && sim.node(id).tree.lastZxid.gte(session.lastZxid)),
      100_000,
    );
  const metrics = () => sim.node(leader).metrics();
  return { sim, leader, followers: sim.servers.filter((id) => id !== leader), session, write, converged, metrics };
}

test('paused learners share one backlog, and are dropped before the next tick', async () => {
  const writesUntilDrop = async (paused: number, options = {}) => {
    const { sim, followers, write, converged, metrics } = await started(5, options);
    const { linksClosed } = metrics();
    for (const id of followers.slice(0, paused)) sim.pause(id, 20_000);
    let count = 0;
    for (; metrics().linksClosed === linksClosed && count < 1000; count++) await write(1);
    expect(metrics().linksClosed).toBeLessThanOrEqual(linksClosed + 1);
    await converged();
    return count;
  };
  const [one, two] = [await writesUntilDrop(1), await writesUntilDrop(2)];
  expect(one).toBeLessThan(1000);
  // The network's own buffers take the same number of writes in both runs.
  expect(Math.abs(one - two - 55)).toBeLessThan(8);
  expect(await writesUntilDrop(2, { maxLearnerBacklog: 2_000_000 })).toBe(1000);
});

test.each([
  [40, 0],
  [80, 1],
])('two learners that have missed %d writes get %d snapshots each', async (missed, snapshots) => {
  const { sim, followers, write, converged, metrics } = await started(5);
  await converged();
  const { snapshotsSent } = metrics();
  for (const id of followers.slice(0, 2)) await sim.stop(id);
  await write(missed);
  await Promise.all(followers.slice(0, 2).map((id) => sim.restart(id)));
  await converged();
  expect(metrics().snapshotsSent - snapshotsSent).toBe(2 * snapshots);
});

test('a learner with less memory than its leader asks for a snapshot instead of a long DIFF', async () => {
  const { sim, followers, write, converged, metrics } = await started(3, { commitLogCount: 500 });
  await converged();
  const { snapshotsSent } = metrics();
  await sim.stop(followers[0]);
  await write(15);
  THRESHOLDS.accountBytes = 64_000;
  await sim.restart(followers[0]);
  await converged();
  expect(metrics().snapshotsSent).toBe(snapshotsSent + 1);
});

test.each([
  [{}, false],
  [{ maxLearnerBacklog: 2_000_000 }, true],
])('with %j, a follower whose hung disk has used up its share still serves: %s', async (options, serves) => {
  const { sim, followers, write, converged } = await started(3, options);
  sim.disk(followers[0]).hang();
  await write(80);
  expect(sim.node(followers[0]).serving).toBe(true);
  await write(20);
  expect(sim.node(followers[0]).serving).toBe(serves);
  sim.disk(followers[0]).resume();
  await converged();
});

test('a leader proposes no more than its hung disk has memory for, and continues with that disk', async () => {
  const { sim, leader, write, converged } = await started(3);
  sim.disk(leader).hang();
  const writing = write(200);
  await sim.advance(10_000);
  expect(sim.node(leader).tree.getData('/a')!.stat.version).toBe(87);
  sim.disk(leader).resume();
  await writing;
  await converged();
});

const admitted = async (calls: Promise<unknown>[]): Promise<number> => {
  const refusals = (await Promise.allSettled(calls)).filter((result) => result.status === 'rejected');
  for (const { reason } of refusals) expect(reason).toMatchObject({ code: 'OVERLOADED', outcome: 'not-done' });
  return calls.length - refusals.length;
};

test.each([
  [{}, 33],
  [{ maxOutstanding: 1000 }, 57],
  [{ maxOutstandingBytes: 1_000_000 }, 79],
  [{ maxOutstanding: 1000, maxOutstandingBytes: 1_000_000 }, 200],
])('with %j, %d calls of a flood are admitted, and another session is served', async (options, count) => {
  const { sim, leader, session } = await started(1, options);
  const other = await sim.openSession(leader);
  const flood = admitted(Array.from({ length: 200 }, () => session.setData('/a', VALUE)));
  await other.create('/b', VALUE);
  expect(await flood).toBe(count);
});

test('all maps and queues share one limit, and a flood of them stops no lock, job or other map', async () => {
  const { sim, leader } = await started(1);
  let counts: number[] | undefined;
  sim.spawn(leader, async ({ node }) => {
    const [busy, quiet] = await Promise.all(
      ['/busy', '/quiet'].map((path) => SharedMap.open(node, path, { codec: text })),
    );
    const queue = new Queue(node.session, '/jobs', { codec: text });
    await queue.put('first');
    const job = await queue.take();
    const flood = (call: (i: number) => Promise<unknown>) => admitted(Array.from({ length: 100 }, (_, i) => call(i)));
    const floods = [flood((i) => busy.set(`${i}`, VALUE)), flood(() => queue.put(VALUE))];
    await Promise.all([quiet.set('key', VALUE), job.done(), new Lock(node.session, '/lock').run(() => {})]);
    counts = [...(await Promise.all(floods)), await flood((i) => busy.set(`${i}`, VALUE))];
  });
  await sim.until(() => counts !== undefined, 100_000);
  expect(counts).toEqual([24, 3, 24]);
});

test('change streams that nobody reads share one buffer, and then get every change from the log', async () => {
  const { sim, leader, write } = await started(1);
  const streams = Array.from({ length: 4 }, () => sim.node(leader).changes('/a'));
  const versions: number[][] = [];
  const reads = vi.spyOn(Replica.prototype, 'readBatch');
  onTestFinished(() => reads.mockRestore());
  for (const stream of streams) await stream.next();
  const before = sim.node(leader).tree.lastZxid.low;
  // The share would hold these for one stream.
  await write(6);
  for (const stream of streams)
    void (async () => {
      const seen = [];
      while (seen.length < 6) seen.push(...(await stream.next()).value.changes.map(({ zxid }) => zxid.low - before));
      versions.push(seen);
    })();
  await sim.until(() => versions.length === 4, 100_000);
  expect(versions).toEqual(streams.map(() => [1, 2, 3, 4, 5, 6]));
  expect(reads.mock.calls[0][0].maxBytes).toBe(2500);
});
