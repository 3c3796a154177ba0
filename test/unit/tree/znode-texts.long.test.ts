import { describe, expect, it } from 'vitest';
import { MAX_BLOCK, Slabs } from '../../../src/tree/store/slabs.ts';
import { ZnodeTexts } from '../../../src/tree/store/znode-texts.ts';
import { mulberry } from './monkey.ts';
import type { text } from './support.ts';

describe('ZnodeTexts', () => {
  it.each([
    ['strings', 1000],
    ['records', 0],
    ['both', 100],
  ])('keeps what it was given, as %s', (_form, strings) => {
    const random = mulberry(strings);
    const texts = new ZnodeTexts(strings);
    const known = new Map<number, [ref: number, path: string, data: string | null]>();
    const sizes = [0, 1, 7, 30, 100, 300, 5000, MAX_BLOCK, 20_000];
    const data = (): string | null => (random(5) === 0 ? null : 'é'.repeat(sizes[random(sizes.length)]));
    const path = (i: number): string => `/${i}${['', 'a'.repeat(random(300)), 'ÿ', '\u0100', '/深'][random(5)]}`;
    const octets = (value: string | null) => value as ReturnType<typeof text> | null;
    const free: number[] = [];
    let end = 1;
    for (let i = 0; i < 5000; i++) {
      const slots = [...known.keys()];
      const what = known.size < 300 ? 0 : random(4);
      if (what < 2) {
        const slot = free.pop() ?? end++;
        const [itsPath, itsData] = [path(i), data()];
        known.set(slot, [texts.add(slot, itsPath, octets(itsData)), itsPath, itsData]);
        continue;
      }
      const slot = slots[random(slots.length)];
      const [ref, itsPath] = known.get(slot)!;
      if (what === 2) {
        texts.remove(ref);
        known.delete(slot);
        free.push(slot);
      } else {
        const changed = data();
        known.set(slot, [texts.setData(slot, ref, octets(changed)), itsPath, changed]);
      }
    }
    for (const [ref, itsPath, itsData] of known.values()) {
      expect([texts.path(ref), texts.data(ref), texts.dataLength(ref)]).toEqual([
        itsPath,
        itsData,
        itsData?.length ?? 0,
      ]);
      expect([
        texts.isPath(ref, itsPath),
        texts.isPath(ref, `${itsPath}x`),
        texts.isPath(ref, `x${itsPath.slice(1)}`),
      ]).toEqual([true, false, false]);
    }
  });
});

describe('Slabs', () => {
  it('reuse freed memory for blocks of any size', () => {
    const slabs = new Slabs();
    const memory = new Set<unknown>();
    const fill = (size: number): number[] =>
      Array.from({ length: 2 ** 20 / size }, () => {
        const block = slabs.alloc(size);
        memory.add(slabs.words(block));
        return block;
      });
    for (const size of [64, 100, 1000, 4000, 64]) for (const block of fill(size)) slabs.free(block);
    // A slab has 256 KiB. The last one of each size is kept.
    expect(memory.size).toBeLessThan(4 + 2 + 4);
  });

  it('do not overlap blocks', () => {
    const slabs = new Slabs();
    const random = mulberry(5);
    const taken = new Map<number, number>();
    for (let i = 0; i < 20_000; i++) {
      const size = 4 + random(MAX_BLOCK - 3);
      const block = slabs.alloc(size);
      taken.set(block, size);
      slabs.bytes(block).fill(i, slabs.at(block), slabs.at(block) + size);
      const [first] = taken.keys();
      if (taken.size < 500) continue;
      const bytes = slabs.bytes(first).subarray(slabs.at(first), slabs.at(first) + taken.get(first)!);
      if (!bytes.every((byte) => byte === bytes[0])) throw new Error(`overwritten in step ${i}`);
      slabs.free(first);
      taken.delete(first);
    }
  });
});
