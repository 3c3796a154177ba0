import { expect, it } from 'vitest';
import { ByteBlocks } from '../../../../src/io/wire/byte-blocks.ts';

it('makes copies that outlast their sources, across blocks and from alternating views', () => {
  const memory = Buffer.from(Array.from({ length: 100_000 }, (_, i) => i % 251));
  const sources = [memory.subarray(7), new Uint8Array(memory.buffer, 1000), Buffer.from(memory).reverse()];
  const blocks = new ByteBlocks();
  const made = Array.from({ length: 120 }, (_, i) => {
    const source = sources[(i >> 1) % 3];
    const end = i + [0, 1, 150, 16_384, 70_000][i % 5];
    return { copy: blocks.copy(source, i, end), wanted: Buffer.from(source.subarray(i, end)) };
  });
  for (const source of sources) source.fill(0);
  expect(made.filter(({ copy, wanted }) => !Buffer.isBuffer(copy) || !wanted.equals(copy)).length).toBe(0);
});
