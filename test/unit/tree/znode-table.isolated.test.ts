import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { ZnodeTable } from '../../../src/tree/store/znode-table.ts';

setFlagsFromString('--expose-gc');
const gc: () => void = runInNewContext('gc');

function liveHeap(): number {
  gc();
  return process.memoryUsage().heapUsed;
}

it('keeps only the last of the lists of children that one job has asked for', () => {
  const table = new ZnodeTable();
  const root = table.insert('', 0, null);
  for (let i = 0; i < 10_000; i++) table.insert(`/device-${i}`, root, null);
  const before = liveHeap();
  for (let i = 0; i < 100; i++) {
    table.insert(`/new-${i}`, root, null);
    expect(table.childNames(root).at(-1)).toBe(`new-${i}`);
  }
  // One list takes 400 kB.
  expect(liveHeap() - before).toBeLessThan(4_000_000);
});

it.each([0, 1, 100])('a table of %i znodes allocates memory in proportion to them', (count) => {
  const before = process.memoryUsage().arrayBuffers;
  const tables = Array.from({ length: 100 }, () => new ZnodeTable());
  for (const table of tables) for (let i = 0; i < count; i++) table.change(table.insert(`/${i}`, 0, null));
  expect((process.memoryUsage().arrayBuffers - before) / tables.length).toBeLessThan(8000 + 500 * count);
});
