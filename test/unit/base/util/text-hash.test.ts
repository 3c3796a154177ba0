import { expect, test } from 'vitest';
import { asciiHash, textHash } from '../../../../src/base/util/text-hash.ts';

test.each([
  ['/šbx', '/acx'],
  ['/xšb', '/xac'],
  ['/abš', '/aba'],
  ['/appšbcd/tail', '/appaccd/tail'],
])('a wide character does not cancel out against its neighbour: %s and %s', (wide, narrow) => {
  expect(textHash(wide)).not.toBe(textHash(narrow));
});

test('an ASCII text has the hash of its bytes', () => {
  const text = '/services/~mail\x7f/1';
  for (let length = 0; length <= text.length; length++)
    expect(asciiHash(Buffer.from(`..${text}`), 2, length)).toBe(textHash(text.slice(0, length)));
});
