import { expect, test } from 'vitest';
import { CreateFlag, Err, Op } from '../../../src/base/model/codes.ts';
import type { MultiOp, WriteRequest } from '../../../src/base/model/records.ts';
import { footprintOf, largestSubtrees } from '../../../src/tree/footprint.ts';
import { create, del, Rig, set, setAcl, text } from './support.ts';

const data = (length: number) => ({ data: text('x'.repeat(length)) });
const multi = (...ops: MultiOp[]): WriteRequest => ({ op: Op.multi, ops });

/** A tree with `/a` of 10,000 bytes, and a budget that leaves `room` bytes. */
function limited(room: number) {
  const budget = { bytes: Number.POSITIVE_INFINITY };
  const rig = new Rig({ budget: () => budget.bytes });
  rig.run(create('/a', data(10_000)));
  budget.bytes = footprintOf(rig.tree) + room;
  return { rig, budget };
}

test('writes in flight count against the budget', () => {
  const { rig, budget } = limited(5000);
  for (let i = 0; i < 6; i++) rig.propose(create(`/n${i}`, data(1000)));
  expect(rig.commit().map(({ err }) => err)).toEqual([0, 0, 0, 0, Err.quotaExceeded, Err.quotaExceeded]);
  expect(footprintOf(rig.tree)).toBeLessThanOrEqual(budget.bytes);
  rig.propose(del('/n0'));
  expect(rig.err(create('/n4', data(1000)))).toBe(0);
});

test('a multi is judged as a whole, and fails at its largest part', () => {
  const { rig } = limited(0);
  expect(rig.err(multi(create('/b', data(10_000)), del('/a')))).toBe(0);
  const { results } = rig.run(multi(create('/c'), create('/d', data(100)), create('/e')));
  expect(results!.map(({ err }) => err)).toEqual([0, Err.quotaExceeded, Err.runtimeInconsistency]);
  expect(rig.tree.has('/c')).toBe(false);
  expect(rig.err(set('/b', 'y'.repeat(10_000)))).toBe(0);
  expect(rig.err(set('/b', 'y'.repeat(10_001)))).toBe(Err.quotaExceeded);
  expect(rig.tree.digestMismatches).toBe(0);
});

test('a znode that a multi creates and deletes does not make it a move', () => {
  const { rig } = limited(0);
  expect(rig.err(multi(create('/probe'), del('/probe'), create('/b')))).toBe(Err.quotaExceeded);
});

test('a flood of each kind of bookkeeping ends, and leaves room for the next', () => {
  const { rig, budget } = limited(0);
  const owner = rig.open(1);
  const flood = (write: (i: number) => WriteRequest): number => {
    let count = 0;
    while (count < 100_000 && rig.err(write(count), owner) === 0) count++;
    return count;
  };
  const ephemeral = (length: number) => ({ flags: CreateFlag.ephemeral, ...data(length) });
  expect(flood(() => create('/element-', { flags: CreateFlag.persistentSequential, data: null }))).toBe(0);
  expect(flood((i) => create(`/member-${i}`, ephemeral(4000)))).toBeGreaterThan(50);
  expect(flood((i) => create(`/parent-${i}`, { data: null }))).toBeGreaterThan(500);
  const ticket = { ...data(20), flags: CreateFlag.ephemeralSequential };
  expect(flood(() => create('/lock-', ticket))).toBeGreaterThan(2000);
  expect(footprintOf(rig.tree)).toBeLessThanOrEqual(budget.bytes + 2 ** 20);
  expect(rig.err({ op: Op.closeSession }, owner)).toBe(0);
});

test('a tree far over its budget still has a reserve', () => {
  const { rig, budget } = limited(2 ** 30);
  for (let i = 0; i < 5; i++) rig.run(create(`/n${i}`, data(1_000_000)));
  budget.bytes = 1000;
  expect(rig.err(create('/more'))).toBe(Err.quotaExceeded);
  expect(rig.err(create('/ticket', { flags: CreateFlag.ephemeral }), rig.open(1))).toBe(0);
});

test('ACLs count', () => {
  const { rig } = limited(50_000);
  const acl = [
    { perms: 31, scheme: 'world', id: 'anyone' },
    { perms: 1, scheme: 'digest', id: `${'u'.repeat(30_000)}:hash` },
  ];
  expect(rig.err(setAcl('/a', acl))).toBe(0);
  expect(rig.err(create('/b'))).toBe(Err.quotaExceeded);
  expect(rig.err(setAcl('/a', acl.slice(0, 1)))).toBe(0);
  expect(rig.err(create('/b'))).toBe(0);
});

test('the largest subtrees are the collections, not their common parent or their items', () => {
  const rig = new Rig();
  for (const path of ['/app', '/app/map', '/app/queue', '/app/queue/entries', '/app/small']) rig.run(create(path));
  for (let i = 0; i < 5; i++) rig.run(create(`/app/map/${i}`, data(10_000)));
  for (let i = 0; i < 100; i++) rig.run(create(`/app/queue/entries/${i}`, data(1000)));
  expect(largestSubtrees(rig.tree, 2)).toMatchObject([
    { path: '/app/queue/entries', znodes: 101 },
    { path: '/app/map', znodes: 6 },
  ]);
});
