import { octetsFromText, octetsToText } from '../../base/util/bytes.ts';
import { isSameSecret } from '../../base/util/same-secret.ts';
import type { Random } from '../../seams/random.ts';
import { type DigestExchange, FIRST_USE, newNonce, proofOf, type SaslService } from './digest-md5.ts';
import { quote, readDirectives, SaslError, writeDirectives } from './sasl-message.ts';

/** The credentials for SASL authentication (DIGEST-MD5). */
export interface SaslLogin {
  /** The user name, which becomes the id of the `sasl` identity. */
  readonly username: string;
  /** The password. It is never sent in clear text. */
  readonly password: string;
}

/**
 * The client side of one DIGEST-MD5 exchange. The client sends {@link SaslClient.first}, and then responds to each
 * server message until the response is null.
 */
export class SaslClient {
  static readonly first: Uint8Array = new Uint8Array(0);
  readonly #service: SaslService;
  readonly #login: SaslLogin;
  readonly #random: Random;
  /** Null before the server's challenge. */
  #exchange: DigestExchange | null = null;

  constructor(service: SaslService, login: SaslLogin, random: Random) {
    this.#service = service;
    this.#login = login;
    this.#random = random;
  }

  /**
   * Returns the response to a server message, or null once the server has proven that it knows the password too. Throws
   * {@link SaslError} if that proof is wrong, or if the server does not support DIGEST-MD5.
   */
  answer(message: Uint8Array): Uint8Array | null {
    const directives = readDirectives(message);
    if (this.#exchange !== null) {
      const proof = directives.get('rspauth');
      if (proof !== undefined && isSameSecret(proofOf(this.#exchange, 'server'), proof)) return null;
      throw new SaslError('the server has not proven that it knows the password');
    }
    const nonce = directives.get('nonce');
    if (nonce === undefined || directives.get('algorithm') !== 'md5-sess')
      throw new SaslError('the server does not support DIGEST-MD5');
    const realm = directives.get('realm') ?? octetsFromText('');
    const { digestUri } = this.#service;
    const username = octetsFromText(this.#login.username);
    const cnonce = newNonce(this.#random);
    this.#exchange = { ...this.#login, realm: octetsToText(realm), digestUri, nonce, cnonce, authzid: username };
    return writeDirectives({
      charset: 'utf-8',
      username: quote(username),
      realm: quote(realm),
      nonce: quote(nonce),
      nc: FIRST_USE,
      cnonce: quote(cnonce),
      'digest-uri': quote(digestUri),
      maxbuf: '65536',
      response: proofOf(this.#exchange, 'client'),
      qop: 'auth',
      authzid: quote(username),
    });
  }
}
