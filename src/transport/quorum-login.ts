import { QUORUM_SERVICE } from '../auth/digest-md5.ts';
import { SaslClient, type SaslLogin } from '../auth/sasl-client.ts';
import { SaslServer, type SaslUsers } from '../auth/sasl-server.ts';
import { ZabError } from '../model/errors.ts';
import type { QuorumSaslOptions } from '../seams/quorum-security.ts';
import type { Random } from '../seams/random.ts';
import type { ByteSocket } from '../seams/sockets.ts';
import { Input } from '../wire/frame-input.ts';
import { JuteReader, JuteUnderflow } from '../wire/jute.ts';
import { type AuthPacket, AuthStatus, encodeAuthPacket, readAuthPacket } from '../wire/quorum-auth.ts';

/** RFC 2831 allows no longer message. */
const MAX_TOKEN = 4096;

const NOTHING = new Uint8Array(0);

/** Why a server that dials is refused. */
export const NO_LOGIN = 'it does not log in, and serverRequireSasl is on';
export const UNEXPECTED_LOGIN = 'it logs in by SASL, which is off at this server';
/** Why a login did not succeed. */
export const NO_ANSWER = 'no answer to the login; is SASL on at the other server?';

/** How servers prove to each other that they belong to the ensemble. */
export interface QuorumLogins {
  /** As whom this server logs in when it dials; null if it does not. */
  readonly login: SaslLogin | null;
  /** Who may dial it. */
  readonly users: SaslUsers;
  /** Whether it refuses a server that does not log in. */
  readonly isRequired: boolean;
  readonly random: Random;
}

/** Throws BAD_OPTIONS. No error repeats a value, because it may be a secret. */
export function quorumLogins(options: QuorumSaslOptions, random: Random): QuorumLogins {
  const {
    username,
    password,
    users = { [username]: password },
    learnerRequireSasl = true,
    serverRequireSasl = learnerRequireSasl,
  } = options;
  const bad = (name: string, rule: string): ZabError =>
    new ZabError('BAD_OPTIONS', `option quorumSasl.${name}: ${rule}`);
  for (const [name, value] of Object.entries({ username, password })) {
    if (typeof value !== 'string' || value === '') throw bad(name, 'must be a text that is not empty');
  }
  if (serverRequireSasl && !learnerRequireSasl) throw bad('serverRequireSasl', 'needs learnerRequireSasl');
  const passwords = new Map(Object.entries(users));
  if (![...passwords.values()].every((text) => typeof text === 'string'))
    throw bad('users', 'must be an object of passwords by user name');
  return {
    login: learnerRequireSasl ? { username, password } : null,
    users: passwords,
    isRequired: serverRequireSasl,
    random,
  };
}

/**
 * Called once when a login has ended: with what came behind it, or with the reason why it failed.
 */
type Done = (error: string | null, rest: Uint8Array) => void;

/** A login under way. Until it is done it gets what comes on its connection. */
export class QuorumLogin {
  readonly #input = new Input();
  readonly #socket: ByteSocket;
  readonly #take: (packet: AuthPacket | null) => boolean;
  readonly #done: Done;
  #failure: string | null = null;

  /** `take` returns whether the login is done with this packet, and throws if it has failed. */
  private constructor(socket: ByteSocket, take: (packet: AuthPacket | null) => boolean, done: Done) {
    this.#socket = socket;
    this.#take = take;
    this.#done = done;
  }

  /** Logs in at a server that this one has dialled. */
  static dial(socket: ByteSocket, login: SaslLogin, random: Random, done: Done): QuorumLogin {
    const client = new SaslClient(QUORUM_SERVICE, login, random);
    socket.write(encodeAuthPacket(AuthStatus.inProgress, SaslClient.first));
    const take = (packet: AuthPacket | null): boolean => {
      if (packet === null) throw new Error('the other server takes no logins');
      if (packet.status === AuthStatus.error)
        throw new Error('the other server refuses the login: the user, the password, or all logins');
      const answer = client.answer(packet.token);
      if (answer !== null) socket.write(encodeAuthPacket(AuthStatus.inProgress, answer));
      return answer === null;
    };
    return new QuorumLogin(socket, take, done);
  }

  /** Checks a server that has dialled this one. With null as `logins` it must not log in. */
  static accept(socket: ByteSocket, logins: QuorumLogins | null, done: Done): QuorumLogin {
    const server = logins && new SaslServer(QUORUM_SERVICE, logins.users, logins.random);
    const take = (packet: AuthPacket | null): boolean => {
      if (packet === null && logins?.isRequired) throw new Error(NO_LOGIN);
      if (packet === null) return true;
      if (server === null) throw new Error(UNEXPECTED_LOGIN);
      const answer = server.answer(packet.token);
      socket.write(encodeAuthPacket(server.user === null ? AuthStatus.inProgress : AuthStatus.success, answer));
      return server.user !== null;
    };
    return new QuorumLogin(socket, take, done);
  }

  /** Why it has failed. The connection may end before `done` reports that. */
  get failure(): string | null {
    return this.#failure;
  }

  data(chunk: Uint8Array): void {
    if (this.#failure !== null) return;
    const input = this.#input;
    input.push(chunk);
    const r = new JuteReader(input.buf, input.pos, input.end, MAX_TOKEN);
    try {
      while (!this.#take(readAuthPacket(r))) input.pos = r.pos;
    } catch (error) {
      if (error instanceof JuteUnderflow) return input.keep();
      this.#failure = (error as Error).message;
      // The other server is to learn the reason before the connection ends.
      return this.#socket.write(encodeAuthPacket(AuthStatus.error), () => this.#done(this.#failure, NOTHING));
    }
    this.#done(null, input.buf.subarray(r.pos, input.end));
  }
}
