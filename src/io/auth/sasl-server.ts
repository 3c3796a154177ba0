import { type Octets, octetsToText } from '../../base/util/bytes.ts';
import { isSameSecret } from '../../base/util/same-secret.ts';
import type { Random } from '../../seams/random.ts';
import { type DigestExchange, FIRST_USE, newNonce, proofOf, type SaslService } from './digest-md5.ts';
import { type Directives, quote, readDirectives, SaslError, writeDirectives } from './sasl-message.ts';

/** Passwords by user name. */
export type SaslUsers = ReadonlyMap<string, string>;

/**
 * The password of each user, or several that are all accepted.
 *
 * @internal
 */
export type AcceptedPasswords = ReadonlyMap<string, string | readonly string[]>;

/**
 * The server side of one DIGEST-MD5 exchange. It responds to the client's first message, whatever it contains, with a
 * challenge, and to the second with its own proof.
 */
export class SaslServer {
  /** The authenticated user. Null until the exchange has succeeded. */
  user: string | null = null;
  readonly #service: SaslService;
  readonly #users: AcceptedPasswords;
  readonly #random: Random;
  /** Null before the challenge. */
  #nonce: Octets | null = null;
  /** Whether the exchange has ended, successfully or not. */
  isFinished = false;

  constructor(service: SaslService, users: AcceptedPasswords, random: Random) {
    this.#service = service;
    this.#users = users;
    this.#random = random;
  }

  /**
   * Returns the response to a client message. If authentication fails, it throws a {@link SaslError} whose message is
   * meant for the log, and the client cannot retry on this connection.
   */
  answer(message: Uint8Array): Uint8Array {
    if (this.isFinished) throw new SaslError('the SASL exchange has already ended');
    if (this.#nonce === null) {
      this.#nonce = newNonce(this.#random);
      const realm = quote(this.#service.realm);
      return writeDirectives({ realm, nonce: quote(this.#nonce), charset: 'utf-8', algorithm: 'md5-sess' });
    }
    this.isFinished = true;
    const directives = readDirectives(message);
    const common = this.#exchange(directives, this.#nonce);
    const { username } = common;
    // An unknown user takes as long as a wrong password.
    const exchange = [this.#users.get(username) ?? '']
      .flat()
      .map((password) => ({ ...common, password }))
      .find((candidate) => isSameSecret(proofOf(candidate, 'client'), required(directives, 'response')));
    if (!this.#users.has(username)) throw new SaslError(`unknown user ${JSON.stringify(username)}`);
    if (exchange === undefined) throw new SaslError(`wrong password for user ${JSON.stringify(username)}`);
    this.user = username;
    return writeDirectives({ rspauth: proofOf(exchange, 'server') });
  }

  #exchange(directives: Directives, nonce: Octets): Omit<DigestExchange, 'password'> {
    const { realm, digestUri } = this.#service;
    const expected = { realm, 'digest-uri': digestUri, nonce, nc: FIRST_USE };
    for (const [name, value] of Object.entries(expected)) {
      if (required(directives, name) !== value)
        throw new SaslError(`the directive ${name} does not match the challenge`);
    }
    if ((directives.get('qop') ?? 'auth') !== 'auth') throw new SaslError('the directive qop must be auth');
    return {
      username: octetsToText(required(directives, 'username')),
      realm: octetsToText(realm),
      digestUri,
      nonce,
      cnonce: required(directives, 'cnonce'),
      authzid: directives.get('authzid'),
    };
  }
}

function required(directives: Directives, name: string): Octets {
  const value = directives.get(name);
  if (value === undefined) throw new SaslError(`the directive ${name} is missing`);
  return value;
}
