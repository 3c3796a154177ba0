import { setImmediate as turn } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { garbageCollector } from '../../../src/nodejs/garbage.ts';
import { ProcessMemory } from '../../../src/nodejs/host-memory.ts';

const MIB = 1 << 20;

/** A process whose use is set in MiB. The garbage is in the heap, and the buffers are garbage too. */
function processOf(limit: number, heapLimit = limit) {
  const state = { other: 30, live: 10, garbage: 0, buffers: 0, collections: 0, isBlind: false, isFrozen: false };
  let now = 0;
  const memory = new ProcessMemory({
    limit: limit * MIB,
    heapLimit: heapLimit * MIB,
    now: () => (now += 100),
    collect: () => void Object.assign(state, { garbage: 0, buffers: 0, collections: state.collections + 1 }),
    freezeYoungGeneration: () => (state.isFrozen = true),
    read() {
      const { other, live, garbage, buffers, isBlind } = state;
      if (isBlind) throw new Error('EMFILE');
      return {
        process: (other + live + garbage + buffers) * MIB,
        heap: (live + garbage) * MIB,
        external: buffers * MIB,
      };
    },
  });
  return { memory, state };
}

test('lends up to half of the process and of the heap, whoever uses the rest', () => {
  const { memory, state } = processOf(256);
  expect(memory.spare()).toBe(88 * MIB);
  state.other = 150;
  expect(memory.spare()).toBe(0);
  expect(processOf(4096, 64).memory.spare()).toBe(22 * MIB);
});

test.each([
  [256, { garbage: 140 }, 0],
  [256, { garbage: 160 }, 1],
  [256, { other: 60, buffers: 10 }, 0],
  [256, { other: 60, buffers: 20 }, 1],
  [4096, { garbage: 3500, buffers: 64 }, 0],
  [4096, { garbage: 3900 }, 1],
  // A second collection would free nothing.
  [256, { live: 200 }, 1],
])('with a limit of %d MiB and %j, it collects %d times', (limit, use, collections) => {
  const { memory, state } = processOf(limit);
  Object.assign(state, use);
  for (let i = 0; i < 3; i++) memory.relieve();
  expect(state.collections).toBe(collections);
});

test('looks more often as the memory fills', () => {
  const { memory, state } = processOf(256);
  expect([processOf(4096).memory.relieve(), memory.relieve()]).toEqual([1000, 184]);
  state.live = 200;
  expect(memory.relieve()).toBe(10);
});

test.each([
  [256, 256, 200],
  [4096, 64, 55],
])('garbage exhausts neither a process of %d MiB nor a heap of %d', (limit, heapLimit, amount) => {
  const { memory, state } = processOf(limit, heapLimit);
  state.garbage = amount;
  expect(memory.isExhausted()).toBe(false);
  state.live = amount;
  expect(memory.isExhausted()).toBe(true);
  state.isBlind = true;
  expect(memory.isExhausted()).toBe(true);
});

test('a collection frees garbage, and leaves no trace in later contexts', async () => {
  const before = runInNewContext('typeof gc');
  const garbage = new WeakRef({});
  await turn();
  garbageCollector()();
  expect([garbage.deref(), runInNewContext('typeof gc')]).toEqual([undefined, before]);
});

test.each([
  [256, 4096, true],
  [256, 256, false],
  [2048, 4096, false],
])('with a limit of %d MiB and a heap of %d, the young generation is frozen: %s', (limit, heapLimit, isFrozen) => {
  const { memory, state } = processOf(limit, heapLimit);
  memory.watch()();
  expect(state.isFrozen).toBe(isFrozen);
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
