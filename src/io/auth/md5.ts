import { md5 as md5Of } from '@noble/hashes/legacy.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import { type Octets, octetsFromBytes, octetsToBytes } from '../../base/util/bytes.ts';

/** MD5: 16 bytes. Only for SASL's DIGEST-MD5, which fixed the algorithm; not for anything new. */
export const md5 = (octets: Octets): Octets => octetsFromBytes(md5Of(octetsToBytes(octets)));

/** MD5 as 32 lower-case hexadecimal digits. */
export const md5Hex = (octets: Octets): Octets => bytesToHex(md5Of(octetsToBytes(octets))) as Octets;
