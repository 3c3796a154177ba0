import { hash } from 'node:crypto';

/* Ids of the scheme `digest` (docs/internals/protocol/access.md). */

export type Hash = (bytes: Uint8Array) => Uint8Array;

/** The length of the default hash, bytes. */
export const SHA1_LENGTH = 20;

/** Java's message digests, by their names without hyphens: the name in OpenSSL, and the length in bytes. */
const ALGORITHMS: Readonly<Record<string, readonly [name: string, length: number]>> = {
  MD5: ['md5', 16],
  SHA: ['sha1', 20],
  SHA1: ['sha1', 20],
  SHA224: ['sha224', 28],
  SHA256: ['sha256', 32],
  SHA384: ['sha384', 48],
  SHA512: ['sha512', 64],
  'SHA512/224': ['sha512-224', 28],
  'SHA512/256': ['sha512-256', 32],
  SHA3224: ['sha3-224', 28],
  SHA3256: ['sha3-256', 32],
  SHA3384: ['sha3-384', 48],
  SHA3512: ['sha3-512', 64],
};

export const ALGORITHM_RULE =
  'must be SHA1, SHA-224, SHA-256, SHA-384, SHA-512, SHA-512/224, SHA-512/256, SHA3-224 to SHA3-512, or MD5';

/** The algorithm that Java knows under this name; undefined for any other. */
export function algorithmOf(javaName: string): { readonly name: string; readonly length: number } | undefined {
  const found = ALGORITHMS[javaName.toUpperCase().replaceAll('-', '')];
  return found && { name: found[0], length: found[1] };
}

/**
 * The id of `user:password`: `user:` and the base64 of the hash of the entire text, by default SHA-1. Without a colon,
 * the entire text is the user.
 */
export function digestIdBy(digest: Hash | undefined, userPassword: string): string {
  const [user] = userPassword.split(':', 1);
  return `${user}:${digest ? digest(Buffer.from(userPassword)).toBase64() : hash('sha1', userPassword, 'base64')}`;
}

/** The length in bytes of the hash in a digest id; undefined if the text is not a valid digest id. */
export function hashLengthOf(id: string): number | undefined {
  const [, digits, padding] = /^[^:]+:([A-Za-z0-9+/]+)(={0,2})$/.exec(id) ?? [];
  return digits !== undefined && (digits.length + padding.length) % 4 === 0
    ? Math.floor((digits.length * 3) / 4)
    : undefined;
}
