import { Err, Op } from '../../base/model/codes.ts';
import { CLIENT_SERVICE } from '../../io/auth/digest-md5.ts';
import { SaslClient, type SaslLogin } from '../../io/auth/sasl-client.ts';
import { SaslError } from '../../io/auth/sasl-message.ts';
import type { ReplyHeader } from '../../io/wire/client-replies.ts';
import type { SaslRequest } from '../../io/wire/client-requests.ts';
import { JuteError, type JuteReader } from '../../io/wire/jute.ts';
import type { Random } from '../../seams/random.ts';

/** SASL authentication failed. The message is the reason. */
export class SaslFailure extends Error {}

/** Authenticates to a server with SASL (docs/internals/protocol/client-port.md#sasl). */
export class SaslHandshake {
  readonly #username: string;
  readonly #client: SaslClient;
  readonly #send: (xid: number, request: SaslRequest) => void;
  #xid = 0;

  constructor({ username, password }: SaslLogin, random: Random, send: (xid: number, request: SaslRequest) => void) {
    this.#username = username;
    this.#client = new SaslClient(CLIENT_SERVICE, { username, password }, random);
    this.#send = send;
    this.#sendToken(SaslClient.first);
  }

  #sendToken(token: Uint8Array): void {
    this.#send(++this.#xid, { op: Op.sasl, token });
  }

  /** Handles the server's response and returns whether authentication is complete. Throws {@link SaslFailure}. */
  onResponse({ xid, err }: ReplyHeader, body: JuteReader): boolean {
    if (xid !== this.#xid) throw new JuteError(`Xid out of order: got ${xid}, expected ${this.#xid}`, 0);
    if (err !== Err.ok) throw this.#failed(`the server rejected the user name or password (${err})`);
    const token = body.bytes();
    if (token === null)
      throw this.#failed(
        xid === 1 ? 'the server does not support SASL' : 'the server rejected the user name or password',
      );
    try {
      const answer = this.#client.answer(token);
      if (answer === null) return true;
      this.#sendToken(answer);
      return false;
    } catch (error) {
      throw error instanceof SaslError ? this.#failed(error.message) : error;
    }
  }

  #failed(why: string): SaslFailure {
    return new SaslFailure(`SASL authentication failed for user ${JSON.stringify(this.#username)}: ${why}`);
  }
}
