import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { certificateBlocks, normalizePem } from '../../base/util/pem.ts';
import type { TlsOptions } from '../../seams/tls.ts';
import { isJavaKeyStore, readJavaKeyStore } from './jks.ts';
import { readPkcs12Key, readPkcs12Trusted } from './pkcs12.ts';

/*
 * Key stores and trust stores in the formats that ZooKeeper supports: PEM, PKCS12 and JKS. The format is detected from
 * the content, so a file can have any name.
 */

/** A private key with its certificate chain. */
type KeyMaterial = Pick<TlsOptions, 'key' | 'cert' | 'passphrase'>;

/**
 * Returns the private key and certificates of a store as TLS options. Throws if there is no key, or if the password is
 * wrong.
 */
export function readKeyStore(bytes: Buffer, password: string): KeyMaterial {
  const options = keyOptions(bytes, password);
  try {
    createSecureContext(options as SecureContextOptions);
  } catch (error) {
    throw new Error(reasonOf(error as Error), { cause: error });
  }
  return options;
}

function keyOptions(bytes: Buffer, password: string): KeyMaterial {
  if (isPem(bytes)) {
    const text = normalizePem(bytes);
    if (!text.includes('PRIVATE KEY-----'))
      throw new Error('it has no private key; a PEM file needs the key and its certificates');
    if (certificateBlocks(text).length === 0)
      throw new Error('it has no certificate; a PEM file needs the key and its certificates');
    return { key: text, cert: text, passphrase: password };
  }
  if (!isJavaKeyStore(bytes)) return readPkcs12Key(bytes, password);
  const [entry] = readJavaKeyStore(bytes, password).keys;
  if (entry === undefined) throw new Error('it has no private key');
  const key = createPrivateKey({ key: Buffer.from(entry.key), format: 'der', type: 'pkcs8' });
  return { key: key.export({ type: 'pkcs8', format: 'pem' }) as string, cert: entry.chain.map(pemOf).join('') };
}

/** Returns the trusted certificates of a store in PEM. Throws if there are none, or if the password is wrong. */
export function readTrustStore(bytes: Buffer, password: string): string[] {
  const trusted = trustedIn(bytes, password);
  if (trusted.length === 0) throw new Error('it has no trusted certificate; keytool -importcert adds one');
  return trusted;
}

function trustedIn(bytes: Buffer, password: string): string[] {
  if (isPem(bytes)) return certificateBlocks(bytes).map(checked);
  return isJavaKeyStore(bytes)
    ? readJavaKeyStore(bytes, password).trusted.map(pemOf)
    : readPkcs12Trusted(bytes, password);
}

const isPem = (bytes: Buffer): boolean => normalizePem(bytes).includes('-----BEGIN ');

const pemOf = (certificate: Uint8Array): string => new X509Certificate(certificate).toString();

/** Throws if the certificate is corrupt. The block itself is returned, because it may have trust settings. */
function checked(block: string): string {
  new X509Certificate(block);
  return block;
}

/** Translates OpenSSL's error for a store that it cannot open. */
function reasonOf({ message }: Error): string {
  if (/bad decrypt|interrupted or cancelled/.test(message)) return 'the password is wrong';
  return `it cannot be read: ${message}`;
}
