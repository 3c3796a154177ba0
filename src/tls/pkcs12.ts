import { createPrivateKey, pbkdf2Sync, X509Certificate } from 'node:crypto';
import type { asn1, pkcs12 } from 'node-forge';
import { isIssuedBy } from './certificates.ts';
import { loadForge } from './load-forge.cjs';

/*
 * Reads PKCS12 stores with node-forge. The reader of Node.js would trust the CAs of a key store, and supports neither
 * RC2 nor trust stores.
 */

type Forge = ReturnType<typeof loadForge>;

/** A bag as {@link configuredForge} leaves it. */
interface Bag {
  readonly key?: asn1.Asn1;
  readonly cert?: asn1.Asn1;
  readonly attributes: { readonly trustedKeyUsage?: unknown };
}

/** The attribute by which Java marks a trusted certificate. */
const TRUSTED_KEY_USAGE = '2.16.840.1.113894.746875.1.1';

/**
 * The first private key and its certificate chain, in PEM. Throws an error with the reason if the store has none or
 * cannot be opened.
 */
export function readPkcs12Key(bytes: Uint8Array, password: string): { key: string; cert: string } {
  const bags = readBags(bytes, password);
  const info = bags.find((bag) => bag.key !== undefined)?.key;
  if (info === undefined) throw new Error('it has no private key');
  const key = createPrivateKey({ key: derOf(info), format: 'der', type: 'pkcs8' });
  const certificates = certificatesIn(bags);
  const chain: X509Certificate[] = [];
  for (let next = certificates.find((certificate) => certificate.checkPrivateKey(key)); next !== undefined; ) {
    const last: X509Certificate = next;
    chain.push(last);
    const unused = certificates.filter((certificate) => !chain.some(({ raw }) => raw.equals(certificate.raw)));
    next = unused.find((issuer) => isIssuedBy(last, issuer));
  }
  if (chain.length === 0) throw new Error('it has no certificate for its private key');
  return { key: key.export({ type: 'pkcs8', format: 'pem' }) as string, cert: chain.join('') };
}

/** The certificates that Java trusts, in PEM. Throws an error with the reason if the store cannot be opened. */
export const readPkcs12Trusted = (bytes: Uint8Array, password: string): string[] =>
  certificatesIn(readBags(bytes, password).filter(({ attributes }) => attributes.trustedKeyUsage !== undefined)).map(
    String,
  );

const certificatesIn = (bags: readonly Bag[]): X509Certificate[] =>
  bags.flatMap(({ cert }) => (cert === undefined ? [] : [new X509Certificate(derOf(cert))]));

const derOf = (value: asn1.Asn1): Buffer => Buffer.from(loadForge().asn1.toDer(value).getBytes(), 'latin1');

function readBags(bytes: Uint8Array, password: string): Bag[] {
  const forge = configuredForge();
  // Like OpenSSL and Java, this ignores bytes after the store, such as a newline.
  const fromDer = forge.asn1.fromDer as unknown as (bytes: string, options: object) => asn1.Asn1;
  try {
    const pfx = fromDer(Buffer.from(bytes).toString('latin1'), { parseAllBytes: false });
    return decrypt(forge, pfx, password).safeContents.flatMap(({ safeBags }) => safeBags as unknown as Bag[]);
  } catch (error) {
    throw new Error(reasonOf(error as Error), { cause: error });
  }
}

/** Adapts the package's own copy of node-forge. */
function configuredForge(): Forge {
  const forge = loadForge();
  const unchanged = (value: asn1.Asn1): asn1.Asn1 => value;
  // Its own objects hold only RSA, and do not always give the same bytes back.
  Object.assign(forge.pki, { privateKeyFromAsn1: unchanged, certificateFromAsn1: unchanged });
  // It drops attributes that have no name.
  forge.pki.oids[TRUSTED_KEY_USAGE] = 'trustedKeyUsage';
  // Its own PBKDF2 is slow, and does not encode the password in UTF-8.
  const pbkdf2 = (
    password: string | null,
    salt: string,
    rounds: number,
    length: number,
    hash: { algorithm: string },
  ): string =>
    pbkdf2Sync(password ?? '', Buffer.from(salt, 'latin1'), rounds, length, hash.algorithm).toString('latin1');
  Object.assign(forge.pkcs5, { pbkdf2 });
  return forge;
}

function decrypt(forge: Forge, pfx: asn1.Asn1, password: string | undefined): pkcs12.Pkcs12Pfx {
  try {
    return forge.pkcs12.pkcs12FromAsn1(pfx, true, password);
  } catch (error) {
    const { message } = error as Error;
    // PKCS12 derives different keys from an empty password and from none.
    if (password === '' && WRONG_PASSWORD.test(message)) return decrypt(forge, pfx, undefined);
    // This error comes after the MAC has been verified.
    if (!message.includes('SafeBag type')) throw error;
    return forge.pkcs12.pkcs12FromAsn1(withoutOtherBags(forge, pfx), true, password);
  }
}

/**
 * The store without its MAC and without the entries that node-forge rejects, such as the secret keys of `keytool
 * -genseckey`.
 */
function withoutOtherBags({ asn1, pki: { oids } }: Forge, pfx: asn1.Asn1): asn1.Asn1 {
  const parts = ({ value }: asn1.Asn1): asn1.Asn1[] => value as asn1.Asn1[];
  const typeOf = (value: asn1.Asn1): string => asn1.derToOid(parts(value)[0].value as string);
  const rewrite = (contentInfo: asn1.Asn1, change: (items: asn1.Asn1[]) => asn1.Asn1[]): asn1.Asn1 => {
    const [octets] = parts(parts(contentInfo)[1]);
    const sequence = asn1.fromDer(octets.value as string);
    octets.value = asn1.toDer({ ...sequence, value: change(parts(sequence)) }).getBytes();
    return contentInfo;
  };
  const isKnown = (bag: asn1.Asn1): boolean =>
    [oids.keyBag, oids.pkcs8ShroudedKeyBag, oids.certBag].includes(typeOf(bag));
  const filtered = (safe: asn1.Asn1): asn1.Asn1 =>
    typeOf(safe) === oids.data ? rewrite(safe, (bags) => bags.filter(isKnown)) : safe;
  const [version, authSafe] = parts(pfx);
  return { ...pfx, value: [version, rewrite(authSafe, (safes) => safes.map(filtered))] };
}

const WRONG_PASSWORD = /password\?|Failed to decrypt/;

function reasonOf({ message }: Error): string {
  if (WRONG_PASSWORD.test(message)) return 'the password is wrong, or the file is corrupt';
  if (/unsupported|unknown hash/i.test(message)) {
    return `it uses an unsupported algorithm (${message}); openssl pkcs12 -export writes a store that can be read`;
  }
  return `it cannot be read as PKCS12: ${message}`;
}
