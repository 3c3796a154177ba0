import { type Octets, octetsFromText } from '../../base/util/bytes.ts';
import type { Random } from '../../seams/random.ts';
import { md5, md5Hex } from './md5.ts';

/** The service that an authentication is valid for. Both names are fixed for each kind of port. */
export interface SaslService {
  readonly realm: Octets;
  readonly digestUri: Octets;
}

/** Authentication of clients. */
export const CLIENT_SERVICE: SaslService = {
  realm: octetsFromText('zk-sasl-md5'),
  digestUri: octetsFromText('zookeeper/zk-sasl-md5'),
};
/** Authentication between servers. */
export const QUORUM_SERVICE: SaslService = {
  realm: octetsFromText('zk-quorum-sasl-md5'),
  digestUri: octetsFromText('zookeeper-quorum/zk-quorum-sasl-md5'),
};

/** The nonce count. A nonce is used only once. */
export const FIRST_USE = octetsFromText('00000001');

/** What both sides mix into their proofs. */
export interface DigestExchange {
  readonly username: string;
  readonly password: string;
  readonly realm: string;
  readonly digestUri: Octets;
  readonly nonce: Octets;
  readonly cnonce: Octets;
  /** Undefined if the client has sent none. */
  readonly authzid: Octets | undefined;
}

/**
 * The proof that its sender knows the password: of the client (`response`) or of the server
 * (`rspauth`). See docs/internals/protocol/client-port.md#sasl.
 */
export function proofOf(exchange: DigestExchange, side: 'client' | 'server'): Octets {
  const { username, password, realm, digestUri, nonce, cnonce, authzid } = exchange;
  const secret = md5(join(hashed(username), hashed(realm), hashed(password)));
  const key = md5Hex(authzid === undefined ? join(secret, nonce, cnonce) : join(secret, nonce, cnonce, authzid));
  const purpose = md5Hex(join(octetsFromText(side === 'client' ? 'AUTHENTICATE' : ''), digestUri));
  return md5Hex(join(key, nonce, FIRST_USE, cnonce, octetsFromText('auth'), purpose));
}

const join = (...parts: readonly Octets[]): Octets => parts.join(':') as Octets;

/** Each string is hashed as Latin-1 if possible, and otherwise as UTF-8. */
const hashed = (text: string): Octets => (/^[\0-\xff]*$/.test(text) ? (text as Octets) : octetsFromText(text));

/** A nonce: 30 random bytes in base64. */
export function newNonce(random: Random): Octets {
  return octetsFromText(Uint8Array.from({ length: 30 }, () => random.below(256)).toBase64());
}
