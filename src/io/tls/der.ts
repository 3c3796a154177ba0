import type { asn1 } from 'node-forge';
import { forge } from '../../base/util/forge.cjs';

/* ASN.1 on Buffers. */

export type Asn1 = asn1.Asn1;

/** Like OpenSSL and Java, this ignores bytes after the value, such as a newline. */
export function decode(bytes: Uint8Array): Asn1 {
  const fromDer = forge.asn1.fromDer as unknown as (bytes: string, options: object) => Asn1;
  return fromDer(Buffer.from(bytes).toString('latin1'), { parseAllBytes: false, decodeBitStrings: false });
}

export const encode = (value: Asn1): Buffer => Buffer.from(forge.asn1.toDer(value).getBytes(), 'latin1');

export function partsOf({ value }: Asn1): readonly Asn1[] {
  if (typeof value === 'string') throw new Error('a structure was expected');
  return value;
}

/** The bytes of a string, which can have a tag around it, or be split into pieces. */
export const bytesIn = ({ value }: Asn1): Buffer =>
  typeof value === 'string' ? Buffer.from(value, 'latin1') : Buffer.concat(value.map(bytesIn));

export const oidOf = (value: Asn1): string => forge.asn1.derToOid(bytesIn(value).toString('latin1'));

export const numberOf = (value: Asn1): number => Number.parseInt(bytesIn(value).toString('hex'), 16);
