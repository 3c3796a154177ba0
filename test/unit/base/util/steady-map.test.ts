import { expect, test, vi } from 'vitest';
import { SteadyMap } from '../../../../src/base/util/steady-map.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';
import { repeatedDeletions } from '../../../support/table-churn.ts';

function filled(size: number, map = new SteadyMap<number, number>()): SteadyMap<number, number> {
  for (let key = 0; key < size; key++) map.set(key, key);
  return map;
}

test.each([10, 260, 600])('it answers as a Map does, also to iterators that run during changes of %i keys', (count) => {
  const chance = new Chance(count, 'steady map');
  const keys = Array.from({ length: count }, (_, key) => key);
  const [steady, plain] = [new SteadyMap<number, number>(), new Map<number, number>()].map((map) => {
    const start = (): Iterator<unknown>[] => [map.keys(), map.values(), map[Symbol.iterator]()];
    let iterators = start();
    return (change: string, key: number, step: number): string => {
      const deleted = change === 'delete' && map.delete(key);
      if (change === 'set') map.set(key, step);
      if (step % 4000 === 0) map.clear();
      const next = change === 'next' ? iterators.map((iterator) => iterator.next().value) : [];
      if (next.includes(undefined)) iterators = start();
      const all: unknown[] = [];
      if (step % 100 === 0) map.forEach((...entry: unknown[]) => void all.push(entry.slice(0, 2)));
      return JSON.stringify([deleted, map.size, map.has(key), map.get(key), next, all]);
    };
  });
  for (let step = 1; step < 10_000; step++) {
    const [change, key] = [chance.pick(['set', 'delete', 'next']), chance.pick(keys)];
    expect(steady(change, key, step)).toBe(plain(change, key, step));
  }
});

test.each([1, 100, 2000])('%i keys that come and go leave few dead entries in a hash chain', async (count) => {
  const map = filled(10_000);
  const deletions = await repeatedDeletions(() => {
    for (let step = 0; step < 20_000; step++) {
      map.set(-1 - (step % count), step);
      map.delete(-1 - (step % count));
    }
  });
  expect(deletions).toBeLessThan(2);
});

test('without an order it has the same keys, and one entry for each', () => {
  const spy = vi.spyOn(Map.prototype, 'set');
  const map = filled(1000, new SteadyMap({ isOrdered: false }));
  const table = spy.mock.contexts[0] as Map<number, number>;
  spy.mockRestore();
  for (let key = 0; key < 1000; key++) {
    map.delete(key);
    map.set(key, -key);
  }
  expect([map.size, table.size, map.get(7), new Set(map.keys()).size]).toEqual([1000, 1000, -7, 1000]);
});

test('it keeps deleted keys only in proportion to its size', () => {
  const spy = vi.spyOn(Map.prototype, 'set');
  const map = filled(1000);
  const table = spy.mock.contexts[0] as Map<number, number>;
  spy.mockRestore();
  for (let key = 1000; key < 10_000; key++) {
    map.set(key, key);
    map.delete(key);
  }
  expect(table.size).toBeGreaterThanOrEqual(1000);
  expect(table.size).toBeLessThanOrEqual(1250);
  for (let key = 0; key < 1000; key++) map.delete(key);
  expect(table.size).toBe(0);
});
