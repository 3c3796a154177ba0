import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { expect, test } from 'vitest';
import { certificateBlocks } from '../../../../src/base/util/pem.ts';
import { readKeyStore, readTrustStore } from '../../../../src/io/tls/key-store.ts';
import { runChildSync } from '../../../support/children.ts';
import { has } from '../../../support/prerequisites.ts';

/* The stores are made by test/compatibility/vectors/stores/make.sh. */

const read = (name: string): Buffer =>
  readFileSync(new URL(`../../../compatibility/vectors/stores/${name}`, import.meta.url));
const authority = new X509Certificate(read('ca.pem')).toString();

test.each(['server.pem', 'server-encrypted.pem', 'server.p12', 'server-legacy.p12', 'server.jks'])(
  'the key store %s',
  (name) => {
    const options = readKeyStore(read(name), 'secret');
    expect(() => createSecureContext(options as SecureContextOptions)).not.toThrow();
    expect(certificateBlocks(options.cert!)).toEqual(certificateBlocks(read('server.pem')));
  },
);

test.each(['server-encrypted.pem', 'server.p12', 'server.jks'])('the key store %s with a wrong password', (name) => {
  for (const password of ['Secret', ''])
    expect(() => readKeyStore(read(name), password)).toThrow(/^the password is wrong/);
});

test.each(['ca.pem', 'trust.p12', 'trust-legacy.p12', 'mixed.p12', 'trust.jks'])('the trust store %s', (name) => {
  expect(readTrustStore(read(name), 'secret')).toEqual([authority]);
});

test.each(['trust.p12', 'mixed.p12', 'trust.jks'])('the trust store %s with a wrong password', (name) => {
  expect(() => readTrustStore(read(name), 'Secret')).toThrow(/^the password is wrong/);
});

test('a PEM file may hold several trusted certificates', () => {
  expect(readTrustStore(read('server.pem'), '')).toHaveLength(2);
});

test.each([
  // Java trusts only certificates with its own mark.
  ['trust-unmarked.p12', /^it has no trusted certificate; keytool -importcert/],
  ['server.p12', /^it has no trusted certificate/],
  ['server.jks', /^it has no trusted certificate/],
])('%s is not a trust store', (name, reason) => {
  expect(() => readTrustStore(read(name), 'secret')).toThrow(reason);
});

test.each(['ca.pem', 'trust.jks', 'trust.p12'])('%s is not a key store', (name) => {
  expect(() => readKeyStore(read(name), 'secret')).toThrow(/no private key|cannot be read/);
});

test.each(['server.p12', 'server.jks', 'trust.p12', 'trust.jks'])('%s that is truncated or empty', (name) => {
  const bytes = read(name);
  for (const length of [0, 3, 4, 20, bytes.length >> 1, bytes.length - 30]) {
    const cut = bytes.subarray(0, length);
    expect(() => readKeyStore(cut, 'secret')).toThrow(Error);
    expect(() => readTrustStore(cut, 'secret')).toThrow(Error);
  }
});

const server = read('server.pem').toString();
const chain = certificateBlocks(server);

/** The server's key and chain in a store that `openssl pkcs12` exports with these options. */
function exported(password: string, options: string): Buffer {
  const pem = join(import.meta.dirname, '../../../compatibility/vectors/stores/server.pem');
  const args = ['pkcs12', '-export', '-in', pem, '-passout', `pass:${password}`, ...options.split(' ')];
  return Buffer.from(runChildSync('openssl', args, { encoding: 'hex' }).stdout, 'hex');
}

test.runIf(has('openssl')).each([
  ['RC2 and 3DES', 'secret', '-legacy'],
  ['3DES alone', 'secret', '-legacy -descert'],
  ['AES-128 and SHA-384', 'secret', '-keypbe aes-128-cbc -certpbe aes-128-cbc -macalg sha384'],
  ['no encryption and no MAC', '', '-keypbe NONE -certpbe NONE -nomac'],
  ['an empty password', '', '-legacy'],
  ['a password outside ASCII', 'pässwört€', '-legacy -keypbe aes-256-cbc'],
])('a PKCS12 key store with %s', (_, password, options) => {
  const { key, cert } = readKeyStore(exported(password, options), password);
  expect(createPrivateKey(key as string).equals(createPrivateKey(server))).toBe(true);
  expect(certificateBlocks(cert!)).toEqual(chain);
});

test('a key store gives only the chain of its key, byte for byte', () => {
  const certificates = certificateBlocks(readKeyStore(read('mixed.p12'), 'secret').cert!).map(
    (block) => new X509Certificate(block),
  );
  expect(certificates.map((own) => [own.subject, own.verify(own.publicKey)])).toEqual([['CN=rsa', true]]);
});

test('a PKCS12 store may be followed by a newline', () => {
  expect(readTrustStore(Buffer.concat([read('trust.p12'), Buffer.from('\n')]), 'secret')).toEqual([authority]);
});

test.runIf(has('openssl')).each([
  ['-nocerts', /^it has no certificate for its private key/],
  ['-legacy -certpbe PBE-SHA1-RC4-128', /^it uses an unsupported algorithm .*openssl pkcs12 -export/],
])('a PKCS12 key store made with %s is refused with the reason', (options, reason) => {
  expect(() => readKeyStore(exported('secret', options), 'secret')).toThrow(reason);
});

test.each<[string, (text: string) => Buffer]>([
  ['a byte-order mark before each block', (text) => Buffer.from(text.replaceAll('-----BEGIN', '\ufeff$&'))],
  ['CRLF', (text) => Buffer.from(text.replaceAll('\n', '\r\n'))],
  ['CR', (text) => Buffer.from(text.replaceAll('\n', '\r'))],
  ['indentation and blank lines', (text) => Buffer.from(text.replaceAll('\n', ' \n\n  '))],
  ['no newlines', (text) => Buffer.from(text.replaceAll('\n', ''))],
])('PEM with %s', (_, save) => {
  expect(readTrustStore(save(server), '')).toEqual(chain);
  const encrypted = createPrivateKey(server).export({
    type: 'sec1',
    format: 'pem',
    cipher: 'aes-128-cbc',
    passphrase: 'secret',
  });
  // The headers of an encrypted key need lines of their own.
  const text = save('\n').length === 0 ? server : encrypted + chain.join('');
  expect(certificateBlocks(readKeyStore(save(text), 'secret').cert!)).toEqual(chain);
});

test('a PEM key store that ends in the middle of its chain is refused', () => {
  expect(() => readKeyStore(read('server.pem').subarray(0, -100), '')).toThrow(/^it cannot be read/);
});
