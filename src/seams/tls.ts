/** A certificate as Node's `tls` shows it: the parts that a check of names needs. */
export interface ShownCertificate {
  /** DER. */
  readonly raw: Uint8Array;
  /** Such as `DNS:zk1.example.org, IP Address:10.0.0.1`. */
  readonly subjectaltname?: string;
}

type Pem = string | Uint8Array;

/** Keys and rules for both sides of a TLS connection, under the names of Node's `tls`. */
export interface TlsOptions {
  /** The certificate to show, with those that lead to its authority: PEM. */
  readonly cert?: Pem;
  /** The private key of `cert`: PEM. */
  readonly key?: Pem;
  /** Key and certificates in one PKCS12 file, in place of `cert` and `key`. The CAs in it are not trusted: see `ca`. */
  readonly pfx?: Uint8Array;
  /** Of `key` or `pfx`. */
  readonly passphrase?: string;
  /**
   * The only certificates that are trusted, in PEM: root CAs, intermediate CAs, or those of single
   * peers. Without it, the side that connects trusts the public CAs.
   */
  readonly ca?: Pem | readonly Pem[];
  /** Lists of revoked certificates, in PEM: one of each CA up to the root, which must be in `ca`. */
  readonly crl?: Pem | readonly Pem[];
  /** In OpenSSL's names, separated by colons. */
  readonly ciphers?: string;
  /** @default 'TLSv1.2' */
  readonly minVersion?: 'TLSv1.2' | 'TLSv1.3';
  /** @default 'TLSv1.3' */
  readonly maxVersion?: 'TLSv1.2' | 'TLSv1.3';
}

/** TLS of the side that connects. */
export interface TlsClientOptions extends TlsOptions {
  /** The name that the server's certificate must have. @default the host that is connected to */
  readonly servername?: string;
  /** Checks the name in the server's certificate; an error refuses it. @default Node's */
  checkServerIdentity?(host: string, certificate: ShownCertificate): Error | undefined;
  /** False accepts every certificate, which protects from nobody on the way. @default true */
  readonly rejectUnauthorized?: boolean;
}

/** TLS of the side that listens. */
export interface TlsServerOptions extends TlsOptions {
  /**
   * Whether clients show a certificate: `need` refuses those without one, `want` serves them too,
   * `none` asks for none. One that `ca` does not vouch for is refused by `need` and `want`.
   *
   * @default 'need'
   */
  readonly clientAuth?: 'need' | 'want' | 'none';
  /** Checks a client's certificate against the address that it comes from; an error refuses it. */
  checkClientIdentity?(address: string, certificate: ShownCertificate): Error | undefined;
}

/**
 * Options, or a function that is asked for them at each new connection. While it returns the same
 * object, nothing is read again.
 */
export type Renewable<T> = T | (() => T);

/** TLS with clients. */
export interface ClientSecurity {
  /**
   * Certificates and rules for clients that connect over TLS: at `secureClientPort`, at `clientPort`
   * with `clientPortUnification`, or at both.
   */
  readonly clientTls?: Renewable<TlsServerOptions>;
  /** `clientPort` serves clients over TLS too; it sees how each begins. @default false */
  readonly clientPortUnification?: boolean;
}
