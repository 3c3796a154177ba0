import { expect, test } from 'vitest';
import { oldGenerationLimit } from '../../../src/nodejs/heap-limit.ts';

/** The memory, and the defaults of Node.js 26 for the old and the young generation, in MiB. */
const MEASURED = [
  [256, 256, 6],
  [512, 256, 12],
  [600, 300, 24],
  [768, 384, 24],
  [1500, 750, 48],
  [3000, 1500, 96],
  [8192, 2048, 96],
  [16_384, 4096, 96],
];

test.each(MEASURED)('the heap limit in %i MiB leaves out the young generation', (memory, byDefault, young) => {
  const limitOf = (old: number, flags = ''): number => oldGenerationLimit({ total: old + young, memory, flags });
  expect(limitOf(byDefault)).toBe(byDefault);
  expect(limitOf(memory / 4, '--max-old-space-size-percentage=25 --max-old-space-size=100')).toBe(memory / 4);
  // The application has changed NODE_OPTIONS for its children.
  for (const flags of ['', '--max-old-space-size=8192', '--max-old-space-size=201'])
    expect(limitOf(200, flags)).toBeLessThanOrEqual(200);
});
