import { expect, test } from 'vitest';
import { sortedSlice } from '../../../../src/operations/admin/sorted-slice.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';

const sorted = Array.from({ length: 20_000 }, (_, i) => `name-${i}`).sort();

test.each([
  ['sorted', sorted],
  ['reversed', sorted.toReversed()],
  ['shuffled', new Chance(1, 'names').shuffle(sorted)],
])('every page of %s names is that of the sorted list', (_, names) => {
  for (let start = 0; start <= 21_000; start += 1500)
    expect(sortedSlice([...names], start, start + 2000)).toEqual(sorted.slice(start, start + 2000));
});
