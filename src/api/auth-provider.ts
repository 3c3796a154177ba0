/** The connection of a client that authenticates: a client of the client port, or an in-process session. */
export interface ConnectedClient {
  /** The IP address, without the port. For an HTTP request that a proxy has forwarded, `proxy-` precedes it. */
  readonly address: string;
  /** Whether the connection uses TLS. */
  readonly isSecure?: boolean;
  /** The verified client certificate, in DER. */
  readonly peerCertificate?: Uint8Array;
}

/** A custom authentication scheme. Register it in {@link PortableNodeOptions.authProviders}. */
export interface AuthProvider {
  /**
   * Returns the identity that `credential` proves, or null to reject it. Called for each credential that a client sends
   * with `addAuth`. Must be synchronous.
   */
  authenticate(credential: Uint8Array, client: ConnectedClient): string | null;
  /** Whether `aclId` is a valid id for an ACL entry of this scheme. By default, any non-empty id is. */
  isValid?(aclId: string): boolean;
  /** Whether an ACL entry with `aclId` applies to the client with the identity `id`. By default, they must be equal. */
  matches?(id: string, aclId: string): boolean;
}
