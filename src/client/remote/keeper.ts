import Long from 'long';
import { Err } from '../../base/model/codes.ts';
import type { TlsFault } from '../../base/model/errors.ts';
import { maxZxid, ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { allocBytes } from '../../base/util/bytes.ts';
import { Timer } from '../../io/async/timer.ts';
import type { ConnectResponse } from '../../io/wire/client-connect.ts';
import { NO_ZXID, type ReplyHeader } from '../../io/wire/client-replies.ts';
import { Xid } from '../../io/wire/client-requests.ts';
import type { JuteReader } from '../../io/wire/jute.ts';
import type { ClientAddress } from './address.ts';
import { Liveness } from './liveness.ts';
import type { ResolvedConnectOptions } from './options.ts';
import { QuorumSearch } from './quorum-search.ts';
import { type ConnectionOwner, REQUIRES_SECRET, ServerConnection } from './server-connection.ts';
import { type ServerEndpoint, ServerList } from './server-list.ts';

/*
 * Keeps one network session connected: picks a server from the list, detects when it fails, and resumes the session on
 * another. Calls and watches belong to the `KeeperHost`.
 *
 * An *attempt* is one connection and its handshake, and the keeper makes one at a time. A *round* tries each server in
 * the list. Attempts within a round follow each other at once, and a randomised backoff separates the rounds.
 *
 * The session never goes back in time. Each handshake carries `lastZxid`, and a server that is behind that zxid does
 * not accept the session. Otherwise a client could write at one server, move to a lagging one, and read the old value.
 *
 * Without a connection, the session expires by the local clock, `expiryTime` after the last message from a server, so a
 * partitioned client also learns of the expiry. It expires earlier if a server with a quorum rejects it.
 */

/** Receives the events of a {@link SessionKeeper}. */
export interface KeeperHost {
  /** The session is established on a server. Its id, password, timeout and readOnly are set and might have changed. */
  connected(connection: ServerConnection): void;
  /** A reply or an event arrived on that connection. An exception thrown here closes the connection. */
  received(header: ReplyHeader, body: JuteReader): void;
  /** Like {@link ConnectionOwner.dropped}. */
  dropped(header: ReplyHeader, body: JuteReader, bytes: number): void;
  /** The connection reported by `connected` has ended. The keeper looks for another server. */
  lost(connection: ServerConnection, reason: string): void;
  /** TLS verification failed for every server, or every server rejected the client certificate. */
  tlsFailed(fault: TlsFault): void;
  /** The session has expired or was refused. This is the last event. */
  expired(reason: string): void;
  /** A server rejected the authentication. This is the last event. */
  authFailed(reason: string): void;
}

const PASSWORD_BYTES = 16;
/**
 * The minimum connect timeout, in ms, unless `connectTimeout` is set. A session can request a short timeout and be
 * granted a longer one.
 */
const MIN_CONNECT_TIMEOUT = 1000;
/** An attempt that fails after this many ms has waited for a silent server. */
const SILENT_MS = 900;
/** A connection that lasts less than this many ms increases the backoff. */
const SHORT_LIVED_MS = 100;
/**
 * How many short-lived connections in a row it takes to reach the backoff between rounds. A rolling restart closes one
 * connection per server, which is no reason to back off.
 */
const FAST_RECONNECTS = 8;
/** How long a round waits for slow DNS lookups while it has other addresses to try, in ms. */
const LOOKUP_WAIT = 500;
/** The shortest timeout that ZooKeeper grants with its default tick, in ms. */
const USUAL_MINIMUM = 4000;

export class SessionKeeper implements ConnectionOwner {
  id: Long;
  password: Uint8Array;
  /** In ms. The requested timeout until a server has granted one. */
  timeout: number;
  /**
   * A lower bound of the timeout with which the session was created, and with which a new leader starts. Other servers
   * than this version's grant a longer one on request, and nothing tells a client that resumes the original.
   */
  assuredTimeout: number;
  readOnly = false;
  /** The highest zxid seen in a reply, or at the end of a transaction in a feed. */
  lastZxid: Long = ZXID_NONE;
  readonly #options: ResolvedConnectOptions;
  readonly #host: KeeperHost;
  readonly #servers: ServerList;
  readonly #liveness: Liveness;
  readonly #search: QuorumSearch;
  /** Fires when the current attempt times out, or when the next one is due. */
  readonly #attempt: Timer;
  readonly #expiry: Timer;
  #connection: ServerConnection | null = null;
  /** The server of the current connection, or of the last one. */
  #server: ServerEndpoint | null = null;
  #isConnected = false;
  #hasSentHandshake = false;
  #isStopped = false;
  /** Rounds in a row in which no server has accepted the session. */
  #failedRounds = 0;
  /** The failed rounds since an attempt last waited for a silent server. They determine the backoff. */
  #refusedRounds = 0;
  #dialledAt = 0;
  /** Connections in a row that ended soon after they were accepted. */
  #shortLivedCount = 0;
  #connectedAt = 0;
  /** Whether servers with a quorum know the session. A read-only server issues ids that only it knows. */
  #isKnownToQuorum: boolean;
  /**
   * Whether the connection was opened without the session's id: ZooKeeper servers without a quorum
   * refuse sessions that a quorum has created.
   */
  #isWithoutSessionId = false;

  constructor(options: ResolvedConnectOptions, host: KeeperHost) {
    this.#options = options;
    this.#host = host;
    this.#isKnownToQuorum = options.resume !== null;
    this.id = options.resume?.id ?? Long.UZERO;
    this.password = options.resume?.password ?? noPassword();
    this.timeout = options.timeout;
    this.assuredTimeout = options.resume === null ? Number.POSITIVE_INFINITY : USUAL_MINIMUM;
    this.#servers = new ServerList(options);
    this.#attempt = new Timer(options.clock);
    this.#expiry = new Timer(options.clock);
    this.#liveness = new Liveness(options.clock);
    this.#search = new QuorumSearch(options, this.#servers, (server) => this.#moveTo(server));
  }

  /** Whether a server might have created a session. */
  get hasSentHandshake(): boolean {
    return this.#hasSentHandshake || this.#connection?.hasSentHandshake === true;
  }

  /** The known reasons why there is no connection. */
  get failureReasons(): string {
    return this.#servers.failure;
  }

  /** Why TLS fails at every server. */
  get fault(): TlsFault | undefined {
    return this.#servers.fault;
  }

  start(): void {
    this.#dial();
  }

  /** Replaces the server list. The current connection is unaffected. */
  follow(servers: readonly ClientAddress[]): void {
    this.#servers.follow(servers);
  }

  /** Abandons the session. Unless it was closed, it stays on the servers until it expires. No event follows. */
  stop(): void {
    this.#isStopped = true;
    this.#attempt.clear();
    this.#expiry.clear();
    this.#liveness.stop();
    this.#search.stop();
    this.#servers.stop();
    this.#connection?.end('the session was abandoned');
    this.#connection = null;
  }

  // ---- finding a server ----

  #dial(): void {
    this.#servers.next(Math.min(LOOKUP_WAIT, this.timeout / 6), (server) => {
      if (server !== null) return this.#connect(server);
      this.#options.logger('debug', `no server address is known: ${this.#servers.failure}`);
      this.#attemptFailed();
    });
  }

  #connect(server: ServerEndpoint): void {
    const round = this.#failedRounds;
    // Requests read-only mode only after a whole round has found no server with a quorum. Until then, a server without
    // a quorum rejects the connection and the round continues.
    const readOnly = this.#options.readOnly && round > 0;
    this.#isWithoutSessionId = !this.#isKnownToQuorum || (readOnly && round % 2 === 0);
    const connectRequest = {
      protocolVersion: 0,
      lastZxidSeen: this.lastZxid,
      timeout: this.#options.timeout,
      sessionId: this.#isWithoutSessionId ? Long.UZERO : this.id,
      password: this.#isWithoutSessionId ? noPassword() : this.password,
      readOnly,
    };
    const connection = new ServerConnection(this.#options, server, connectRequest, this);
    this.#connection = connection;
    this.#server = server;
    this.#dialledAt = this.#options.clock.now();
    // After a silent server times out, two thirds of the session timeout remain. Every other server must be tried in
    // that time, and twice with `readOnly`.
    const connectTimeout =
      this.#options.connectTimeout ?? Math.max(MIN_CONNECT_TIMEOUT, Math.ceil(this.timeout / (3 * this.#servers.size)));
    this.#attempt.set(connectTimeout, () => connection.end(`no response within ${connectTimeout} ms`));
  }

  accepted(response: ConnectResponse): void {
    const connection = this.#connection!;
    if (response.timeout <= 0) return this.#refused(connection, response);
    const readOnly = response.readOnly ?? false;
    if (this.#isKnownToQuorum && this.#isWithoutSessionId && !readOnly) return this.#returnTo(connection);
    this.#attempt.clear();
    this.#expiry.clear();
    this.#failedRounds = this.#refusedRounds = 0;
    this.#isConnected = true;
    this.#connectedAt = this.#options.clock.now();
    if (!this.#isKnownToQuorum || !this.#isWithoutSessionId) {
      this.id = response.sessionId;
      this.password = new Uint8Array(response.password);
    }
    this.timeout = response.timeout;
    this.assuredTimeout = Math.min(this.assuredTimeout, response.timeout);
    this.readOnly = readOnly;
    if (this.readOnly) this.#search.start();
    else this.#isKnownToQuorum = true;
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
    this.#failedRounds = this.#refusedRounds = 0;
    this.#servers.startWith(this.#server!);
    connection.end('it has a quorum again');
  }

  /** Only a rejection by a server with a quorum ends the session, because one without might not know it yet. */
  #refused(connection: ServerConnection, response: ConnectResponse): void {
    if (this.#isWithoutSessionId || response.readOnly === true) return connection.end('it refused the session');
    this.#expire('the session is unknown to the ensemble: it has expired or was closed');
  }

  authFailed(reason: string): void {
    this.#hasSentHandshake = true;
    this.stop();
    this.#options.logger('warn', reason);
    this.#host.authFailed(reason);
  }

  received(header: ReplyHeader, body: JuteReader): void {
    if (header.err === Err.sessionClosedRequireSaslAuth) {
      const { name, isOffered } = this.#connection!;
      return this.authFailed(`${name} ${isOffered ? REQUIRES_SECRET : 'requires authentication'}`);
    }
    if (header.xid !== Xid.ping) this.#host.received(header, body);
    // The zxid of an event is ignored, because more events of its transaction might follow.
    if (header.xid !== Xid.notification) this.seen(header.zxid);
  }

  dropped(header: ReplyHeader, body: JuteReader, bytes: number): void {
    this.#host.dropped(header, body, bytes);
    if (header.xid !== Xid.notification) this.seen(header.zxid);
  }

  /** All events up to `zxid` have arrived. */
  seen(zxid: Long): void {
    if (!zxidEquals(zxid, NO_ZXID)) this.lastZxid = maxZxid(this.lastZxid, zxid);
  }

  // ---- losing the connection ----

  ended(reason: string, fault?: TlsFault): void {
    const connection = this.#connection;
    if (this.#isStopped || connection === null) return;
    this.#connection = null;
    this.#attempt.clear();
    this.#hasSentHandshake ||= connection.hasSentHandshake;
    this.#server!.failure = reason;
    this.#server!.fault = fault;
    if (!this.#isConnected) {
      this.#options.logger('debug', `no session at ${connection.name}: ${reason}`);
      // Waiting slows the attempts down enough. A backoff that grew during an outage would only prolong it.
      if (this.#options.clock.now() - this.#dialledAt >= SILENT_MS) this.#refusedRounds = 0;
      return this.#attemptFailed();
    }
    this.#isConnected = false;
    this.#servers.endRound();
    this.readOnly = false;
    this.#liveness.stop();
    this.#search.stop();
    // Every deployment of a server ends its connections. Only the session's expiry is a problem.
    this.#options.logger(
      'info',
      `Session 0x${this.id.toString(16)} for server ${connection.name}: ${reason}. Attempting reconnect`,
    );
    if (this.#isKnownToQuorum) this.#armExpiry(connection.lastReceived);
    this.#shortLivedCount =
      this.#options.clock.now() - this.#connectedAt < SHORT_LIVED_MS ? this.#shortLivedCount + 1 : 0;
    this.#attempt.set(this.#options.random.below(this.#backoff(this.#shortLivedCount - FAST_RECONNECTS) + 1), () =>
      this.#dial(),
    );
    this.#host.lost(connection, reason);
  }

  /** Schedules the next attempt: immediately within a round, with exponential backoff between rounds. */
  #attemptFailed(): void {
    let delay = 0;
    if (this.#servers.isRoundOver) {
      const { fault } = this.#servers;
      if (fault !== undefined && fault !== 'TLS_PLAIN_PORT') this.#host.tlsFailed(fault);
      if (this.#isStopped) return;
      this.#failedRounds++;
      const maxDelay = this.#backoff(this.#refusedRounds++);
      this.#servers.includeInitialHosts();
      delay = maxDelay - this.#options.random.below(Math.floor(maxDelay / 2) + 1);
    }
    this.#attempt.set(delay, () => this.#dial());
  }

  /** The maximum backoff after this many delays, in ms. */
  #backoff(pauses: number): number {
    const { minBackoff, maxBackoff } = this.#options;
    return Math.floor(
      Math.min(minBackoff * 2 ** Math.min(pauses, 30), maxBackoff, Math.max(minBackoff, this.timeout / 6)),
    );
  }

  #armExpiry(lastReceived: number): void {
    const left = lastReceived + expiryTime(this.timeout) - this.#options.clock.now();
    // If this process was suspended, the session gets time to contact a server before it expires.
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
  #moveTo(server: ServerEndpoint): void {
    if (!this.#isConnected || !this.readOnly) return;
    this.#connection?.end('another server has a quorum');
    this.#servers.startWith(server);
  }
}

const noPassword = (): Uint8Array => allocBytes(PASSWORD_BYTES).fill(0);

/**
 * How long after the last message from a server a session with this timeout has certainly expired, in ms. The servers
 * count from the last message that they received, which can be a ping that was sent after a third of the timeout and
 * whose response was lost. So the client never abandons a session that a working ensemble still holds, apart from
 * rounding to the ensemble's ticks.
 */
export const expiryTime = (timeout: number): number => (timeout * 4) / 3;
