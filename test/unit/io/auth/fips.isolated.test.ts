import { hash, setFips } from 'node:crypto';
import { expect, test } from 'vitest';
import { octetsFromText } from '../../../../src/base/util/bytes.ts';
import { md5Hex } from '../../../../src/io/auth/md5.ts';

test('MD5, with which the instances of a fleet authenticate, works in FIPS mode', () => {
  const expected = hash('md5', 'secret');
  setFips(true);
  try {
    expect(() => hash('md5', 'secret')).toThrow();
    expect(md5Hex(octetsFromText('secret'))).toBe(expected);
  } finally {
    setFips(false);
  }
});
