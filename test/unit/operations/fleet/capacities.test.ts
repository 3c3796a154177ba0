import { expect, test } from 'vitest';
import { diskBudget, memoryBudget, shortOfSpace } from '../../../../src/operations/fleet/capacities.ts';
import { QuorumRules } from '../../../../src/zab/quorum.ts';

/** Item i is server i + 1. A positive number is set by its disk, and a negative one by its memory. */
const capacitiesOf = (sizes: number[]) =>
  sizes.map((size, i) => ({
    id: i + 1,
    budget: { bytes: Math.abs(size), limiter: { id: i + 1, by: size > 0 ? 'disk' : 'memory' } },
  }));

test.each([
  [[10, 100, 90], 3, 90, Infinity],
  [[10, 20, 90], 3, 20, Infinity],
  [[10, -100, -90], 3, Infinity, 90],
  [[10, 20, -5], 3, 20, 5],
  [[10, 100], 3, 10, Infinity],
  [[10, 20, 30, 40, 50], 5, 30, Infinity],
  [[20, 10], 5, 10, Infinity],
])('%j of %d voters hold %d on disk and %d in memory', (sizes, voters, disk, memory) => {
  const quorum = new QuorumRules(Array.from({ length: voters }, (_, i) => ({ id: i + 1 })));
  expect([diskBudget(capacitiesOf(sizes), quorum).bytes, memoryBudget(capacitiesOf(sizes)).bytes]).toEqual([
    disk,
    memory,
  ]);
});

test.each([
  ['a crowded volume', [10, 100, -100], 6, [1]],
  ['a small volume that holds the tree easily', [10, 100, 100], 4, []],
  ['similar volumes that are all full', [8, 9, 10], 10, []],
  ['two small volumes, which set the budget', [10, 11, 100], 10, []],
  ['two small volumes and a spare', [10, 11, 100, 100], 10, [1, 2]],
  ['one volume far below the budget', [10, 30, 100], 20, [1]],
  ['a volume that the quorum needs', [10, 100], 10, []],
  ['a small memory', [-10, 100, 100], 10, []],
])('short of space with %s', (_, sizes, treeBytes, short) => {
  expect(shortOfSpace(capacitiesOf(sizes), treeBytes, 3)).toEqual(short);
});
