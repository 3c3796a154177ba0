import { createDecipheriv, createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { forge } from '../../base/util/forge.cjs';
import { type Asn1, bytesIn, decode, numberOf, oidOf, partsOf } from './der.ts';

/* The MAC and the encryption of a PKCS12 store. Undefined stands for no password, whose keys differ from an empty one's. */

export class StoreError extends Error {
  static wrongPassword(): StoreError {
    return new StoreError('the password is wrong, or the file is corrupt');
  }

  static unsupported(oid: string): StoreError {
    return new StoreError(
      `it uses an unsupported algorithm (${oid}); openssl pkcs12 -export writes a store that can be read`,
    );
  }
}

/** By the ids of the hashes and of their HMACs. */
const HASHES: Readonly<Record<string, string>> = {
  '1.2.840.113549.2.5': 'md5',
  '1.3.14.3.2.26': 'sha1',
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
  '1.2.840.113549.2.7': 'sha1',
  '1.2.840.113549.2.8': 'sha224',
  '1.2.840.113549.2.9': 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  '1.2.840.113549.2.11': 'sha512',
};

type Cipher = readonly [name: 'aes' | 'des' | 'rc2', keyBytes: number];

/** The ciphers of PBES2, and those of PKCS12's own schemes, all in CBC mode. */
const CIPHERS: Readonly<Record<string, Cipher>> = {
  '2.16.840.1.101.3.4.1.2': ['aes', 16],
  '2.16.840.1.101.3.4.1.22': ['aes', 24],
  '2.16.840.1.101.3.4.1.42': ['aes', 32],
  '1.3.14.3.2.7': ['des', 8],
  '1.2.840.113549.3.7': ['des', 24],
  '1.2.840.113549.1.12.1.3': ['des', 24],
  '1.2.840.113549.1.12.1.6': ['rc2', 5],
};

const PBES2 = '1.2.840.113549.1.5.13';
const PBKDF2 = '1.2.840.113549.1.5.12';

/** What a derivation is for (RFC 7292, B.3). */
const [FOR_KEY, FOR_IV, FOR_MAC] = [1, 2, 3];

function named<T>(table: Readonly<Record<string, T>>, algorithm: Asn1): T {
  const oid = oidOf(partsOf(algorithm)[0]);
  if (table[oid] === undefined) throw StoreError.unsupported(oid);
  return table[oid];
}

/** PKCS12's own derivation of keys (RFC 7292, B.2). */
function derived(
  hash: string,
  purpose: number,
  password: string | undefined,
  salt: Buffer,
  rounds: number,
  length: number,
): Buffer {
  const block = hash === 'sha384' || hash === 'sha512' ? 128 : 64;
  const filled = (bytes: Buffer): Buffer =>
    Buffer.alloc(block * Math.ceil(bytes.length / block), bytes.length > 0 ? bytes : 0);
  const secret = Buffer.from(password === undefined ? '' : `${password}\0`, 'utf16le').swap16();
  const input = Buffer.concat([filled(salt), filled(secret)]);
  let output = Buffer.alloc(0);
  while (output.length < length) {
    let digest = Buffer.concat([Buffer.alloc(block, purpose), input]);
    for (let round = 0; round < rounds; round++) digest = createHash(hash).update(digest).digest() as typeof digest;
    output = Buffer.concat([output, digest]);
    // Adds the digest, plus 1, to each block of the input.
    for (let at = input.length - 1, carry = 0; at >= 0; at--) {
      const sum = input[at] + digest[(at % block) % digest.length] + (at % block === block - 1 ? 1 : carry);
      input[at] = sum;
      carry = sum >> 8;
    }
  }
  return output.subarray(0, length);
}

/** Returns the password that the MAC was made with. */
export function checkMac(mac: Asn1, data: Buffer, password: string): string | undefined {
  const [info, salt, count] = partsOf(mac);
  const hash = named(HASHES, partsOf(info)[0]);
  const rounds = count === undefined ? 1 : Math.max(1, numberOf(count));
  for (const candidate of password === '' ? ['', undefined] : [password]) {
    const key = derived(hash, FOR_MAC, candidate, bytesIn(salt), rounds, createHash(hash).digest().length);
    if (
      createHmac(hash, key)
        .update(data)
        .digest()
        .equals(bytesIn(partsOf(info)[1]))
    )
      return candidate;
  }
  throw StoreError.wrongPassword();
}

/** The value that `data` encrypts. */
export function decrypted(algorithm: Asn1, data: Buffer, password: string | undefined): Asn1 {
  const [[name], key, iv] = keysOf(algorithm, password);
  try {
    const plain = decipher(name, key, iv, data);
    // One wrong password in 256 yields a valid padding. Every encrypted value is a sequence.
    if (plain[0] !== 0x30) throw StoreError.wrongPassword();
    return decode(plain);
  } catch {
    throw StoreError.wrongPassword();
  }
}

function keysOf(algorithm: Asn1, password: string | undefined): [Cipher, key: Buffer, iv: Buffer] {
  const [scheme, parameters] = partsOf(algorithm);
  if (oidOf(scheme) !== PBES2) {
    const cipher = named(CIPHERS, algorithm);
    const [salt, rounds] = partsOf(parameters);
    const derive = (purpose: number, length: number): Buffer =>
      derived('sha1', purpose, password, bytesIn(salt), Math.max(1, numberOf(rounds)), length);
    return [cipher, derive(FOR_KEY, cipher[1]), derive(FOR_IV, 8)];
  }
  const [derivation, encryption] = partsOf(parameters);
  const [kind, settings] = partsOf(derivation);
  if (oidOf(kind) !== PBKDF2) throw StoreError.unsupported(oidOf(kind));
  const [salt, rounds, ...optional] = partsOf(settings);
  const hmac = optional.find(({ constructed }) => constructed);
  const cipher = named(CIPHERS, encryption);
  const key = pbkdf2Sync(
    password ?? '',
    bytesIn(salt),
    numberOf(rounds),
    cipher[1],
    hmac ? named(HASHES, hmac) : 'sha1',
  );
  return [cipher, key, bytesIn(partsOf(encryption)[1])];
}

/** OpenSSL 3 has RC2 and single DES only in its legacy provider. */
function decipher(name: Cipher[0], key: Buffer, iv: Buffer, data: Buffer): Buffer {
  if (name === 'aes') {
    const aes = createDecipheriv(`aes-${8 * key.length}-cbc`, key, iv);
    return Buffer.concat([aes.update(data), aes.final()]);
  }
  const [keyText, ivText, text] = [key, iv, data].map((bytes) => bytes.toString('latin1'));
  const rc2 = name === 'rc2' ? forge.rc2.createDecryptionCipher(keyText, 8 * key.length) : undefined;
  const des = rc2 ? undefined : forge.cipher.createDecipher(key.length === 8 ? 'DES-CBC' : '3DES-CBC', keyText);
  rc2?.start(ivText);
  des?.start({ iv: ivText });
  const cipher = (rc2 ?? des)!;
  cipher.update(forge.util.createBuffer(text));
  if (!cipher.finish()) throw new Error('the padding is invalid');
  return Buffer.from(cipher.output.getBytes(), 'latin1');
}
