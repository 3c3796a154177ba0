import { ZabError } from '../base/model/errors.ts';
import type { ByteSocket, Sockets } from './sockets.ts';

/* Connections that a shared secret encrypts and authenticates (docs/internals/protocol/encryption.md). */

export interface SharedSecrets {
  /** What the secrets are for. The same secret has unrelated keys in different scopes. */
  readonly scope: string;
  /** Outgoing connections use the first. Incoming ones can use any. */
  readonly secrets: readonly string[];
}

/**
 * Sockets that use a secret in place of plaintext; certificates take precedence where they are configured. An outgoing
 * connection opens only if the port has the first secret, and otherwise closes with a TLS fault. A port also accepts
 * what it would accept without secrets, so its owner must check `isSecure` or {@link secretIndexOf}.
 */
export interface SecretSockets extends Sockets {
  /** The public name of each secret's key. White space around a secret does not affect it. */
  readonly fingerprints: readonly string[];
}

/** A method, so that a wrapper such as `{ ...sockets, lookup }` keeps it. */
export const WITH_SECRETS: unique symbol = Symbol.for('zab-ensemble.withSecrets');

export interface EncryptingSockets extends Sockets {
  /** Undefined if `this` is a wrapper whose methods the result would bypass. */
  [WITH_SECRETS]?(shared: SharedSecrets): SecretSockets | undefined;
}

/** Throws BAD_OPTIONS if the sockets cannot encrypt. */
export function withSecrets(sockets: EncryptingSockets, shared: SharedSecrets): SecretSockets {
  const encrypted = sockets[WITH_SECRETS]?.(shared);
  if (encrypted !== undefined) return encrypted;
  throw new ZabError('BAD_OPTIONS', 'option sockets: a secret needs the connect and listen of nodeSockets()');
}

export interface SecretSocket extends ByteSocket {
  readonly secretIndex?: number;
}

/** The position in `secrets` of the one that the peer of an open connection has; undefined if it has none. */
export const secretIndexOf = (socket: SecretSocket): number | undefined => socket.secretIndex;
