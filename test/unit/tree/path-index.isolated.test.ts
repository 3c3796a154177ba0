import { afterEach, expect, it, vi } from 'vitest';
import * as hashes from '../../../src/base/util/text-hash.ts';
import { PathIndex } from '../../../src/tree/store/path-index.ts';

vi.mock('../../../src/base/util/text-hash.ts', { spy: true });

/** An index beside a `Map`, which serves as the reference. */
function pair(mapped: number) {
  const paths = [''];
  const index = new PathIndex((slot, path) => paths[slot] === path, mapped);
  const known = new Map<string, number>();
  return {
    index,
    known,
    add(path: string): void {
      paths.push(path);
      known.set(path, paths.length - 1);
      if (!index.add(path, paths.length - 1) || index.add(path, 1)) throw new Error(`added not once: ${path}`);
    },
    remove(path: string): void {
      index.remove(path, known.get(path)!);
      known.delete(path);
    },
  };
}

afterEach(() => vi.mocked(hashes.textHash).mockRestore());

it.each([
  ['numbers at the end', (i: number) => `/app/node-${i}`],
  ['differences in the middle', (i: number) => `/services/${(i * 2654435761).toString(16)}/config`],
  ['one letter repeated, with increasing length', (i: number) => `/${'a'.repeat(i % 5000)}${i}`],
  ['letters of every alphabet', (i: number) => `/${String.fromCharCode(0x20 + (i % 60_000))}/${i}`],
])('finds every path that was added and none that was removed: %s', (_what, pathOf) => {
  const { index, known, add, remove } = pair(5000);
  for (let i = 0; i < 20_000; i++) {
    add(pathOf(i));
    // Some are removed again, near and far.
    if (i % 3 === 0) remove(pathOf(i));
    if (i % 1000 === 999) for (let k = i - 999; k < i - 500; k++) if (k % 3 === 1) remove(pathOf(k));
  }
  expect(index.size).toBe(known.size);
  for (let i = 0; i < 20_000; i++)
    if (index.find(pathOf(i)) !== (known.get(pathOf(i)) ?? 0)) throw new Error(`wrong at ${i}`);
  for (const path of [...known.keys()]) remove(path);
  expect(index.size).toBe(0);
  expect(index.find(pathOf(1))).toBe(0);
});

it('paths with equal hashes stay distinct, and do not split a page forever', () => {
  vi.spyOn(hashes, 'textHash').mockImplementation((text) => (text.startsWith('/same') ? 0x12345678 : text.length));
  const { index, known, add, remove } = pair(0);
  for (let i = 0; i < 3000; i++) add(`/same-${i}`);
  for (let i = 0; i < 3000; i += 2) remove(`/same-${i}`);
  for (const [path, slot] of known) expect(index.find(path)).toBe(slot);
  expect([index.size, index.find('/same-0'), index.find('/other')]).toEqual([1500, 0, 0]);
});

it('never looks at the path of a znode that is just being added', () => {
  vi.spyOn(hashes, 'textHash').mockReturnValue(7);
  const paths = [''];
  const index = new PathIndex((slot, path) => {
    if (slot >= paths.length) throw new Error(`slot ${slot} has no path yet`);
    return paths[slot] === path;
  }, 5);
  for (let i = 1; i <= 20; i++) {
    expect(index.add(`/${i}`, i)).toBe(true);
    paths.push(`/${i}`);
  }
  for (let i = 1; i <= 20; i++) expect(index.find(`/${i}`)).toBe(i);
});
