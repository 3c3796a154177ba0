import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Admission, MemoryAccount, SHARES } from '../../../../src/base/util/memory-account.ts';

const MIB = 1 << 20;
const accountOf = (limit: number, heap: number, spare = () => 0) =>
  new MemoryAccount({ limit: limit * MIB, heapLimit: heap * MIB, spare });
const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b);

test.each([
  [256, 256, 64],
  [1024, Infinity, 256],
  [16_384, 64, 32],
])('with %d MiB and a heap of %d, all shares together are %d', (limit, heap, total) => {
  expect(sum(Object.keys(SHARES).map((kind) => accountOf(limit, heap).share(kind)))).toBe(total * MIB);
});

test('the manual lists the shares', () => {
  const page = readFileSync(new URL('../../../../docs/operations/memory.md', import.meta.url), 'utf8');
  expect([...page.matchAll(/^\| [^|]+ \| (\d+) \|/gm)].map(([, share]) => Number(share))).toEqual(
    Object.values(SHARES),
  );
});

test('callers borrow spare memory, and have their reserve even when the loan has shrunk', () => {
  let spare = 50 * MIB;
  const admission = new Admission(
    accountOf(256, 256, () => spare),
    'calls',
  );
  const admits = (total: number) => [false, true].map((hasReserve) => admission.admits(total * MIB, hasReserve));
  expect(admits(56)).toEqual([true, true]);
  spare = 0;
  expect([56, 59, 60, 20, 24, 6].map(admits)).toEqual([
    [false, true],
    [false, true],
    [false, false],
    [false, true],
    [false, false],
    [true, true],
  ]);
});
