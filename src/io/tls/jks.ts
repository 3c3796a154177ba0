import { hash } from 'node:crypto';
import { derAt } from '../../base/util/der.ts';

/** What a Java key store holds. Everything in DER. */
export interface JavaKeyStore {
  /** Private keys in PKCS#8, each with its certificate followed by those of its CAs. */
  readonly keys: readonly { readonly key: Uint8Array; readonly chain: readonly Uint8Array[] }[];
  /** The entries of the kind "trusted certificate". */
  readonly trusted: readonly Uint8Array[];
}

const MAGIC = 0xfeedfeed;
const SHA1_BYTES = 20;

export const isJavaKeyStore = (bytes: Buffer): boolean => bytes.length >= 4 && bytes.readUInt32BE() === MAGIC;

/**
 * Reads a key store in Java's JKS format. Throws if it is corrupt, or if the password does not match the store and its
 * keys.
 */
export function readJavaKeyStore(bytes: Buffer, password: string): JavaKeyStore {
  // Java hashes the password as big-endian UTF-16.
  const secret = Buffer.from(password, 'utf16le').swap16();
  const end = bytes.length - SHA1_BYTES;
  const digest = sha1(secret, Buffer.from('Mighty Aphrodite'), bytes.subarray(0, Math.max(end, 0)));
  if (!digest.equals(bytes.subarray(Math.max(end, 0))))
    throw new Error('the password is wrong, or the file is corrupt');
  const input = new JksReader(bytes.subarray(0, end));
  input.uint32();
  const version = input.uint32();
  const keys: { key: Uint8Array; chain: Uint8Array[] }[] = [];
  const trusted: Uint8Array[] = [];
  for (let left = input.uint32(); left > 0; left--) {
    const isKey = input.uint32() === 1;
    // The alias and the creation time of the entry.
    input.take(input.uint16());
    input.take(8);
    if (isKey)
      keys.push({
        key: unprotect(input.take(input.uint32()), secret),
        chain: input.list(() => certificate(input, version)),
      });
    else trusted.push(certificate(input, version));
  }
  return { keys, trusted };
}

/** Since version 2, a certificate is preceded by its type, which is always X.509. */
function certificate(input: JksReader, version: number): Uint8Array {
  if (version > 1) input.take(input.uint16());
  return input.take(input.uint32());
}

/**
 * Removes Java's proprietary key protection: a salt, the key XORed with a hash chain seeded by the salt, and a hash of
 * the key.
 */
function unprotect(info: Buffer, secret: Buffer): Uint8Array {
  const bytes = Buffer.from(derAt(info, 0, 1).content);
  const key = bytes.subarray(SHA1_BYTES, -SHA1_BYTES);
  let mask: Buffer = bytes.subarray(0, SHA1_BYTES);
  for (let at = 0; at < key.length; at++) {
    if (at % SHA1_BYTES === 0) mask = sha1(secret, mask);
    key[at] ^= mask[at % SHA1_BYTES];
  }
  if (!sha1(secret, key).equals(bytes.subarray(-SHA1_BYTES)))
    throw new Error('the key password differs from the store password');
  return key;
}

const sha1 = (...parts: readonly Buffer[]): Buffer => hash('sha1', Buffer.concat(parts), 'buffer');

/** Reads numbers and bytes one after another. */
class JksReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  take(length: number): Buffer {
    const start = this.#at;
    this.#at += length;
    return this.#bytes.subarray(start, this.#at);
  }

  uint16(): number {
    return this.take(2).readUInt16BE();
  }

  uint32(): number {
    return this.take(4).readUInt32BE();
  }

  list<T>(item: () => T): T[] {
    return Array.from({ length: this.uint32() }, item);
  }
}
