import { expect, test } from 'vitest';
import { compareZxid, counterOf, epochOf, formatZxid, makeZxid, zxidEquals, zxidHex } from '../../../../src/index.ts';

const zxid = makeZxid(0x7000_0000, 10);
const earlier = makeZxid(0x7000_0000, 9);

test.each([
  ['a Long', (long) => long],
  ['a decimal string', (long) => long.toString()],
  ['a hexadecimal string', (long) => `0x${long.toString(16)}`],
  ['a bigint', (long) => BigInt(long.toString())],
  ['JSON', (long) => JSON.parse(JSON.stringify(long))],
])('the zxid functions accept %s', (_name, stored) => {
  expect(compareZxid(stored(earlier), stored(zxid))).toBeLessThan(0);
  expect(compareZxid(stored(zxid), earlier)).toBeGreaterThan(0);
  expect([zxidEquals(stored(zxid), zxid), zxidEquals(stored(zxid), stored(earlier))]).toEqual([true, false]);
  expect([epochOf(stored(zxid)), counterOf(stored(zxid))]).toEqual([0x7000_0000, 10]);
  expect([zxidHex(stored(zxid)), formatZxid(stored(zxid))]).toEqual(['700000000000000a', '0x700000000000000a']);
});

test.each([1, 'abc', null, undefined, {}])('the zxid functions reject %j', (value) => {
  for (const call of [compareZxid, zxidEquals, epochOf, counterOf, zxidHex, formatZxid])
    expect(() => call(value, zxid)).toThrow(expect.objectContaining({ code: 'BAD_ARGUMENTS' }));
});
