import { expect, test, vi } from 'vitest';
import { CapacityProbe } from '../../../../src/server/node/memory/capacity-probe.ts';

const MIB = 1 << 20;

/** A heap of 256 MiB with a tree of 16. Sizes are in MiB. */
function probed() {
  const state = {
    size: 0,
    live: 10,
    garbage: 0,
    capacity: 0,
    forced: 0,
    backlog: 0,
    views: 0,
    maps: { data: 0, objects: 0 },
  };
  let [now, tick] = [0, () => {}];
  const collect = () => {
    state.garbage = 0;
    probe.measure(true);
  };
  const memory = {
    limit: Infinity,
    heapLimit: 256 * MIB,
    read: () => ({ resident: 0, process: 0, heap: (state.live + state.garbage) * MIB, buffers: 0 }),
    collect() {
      state.forced++;
      now += 50;
      collect();
    },
  };
  const clock = { now: () => now, setTimer: (_ms, task) => (tick = task), clearTimer() {} };
  const probe = new CapacityProbe(memory, clock, false, {
    size: () => state.size * MIB,
    backlogs: () => ({ elements: 0, bytes: state.backlog * MIB }),
    viewBytes: () => state.views * MIB,
    maps: state.maps,
    measured: (capacity) => (state.capacity = Math.round(capacity / MIB)),
  });
  const pass = (seconds: number) => {
    for (let i = 0; i < seconds; i++) {
      now += 1000;
      tick();
    }
  };
  const grow = (size: number, cost: number) => {
    state.size += size;
    state.live += size * cost;
    probe.resized(state.size * MIB);
    collect();
  };
  grow(16, 1);
  return { state, pass, grow, collect };
}

test('memory that the application uses for less than a minute does not move the capacity', () => {
  const { state, pass, collect } = probed();
  const { capacity } = state;
  for (let spike = 0; spike < 3; spike++)
    for (const [change, seconds] of [
      [165, 55],
      [-165, 2],
    ]) {
      state.live += change;
      pass(seconds);
      collect();
      expect(state.capacity).toBe(capacity);
    }
});

test('memory that stays in use lowers it, and its release is looked for with collections', () => {
  const { state, pass, collect } = probed();
  const { capacity } = state;
  state.live += 165;
  pass(61);
  collect();
  expect(state.capacity).toBeLessThan(16);
  pass(50);
  expect(state.forced).toBe(10);
  Object.assign(state, { live: state.live - 165, garbage: 165 });
  pass(5);
  expect(state.capacity).toBe(capacity);
});

test.each([0, 16])('costly data counts at once, also in the place of %d MiB of cheap data', (deleted) => {
  const { state, grow, pass } = probed();
  grow(-deleted, 1);
  while (state.size < state.capacity) grow(0.25, 20);
  expect(state.live).toBeLessThan(0.75 * 256);
  pass(10);
  expect(state.forced).toBe(0);
});

test('a map that has been opened counts at once, even if it takes more than estimated', () => {
  const { state, collect } = probed();
  state.live += 165;
  state.maps.objects = 90 * MIB;
  collect();
  expect(state.capacity).toBeLessThan(16);
});

test('resident pages of files count only as far as a process needs them to run', () => {
  const capacities = (...readings: [process: number, resident: number][]) =>
    readings.map(([process, resident]) => {
      const read = () => ({ resident: resident * MIB, process: process * MIB, heap: 0, buffers: 0 });
      const measured = vi.fn();
      const memory = { limit: 256 * MIB, heapLimit: Infinity, read };
      new CapacityProbe(memory, { setTimer() {}, clearTimer() {} }, false, { measured });
      return measured.mock.lastCall[0] / MIB;
    });
  expect(capacities([100, 100], [100, 132], [100, 150], [100, 900])).toEqual([23, 15, 15, 15]);
});

test('a backlog counts besides the rest of the heap, and only once when its consumer runs', () => {
  const [waiting, measured] = [probed(), probed()];
  for (const { state, pass, collect } of [waiting, measured]) {
    state.live += 60;
    pass(61);
    collect();
  }
  waiting.state.backlog = 40;
  waiting.grow(4, 0);
  measured.grow(4, 10);
  const { state, pass, collect } = waiting;
  expect(state.capacity).toBe(measured.state.capacity);
  state.live += state.views = 40;
  for (const seconds of [1, 61]) {
    pass(seconds);
    collect();
    expect(state.capacity).toBe(measured.state.capacity);
  }
});
