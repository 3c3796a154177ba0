import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isIssuedBy } from './certificates.ts';
import { type Asn1, bytesIn, decode, encode, oidOf, partsOf } from './der.ts';
import { checkMac, decrypted, StoreError } from './pkcs12-secrets.ts';

/*
 * Reads PKCS12 stores (RFC 7292). The reader of Node.js would trust the CAs of a key store, and supports neither RC2
 * nor trust stores. That of node-forge holds only RSA keys, and does not always give a certificate's bytes back.
 */

/** A key in PKCS8 or a certificate, in DER. */
interface Bag {
  readonly key?: Buffer;
  readonly cert?: Buffer;
  readonly isTrusted?: boolean;
}

const DATA = '1.2.840.113549.1.7.1';
const ENCRYPTED_DATA = '1.2.840.113549.1.7.6';
const KEY_BAG = '1.2.840.113549.1.12.10.1.1';
const SHROUDED_KEY_BAG = '1.2.840.113549.1.12.10.1.2';
const CERT_BAG = '1.2.840.113549.1.12.10.1.3';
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
  const key = createPrivateKey({ key: info, format: 'der', type: 'pkcs8' });
  const certificates = certificatesIn(bags);
  const chain: X509Certificate[] = [];
  for (let next = certificates.find((certificate) => certificate.checkPrivateKey(key)); next !== undefined;) {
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
  certificatesIn(readBags(bytes, password).filter(({ isTrusted }) => isTrusted)).map(String);

const certificatesIn = (bags: readonly Bag[]): X509Certificate[] =>
  bags.flatMap(({ cert }) => (cert === undefined ? [] : [new X509Certificate(cert)]));

function readBags(bytes: Uint8Array, given: string): Bag[] {
  try {
    const [, authSafe, mac] = partsOf(decode(bytes));
    const [type, content] = partsOf(authSafe);
    if (oidOf(type) !== DATA) throw new Error('its content is not protected by a password');
    const safes = bytesIn(content);
    const password = mac === undefined ? given : checkMac(mac, safes, given);
    return partsOf(decode(safes)).flatMap((safe) => bagsIn(safe, password).map((bag) => readBag(bag, password)));
  } catch (error) {
    if (error instanceof StoreError) throw error;
    const why = error instanceof TypeError ? 'a part is missing' : (error as Error).message;
    throw new Error(`it cannot be read as PKCS12: ${why}`, { cause: error });
  }
}

function bagsIn(safe: Asn1, password: string | undefined): readonly Asn1[] {
  const [type, content] = partsOf(safe);
  if (oidOf(type) === DATA) return partsOf(decode(bytesIn(content)));
  if (oidOf(type) !== ENCRYPTED_DATA) throw StoreError.unsupported(oidOf(type));
  const [, info] = partsOf(partsOf(content)[0]);
  const [, algorithm, data] = partsOf(info);
  return partsOf(decrypted(algorithm, bytesIn(data), password));
}

/** Empty for other entries, such as the secret keys of `keytool -genseckey`. */
function readBag(bag: Asn1, password: string | undefined): Bag {
  const [id, wrapped, attributes] = partsOf(bag);
  const [type, [value]] = [oidOf(id), partsOf(wrapped)];
  if (type === KEY_BAG) return { key: encode(value) };
  if (type === SHROUDED_KEY_BAG)
    return { key: encode(decrypted(partsOf(value)[0], bytesIn(partsOf(value)[1]), password)) };
  if (type !== CERT_BAG) return {};
  const names = attributes === undefined ? [] : partsOf(attributes).map((attribute) => oidOf(partsOf(attribute)[0]));
  return { cert: bytesIn(partsOf(value)[1]), isTrusted: names.includes(TRUSTED_KEY_USAGE) };
}
