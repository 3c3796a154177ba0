import { expect, test } from 'vitest';
import { isDistinguishedName, isSaslName } from '../../../src/tree/acl-schemes.ts';

/* What Java 17's X500Principal takes and refuses. */

test.each([
  '',
  'CN=alice',
  'cn=alice, OU=ops',
  '  CN = a ',
  'CN=',
  'CN=a;OU=b+UID=c',
  'CN=a=b',
  'CN=\\#1',
  'CN=a\\,b\\41',
  'CN="a,b"',
  'CN=a\nb',
  'CN=Jörg',
  'EMAILADDRESS=a@b',
  '1.2.3=x',
  'OID.1.2.3=#0c0161',
  'S=x,T=x,DNQ=x,IP=x,SERIALNUMBER=1',
])('the name %j is valid', (name) => expect(isDistinguishedName(name)).toBe(true));

test.each([
  ' ',
  'alice',
  'CN',
  '=x',
  'CN=a,',
  ',CN=a',
  'CN=a,b',
  'CN=a,,OU=b',
  'CN=#1',
  'CN=#zz',
  'CN="a',
  'CN=a"b',
  'CN=a<b',
  'CN=a\\',
  'CN=a\\zb',
  'foo=bar',
  'E=a',
  'SN=x',
  'TITLE=x',
  '1=x',
  '3.1=x',
])('the name %j is refused', (name) => expect(isDistinguishedName(name)).toBe(false));

/* An expression that tries in vain to split a text in several ways would take years here. */
test.each([
  ['CN=', ' ', '<'],
  ['CN=', 'a', '<'],
  ['', 'CN=a,', '<'],
  ['', ' CN = a ,', '<'],
  ['CN="', 'a ', ''],
  ['CN=', '\\41', '<'],
  ['', ' ', ''],
])('a name of %j, a million letters of %j and %j is validated', (begin, part, end) => {
  expect(isDistinguishedName(begin + part.repeat(1_000_000 / part.length) + end)).toBe(false);
});

test('a name of scheme sasl may have a host and a realm', () => {
  for (const name of ['alice', 'a b', 'a/b/c', 'a@B', 'a/b@C', '@', '']) expect(isSaslName(name), name).toBe(true);
  for (const name of ['a/b@C@D', 'a@B/c', 'a/b/c@D']) expect(isSaslName(name), name).toBe(false);
});
