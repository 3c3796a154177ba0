import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ALWAYS, SLOW, sampleOf } from '../support/slow-first.ts';

const OTHERS = Array.from({ length: 20 }, (_, i) => `test/other/${i}.test.ts`);
const FILES = [...OTHERS, ...ALWAYS, ...SLOW];

test('the files that are listed exist', () => {
  expect([...ALWAYS, ...SLOW].filter((path) => !existsSync(new URL(`../../${path}`, import.meta.url)))).toEqual([]);
});

test.each([1, 3, 4])('%i samples share all files and the slow ones evenly, and each has the releases', (count) => {
  const samples = Array.from({ length: count }, (_, i) => sampleOf(FILES, { index: i + 1, count }));
  const rotated = samples.flat().filter((path) => !ALWAYS.includes(path));
  expect(rotated.sort()).toEqual([...OTHERS, ...SLOW].sort());
  for (const sample of samples) {
    expect(sample).toEqual(expect.arrayContaining(ALWAYS));
    expect(sample.filter((path) => SLOW.includes(path)).length).toBeLessThanOrEqual(Math.ceil(SLOW.length / count));
  }
});

test('a sample does not depend on the order in which the files were found', () => {
  const shard = { index: 2, count: 3 };
  expect(sampleOf(FILES.toReversed(), shard)).toEqual(sampleOf(FILES, shard));
});
