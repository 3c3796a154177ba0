import { optionError } from '../../base/validation/values.ts';
import type { QuorumSaslOptions } from '../../seams/quorum-security.ts';
import type { Random } from '../../seams/random.ts';
import type { ByteSocket } from '../../seams/sockets.ts';
import { QUORUM_SERVICE } from '../auth/digest-md5.ts';
import { SaslClient, type SaslLogin } from '../auth/sasl-client.ts';
import { type AcceptedPasswords, SaslServer } from '../auth/sasl-server.ts';
import { FrameInput } from '../wire/frame-input.ts';
import { JuteReader, JuteUnderflow } from '../wire/jute.ts';
import { type AuthPacket, AuthStatus, encodeAuthPacket, readAuthPacket } from '../wire/quorum-auth.ts';

/** RFC 2831 allows no longer message. */
const MAX_TOKEN = 4096;

const NOTHING = new Uint8Array(0);

/** Reasons for rejecting a connecting server. */
const NOT_AUTHENTICATED = 'it did not authenticate, and serverRequireSasl is enabled';
export const UNEXPECTED_SASL = 'it attempted SASL authentication, which is disabled on this server';

/** Every instance of a fleet uses SASL, so one that does not finish the exchange is slow, or has given up. */
export const isOfFleet = (auth: QuorumAuth | null): boolean => auth?.loginTo !== undefined;
/** The reasons for an unfinished exchange, at the connecting and at the accepting server. */
export const noSaslResponse = (auth: QuorumAuth | null): string =>
  `no response to the authentication request${isOfFleet(auth) ? '' : '; is SASL enabled on the other server?'}`;
export const noSaslRequest = (auth: QuorumAuth): string =>
  isOfFleet(auth) ? 'it closed the connection before it had authenticated' : NOT_AUTHENTICATED;

/**
 * The SASL settings with which servers authenticate to each other.
 *
 * @internal
 */
export interface QuorumAuth {
  /** The credentials for outgoing connections. Null if this server does not authenticate. */
  readonly login: SaslLogin | null;
  /** Replaces `login` for a connection to one particular server. */
  readonly loginTo?: ((server: number) => SaslLogin) | undefined;
  /** The likely cause of a rejection, if it is not the usual one. */
  readonly rejection?: string | undefined;
  /** The users that can connect to this server. */
  readonly users: AcceptedPasswords;
  /** Whether incoming connections must authenticate. */
  readonly isRequired: boolean;
  readonly random: Random;
}

/** Throws BAD_OPTIONS. Errors omit the values, which might be secrets. */
export function resolveQuorumAuth(options: QuorumSaslOptions, random: Random): QuorumAuth {
  const {
    username,
    password,
    users = { [username]: password },
    learnerRequireSasl = true,
    serverRequireSasl = learnerRequireSasl,
  } = options;
  for (const [name, value] of Object.entries({ username, password })) {
    if (typeof value !== 'string' || value === '')
      throw optionError(`quorumSasl.${name}`, 'must be a non-empty string');
  }
  if (serverRequireSasl && !learnerRequireSasl)
    throw optionError('quorumSasl.serverRequireSasl', 'requires learnerRequireSasl');
  return {
    login: learnerRequireSasl ? { username, password } : null,
    users: new Map(Object.entries(users)),
    isRequired: serverRequireSasl,
    random,
  };
}

/** The settings for a connection to `server`. */
export const authTo = (auth: QuorumAuth | null, server: number): QuorumAuth | null =>
  auth?.loginTo === undefined ? auth : { ...auth, login: auth.loginTo(server) };

/** Called once when the exchange ends, with the reason for a failure or with the bytes that followed the exchange. */
type HandshakeCallback = (error: string | null, rest: Uint8Array) => void;

/** A SASL exchange between two servers. It consumes the connection's input until it completes. */
export class QuorumHandshake {
  readonly #input = new FrameInput();
  readonly #socket: ByteSocket;
  readonly #take: (packet: AuthPacket | null) => boolean;
  readonly #done: HandshakeCallback;
  #failure: string | null = null;

  /** `take` returns whether this packet completes the exchange, and throws if authentication has failed. */
  private constructor(socket: ByteSocket, take: (packet: AuthPacket | null) => boolean, done: HandshakeCallback) {
    this.#socket = socket;
    this.#take = take;
    this.#done = done;
  }

  /** Authenticates on an outgoing connection. */
  static dial(
    socket: ByteSocket,
    login: SaslLogin,
    random: Random,
    done: HandshakeCallback,
    rejection = 'wrong user or password, or SASL is disabled there',
  ): QuorumHandshake {
    const client = new SaslClient(QUORUM_SERVICE, login, random);
    socket.write(encodeAuthPacket(AuthStatus.inProgress, SaslClient.first));
    const take = (packet: AuthPacket | null): boolean => {
      if (packet === null) throw new Error('the other server does not accept SASL authentication');
      if (packet.status === AuthStatus.error)
        throw new Error(`the other server rejected the authentication: ${rejection}`);
      const answer = client.answer(packet.token);
      if (answer !== null) socket.write(encodeAuthPacket(AuthStatus.inProgress, answer));
      return answer === null;
    };
    return new QuorumHandshake(socket, take, done);
  }

  /** Authenticates the peer of an incoming connection. If `logins` is null, the peer must not attempt SASL. */
  static accept(socket: ByteSocket, logins: QuorumAuth | null, done: HandshakeCallback): QuorumHandshake {
    const server = logins && new SaslServer(QUORUM_SERVICE, logins.users, logins.random);
    const take = (packet: AuthPacket | null): boolean => {
      if (packet === null && logins?.isRequired) throw new Error(NOT_AUTHENTICATED);
      if (packet === null) return true;
      if (server === null) throw new Error(UNEXPECTED_SASL);
      const answer = server.answer(packet.token);
      socket.write(encodeAuthPacket(server.user === null ? AuthStatus.inProgress : AuthStatus.success, answer));
      return server.user !== null;
    };
    return new QuorumHandshake(socket, take, done);
  }

  /** The reason for the failure. The connection can close before `done` reports it. */
  get failure(): string | null {
    return this.#failure;
  }

  data(chunk: Uint8Array): void {
    if (this.#failure !== null) return;
    const input = this.#input;
    input.push(chunk);
    const r = new JuteReader(input.buf, input.pos, input.end, MAX_TOKEN);
    try {
      while (!this.#take(readAuthPacket(r))) {
        input.pos = r.pos;
        // Most chunks end with a packet, and an underflow would cost a stack trace.
        if (r.remaining === 0) return input.keep();
      }
    } catch (error) {
      if (error instanceof JuteUnderflow) return input.keep();
      this.#failure = (error as Error).message;
      // Lets the peer learn of the failure before the connection closes.
      return this.#socket.write(encodeAuthPacket(AuthStatus.error), () => this.#done(this.#failure, NOTHING));
    }
    this.#done(null, input.buf.subarray(r.pos, input.end));
  }
}
