import { expect, test } from 'vitest';
import { oldGenerationLimit } from '../../../src/nodejs/heap-limit.ts';

const VERSIONS = [20, 22, 24, 26];

/** The memory, V8's default for the old generation, and the young generation that each version adds, in MiB. */
const MEASURED: [number, number, number[]][] = [
  [256, 256, [3, 3, 3, 6]],
  [512, 256, [3, 3, 3, 12]],
  [600, 300, [12, 12, 48, 24]],
  [768, 384, [12, 12, 48, 24]],
  [1500, 750, [24, 24, 96, 48]],
  [3000, 1500, [48, 48, 192, 96]],
  [8192, 2048, [48, 48, 192, 96]],
  [16_384, 4096, [48, 48, 192, 96]],
];

test.each(MEASURED)('the heap limit in %i MiB leaves out the young generation', (memory, byDefault, young) => {
  for (const [i, version] of VERSIONS.entries()) {
    const limitOf = (old: number, flags = ''): number =>
      oldGenerationLimit({ total: old + young[i], memory, flags, version });
    expect(limitOf(byDefault)).toBe(byDefault);
    expect(limitOf(memory / 4, '--max-old-space-size-percentage=25 --max-old-space-size=100')).toBe(memory / 4);
    // The application has changed NODE_OPTIONS for its children.
    for (const flags of ['', '--max-old-space-size=8192', '--max-old-space-size=201'])
      expect(limitOf(200, flags)).toBeLessThanOrEqual(200);
  }
});
