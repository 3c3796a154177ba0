import { asBytes, readUtf8 } from '../../base/util/bytes.ts';
import { type DerValue, derAt, readDer } from '../../base/util/der.ts';

/** The attribute types that have a keyword, by OID. All others are written as their OID. */
const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
]);
/** The tags of UTF8String, PrintableString, T61String, IA5String, GeneralString and BMPString. */
const TEXT_TAGS: ReadonlySet<number> = new Set([12, 19, 20, 22, 27, 30]);

/**
 * The subject of a DER certificate as ZooKeeper formats it: Java's RFC 2253 form, with the last part first
 * (docs/internals/protocol/access.md#x509). Throws a RangeError if the certificate is truncated.
 */
export function subjectOf(certificate: Uint8Array): string {
  const fields = readDer(derAt(asBytes(certificate), 0, 0).content);
  // The version may be missing. Between it and the subject are four more fields.
  const subject = fields[fields[0]?.tag === 0xa0 ? 5 : 4];
  if (subject === undefined) throw new RangeError('the certificate has no subject');
  return readDer(subject.content)
    .map((part) => readDer(part.content).map(textOf).join('+'))
    .reverse()
    .join(',');
}

function textOf({ content }: DerValue): string {
  const [type, value] = [derAt(content, 0), derAt(content, 1)];
  const number = numberOf(type.content);
  const keyword = KEYWORDS.get(number);
  if (keyword === undefined || !TEXT_TAGS.has(value.tag)) return `${keyword ?? number}=#${value.bytes.toHex()}`;
  return `${keyword}=${escaped(readUtf8(value.content, 0, value.content.length))}`;
}

/** A backslash goes before special characters, and before spaces at the beginning and the end. */
const escaped = (text: string): string =>
  text
    .replaceAll(/[,=+<>#;"\\]|^[ \r]+|(?<![ \r])[ \r]+$/g, (special) => special.replaceAll(/./gs, '\\$&'))
    .replaceAll('\0', '\\00');

/** An object identifier such as `2.5.4.3`. Its parts may have any length. */
function numberOf(bytes: Uint8Array): string {
  const parts: bigint[] = [];
  let part = 0n;
  for (const byte of bytes) {
    part = (part << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    parts.push(part);
    part = 0n;
  }
  const [joined, ...rest] = parts;
  const first = joined < 80n ? joined / 40n : 2n;
  return [first, joined - 40n * first, ...rest].join('.');
}
