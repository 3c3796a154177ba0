import { describe, expect, test } from 'vitest';
import { StateSink } from '../../../src/operations/archive/state-sink.ts';
import { createSimulation } from '../../../src/testing/simulator.ts';
import { ExactSnapshot } from '../../../src/tree/exact-snapshot.ts';
import { snapshotsForTails } from '../sim/tail-snapshots.ts';
import { begin, create, isPacket, level, names } from './kit.ts';

const INIT_TIME = 1000;
const TIMING = { tickTime: 100, initLimit: 10, syncLimit: 3, finalizeWait: 20 };

/**
 * An ensemble that is down but for its `source`. The servers `behind` lack `count` znodes of `size` bytes, and the
 * servers `current` have them. `transfers` lists what is sent from then on.
 */
async function outdated({ servers = 3, lagging = 1, kind = 'SNAP', count = 20, size = 10_000, ...options } = {}) {
  const ensemble = { ...TIMING, commitLogCount: kind === 'DIFF' ? 500 : 1, ...options };
  const sim = createSimulation({ seed: 1, servers, story: 20_000, ensemble });
  await sim.start();
  const first = sim.leader;
  const behind = [first, ...sim.servers.filter((id) => id !== first)].slice(0, lagging);
  const rest = sim.servers.filter((id) => !behind.includes(id));
  const old = await sim.openSession(first);
  await create(old, '/a', '/b');
  await level(sim, first, ...sim.servers);
  sim.partition(behind, rest);
  snapshotsForTails(sim);
  if (kind === 'SNAP') begin(old, '/uncommitted');
  await sim.advance(50);
  for (const id of behind) sim.crash(id, { power: true });
  await sim.until(() => rest.every((id) => sim.leader !== undefined && sim.serves(id, sim.leader)));
  const source = sim.leader;
  const session = await sim.openSession(source);
  for (let i = 0; i < count; i++) await session.create(`/n${i}`, new Uint8Array(size));
  await level(sim, source, ...rest);
  sim.heal();
  const transfers = [];
  sim.addProbe({
    sent(_from, to, _link, message) {
      for (const name of ['SNAP', 'DIFF']) if (isPacket(message, name)) transfers.push(`${name} to ${to}`);
    },
  });
  const current = rest.filter((id) => id !== source);
  for (const id of current) sim.crash(id);
  await sim.until(() => sim.leader === undefined);
  return { sim, source, behind, current, transfers };
}

/** Starts these servers. They must serve and write, after a time in which `initLimit` has passed repeatedly. */
async function expectSlowStart(sim, ...ids) {
  const began = sim.now;
  for (const id of ids) sim.restart(id);
  await sim.until(() => ids.every((id) => sim.node(id).serving), 40 * INIT_TIME);
  expect(sim.now - began).toBeGreaterThan(2 * INIT_TIME);
  await create(await sim.openSession(ids[0]), '/after');
  await sim.run(sim.node(sim.leader).sync());
}

/** These learners behave like those of Apache ZooKeeper. */
function withoutReports(sim) {
  sim.filterSends((_from, _to, message) => {
    if (isPacket(message, 'FOLLOWERINFO', 'LEADERINFO')) message.extension.progress = undefined;
    return true;
  });
}

/** A server reads up to a window at once and then rests, so the window determines how steadily it advances. */
function slowLink(sim, id, bytesPerMs) {
  sim.network.window = 50 * bytesPerMs;
  sim.network.slowReader(id, bytesPerMs);
}

function slowDisk(sim, id, ms) {
  sim.disk(id).latency = { cached: [ms, ms], durable: [ms, ms] };
}

/** The znodes of a snapshot take long to write. The steps that put it in place do not. */
function writeSnapshotsSlowly(sim) {
  sim.addProbe({
    installing(id) {
      slowDisk(sim, id, 120);
      sim.clock.setTimer(2.2 * INIT_TIME, () => slowDisk(sim, id, 0.1));
    },
  });
}

describe.each([{ election: 'fast' }, { election: 'basic' }, { leaderTimeout: 300 }])(
  'a bare quorum with %o',
  (mode) => {
    test.each([
      ['a snapshot that fits into the buffers', { kind: 'SNAP' }],
      ['a snapshot with one large znode', { kind: 'SNAP', count: 1, size: 200_000 }],
      ['a DIFF from memory', { kind: 'DIFF' }],
      ['a DIFF from the log', { kind: 'DIFF', commitLogCount: 1 }],
    ])('waits for %s', async (_name, options) => {
      const { sim, source, behind, transfers } = await outdated({ ...mode, ...options });
      slowLink(sim, behind[0], 40);
      await expectSlowStart(sim, ...behind);
      expect(transfers).toEqual([`${options.kind} to ${behind}`]);
      expect(names(sim, behind[0])).toEqual(names(sim, source));
    });

    test('keeps a follower that is synchronised while it waits for another', async () => {
      const { sim, behind, current, transfers } = await outdated({ ...mode, servers: 5 });
      slowLink(sim, behind[0], 40);
      await expectSlowStart(sim, behind[0], current[0]);
      expect(transfers.map((line) => line.slice(0, 4)).sort()).toEqual(['DIFF', 'SNAP']);
    });

    test('waits for snapshots that are sent one after the other', async () => {
      const { sim, behind, transfers } = await outdated({
        ...mode,
        servers: 5,
        lagging: 2,
        size: 150_000,
        snapshotConcurrency: 1,
      });
      for (const id of behind) slowLink(sim, id, 600);
      await expectSlowStart(sim, ...behind);
      expect(transfers.filter((line) => line === transfers[0])).toHaveLength(1);
    });
  },
);

test('a leader waits for learners that report no progress, as long as the stream advances', async () => {
  const { sim, behind, current, transfers } = await outdated({ servers: 5, count: 80, size: 100_000 });
  withoutReports(sim);
  slowLink(sim, behind[0], 2500);
  await expectSlowStart(sim, behind[0], current[0]);
  expect(transfers.filter((line) => line.startsWith('SNAP'))).toHaveLength(1);
});

test('a leader waits while its learner stores a snapshot', async () => {
  const { sim, behind, transfers } = await outdated({ count: 80, size: 100_000, syncLimit: 5 });
  writeSnapshotsSlowly(sim);
  await expectSlowStart(sim, ...behind);
  expect(transfers).toEqual([`SNAP to ${behind}`]);
});

test('a snapshot is not sent again if putting it in place outlasts initLimit', async () => {
  const { sim, behind, transfers } = await outdated();
  sim.addProbe({ installing: (id) => slowDisk(sim, id, 100), installed: (id) => slowDisk(sim, id, 1) });
  await expectSlowStart(sim, ...behind);
  expect(transfers.filter((line) => line.startsWith('SNAP'))).toHaveLength(1);
});

test('a learner waits while the log is read for it', async () => {
  const { sim, source, behind, transfers } = await outdated({
    kind: 'DIFF',
    commitLogCount: 1,
    count: 60,
    size: 70_000,
  });
  slowDisk(sim, source, 20);
  await expectSlowStart(sim, ...behind);
  expect(transfers).toEqual([`DIFF to ${behind}`]);
});

test('an established leader waits for a slow learner', async () => {
  const { sim, source, behind, current, transfers } = await outdated();
  sim.restart(current[0]);
  await sim.until(() => sim.node(source).serving);
  slowLink(sim, behind[0], 40);
  await expectSlowStart(sim, ...behind);
  expect(transfers.slice(1)).toEqual([`SNAP to ${behind}`]);
});

test.each(['DIFF', 'SNAP'])('a history fetch by %s outlasts initLimit', async (kind) => {
  const { sim, source, behind, current, transfers } = await outdated({ kind, servers: 5, leaderTimeout: 300 });
  sim.partition([source], current);
  slowLink(sim, behind[0], 40);
  await expectSlowStart(sim, behind[0], current[0]);
  expect(sim.leader).toBe(behind[0]);
  expect(transfers.filter((line) => line.endsWith(`to ${behind}`))).toEqual([`${kind} to ${behind}`]);
});

test.each([
  ['links', (sim, follower) => slowLink(sim, follower, 1000)],
  ['disks', writeSnapshotsSlowly],
])('a restore outlasts initLimit on slow %s', async (_name, slowDown) => {
  const { sim, source, current, transfers } = await outdated({ count: 80, size: 100_000, syncLimit: 5 });
  sim.restart(current[0]);
  await sim.until(() => sim.node(source).serving && sim.node(current[0]).serving);
  const { leader, now } = sim;
  const follower = leader === source ? current[0] : source;
  const replica = sim.replicaOf(leader);
  const [backup, sink] = [new ExactSnapshot(replica.tree), new StateSink(replica.tree.digestOn)];
  sink.begin(backup.zxid, backup.head);
  for (let batch = backup.next(); batch.length > 0; batch = backup.next()) sink.nodes(batch);
  sink.end(backup.digest());
  backup.close();
  await create(await sim.openSession(leader), '/undone');

  slowDown(sim, follower);
  let result: unknown;
  replica.restore(sink.state(), (error) => (result = error));
  await sim.until(() => result !== undefined && sim.node(follower).serving, 40 * INIT_TIME);
  expect([result, transfers.slice(1)]).toEqual([null, [`SNAP to ${follower}`]]);
  expect(sim.now - now).toBeGreaterThan(2 * INIT_TIME);
  expect(sim.story(20_000).includes('within initLimit')).toBe(false);
  expect(names(sim, follower)).not.toContain('undone');
});

describe('a transfer that stalls after initLimit is given up', () => {
  const logs = (sim, text, ms) => sim.until(() => sim.story(30).includes(text), ms);

  test.each([
    ['by the leader', 3, 'no quorum within initLimit'],
    ['by the learner', 3, 'not synchronised within initLimit'],
    ['by the source of a history', 5, 'timed out'],
    ['by the server that fetches a history', 5, 'stopped fetching a history: not synchronised'],
  ])('%s', async (_name, servers, text) => {
    const { sim, source, behind, current, transfers } = await outdated({ servers });
    sim.partition([source], current);
    slowLink(sim, behind[0], 40);
    for (const id of [...behind, ...current.slice(2)]) sim.restart(id);
    await sim.until(() => transfers.length > 0);
    await sim.advance(2 * INIT_TIME);
    expect(sim.story(20_000).includes(text)).toBe(false);
    sim.isolate(behind[0]);
    await logs(sim, text, 2 * INIT_TIME);
  });

  test('if the disk of the learner hangs, although proposals keep arriving', async () => {
    const { sim, source, behind, current } = await outdated();
    sim.restart(current[0]);
    await sim.until(() => sim.node(source).serving);
    sim.spawn(source, async ({ node, sleep }) => {
      for (let i = 0; i < 200; i++) await Promise.all([node.session.set('/busy', ''), sleep(50)]);
    });
    slowLink(sim, behind[0], 40);
    sim.restart(behind[0]);
    await logs(sim, 'receiving a snapshot', 5 * INIT_TIME);
    sim.disk(behind[0]).hang();
    await logs(sim, 'synchronisation timed out', 8 * INIT_TIME);
  });
});
