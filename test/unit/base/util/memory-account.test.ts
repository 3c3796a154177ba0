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
  const page = readFileSync(new URL('../../../../docs/internals/resources.md', import.meta.url), 'utf8');
  expect([...page.matchAll(/^\| [^|]+ \| (\d+) \|/gm)].map(([, share]) => Number(share))).toEqual(
    Object.values(SHARES),
  );
});

test('half of the free memory is lent, apart from the room for a second tree', () => {
  const account = accountOf(256, 256, () => 40 * MIB);
  const loanWith = (tree: number) => Object.assign(account, { treeBytes: () => tree * MIB }).limit('calls') / MIB - 6;
  expect([0, 30, 50].map(loanWith)).toEqual([20, 5, 0]);
});

test("beside a small tree, the application's own calls can borrow however full the memory is", () => {
  const account = accountOf(256, 256, () => -MIB);
  expect(['calls', 'recipes', 'clientReplies'].map((kind) => account.limit(kind) / MIB)).toEqual([10, 10, 2]);
});

test('callers borrow spare memory, and have their reserve even when the loan has shrunk', () => {
  let spare = 100 * MIB;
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
