import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { subjectOf } from '../../../../src/io/auth/x509-subject.ts';

const vectors = readFileSync(new URL('../../../compatibility/vectors/x509-names.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as { id?: string; certificate: string })
  .filter(({ id }) => id !== undefined);

test.each(vectors)('$id', ({ id, certificate }) => {
  expect(subjectOf(Buffer.from(certificate, 'base64'))).toBe(id);
});

const element = (tag: number, ...parts: Uint8Array[]): Uint8Array => {
  const body = Buffer.concat(parts);
  const length = body.length < 0x80 ? [body.length] : [0x82, body.length >> 8, body.length & 0xff];
  return Buffer.concat([Uint8Array.of(tag, ...length), body]);
};
const COMMON_NAME = Uint8Array.of(0x55, 4, 3);
/** A certificate of the first version whose subject has one part. */
function certificate(type: Uint8Array, tag: number, value: Uint8Array): Uint8Array {
  const subject = element(0x30, element(0x31, element(0x30, element(6, type), element(tag, value))));
  const rest = [2, 0x30, 0x30, 0x30].map((other) => element(other, Uint8Array.of(5, 0)));
  return element(0x30, element(0x30, ...rest, subject));
}

/* What Java 17's X500Principal.getName() makes of the same bytes. */
describe('formatted as in Java', () => {
  test.each<[number, string, string]>([
    [20, 'e978', 'CN=\ufffdx'],
    [18, '3132', 'CN=#12023132'],
    [30, '006100e9', 'CN=\\00a\\00\ufffd'],
    [28, '00000061', 'CN=#1c0400000061'],
    [12, '', 'CN='],
    [12, '202020', 'CN=\\ \\ \\ '],
    [12, '612362', 'CN=a\\#b'],
    [12, '610a620963', 'CN=a\nb\tc'],
    [12, '20612020', 'CN=\\ a\\ \\ '],
    [12, '615c20', 'CN=a\\\\\\ '],
    [12, '0d610d', 'CN=\\\ra\\\r'],
  ])('a value with the tag %i and the bytes %s', (tag, hex, text) => {
    expect(subjectOf(certificate(COMMON_NAME, tag, Buffer.from(hex, 'hex')))).toBe(text);
  });

  test.each([
    ['55042d', '2.5.4.45'],
    ['28', '1.0'],
    ['883703', '2.999.3'],
    ['7801', '2.40.1'],
  ])('a type with the bytes %s', (hex, number) => {
    expect(subjectOf(certificate(Buffer.from(hex, 'hex'), 12, Buffer.from('z')))).toBe(`${number}=#0c017a`);
  });
});

test('a certificate truncated at any byte is rejected', () => {
  const whole = Buffer.from(vectors[0].certificate, 'base64');
  for (let end = 0; end < whole.length; end++) expect(() => subjectOf(whole.subarray(0, end))).toThrow(RangeError);
});
