/** A peer certificate as `node:tls` presents it: the parts needed for host name verification. */
export interface ShownCertificate {
  /** DER. */
  readonly raw: Uint8Array;
  /** Such as `DNS:zk1.example.org, IP Address:10.0.0.1`. */
  readonly subjectaltname?: string;
}

type Pem = string | Uint8Array;

/** Keys and settings for both sides of a TLS connection. The names follow `node:tls`. */
export interface TlsOptions {
  /** The certificate to present, with the chain that leads to its CA, in PEM. */
  readonly cert?: Pem | undefined;
  /** The private key of `cert`, in PEM. */
  readonly key?: Pem | undefined;
  /**
   * The key and certificates in one PKCS12 file, instead of `cert` and `key`. The CAs in it are not trusted: see `ca`.
   */
  readonly pfx?: Uint8Array | undefined;
  /** The passphrase of `key` or `pfx`. */
  readonly passphrase?: string | undefined;
  /**
   * The only trusted certificates, in PEM: root CAs, intermediate CAs, or individual peers' certificates. Without it,
   * the connecting side trusts the public CAs.
   */
  readonly ca?: Pem | readonly Pem[] | undefined;
  /** Certificate revocation lists, in PEM: one from each CA up to the root, which must be in `ca`. */
  readonly crl?: Pem | readonly Pem[] | undefined;
  /** OpenSSL cipher names, separated by colons. */
  readonly ciphers?: string | undefined;
  /** @default 'TLSv1.2' */
  readonly minVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
  /** @default 'TLSv1.3' */
  readonly maxVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
}

/** TLS options for the connecting side. */
export interface TlsClientOptions extends TlsOptions {
  /**
   * The name that the server's certificate must have.
   * @default the host being connected to
   */
  readonly servername?: string | undefined;
  /**
   * Verifies the name in the server's certificate; returning an error rejects it.
   * @default the check of Node.js
   */
  // The type is that of a method, so that a check can narrow the certificate to the `PeerCertificate` of Node.js.
  checkServerIdentity?: { check(host: string, certificate: ShownCertificate): Error | undefined }['check'] | undefined;
  /**
   * If false, every certificate is accepted, which gives no protection against a man in the middle.
   * @default true
   */
  readonly rejectUnauthorized?: boolean | undefined;
}

/** TLS options for the listening side. */
export interface TlsServerOptions extends TlsOptions {
  /**
   * Whether clients must present a certificate (mutual TLS): `need` rejects clients without one, `want` accepts them
   * too, and `none` requests none. `need` and `want` reject a certificate that `ca` does not trust.
   *
   * @default 'need'
   */
  readonly clientAuth?: 'need' | 'want' | 'none' | undefined;
  /** Verifies a client's certificate against its source address; returning an error rejects it. */
  checkClientIdentity?:
    | { check(address: string, certificate: ShownCertificate): Error | undefined }['check']
    | undefined;
}

/**
 * Options, or a function that is called for them at each new connection. As long as it returns the same object, nothing
 * is reloaded.
 */
export type Renewable<T> = T | (() => T);

/** TLS for client connections. */
export interface ClientSecurity {
  /**
   * Certificates and settings for clients that connect over TLS: on `secureClientPort`, on `clientPort` with
   * `clientPortUnification`, or on both.
   */
  readonly clientTls?: Renewable<TlsServerOptions> | undefined;
  /**
   * `clientPort` also serves TLS clients, which it detects by their first bytes.
   * @default false
   */
  readonly clientPortUnification?: boolean | undefined;
}
