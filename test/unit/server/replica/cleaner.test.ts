import { expect, test } from 'vitest';
import { Cleaner } from '../../../../src/server/replica/cleaner.ts';
import { create, Rig } from '../../tree/support.ts';

const INTERVAL = 60_000;
const ZNODES = 50_000;

const ttl = (path, ms) => create(path, { op: 21, flags: 5, ttl: ms });

/** A tree in which the last 1200 of many TTL znodes have expired. */
function expired() {
  const rig = new Rig({ extendedTypes: true });
  for (let i = 0; i < ZNODES; i++) rig.run(ttl(`/t${i}`, i < ZNODES - 1200 ? 1e9 : 1));
  rig.time += 1000;
  return { rig, cleaner: new Cleaner(rig.tree, INTERVAL, 0, true) };
}

test('a round finds each znode once, in batches', () => {
  const { rig, cleaner } = expired();
  const deleted = new Set();
  const next = (now) => cleaner.next(now, rig.time, (path) => deleted.has(path));
  expect(next(INTERVAL - 1)).toEqual([]);
  const parts = [];
  while (deleted.size < 1200) {
    const paths = next(INTERVAL);
    parts.push(paths.length);
    for (const path of paths) deleted.add(path);
  }
  // It looks at 20,000 at a time.
  expect(parts).toEqual([0, 0, 500, 700]);
  expect(next(2 * INTERVAL - 1)).toEqual([]);
});

test('the batches grow with the backlog', () => {
  const { rig, cleaner } = expired();
  const sizes = Array.from({ length: 4 }, () => cleaner.next(INTERVAL, rig.time + 2e9, () => false).length);
  expect(sizes).toEqual([500, 1000, 1500, 2000]);
});

test('a round continues while its znodes are deleted and others are created', () => {
  const { rig, cleaner } = expired();
  let left = 1200;
  for (let part = 0; left > 0; part++) {
    for (const path of cleaner.next(INTERVAL, rig.time, () => false)) {
      expect(rig.run({ op: 20, path }).err).toBe(0);
      left--;
    }
    rig.run(ttl(`/new${part}`, 1e9));
  }
  expect(rig.tree.nodeCount).toBeGreaterThan(ZNODES - 1200);
  expect(rig.cleanable()).toEqual([]);
});
