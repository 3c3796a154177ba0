import { describe, expect, it } from 'vitest';
import { adler32 } from '../../../../src/io/wire/adler32.ts';

function plainAdler(bytes: Uint8Array, seed: number): number {
  let a = seed & 0xffff;
  let b = seed >>> 16;
  for (const byte of bytes) {
    a = (a + byte) % 65521;
    b = (b + a) % 65521;
  }
  return b * 65536 + a;
}

describe('Adler-32', () => {
  it('matches the definition, for every length and at the limits of 32 bits', () => {
    const high = new Uint8Array(20_000).fill(255);
    const mixed = Uint8Array.from({ length: 20_000 }, (_, i) => (i * 131 + (i >> 3)) & 255);
    for (const bytes of [high, mixed]) {
      for (const length of [0, 1, 7, 8, 9, 150, 3775, 3776, 3777, 8191, 8192, 8200, 20_000]) {
        expect(adler32(bytes, 0, length)).toBe(plainAdler(bytes.subarray(0, length), 1));
        expect(adler32(bytes, 0, length, 0xfff0fff0)).toBe(plainAdler(bytes.subarray(0, length), 0xfff0fff0));
      }
    }
    expect(adler32(mixed, 3, 9000, adler32(mixed, 0, 3))).toBe(adler32(mixed, 0, 9000));
  });
});
