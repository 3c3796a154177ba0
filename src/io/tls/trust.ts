import { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { ZabError } from '../../base/model/errors.ts';
import { certificateBlocks, pemBlock } from '../../base/util/pem.ts';
import type { TlsOptions } from '../../seams/tls.ts';
import {
  allows,
  chainFault,
  hasNameConstraints,
  hasStrongSignature,
  isIssuedBy,
  isValidAt,
  leafFault,
  type Purpose,
  validityOf,
} from './certificates.ts';

/** The object identifiers of the purposes, in DER. */
const ENCODED_PURPOSES: readonly (readonly [Purpose, string])[] = [
  ['serverAuth', '06082b06010505070301'],
  ['clientAuth', '06082b06010505070302'],
];

/**
 * Decides whose certificate is trusted, for every TLS connection in either direction. As in Java,
 * each certificate in `ca` is a trust anchor, and nothing else is.
 *
 * OpenSSL verifies the chains, but by default it accepts only a root as the anchor, and tries only
 * one root per subject. So an intermediate CA gets OpenSSL's explicit trust settings, and `verify`
 * handles the chains that OpenSSL cannot build: a pinned certificate, and one issued by a root that
 * shares its subject with another.
 */
export class Trust {
  /** The `ca` option for Node.js. Undefined means the public CAs. */
  readonly ca: string[] | undefined;
  /**
   * When this must be built again, in ms: OpenSSL does not check the validity period of an intermediate CA that is the
   * anchor.
   */
  readonly staleAt: number;
  /** Certificates that are trusted as they are, and that OpenSSL might not find. */
  readonly #pinned: readonly X509Certificate[];
  /** Root CAs among which OpenSSL might choose the wrong one, if a certificate has no authority key identifier. */
  readonly #ambiguous: readonly X509Certificate[];

  /** Throws if `ca` cannot be used. */
  constructor({ ca, crl }: TlsOptions) {
    const now = Date.now();
    const blocks = ca ? [...new Set([ca].flat().flatMap(certificateBlocks))] : [];
    const all = blocks.map(parse);
    const hasCrl = [crl ?? []].flat().length > 0;
    if (hasCrl && all.length > 0 && !all.some(isRoot)) {
      throw new ZabError(
        'BAD_OPTIONS',
        'TLS options: crl needs the root CA in ca, because revocation is checked up to the root',
      );
    }
    // The trust settings of a TRUSTED CERTIFICATE may forbid its use, so it is left to OpenSSL.
    const plain = all.filter((_, at) => !blocks[at].startsWith('-----BEGIN TRUSTED'));
    const issuers = all.filter((certificate) => (certificate.ca || isRoot(certificate)) && isValidAt(certificate, now));
    const topmost = plain.filter(
      (certificate) => !isRoot(certificate) && !issuers.some((issuer) => isIssuedBy(certificate, issuer)),
    );
    const sameSubject = plain.filter((certificate) =>
      all.some((other) => other !== certificate && other.subject === certificate.subject),
    );
    const intermediates = topmost.filter((certificate) => issuers.includes(certificate));
    this.ca = ca
      ? all.map((certificate, at) => (intermediates.includes(certificate) ? asAnchor(certificate) : blocks[at]))
      : undefined;
    const changes = all.every(isRoot) ? [] : all.flatMap(validityOf);
    this.staleAt = Math.min(...changes.filter((time) => time > now));
    // Only OpenSSL checks revocation, so with `crl` its refusal is final.
    this.#pinned = hasCrl ? [] : [...topmost, ...sameSubject];
    this.#ambiguous = hasCrl ? [] : sameSubject.filter((certificate) => certificate.ca && isRoot(certificate));
  }

  /** Whether `verify` might accept what OpenSSL has rejected. Node.js must then leave such a connection open. */
  get overridesOpenssl(): boolean {
    return this.#pinned.length > 0;
  }

  /**
   * Why the certificate of the peer is refused after the handshake, by OpenSSL's name for the error.
   * If it is trusted, the result is undefined and the socket is `authorized`.
   */
  verify(socket: TLSSocket, purpose: Purpose): string | undefined {
    if (socket.authorized) return undefined;
    const refusal = String(socket.authorizationError);
    const raw: Buffer | undefined = this.overridesOpenssl ? socket.getPeerCertificate().raw : undefined;
    if (raw === undefined) return refusal;
    try {
      const fault = this.#faultOf(new X509Certificate(raw), purpose, refusal);
      socket.authorized = fault === undefined;
      return fault;
    } catch {
      // OpenSSL accepts encodings and keys that cannot be inspected here.
      return refusal;
    }
  }

  #faultOf(leaf: X509Certificate, purpose: Purpose, refusal: string): string | undefined {
    if (this.#pinned.some(({ raw }) => raw.equals(leaf.raw))) return leafFault(leaf, purpose);
    if (refusal !== 'CERT_SIGNATURE_FAILURE' || !hasStrongSignature(leaf)) return refusal;
    const isValidIssuer = (issuer: X509Certificate): boolean =>
      isIssuedBy(leaf, issuer) && chainFault(issuer, purpose) === undefined && !hasNameConstraints(issuer);
    return this.#ambiguous.some(isValidIssuer) ? leafFault(leaf, purpose) : refusal;
  }
}

function parse(block: string): X509Certificate {
  try {
    return new X509Certificate(block);
  } catch (error) {
    throw new ZabError('BAD_OPTIONS', `TLS options: ca has a corrupt certificate: ${(error as Error).message}`);
  }
}

const isRoot = ({ subject, issuer }: X509Certificate): boolean => subject === issuer;

/**
 * What `openssl x509 -addtrust` writes. The settings replace OpenSSL's check of the extended key usage, so they repeat
 * its limits.
 */
function asAnchor(certificate: X509Certificate): string {
  const purposes = ENCODED_PURPOSES.filter(([purpose]) => allows(certificate, purpose)).map(([, id]) =>
    Buffer.from(id, 'hex'),
  );
  if (purposes.length === 0) return certificate.toString();
  const sequence = (content: Buffer): Buffer => Buffer.concat([Buffer.of(0x30, content.length), content]);
  return pemBlock(
    'TRUSTED CERTIFICATE',
    Buffer.concat([certificate.raw, sequence(sequence(Buffer.concat(purposes)))]).toString('base64'),
  );
}
