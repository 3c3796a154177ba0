import { expect, test } from 'vitest';
import { Chance } from '../../../src/testing/time/chance.ts';
import { SlotSet } from '../../../src/tree/store/slot-set.ts';

test('holds what a Set holds', () => {
  const chance = new Chance(1, 'slots');
  const [slots, model] = [new SlotSet(), new Set<number>()];
  for (let i = 1; i < 2000; i++) {
    const slot = chance.below(Math.min(i, 200));
    const change = chance.pick(['add', 'delete'] as const);
    for (const set of [slots, model]) set[change](slot);
    expect([slots.size, ...slots]).toEqual([model.size, ...[...model].sort((a, b) => a - b)]);
  }
});

test('an iteration skips what is deleted meanwhile, and continues when the set grows', () => {
  const slots = new SlotSet();
  for (const slot of [1, 2, 31]) slots.add(slot);
  const walk = slots[Symbol.iterator]();
  expect(walk.next().value).toBe(1);
  slots.delete(2);
  slots.add(100_000);
  expect([...walk]).toEqual([31, 100_000]);
});

test('holds more than a Set can', () => {
  const slots = new SlotSet();
  for (let slot = 0; slot <= 2 ** 24; slot++) slots.add(slot);
  expect([slots.size, slots.has(2 ** 24), slots.has(2 ** 24 + 1)]).toEqual([2 ** 24 + 1, true, false]);
});
