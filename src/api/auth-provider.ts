/** A client of the client port, or a session of this process. */
export interface ConnectedClient {
  /** Without the port. */
  readonly address: string;
  /** Whether the connection is encrypted by TLS. */
  readonly isSecure?: boolean;
  /** The certificate that the client has shown and that has passed the check: DER. */
  readonly peerCertificate?: Uint8Array;
}

/** A scheme of the application, by which clients prove who they are. */
export interface AuthProvider {
  /**
   * The identity that a credential proves; null if it proves none. Called for each credential that a
   * client sends with `addAuth`. It must answer at once.
   */
  authenticate(credential: Uint8Array, client: ConnectedClient): string | null;
  /** Whether an ACL may have this id. @default any but an empty one */
  isValid?(aclId: string): boolean;
  /** Whether the id in an ACL means the client with the identity `id`. @default if they are equal */
  matches?(id: string, aclId: string): boolean;
}
