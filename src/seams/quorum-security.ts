import type { Renewable, TlsClientOptions, TlsServerOptions } from './tls.ts';

/** Mutual TLS between servers. A server presents the same certificate on outgoing and incoming connections. */
export interface QuorumTlsOptions extends TlsServerOptions {
  /**
   * Verifies the name in the certificate of a server that this one connects to. Returning an error rejects it.
   * @default the check of Node.js
   */
  checkServerIdentity?: TlsClientOptions['checkServerIdentity'] | undefined;
  /**
   * A name that the certificates of all servers have. It replaces the host in the check of a server that this one
   * connects to, and is also accepted from a server that connects. Use it if the servers have no stable host names.
   */
  readonly servername?: string | undefined;
}

/** Password authentication (SASL) between the servers of an ensemble. */
export interface QuorumSaslOptions {
  /** The user name with which this server authenticates on outgoing connections. */
  readonly username: string;
  /** The password of that user. */
  readonly password: string;
  /**
   * The passwords of the servers that are allowed to connect to this one, by user name.
   * @default this server's own
   */
  readonly users?: Readonly<Record<string, string>> | undefined;
  /**
   * Whether it authenticates on outgoing connections.
   * @default true
   */
  readonly learnerRequireSasl?: boolean | undefined;
  /**
   * Whether it rejects servers that do not authenticate.
   * @default `learnerRequireSasl`
   */
  readonly serverRequireSasl?: boolean | undefined;
}

/** How the servers of an ensemble secure their connections. The names follow ZooKeeper's configuration keys. */
export interface QuorumSecurity {
  /**
   * The key, certificate and CAs for mutual TLS between servers: `{ key, cert, ca }` or `{ pfx, passphrase, ca }`. A
   * function is called for each new connection, so certificates can be rotated.
   */
  readonly quorumTls?: Renewable<QuorumTlsOptions> | undefined;
  /**
   * Whether this server uses TLS for outgoing connections.
   * @default true with `quorumTls`
   */
  readonly sslQuorum?: boolean | undefined;
  /**
   * Whether it accepts both TLS and plaintext connections, so that a running ensemble can migrate from one to the
   * other.
   *
   * @default false
   */
  readonly portUnification?: boolean | undefined;
  /** Servers authenticate to each other with a password, with or without TLS. */
  readonly quorumSasl?: QuorumSaslOptions | undefined;
}
