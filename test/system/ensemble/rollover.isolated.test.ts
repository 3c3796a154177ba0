import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { THRESHOLDS } from '../../../src/base/util/thresholds.ts';
import { counterOf, epochOf, makeZxid } from '../../../src/index.ts';
import { createSimulation } from '../../../src/testing/simulator.ts';
import { DiskRig } from './disk-rig.ts';
import { Rig } from './rig.ts';

/*
 * Every election starts an epoch at counter 0, so the end of a counter is four thousand million writes away. Here the
 * counter of one epoch jumps once, as it does with ZooKeeper's property for such tests
 * (docs/internals/protocol/quorum-port.md#broadcast); or the last counter is an early one.
 */
const counter = vi.hoisted(() => ({ jump: null as { epoch: number; from: number; to: number } | null }));

vi.mock(import('../../../src/base/model/zxid.ts'), async (original) => {
  const real = await original();
  const jumps = (zxid: Parameters<typeof real.nextZxid>[0]) =>
    counter.jump !== null && real.epochOf(zxid) === counter.jump.epoch && real.counterOf(zxid) === counter.jump.from;
  return {
    ...real,
    nextZxid: (zxid) =>
      counter.jump !== null && jumps(zxid) ? real.makeZxid(counter.jump.epoch, counter.jump.to) : real.nextZxid(zxid),
    followsInHistory: (last, next) =>
      real.followsInHistory(last, next) ||
      (counter.jump !== null &&
        jumps(last) &&
        real.zxidEquals(next, real.makeZxid(counter.jump.epoch, counter.jump.to))),
  };
});

const { lastCounter } = THRESHOLDS;
let rig: Rig | undefined;
beforeEach(() => {
  counter.jump = null;
});
afterEach(async () => {
  THRESHOLDS.lastCounter = lastCounter;
  if (rig instanceof DiskRig) await rig.close();
  else await rig?.stopAll();
  rig = undefined;
});

test('the zxid counter rolls over under load, on disk and across a restart', async () => {
  counter.jump = { epoch: 1, from: 10, to: 0xffffff00 };
  const mine = await DiskRig.create({ voters: 3, observers: 1, tickTime: 100 });
  rig = mine;
  await mine.startAll();
  // The jump itself comes while nothing is in flight.
  const session = await mine.node(2).openSession();
  for (let k = 0; k < 9; k++) await session.create(`/before-${k}`);
  const jumped = await session.create('/jumped');
  expect([epochOf(jumped.stat.czxid), counterOf(jumped.stat.czxid)]).toEqual([1, 0xffffff00]);
  const { leader } = await mine.roles();
  expect(leader.epoch).toBe(1);

  const writers = mine.servers.map((s) => mine.writer(s.id));
  await mine.progress(writers, 600);
  await mine.verify(writers);
  const epochs = new Set([...mine.nodes.values()].map((node) => node.epoch));
  expect(epochs).toEqual(new Set([2]));
  const acknowledged = writers
    .flatMap((writer) => [...writer.acknowledged.keys()])
    .map((path) => mine.node(1).tree.exists(path)?.czxid);
  const counters = acknowledged.flatMap((zxid) => (zxid !== undefined && epochOf(zxid) === 1 ? [counterOf(zxid)] : []));
  expect(Math.max(...counters)).toBeLessThanOrEqual(0xfffffffe);
  // What was in flight at the end is lost, as with ZooKeeper; that is at most what the writers have in flight.
  expect(Math.max(...counters)).toBeGreaterThan(0xffffff80);
  for (const writer of writers)
    expect([...writer.errors.keys()]).toSatisfy((codes: string[]) => codes.every((code) => code === 'CONNECTION_LOSS'));
  // The end of the epoch is not an end of its log: nothing is carried into the next epoch's number.
  expect(mine.node(1).tree.lastZxid.high).toBe(2);

  await mine.stopAll();
  await mine.startAll();
  await mine.verify([]);
  expect(mine.node(4).tree.exists('/jumped')?.czxid.eq(makeZxid(1, 0xffffff00))).toBe(true);
  expect(new Set([...mine.nodes.values()].map((node) => node.epoch))).toEqual(new Set([3]));
});

test('a server that was down during the rollover rejoins', async () => {
  counter.jump = { epoch: 1, from: 10, to: 0xfffffff8 };
  const mine = new Rig({ voters: 3, tickTime: 100 });
  rig = mine;
  await mine.startAll();
  const { leader, others } = await mine.roles();
  const session = await leader.openSession();
  for (let k = 0; k < 11; k++) await session.create(`/a-${k}`);
  await mine.stop(others[0].id);
  const writers = [leader, others[1]].map((node) => mine.writer(node.id));
  await mine.progress(writers, 200);
  await mine.start(others[0].id);
  await mine.verify(writers);
  expect(mine.node(others[0].id).epoch).toBeGreaterThanOrEqual(2);
});

test('repeated rollovers under load', async () => {
  THRESHOLDS.lastCounter = 150;
  const mine = new Rig({ voters: 3, observers: 1, tickTime: 100, snapCount: 100, commitLogCount: 50 });
  rig = mine;
  await mine.startAll();
  const writers = mine.servers.map((s) => mine.writer(s.id));
  await mine.progress(writers, 2000);
  await mine.verify(writers);
  expect(mine.node(1).epoch).toBeGreaterThanOrEqual(13);
  expect(
    mine.log.filter((line) => line.includes('the zxid counter of this epoch is exhausted')).length,
  ).toBeGreaterThanOrEqual(12);
});

test('a leader logs its last proposals before it steps down, when a resumed session exhausts the counter', async () => {
  THRESHOLDS.lastCounter = 5;
  rig = new Rig({ voters: 1 });
  await rig.startAll();
  const node = rig.node(1);
  const storage = rig.storages.get(1);
  const append = storage.append.bind(storage);
  const appends = new Set();
  vi.spyOn(storage, 'append').mockImplementation((entries, done) => {
    for (const { zxid } of entries) appends.add(`epoch ${epochOf(zxid)}: ${node.role}`);
    append(entries, done);
  });
  const session = await node.openSession({ transparentFailover: true });
  // In each new epoch, the session resends the rest while the replica executes the effects of its sync.
  await Promise.all(Array.from({ length: 12 }, (_, k) => session.create(`/n-${k}`)));
  expect([...appends]).toEqual(['epoch 1: leading', 'epoch 2: leading', 'epoch 3: leading']);
});

test('a leader logs the last proposal of its epoch before it sends it, with one write in flight', async () => {
  THRESHOLDS.lastCounter = 20;
  // The simulation fails if a server sends a proposal that its store has not been given.
  const sim = createSimulation({ seed: 1 });
  await sim.start();
  const session = await sim.openSession(sim.leader, { transparentFailover: true });
  for (let k = 0; k < 18; k++) await session.create(`/n-${k}`);
  await Promise.all([session.create('/last'), session.create('/next')]);
  expect(epochOf((await session.exists('/next')).czxid)).toBe(2);
});
