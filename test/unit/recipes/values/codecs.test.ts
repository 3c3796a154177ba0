import { describe, expect, it } from 'vitest';
import { bytes, type Codec, decimal, int, json, long, text } from 'zab-ensemble/recipes';

describe('a codec', () => {
  const utf8 = new TextEncoder();
  const stored = <T>(codec: Codec<T>, value: T): Uint8Array => {
    const data = codec.encode(value);
    return typeof data === 'string' ? utf8.encode(data) : data;
  };

  it('round-trips values, in the format that other clients read', () => {
    expect(json<object>().decode(stored(json<object>(), { a: [1] }))).toEqual({ a: [1] });
    expect(text.decode(stored(text, '\ufeffzażółć'))).toBe('\ufeffzażółć');
    expect([...stored(int, -2)]).toEqual([255, 255, 255, 254]);
    expect([...stored(long, 258)]).toEqual([0, 0, 0, 0, 0, 0, 1, 2]);
    expect([int.decode(stored(int, -2)), long.decode(stored(long, -(2 ** 53) + 1))]).toEqual([-2, -(2 ** 53) + 1]);
    expect(['7', '-1.0', '1.5e-07'].map((digits) => decimal.decode(utf8.encode(digits)))).toEqual([7, -1, 1.5e-7]);
    expect(stored(decimal, 7)).toEqual(utf8.encode('7'));
    expect([...bytes.decode(stored(bytes, Uint8Array.of(0, 255)))]).toEqual([0, 255]);
  });

  it("stores a long as two's complement at the edges of its words", () => {
    for (const edge of [0, 2 ** 31, 2 ** 32, 2 ** 53 - 2])
      for (const value of [edge - 1, edge, edge + 1, -1 - edge, 0 - edge, 1 - edge]) {
        const data = Buffer.alloc(8);
        data.writeBigInt64BE(BigInt(value));
        expect([[...stored(long, value)], long.decode(data)]).toEqual([[...data], value]);
      }
  });

  it('rejects what it cannot encode or decode', () => {
    const refused: (() => unknown)[] = [
      () => json().encode(undefined),
      () => text.encode(7 as never),
      () => int.encode(2 ** 31),
      () => int.encode(1.5),
    ];
    refused.push(
      () => long.encode(2 ** 53),
      () => decimal.encode(Number.NaN),
      () => decimal.encode(2 ** 53),
      () => bytes.encode('a' as never),
    );
    refused.push(
      () => text.decode(Uint8Array.of(255)),
      () => int.decode(new Uint8Array(3)),
      () => long.decode(new Uint8Array(8).fill(127)),
    );
    refused.push(
      () => decimal.decode(utf8.encode('0x10')),
      () => decimal.decode(new Uint8Array()),
    );
    for (const refuse of refused) expect(refuse).toThrow();
    const positive = json((value) => {
      if (typeof value !== 'number' || value < 0) throw new Error('it must be a positive number');
      return value;
    });
    expect(() => positive.decode(utf8.encode('-1'))).toThrow('must be a positive number');
  });
});
