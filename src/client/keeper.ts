import Long from 'long';
import { Err } from '../model/codes.ts';
import type { TlsFault } from '../model/errors.ts';
import { maxZxid, ZXID_NONE, zxidEquals } from '../model/zxid.ts';
import { allocBytes } from '../util/bytes.ts';
import type { ConnectResponse } from '../wire/client-connect.ts';
import type { ReplyHeader } from '../wire/client-replies.ts';
import { Xid } from '../wire/client-requests.ts';
import type { JuteReader } from '../wire/jute.ts';
import type { ClientAddress } from './address.ts';
import { Liveness } from './liveness.ts';
import type { ResolvedConnectOptions } from './options.ts';
import { QuorumSearch } from './quorum-search.ts';
import { type ConnectionOwner, ServerConnection } from './server-connection.ts';
import { type Server, ServerList } from './server-list.ts';
import { Timer } from './timer.ts';

/** Gets the events of a {@link SessionKeeper}. */
export interface KeeperHost {
  /**
   * A server serves the session: id, password, timeout and readOnly are known and may have changed.
   */
  connected(connection: ServerConnection): void;
  /**
   * A reply or an event has come on that connection. An exception thrown here ends the connection.
   */
  received(header: ReplyHeader, body: JuteReader): void;
  /**
   * A reply of this many bytes is over the limit, and its body is dropped. An exception thrown here ends the
   * connection.
   */
  dropped(header: ReplyHeader, bytes: number): void;
  /** The connection reported by `connected` has ended. The keeper looks for another server. */
  lost(connection: ServerConnection, reason: string): void;
  /** Every server has failed the checks of TLS, or has refused this client's certificate. */
  distrusted(fault: TlsFault): void;
  /** The session has expired or was refused. This is the last event. */
  expired(reason: string): void;
  /** A server did not let the user log in. This is the last event. */
  loginFailed(reason: string): void;
}

/** The zxid -1, which no transaction has. ZooKeeper 3.8.0 puts it into events and refusals. */
export const NO_ZXID = Long.fromInt(-1).toUnsigned();
const PASSWORD_BYTES = 16;
/**
 * The least time that a server gets to answer, ms, unless `connectTimeout` is set. A session may
 * ask for a short timeout and be granted a longer one.
 */
const LEAST_PATIENCE = 1000;
/** After a connection that lasted less than this, ms, the next attempt waits longer. */
const SHORT_LIFE = 100;
/**
 * How many short connections in a row it takes until the pauses are those between rounds. Servers
 * that are replaced one after the other end a connection each, and that is no reason to wait.
 */
const QUICK_RETURNS = 8;
/** How long a round waits for slow name look-ups, ms, while it has other addresses to try. */
const LOOKUP_WAIT = 500;

/**
 * Keeps one session connected: finds a server of the list, notices when the server is gone, and
 * continues the session at another one.
 *
 * Without a connection the session expires by the clock of this process, {@link expiryTime} after
 * the last message from a server. So a client that is cut off learns of the expiry too. If a server
 * refuses the session earlier, that counts.
 */
export class SessionKeeper implements ConnectionOwner {
  id: Long;
  password: Uint8Array;
  /** ms; the wanted timeout until a server has granted one. */
  timeout: number;
  readOnly = false;
  /** The newest zxid that a reply has shown. */
  lastZxid: Long = ZXID_NONE;
  readonly #options: ResolvedConnectOptions;
  readonly #host: KeeperHost;
  readonly #servers: ServerList;
  readonly #liveness: Liveness;
  readonly #search: QuorumSearch;
  /** Runs out when the current attempt takes too long, or when the next one is due. */
  readonly #attempt: Timer;
  readonly #expiry: Timer;
  #connection: ServerConnection | null = null;
  /** The server of the current connection, or of the last one. */
  #server: Server | null = null;
  #isConnected = false;
  #hasAsked = false;
  #over = false;
  /** Rounds in a row in which no server has accepted the session. */
  #failedRounds = 0;
  /** Connections in a row that ended soon after they were accepted. */
  #shortLives = 0;
  #connectedAt = 0;
  /** Whether servers with a quorum know the session. A server without a quorum makes up ids. */
  #isReal: boolean;
  /**
   * Whether the connection was opened without the session's id: ZooKeeper servers without a quorum
   * refuse sessions that a quorum has created.
   */
  #isGuest = false;

  constructor(options: ResolvedConnectOptions, host: KeeperHost) {
    this.#options = options;
    this.#host = host;
    this.#isReal = options.resume !== null;
    this.id = options.resume?.id ?? Long.UZERO;
    this.password = options.resume?.password ?? noPassword();
    this.timeout = options.timeout;
    this.#servers = new ServerList(options);
    this.#attempt = new Timer(options.clock);
    this.#expiry = new Timer(options.clock);
    this.#liveness = new Liveness(options.clock);
    this.#search = new QuorumSearch(options, this.#servers, (server) => this.#moveTo(server));
  }

  /** Whether a server may have created a session. */
  get hasAsked(): boolean {
    return this.#hasAsked || this.#connection?.hasAsked === true;
  }

  /** The known reasons why there is no connection. */
  get trouble(): string {
    return this.#servers.trouble;
  }

  /** Why TLS fails at every server. */
  get fault(): TlsFault | undefined {
    return this.#servers.fault;
  }

  start(): void {
    this.#dial();
  }

  /** The ensemble has these servers. The connection stays where it is. */
  follow(servers: readonly ClientAddress[]): void {
    this.#servers.follow(servers);
  }

  /**
   * Gives the session up. Unless it was closed, it stays at the servers until it expires. No event
   * follows.
   */
  stop(): void {
    this.#over = true;
    this.#attempt.clear();
    this.#expiry.clear();
    this.#liveness.stop();
    this.#search.stop();
    this.#servers.stop();
    this.#connection?.end('the session was given up');
    this.#connection = null;
  }

  // ---- finding a server ----

  #dial(): void {
    this.#servers.next(Math.min(LOOKUP_WAIT, this.timeout / 6), (server) => {
      if (server !== null) return this.#connect(server);
      this.#options.logger('debug', `no server address is known: ${this.#servers.trouble}`);
      this.#attemptFailed();
    });
  }

  #connect(server: Server): void {
    const round = this.#failedRounds;
    // Ask for read-only only when a whole round has found no server with a quorum. Before that, a
    // server without a quorum refuses the connection and the round continues.
    const readOnly = this.#options.readOnly && round > 0;
    this.#isGuest = !this.#isReal || (readOnly && round % 2 === 0);
    const hello = {
      protocolVersion: 0,
      lastZxidSeen: this.lastZxid,
      timeout: this.#options.timeout,
      sessionId: this.#isGuest ? Long.UZERO : this.id,
      password: this.#isGuest ? noPassword() : this.password,
      readOnly,
    };
    const connection = new ServerConnection(this.#options, server, hello, this);
    this.#connection = connection;
    this.#server = server;
    // When a silent server is given up, two thirds of the session's timeout are left. All other
    // servers must get their turn in that time, with `readOnly` twice.
    const patience =
      this.#options.connectTimeout ?? Math.max(LEAST_PATIENCE, Math.ceil(this.timeout / (3 * this.#servers.size)));
    this.#attempt.set(patience, () => connection.end(`no answer within ${patience} ms`));
  }

  accepted(response: ConnectResponse): void {
    const connection = this.#connection!;
    if (response.timeout <= 0) return this.#refused(connection, response);
    const readOnly = response.readOnly ?? false;
    if (this.#isReal && this.#isGuest && !readOnly) return this.#returnTo(connection);
    this.#attempt.clear();
    this.#expiry.clear();
    this.#failedRounds = 0;
    this.#isConnected = true;
    this.#connectedAt = this.#options.clock.now();
    if (!this.#isReal || !this.#isGuest) {
      this.id = response.sessionId;
      this.password = new Uint8Array(response.password);
    }
    this.timeout = response.timeout;
    this.readOnly = readOnly;
    if (this.readOnly) this.#search.start();
    else this.#isReal = true;
    this.#liveness.start(connection, this.timeout);
    const terms = `session id = 0x${this.id.toString(16)}, negotiated timeout = ${this.timeout}`;
    this.#options.logger('info', `Session establishment complete on server ${connection.name}, ${terms}`, { readOnly });
    this.#host.connected(connection);
  }

  /**
   * The server has a quorum again and has created a new session, because the connection was opened
   * without an id. That session is left to expire, and the real one continues at this server.
   */
  #returnTo(connection: ServerConnection): void {
    this.#failedRounds = 0;
    this.#servers.startWith(this.#server!);
    connection.end('it has a quorum again');
  }

  /** Only a refusal by a server with a quorum ends the session: one without may not know it yet. */
  #refused(connection: ServerConnection, response: ConnectResponse): void {
    if (this.#isGuest || response.readOnly === true) return connection.end('it refused the session');
    this.#expire('the servers do not know the session: it has expired or was closed');
  }

  loginFailed(reason: string): void {
    this.#hasAsked = true;
    this.stop();
    this.#options.logger('warn', reason);
    this.#host.loginFailed(reason);
  }

  received(header: ReplyHeader, body: JuteReader): void {
    if (header.err === Err.sessionClosedRequireSaslAuth)
      return this.loginFailed(`${this.#connection!.name} demands a login`);
    if (header.xid !== Xid.ping) this.#host.received(header, body);
    // The zxid of an event does not count: more events of its transaction may follow.
    if (header.xid !== Xid.notification) this.#seen(header.zxid);
  }

  dropped(header: ReplyHeader, bytes: number): void {
    this.#host.dropped(header, bytes);
    this.#seen(header.zxid);
  }

  #seen(zxid: Long): void {
    if (!zxidEquals(zxid, NO_ZXID)) this.lastZxid = maxZxid(this.lastZxid, zxid);
  }

  // ---- losing it ----

  ended(reason: string, fault?: TlsFault): void {
    const connection = this.#connection;
    if (this.#over || connection === null) return;
    this.#connection = null;
    this.#attempt.clear();
    this.#hasAsked ||= connection.hasAsked;
    this.#server!.trouble = reason;
    this.#server!.fault = fault;
    if (!this.#isConnected) {
      this.#options.logger('debug', `no session at ${connection.name}: ${reason}`);
      return this.#attemptFailed();
    }
    this.#isConnected = false;
    this.#servers.endRound();
    this.readOnly = false;
    this.#liveness.stop();
    this.#search.stop();
    this.#options.logger(
      'warn',
      `Session 0x${this.id.toString(16)} for server ${connection.name}: ${reason}. Attempting reconnect`,
    );
    if (this.#isReal) this.#armExpiry(connection.lastHeard);
    this.#shortLives = this.#options.clock.now() - this.#connectedAt < SHORT_LIFE ? this.#shortLives + 1 : 0;
    this.#attempt.set(this.#options.random.below(this.#backoff(this.#shortLives - QUICK_RETURNS) + 1), () =>
      this.#dial(),
    );
    this.#host.lost(connection, reason);
  }

  /** Plans the next attempt: at once within a round, after ever longer pauses between rounds. */
  #attemptFailed(): void {
    let pause = 0;
    if (this.#servers.isRoundOver) {
      const { fault } = this.#servers;
      if (fault !== undefined && fault !== 'TLS_PLAIN_PORT') this.#host.distrusted(fault);
      if (this.#over) return;
      const most = this.#backoff(this.#failedRounds++);
      this.#servers.widen();
      pause = most - this.#options.random.below(Math.floor(most / 2) + 1);
    }
    this.#attempt.set(pause, () => this.#dial());
  }

  /** The longest pause, ms, after this many pauses. */
  #backoff(pauses: number): number {
    const { minBackoff, maxBackoff } = this.#options;
    return Math.floor(
      Math.min(minBackoff * 2 ** Math.min(pauses, 30), maxBackoff, Math.max(minBackoff, this.timeout / 6)),
    );
  }

  #armExpiry(lastHeard: number): void {
    const left = lastHeard + expiryTime(this.timeout) - this.#options.clock.now();
    // After this process was suspended, the session gets time to ask a server before it is given
    // up.
    this.#expiry.set(Math.max(left, this.timeout / 3), () => {
      this.#expire(`no server could be reached for ${Math.round(expiryTime(this.timeout))} ms`);
    });
  }

  #expire(reason: string): void {
    this.stop();
    this.#options.logger('warn', `session 0x${this.id.toString(16)} has expired: ${reason}`);
    this.#host.expired(reason);
  }

  /** Moves the session to a server with a quorum. */
  #moveTo(server: Server): void {
    if (!this.#isConnected || !this.readOnly) return;
    this.#connection?.end('another server has a quorum');
    this.#servers.startWith(server);
  }
}

const noPassword = (): Uint8Array => allocBytes(PASSWORD_BYTES).fill(0);

/**
 * How long after the last message from a server a session with this timeout has expired for
 * certain, ms. The servers count from the last message that they got. That may be a ping, sent when
 * a third of the timeout had passed, whose answer was lost. So the client never gives up a session
 * that a working ensemble still keeps, except for the rounding to the ensemble's ticks.
 */
export const expiryTime = (timeout: number): number => (timeout * 4) / 3;
