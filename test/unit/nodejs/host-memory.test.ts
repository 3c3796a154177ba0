import { setImmediate as turn } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { expect, onTestFinished, test, vi } from 'vitest';
import { countTraffic } from '../../../src/base/util/traffic.ts';
import { createEnsembleNode, memoryStorage } from '../../../src/index.ts';
import { hostMemory, ProcessMemory } from '../../../src/nodejs/host-memory.ts';
import { MEMORY_RUNTIME } from '../../../src/nodejs/memory-runtime.ts';

const MIB = 1 << 20;

/** A process with one node, whose use is set in MiB. The garbage is in the heap, and the buffers are garbage too. */
function processOf(limit: number, heapLimit = limit, { live = 10, data = 0, objects = 0, maxPause = 500 } = {}) {
  const state = { other: 30, live, garbage: 0, buffers: 0, collections: 0, isBlind: false, young: Infinity, now: 0 };
  let collected: () => void;
  const memory = new ProcessMemory(limit * MIB, {
    heapLimit: () => heapLimit * MIB,
    now: () => (state.now += 20),
    collect: () => void Object.assign(state, { garbage: 0, buffers: 0, collections: state.collections + 1 }),
    capYoungGeneration: (bytes) => (state.young = bytes / MIB),
    observeCollections(listener) {
      collected = listener;
      return () => {};
    },
    read() {
      const { other, live, garbage, buffers, isBlind } = state;
      if (isBlind) throw new Error('EMFILE');
      return {
        process: (other + live + garbage + buffers) * MIB,
        heap: (live + garbage) * MIB,
        buffers: buffers * MIB,
      };
    },
  });
  const user = {
    account: { treeBytes: () => data * MIB, maps: { data: 0, objects: objects * MIB } },
    maxPause,
    collected() {},
  };
  onTestFinished(memory.watch(user));
  return { memory, state, user, collected };
}

const move = (mebibytes: number) => countTraffic(mebibytes * MIB);

test('a thread has one sampler', () => {
  expect(hostMemory()).toBe(hostMemory());
});

test.each([
  [{}, 2500],
  [{ leaderTimeout: 1000 }, 500],
  [{ manageGc: false }, 0],
])('a node with %j bears a pause of %d ms', async (options, maxPause) => {
  using watch = vi.spyOn(hostMemory(), 'watch');
  await using _node = await createEnsembleNode({ storage: memoryStorage(), ...options });
  expect(watch).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ maxPause }));
});

test('what is free in both the process and the heap is spare', () => {
  expect(processOf(256).memory.spare()).toBe(184 * MIB);
  expect(processOf(4096, 64).memory.spare()).toBe(54 * MIB);
});

test.each([
  [256, { garbage: 140 }, 100, 0],
  [256, { garbage: 160 }, 100, 1],
  [256, { buffers: 160 }, 100, 1],
  [256, { buffers: 210 }, 0.5, 0],
  [4096, { garbage: 3500, buffers: 64 }, 2000, 0],
  [4096, { garbage: 3900 }, 2000, 1],
  // A second collection would free nothing.
  [256, { live: 160 }, 100, 1],
])('with a limit of %d MiB, %j and traffic of %d MiB, it collects %d times', (limit, use, traffic, collections) => {
  const { state } = processOf(limit);
  Object.assign(state, use, { other: 40 });
  for (let i = 0; i < 3; i++) move(traffic);
  expect(state.collections).toBe(collections);
});

test("light traffic does not add up across V8's own collections", () => {
  const { state, collected } = processOf(256);
  for (let i = 0; i < 100; i++) {
    state.buffers = 200;
    move(1);
    state.buffers = 0;
    collected();
  }
  expect(state.collections).toBe(0);
});

test.each([
  ['objects of the application', {}, 0],
  ['objects of maps', { data: 550, objects: 300 }, 0],
  ['large values', { data: 550 }, 1],
  ['objects, and a long timeout', { maxPause: 5000 }, 1],
])('a heap of 600 MiB with %s', (_, kept, collections) => {
  const { memory, state } = processOf(1024, 1024, { live: 600, ...kept });
  state.garbage = 300;
  move(300);
  memory.isExhausted();
  memory.collect();
  expect(state.collections).toBe(collections);
});

test.each([
  [{ heapLimit: 4096, free: 140, traffic: 250 }, 0],
  [{ heapLimit: 4096, free: 100, traffic: 250 }, 1],
  [{ heapLimit: 4096, free: 100, traffic: 250, maxPause: 0 }, 0],
  [{ heapLimit: 1024, free: 100, traffic: 250 }, 0],
  [{ heapLimit: 1024, free: 50, traffic: 250 }, 1],
  [{ heapLimit: 1024, free: 50, traffic: 20 }, 0],
])('only a kill by its own garbage justifies a long pause: %j', ({ heapLimit, free, traffic, maxPause }, count) => {
  const { state } = processOf(1024, heapLimit, { live: 600, maxPause });
  state.garbage = 1024 - state.other - state.live - free;
  move(traffic);
  expect(state.collections).toBe(count);
});

test('one node that forbids it keeps its whole thread from collections and flags while it runs', () => {
  const { memory, state, user } = processOf(256, 4096);
  const stop = memory.watch({ ...user, maxPause: 0 });
  state.buffers = 200;
  for (let i = 0; i < 2; i++) move(100);
  expect(state).toMatchObject({ collections: 0, young: Infinity });
  stop();
  move(1);
  expect(state).toMatchObject({ collections: 1, young: 8 });
});

test('a heap that cannot be collected is exhausted only at a level which garbage does not reach', () => {
  const { memory, state } = processOf(4096, 1000, { live: 700 });
  expect([150, 210].map((garbage) => Object.assign(state, { garbage }) && memory.isExhausted())).toEqual([false, true]);
});

test.each([
  [256, 256, 200],
  [4096, 64, 55],
])('garbage exhausts neither a process of %d MiB nor a heap of %d', (limit, heapLimit, amount) => {
  const { memory, state } = processOf(limit, heapLimit);
  state.garbage = amount;
  move(amount);
  expect(memory.isExhausted()).toBe(false);
  state.live = amount;
  move(amount);
  expect(memory.isExhausted()).toBe(true);
  state.isBlind = true;
  expect(memory.isExhausted()).toBe(true);
});

test('a collection frees garbage, and leaves no trace in later contexts', async () => {
  const before = runInNewContext('typeof gc');
  const garbage = new WeakRef({});
  await turn();
  MEMORY_RUNTIME.collect();
  expect([garbage.deref(), runInNewContext('typeof gc')]).toEqual([undefined, before]);
});

test.each([
  [256, 4096, 100, 8],
  [256, 4096, 5000, Infinity],
  [256, 256, 100, Infinity],
  [2048, 4096, 100, Infinity],
])('with %d MiB, a heap of %d and traffic every %d ms, the young generation gets %d', (limit, heap, period, young) => {
  const { state } = processOf(limit, heap);
  for (let i = 0; i < 3; i++) {
    state.now += period;
    move(2);
  }
  expect(state.young).toBe(young);
});

test('pages that the heap has freed and the process still has are room', () => {
  const { memory, state } = processOf(256);
  const uses = [
    [200, 30],
    [50, 180],
    [50, 190],
  ];
  expect(uses.map(([live, other]) => Object.assign(state, { live, other }) && memory.isExhausted())).toEqual([
    true,
    false,
    true,
  ]);
});
