import { createHash, createPrivateKey, createPublicKey, generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import type { asn1 } from 'node-forge';
import * as der from './der.ts';

/* X.509 certificates, CRLs (RFC 5280) and PKCS12 stores (RFC 7292) for tests, with P-256 keys. */

/** A certificate and its key, in PEM. */
export interface Identity {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateOptions {
  /** The subject, such as `/O=Example/CN=alice`. */
  readonly subject?: string;
  /** Subject alternative names, such as `DNS:localhost,IP:127.0.0.1`. */
  readonly names?: string;
  /** The validity period, in days from today. */
  readonly days?: readonly [from: number, to: number];
  /** The extended key usage. Without it every usage is allowed. */
  readonly use?: keyof typeof USAGES;
  readonly extensions?: readonly (keyof typeof EXTENSIONS)[];
  /** Whether it has an authority key identifier. @default true */
  readonly authorityKeyId?: boolean;
  /** The hash of the signature. @default 'sha256' */
  readonly hash?: keyof typeof SIGNATURES;
}

const SIGNATURES = { sha1: '1.2.840.10045.4.1', sha256: '1.2.840.10045.4.3.2' };
const ATTRIBUTES = { CN: '2.5.4.3', O: '2.5.4.10' };
const USAGES = {
  serverAuth: '1.3.6.1.5.5.7.3.1',
  clientAuth: '1.3.6.1.5.5.7.3.2',
  emailProtection: '1.3.6.1.5.5.7.3.4',
};

const extension = (id: string, value: asn1.Asn1, critical = false) =>
  der.sequence(der.oid(id), ...(critical ? [der.TRUE] : []), der.octets(der.encode(value)));

function generalName(text: string) {
  const [kind, value] = text.split(':');
  return kind === 'IP'
    ? der.implicit(7, Buffer.from(value.split('.').map(Number)))
    : der.implicit(2, Buffer.from(value));
}

const EXTENSIONS = {
  criticalCa: extension('2.5.29.19', der.sequence(der.TRUE), true),
  ca: extension('2.5.29.19', der.sequence(der.TRUE)),
  nonRepudiationOnly: extension('2.5.29.15', der.bits(Buffer.of(0x40), 6)),
  unknownCritical: extension('1.2.3.4', der.NULL, true),
  exampleOrgOnly: extension('2.5.29.30', der.sequence(der.explicit(0, der.sequence(generalName('DNS:example.org'))))),
};

/** A CA that signs certificates for tests. */
export class Authority {
  readonly cert: string;
  readonly #own: Identity;

  /** A new root CA with this name, or an issuer with this identity, which need not be a CA. */
  constructor(own: string | Identity) {
    this.#own = typeof own === 'string' ? selfSigned(own, 'criticalCa') : own;
    this.cert = this.#own.cert;
  }

  intermediate(name: string, { extensions = [], ...options }: CertificateOptions = {}): Authority {
    return new Authority(this.sign({ ...options, subject: `/CN=${name}`, extensions: ['criticalCa', ...extensions] }));
  }

  sign(options: CertificateOptions = {}): Identity {
    return issue(options, this.#own);
  }

  /** A CRL that lists this certificate. */
  revoke({ cert }: Identity): string {
    const revoked = der.sequence(der.sequence(fieldsOf(cert).serial, day(-1)));
    const list = der.sequence(algorithm('sha256'), fieldsOf(this.cert).subject, day(-1), day(30), revoked);
    return signed('X509 CRL', list, 'sha256', this.#own.key);
  }
}

/** A self-signed certificate for the loopback address. Like those of keytool, it has no authority key identifier. */
export const selfSigned = (name: string, ...extensions: readonly (keyof typeof EXTENSIONS)[]): Identity =>
  issue({ subject: `/CN=${name}`, extensions, authorityKeyId: false });

/** A PKCS12 key store with the encrypted key and all certificates in `cert`. It has no MAC. */
export function pkcs12({ key, cert }: Identity, passphrase: string): Buffer {
  const typed = (id: string, value: asn1.Asn1) => der.sequence(der.oid(id), der.explicit(0, value));
  const data = (...parts: asn1.Asn1[]) => typed('1.2.840.113549.1.7.1', der.octets(der.encode(der.sequence(...parts))));
  const encrypted = createPrivateKey(key).export({ type: 'pkcs8', format: 'der', cipher: 'aes-256-cbc', passphrase });
  const keyBag = typed('1.2.840.113549.1.12.10.1.2', der.decode(encrypted));
  const certificateBags = certificatesIn(cert).map((bytes) =>
    typed('1.2.840.113549.1.12.10.1.3', typed('1.2.840.113549.1.9.22.1', der.octets(bytes))),
  );
  return der.encode(der.sequence(der.integer(Buffer.of(3)), data(data(...certificateBags), data(keyBag))));
}

function issue(options: CertificateOptions, issuer?: Identity): Identity {
  const { subject = '/CN=test', names = 'DNS:localhost,IP:127.0.0.1', days = [-1, 30], hash = 'sha256' } = options;
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  const issuerKey = issuer?.key ?? key;
  const extensions = [
    extension('2.5.29.17', der.sequence(...names.split(',').map(generalName))),
    extension('2.5.29.14', der.octets(keyId(key))),
    ...(options.extensions ?? []).map((name) => EXTENSIONS[name]),
  ];
  if (options.use) extensions.push(extension('2.5.29.37', der.sequence(der.oid(USAGES[options.use]))));
  if (options.authorityKeyId ?? true)
    extensions.push(extension('2.5.29.35', der.sequence(der.implicit(0, keyId(issuerKey)))));
  const body = der.sequence(
    der.explicit(0, der.integer(Buffer.of(2))),
    der.integer(Buffer.of(1, ...randomBytes(15))),
    algorithm(hash),
    issuer ? fieldsOf(issuer.cert).subject : distinguishedName(subject),
    der.sequence(...days.map(day)),
    distinguishedName(subject),
    der.decode(publicKeyOf(key)),
    der.explicit(3, der.sequence(...extensions)),
  );
  return { key, cert: signed('CERTIFICATE', body, hash, issuerKey) };
}

function signed(label: string, body: asn1.Asn1, hash: keyof typeof SIGNATURES, key: string): string {
  const bytes = der.encode(der.sequence(body, algorithm(hash), der.bits(sign(hash, der.encode(body), key))));
  return `-----BEGIN ${label}-----\n${bytes.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`;
}

function distinguishedName(text: string) {
  const parts = [...text.matchAll(/\/(CN|O)=([^/]*)/g)];
  return der.sequence(
    ...parts.map(([, type, value]) => der.set(der.sequence(der.oid(ATTRIBUTES[type as 'CN' | 'O']), der.utf8(value)))),
  );
}

function fieldsOf(cert: string) {
  const [body] = der.decode(certificatesIn(cert)[0]).value as asn1.Asn1[];
  const [, serial, , , , subject] = body.value as asn1.Asn1[];
  return { serial, subject };
}

const certificatesIn = (pem: string) =>
  [...pem.matchAll(/BEGIN CERTIFICATE-----([^-]+)/g)].map(([, text]) => Buffer.from(text, 'base64'));
const algorithm = (hash: keyof typeof SIGNATURES) => der.sequence(der.oid(SIGNATURES[hash]));
const publicKeyOf = (key: string) => createPublicKey(key).export({ type: 'spki', format: 'der' });
const keyId = (key: string) => createHash('sha1').update(publicKeyOf(key)).digest();
const day = (days: number) => der.time(new Date(Date.now() + days * 86_400_000));
