import { type Octets, octetsToBytes } from '../../base/util/bytes.ts';
import { forge } from '../../base/util/forge.cjs';

/** MD5: 16 bytes. Every fleet with a secret needs it for DIGEST-MD5, and `node:crypto` lacks it in FIPS mode. */
export const md5 = (octets: Octets): Octets => forge.md.md5.create().update(octets).digest().getBytes() as Octets;

/** MD5 as 32 lower-case hexadecimal digits. */
export const md5Hex = (octets: Octets): Octets => octetsToBytes(md5(octets)).toHex() as Octets;
