import { createECDH, createPrivateKey, hash, pbkdf2Sync, randomBytes, sign } from 'node:crypto';
import { writeDer } from '../../base/util/der.ts';

/* The key pair of a secret. Every constant here is part of the format (docs/internals/protocol/encryption.md). */

/** A peer can test guesses against a public key, so each is made slow. FIPS mode has no scrypt. */
const ITERATIONS = 100_000;
/** The order of the curve P-256, which the TLS of every runtime supports by default. */
const ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;
/** 64 bits more than the order has, so that the reduction has no measurable bias. */
const SEED_BYTES = 40;
const MAX_CACHED = 16;

/** Ends the server name of every connection that uses a secret. */
export const NAME_SUFFIX = '.zab-secret.invalid';

const hex = (text: string): Buffer => Buffer.from(text, 'hex');
const sequence = (...parts: readonly Uint8Array[]): Uint8Array => writeDer(0x30, ...parts);
const bits = (bytes: Uint8Array): Uint8Array => writeDer(0x03, hex('00'), bytes);

const CURVE = hex('06082a8648ce3d030107');
const EC_PUBLIC_KEY = hex('06072a8648ce3d0201');
const ECDSA_WITH_SHA256 = sequence(hex('06082a8648ce3d040302'));
const COMMON_NAME = hex('0603550403');
const VERSION_3 = hex('a003020102');
const ONE = hex('020101');
/** No clock can be wrong enough to matter. */
const VALIDITY = sequence(writeDer(0x17, Buffer.from('700101000000Z')), writeDer(0x18, Buffer.from('99991231235959Z')));

/** A private key and its self-signed certificate, in PEM. */
export interface SecretKey {
  readonly key: string;
  readonly cert: string;
  readonly fingerprint: string;
  /** The server name with which a client asks for this key. */
  readonly name: string;
  /** The signed part of the certificate. Unlike the signature, it is the same for all holders of the secret. */
  readonly signed: Uint8Array;
}

const cache = new Map<string, SecretKey>();

/** The key of a secret. The first call for a secret blocks for tens of milliseconds. */
export function keyOf(scope: string, secret: string): SecretKey {
  const [salt, password] = [`zab-ensemble ${scope}`, secret.trim()];
  const id = JSON.stringify([salt, password]);
  const key = cache.get(id) ?? keyFrom(stretch(password, salt));
  if (!cache.has(id) && cache.size >= MAX_CACHED) cache.clear();
  cache.set(id, key);
  return key;
}

/** A key that nobody else has. */
export const randomKey = (): SecretKey => keyFrom(randomBytes(SEED_BYTES));

/** The hash comes first because FIPS mode refuses short passwords. */
const stretch = (password: string, salt: string): Buffer =>
  pbkdf2Sync(hash('sha256', password, 'buffer'), salt, ITERATIONS, SEED_BYTES, 'sha512');

function keyFrom(seed: Buffer): SecretKey {
  const scalar = hex(((BigInt(`0x${seed.toString('hex')}`) % (ORDER - 1n)) + 1n).toString(16).padStart(64, '0'));
  const ecdh = createECDH('prime256v1');
  ecdh.setPrivateKey(scalar);
  const point = ecdh.getPublicKey();
  const fingerprint = hash('sha256', point).slice(0, 16);
  const name = `${fingerprint}${NAME_SUFFIX}`;
  const subject = sequence(writeDer(0x31, sequence(COMMON_NAME, writeDer(0x0c, Buffer.from(name)))));
  const algorithm = sequence(EC_PUBLIC_KEY, CURVE);
  const publicKey = sequence(algorithm, bits(point));
  const signed = sequence(VERSION_3, ONE, ECDSA_WITH_SHA256, subject, VALIDITY, subject, publicKey);
  const privateKey = sequence(ONE, writeDer(0x04, scalar), writeDer(0xa1, bits(point)));
  const key = pem('PRIVATE KEY', sequence(hex('020100'), algorithm, writeDer(0x04, privateKey)));
  const signature = sign('sha256', signed, createPrivateKey(key));
  const cert = pem('CERTIFICATE', sequence(signed, ECDSA_WITH_SHA256, bits(signature)));
  return { key, cert, fingerprint, name, signed };
}

function pem(label: string, der: Uint8Array): string {
  const lines = Buffer.from(der)
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN ${label}-----\n${lines}-----END ${label}-----\n`;
}
