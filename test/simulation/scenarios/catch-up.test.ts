import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { THRESHOLDS } from '../../../src/base/util/thresholds.ts';
import { LogReader } from '../../../src/io/wire/txnlog.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import { Packet } from '../../../src/zab/messages.ts';
import { resetThresholds } from '../sim/tiny-sizes.ts';

/* How a follower that has missed more than is in memory catches up. The leader can hold 120 values for it. */

const VALUE = 'x'.repeat(1000);
afterEach(() => {
  resetThresholds();
  vi.restoreAllMocks();
});

/** A tree of `keys` values, and a stopped follower that has missed `missed` writes. */
async function behind(keys: number, missed: number) {
  Object.assign(THRESHOLDS, { accountBytes: 640_000, backlogCheckBytes: 1000, fileReadBytes: 500 });
  const sim = createSimulation({
    seed: 1,
    ensemble: { commitLogCount: 1, maxOutstanding: 100, maxOutstandingBytes: 1e6 },
  });
  onTestFinished(() => sim.close());
  await sim.start();
  const leader = sim.leader!;
  const follower = sim.servers.find((id) => id !== leader)!;
  const session = await sim.openSession(leader);
  for (let i = 0; i < keys; i++) await session.create(`/${i}`, VALUE);
  await sim.settled();
  await sim.stop(follower);
  const write = () => session.setData('/0', VALUE);
  for (let i = 0; i < missed; i++) await write();
  const ways: string[] = [];
  let toBreak = 0;
  sim.addProbe({
    sent(_from, to, _link, { type }) {
      if (to !== follower || (type !== Packet.DIFF && type !== Packet.SNAP)) return;
      if (ways.push(type === Packet.DIFF ? 'log' : 'snapshot') <= toBreak) sim.network.reset(leader, follower);
    },
  });
  /** The ways by which the leader has tried, if the first `broken` transfers lose their connection. */
  const rejoin = async (broken = 0) => {
    toBreak = broken;
    sim.restart(follower);
    await sim.until(() => sim.serves(follower, leader));
    return ways;
  };
  const slowReads = () => {
    const disk = sim.disk(leader);
    disk.latency = { ...disk.latency, cached: [5, 5] };
  };
  return { sim, leader, follower, write, rejoin, slowReads };
}

test.each([
  [1, 30, 'log'],
  [1, 80, 'snapshot'],
])('with %d values and %d missed writes it gets the %s', async (keys, missed, way) => {
  expect(await (await behind(keys, missed)).rejoin()).toEqual([way]);
});

test('one reset connection does not cause a snapshot', async () => {
  expect(await (await behind(1, 8)).rejoin(1)).toEqual(['log', 'log']);
});

test('the log gets two attempts, and a snapshot one', async () => {
  expect(await (await behind(1, 8)).rejoin(5)).toEqual(['log', 'log', 'snapshot', 'log', 'log', 'snapshot']);
});

test('a snapshot follows two failed logs without any wait', async () => {
  expect(await (await behind(1, 8)).rejoin(2)).toEqual(['log', 'log', 'snapshot']);
});

test('a transfer that has succeeded does not change the next choice', async () => {
  const { sim, follower, write, rejoin } = await behind(1, 8);
  await rejoin();
  await sim.settled();
  await sim.stop(follower);
  for (let i = 0; i < 8; i++) await write();
  expect(await rejoin()).toEqual(['log', 'log']);
});

test.each([
  [20, 0, ['log']],
  [32, 0, ['snapshot']],
  [32, 1, ['snapshot', 'log']],
])(
  'with %d writes during each read of the log, and %d broken transfers, it gets %j',
  async (writes, broken, expected) => {
    const { sim, write, rejoin, slowReads } = await behind(1, 8);
    slowReads();
    const ways = rejoin(broken);
    for (let reads = 1; reads <= expected.length; reads++) {
      await sim.until(() => sim.story(2000).split('by DISK').length > reads);
      await Promise.all(Array.from({ length: writes }, write));
    }
    expect(await ways).toEqual(expected);
  },
);

test('the read ends when its learner has gone', async () => {
  const { sim, follower, slowReads } = await behind(40, 30);
  slowReads();
  sim.restart(follower);
  await sim.until(() => sim.story().includes('by DISK'));
  const chunks = vi.spyOn(LogReader.prototype, 'push');
  sim.crash(follower);
  await sim.advance(5000);
  const read = chunks.mock.calls.reduce((sum, [chunk]) => sum + chunk.length, 0);
  // The entries before the learner's position are passed over first.
  expect(read).toBeLessThan(50_000);
});
