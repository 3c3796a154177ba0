import type { X509Certificate } from 'node:crypto';
import { derAt, readDer } from '../../base/util/der.ts';

/* Checks on a single certificate. */

export type Purpose = 'serverAuth' | 'clientAuth';

const PURPOSES: Readonly<Record<Purpose, string>> = {
  serverAuth: '1.3.6.1.5.5.7.3.1',
  clientAuth: '1.3.6.1.5.5.7.3.2',
};

/**
 * Bits of the key usage, of which one is required: digitalSignature, keyAgreement and, for a server, keyEncipherment.
 */
const KEY_USAGES: Readonly<Record<Purpose, number>> = { serverAuth: 0xa8, clientAuth: 0x88 };

/* Object identifiers, as the hexadecimal digits of their content in DER. */

const KEY_USAGE = '551d0f';
const NAME_CONSTRAINTS = '551d1e';
/** Key usage, subject alternative name, basic constraints, certificate policies and extended key usage. */
const UNDERSTOOD = [KEY_USAGE, '551d11', '551d13', '551d20', '551d25'];
/** RSA and ECDSA with SHA-256, SHA-384 or SHA-512, Ed25519 and Ed448. */
const STRONG_SIGNATURE = /^(?:2a864886f70d01010[bcd]|2a8648ce3d04030[234]|2b657[01])$/;

const EXTENSIONS_TAG = 0xa3;
const MIN_RSA_BITS = 1024;

interface Extension {
  readonly id: string;
  readonly isCritical: boolean;
  readonly value: Uint8Array;
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

function extensionsOf({ raw }: X509Certificate): Extension[] {
  const field = readDer(derAt(raw, 0, 0).content).find(({ tag }) => tag === EXTENSIONS_TAG);
  if (field === undefined) return [];
  return readDer(derAt(field.content, 0).content).map(({ content }) => {
    const [id, ...rest] = readDer(content);
    return {
      id: hex(id.content),
      isCritical: rest.length > 1 && rest[0].content[0] !== 0,
      value: rest[rest.length - 1].content,
    };
  });
}

/** The first instant at which it is valid, and the first at which it no longer is, in ms. */
export const validityOf = ({ validFrom, validTo }: X509Certificate): [from: number, until: number] => [
  Date.parse(validFrom),
  Date.parse(validTo),
];

export function isValidAt(certificate: X509Certificate, now: number): boolean {
  const [from, until] = validityOf(certificate);
  return from <= now && now < until;
}

/** Node.js calls the extended key usage `keyUsage`. A certificate without one is valid for every purpose. */
export const allows = (certificate: X509Certificate, purpose: Purpose): boolean =>
  (certificate.keyUsage as readonly string[] | undefined)?.includes(PURPOSES[purpose]) ?? true;

export const isIssuedBy = (certificate: X509Certificate, issuer: X509Certificate): boolean =>
  certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);

export const hasStrongSignature = ({ raw }: X509Certificate): boolean =>
  STRONG_SIGNATURE.test(hex(derAt(raw, 0, 1, 0).content));

export const hasNameConstraints = (certificate: X509Certificate): boolean =>
  extensionsOf(certificate).some(({ id }) => id === NAME_CONSTRAINTS);

/** Why a certificate cannot be part of a chain now, by OpenSSL's name for the error. */
export function chainFault(certificate: X509Certificate, purpose: Purpose): string | undefined {
  const now = Date.now();
  if (!isValidAt(certificate, now)) return now < validityOf(certificate)[0] ? 'CERT_NOT_YET_VALID' : 'CERT_HAS_EXPIRED';
  if (!allows(certificate, purpose)) return 'INVALID_PURPOSE';
  if ((certificate.publicKey.asymmetricKeyDetails?.modulusLength ?? MIN_RSA_BITS) < MIN_RSA_BITS)
    return 'CERT_REJECTED';
  return extensionsOf(certificate).some(({ id, isCritical }) => isCritical && !UNDERSTOOD.includes(id))
    ? 'CERT_REJECTED'
    : undefined;
}

/** Like {@link chainFault}, for the certificate that a peer presents as its own. */
export function leafFault(certificate: X509Certificate, purpose: Purpose): string | undefined {
  const usage = extensionsOf(certificate).find(({ id }) => id === KEY_USAGE);
  // The first byte of a BIT STRING counts its unused bits.
  const isUsable = usage === undefined || (derAt(usage.value, 0).content[1] & KEY_USAGES[purpose]) !== 0;
  return chainFault(certificate, purpose) ?? (isUsable ? undefined : 'INVALID_PURPOSE');
}
