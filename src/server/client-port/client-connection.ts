import Long from 'long';
import { Err } from '../../base/model/codes.ts';
import type { Id, Request, Txn } from '../../base/model/records.ts';
import { formatZxid } from '../../base/model/zxid.ts';
import { sessionPassword } from '../../client/session/session-id.ts';
import {
  type ConnectRequest,
  type ConnectResponse,
  decodeConnectRequest,
  encodeConnectResponse,
  SESSION_OFFERED,
} from '../../io/wire/client-connect.ts';
import { encodeWatcherEvent, NO_ZXID, writeReplyHeader } from '../../io/wire/client-replies.ts';
import { Xid } from '../../io/wire/client-requests.ts';
import { type FeedRecord, writeFeedRecord } from '../../io/wire/feed.ts';
import { FrameInput } from '../../io/wire/frame-input.ts';
import { JuteReader } from '../../io/wire/jute.ts';
import { secretIndexOf } from '../../seams/secret-sockets.ts';
import type { ByteSocket, SocketHandler } from '../../seams/sockets.ts';
import type { TxnResult } from '../../tree/tree.ts';
import { shownAddress } from './address.ts';
import type { ClientState, ConnectionHost, OfferedSession } from './client.ts';
import { parseWord } from './four-letter.ts';
import { Output, type OutputOwner } from './output.ts';
import { type RequestingClient, RequestQueue } from './request-queue.ts';
import { ConnectionStats } from './stats.ts';
import type { Work } from './turn-allowance.ts';

/**
 * A request larger than `maxFrame` but within this many bytes is skipped and gets an error reply. A larger frame closes
 * the connection.
 */
const MAX_SKIPPED_FRAME = 64 << 20;
/** A connection with at most this many bytes of input is never closed for lack of memory. */
const MODEST_INPUT = 16 * 1024;
/** So many small requests take a fraction of a millisecond. */
const FEW_REQUESTS = 64;
/** The state in every event of a server (docs/internals/protocol/encoding.md#events-and-states). */
const SYNC_CONNECTED = 3;
const NO_PASSWORD = new Uint8Array(16);

/**
 * One client's connection: its frames and its handshake (docs/internals/protocol/client-port.md#handshake).
 * {@link RequestQueue} has its requests.
 */
export class ClientConnection implements SocketHandler, RequestingClient, OutputOwner, Work {
  readonly remote: string;
  readonly stats: ConnectionStats;
  /** The position in `clientSecret` of the secret that the connection has proved. */
  readonly secretIndex: number | undefined;
  readonly #host: ConnectionHost;
  readonly #socket: ByteSocket;
  readonly #input = new FrameInput();
  readonly #out: Output;
  readonly #requests: RequestQueue;
  readonly #reader = new JuteReader(NO_PASSWORD);
  #state: ClientState = 'new';
  #oldClient = false;
  /** This connection's part of the limiter's `unread`. */
  #countedInput = 0;
  /**
   * Reading pauses while the port has no capacity or time, the client is not reading, or its session is being opened.
   */
  #paused = false;
  /** Whether the client has sent anything since the last {@link takeActivity}. */
  #hasReceived = false;
  /** Set from the response to a stranger's handshake until it has authenticated. */
  #offered: OfferedSession | null = null;
  /** Confirms the authentication of such a client once its session is open. */
  #confirm: (() => void) | null = null;
  connectRequest: ConnectRequest | null = null;
  sessionId = Long.UZERO;
  timeout = 0;
  since = 0;
  /** How long the client has been silent, as counted by the port's sweeps, in ms. */
  silent = 0;

  constructor(host: ConnectionHost, socket: ByteSocket, address: string) {
    this.#host = host;
    this.#socket = socket;
    this.remote = socket.remote;
    this.secretIndex = secretIndexOf(socket);
    this.stats = new ConnectionStats(host.stats, host.clock.wall());
    this.#out = new Output(host, socket, this.stats, this);
    const facts = { address, isSecure: socket.isSecure, peerCertificate: socket.peerCertificate };
    this.#requests = new RequestQueue(this, host, this.#out, facts);
  }

  get state(): ClientState {
    return this.#state;
  }

  get auth(): readonly Id[] {
    return this.#requests.auth;
  }

  get hasSecret(): boolean {
    return this.secretIndex !== undefined;
  }

  get isStranger(): boolean {
    return this.#host.authentication.isStranger(this.auth, this.hasSecret);
  }

  get queued(): number {
    return this.#requests.length;
  }

  /** The socket as bits: 1 while it is read from, 4 while bytes wait to be sent. */
  get interest(): number {
    if (this.#state === 'ending' || this.#state === 'closed') return 0;
    return (this.#paused ? 0 : 1) | (this.#out.isEmpty ? 0 : 4);
  }

  get isSecure(): boolean {
    return this.#socket.isSecure === true;
  }

  get isHeavy(): boolean {
    if (this.#requests.hasDeferredFirst) return true;
    const input = this.#input;
    let frames = 0;
    for (let at = 0; at + 4 <= input.length && frames <= FEW_REQUESTS; at += 4 + Math.max(0, input.peekInt(at)))
      frames++;
    return frames > FEW_REQUESTS;
  }

  get isHeld(): boolean {
    const { limiter, allowance, pool } = this.#host;
    if (this.#out.isStalled) return false;
    return limiter.isWaiting(this) || allowance.isWaiting(this) || pool.isHeld(this);
  }

  // ---- the socket ----

  opened(): void {}

  data(chunk: Uint8Array): void {
    if (this.#state === 'closed' || this.#state === 'ending') return;
    // The handshake has a deadline, which its first bytes do not extend.
    if (this.#state === 'open') this.#markActive();
    this.#host.stats.bytesReceived += chunk.length;
    this.#input.push(chunk);
    if (this.#input.length > MODEST_INPUT && this.#host.limiter.isOverwhelmed)
      return this.close('the server has no memory for more large requests');
    if (this.#host.allowance.request(this)) return;
    this.#pause();
    this.#keepInput();
  }

  ended(): void {
    // Clients that send a four-letter word often close their writing side right after it.
    if (this.#state === 'ending') return;
    // A client that gives up on a stalled server leaves no other trace.
    const since = this.#requests.oldestSince;
    if (since === undefined) return this.close('');
    const waited = Math.round(this.#host.clock.now() - since);
    this.close(`the client disconnected with requests pending: ${this.queued}, the oldest for ${waited} ms`);
  }

  closed(reason: string): void {
    // Without a session nothing is lost: load balancers test the port by opening a connection and
    // resetting it.
    this.close(this.sessionId.isZero() ? '' : reason);
  }

  #markActive(): void {
    // Useless credentials do not extend a stranger's time.
    if (this.#offered !== null) return;
    this.#hasReceived = true;
    this.silent = 0;
  }

  takeActivity(): boolean {
    const heard = this.#hasReceived;
    this.#hasReceived = false;
    return heard;
  }

  // ---- frames ----

  /** Processes the complete frames that can be processed in one slice. Their replies are sent together. */
  serve(): void {
    if (this.#state === 'closed' || this.#state === 'ending') return;
    const wasPaused = this.#paused;
    this.#paused = false;
    const corked = this.#out.cork();
    this.since = this.#host.allowance.began;
    try {
      if (this.#isPastDeferred()) while (this.#canRead() && this.#next() && this.#hasTime());
    } catch (error) {
      // This client's input caused the error, so it closes this connection instead of crashing the process.
      this.close(`bad input: ${(error as Error).message}`);
    }
    if (this.state === 'closed') return;
    this.#keepInput();
    this.#out.uncork(corked);
    if (wasPaused && !this.#paused) this.#socket.resume();
  }

  /** Replies to a deferred read whose turn has come. Returns false if nothing else can be processed in this slice. */
  #isPastDeferred(): boolean {
    if (!this.#requests.hasDeferredFirst) return true;
    if (!this.#out.hasCapacity || this.#host.pool.holds(this, this.#requests.readWeight)) return this.#pause();
    this.#requests.replyToDeferred();
    return this.#hasTime();
  }

  #keepInput(): void {
    this.#input.keep();
    this.#host.limiter.unread += this.#input.length - this.#countedInput;
    this.#countedInput = this.#input.length;
  }

  /** Whether the next frame can be processed. Pauses reading if not. */
  #canRead(): boolean {
    const state = this.#state;
    if (state === 'closed' || state === 'ending') return false;
    return state === 'new' || (state === 'open' && this.#out.hasCapacity) || this.#pause();
  }

  /** Whether this client's requests can use more of the current turn. If not, they continue in the next one. */
  #hasTime(): boolean {
    if (this.#input.length === 0 || this.#host.allowance.hasTime) return true;
    this.serveLater();
    return false;
  }

  serveLater(): void {
    this.#pause();
    this.#host.allowance.wait(this);
  }

  #pause(): false {
    if (!this.#paused) this.#socket.pause();
    this.#paused = true;
    return false;
  }

  resume(): void {
    if (this.#paused) this.#host.allowance.request(this);
  }

  /**
   * Whether a request must wait until others complete. A connection without a pending request never waits: it would
   * receive nothing, not even the replies to its pings, and its client would time out.
   */
  #waitsForCapacity(): boolean {
    if (this.queued === 0) return false;
    const { limiter } = this.#host;
    const isFull = limiter.isFull || this.#requests.isFull;
    // A connection that waits must not take free capacity before its turn.
    if (!(isFull || limiter.isWaiting(this))) return false;
    limiter.wait(this);
    return !this.#pause();
  }

  /** Processes the next frame. Returns false if there is none to process now. */
  #next(): boolean {
    const input = this.#input;
    if (input.length < 4) return false;
    const length = input.peekInt(0);
    if (this.#state === 'new' && this.#isWord()) return false;
    if (length <= 0 || length > this.#host.maxFrame) return this.#oversized(length);
    if (input.length < 4 + length) return false;
    if (this.#state === 'open' && this.#waitsForCapacity()) return false;
    const start = input.pos + 4;
    input.pos = start + length;
    // The frame might have been queued for a long time, which must not count as silence.
    this.#markActive();
    this.#reader.buf = input.buf;
    this.#reader.pos = start;
    this.#reader.end = start + length;
    this.stats.packetIn();
    if (this.#state === 'new') this.#connect();
    else this.#requests.take(this.#reader, start + length);
    return true;
  }

  #isWord(): boolean {
    const { buf, pos } = this.#input;
    const word = parseWord(buf.subarray(pos, pos + 4));
    if (word === null) return false;
    this.#state = 'ending';
    this.stats.packetIn();
    this.#input.clear();
    this.#host.answerWord(this, word);
    return true;
  }

  /**
   * Replies with an error to a request above the limit, where Apache ZooKeeper closes the connection. An implausible
   * length closes the connection.
   */
  #oversized(length: number): boolean {
    const input = this.#input;
    if (this.#state !== 'open' || length <= 0 || length > MAX_SKIPPED_FRAME) {
      const limit = `a frame of ${length} bytes is not within the limit of ${this.#host.maxFrame} (maxRequestBytes)`;
      const protocol = 'it is not a ZooKeeper client, or it uses TLS or a secret and this port does not';
      this.close(`Len error: ${this.#state === 'new' ? protocol : limit}`);
      return false;
    }
    if (input.length < 12 || this.#waitsForCapacity()) return false;
    input.pos += 4;
    this.#reader.buf = input.buf;
    this.#reader.pos = input.pos;
    this.#reader.end = input.end;
    const xid = this.#reader.int();
    input.skip(length);
    this.#requests.fixed(xid, Err.badArguments);
    return true;
  }

  // ---- the handshake ----

  #connect(): void {
    const request = decodeConnectRequest(this.#reader);
    this.#oldClient = request.readOnly === null;
    this.#state = 'opening';
    this.connectRequest = request;
    this.#host.sessions.connect(this, request);
  }

  open(sessionId: Long, timeout: number, password: Uint8Array): void {
    if (this.#state !== 'opening') return;
    this.sessionId = sessionId;
    this.timeout = timeout;
    this.#state = 'open';
    if (this.#confirm !== null) this.#confirm();
    else this.#respond({ protocolVersion: 0, timeout, sessionId, password, readOnly: this.#host.sessions.readOnly });
    this.#host.log(
      'info',
      `Established session ${formatZxid(sessionId)} with negotiated timeout ${timeout} for client ${shownAddress(this.remote)}`,
    );
    this.resume();
  }

  offer(session: OfferedSession): void {
    if (this.#state !== 'opening') return;
    const { id: sessionId, timeout } = session;
    this.timeout = timeout;
    this.#offered = session;
    this.#state = 'open';
    this.#respond({
      protocolVersion: SESSION_OFFERED,
      timeout,
      sessionId,
      password: sessionPassword(sessionId),
      readOnly: this.#host.sessions.readOnly,
    });
    this.resume();
  }

  authenticated(confirm: () => void): void {
    const session = this.#offered;
    if (session === null || this.isStranger) return confirm();
    this.#offered = null;
    this.#confirm = confirm;
    this.#state = 'opening';
    this.#markActive();
    this.#host.sessions.grant(this, session);
  }

  /**
   * The reply also says whether this server is read-only. Such a server does not know the sessions that were opened
   * since it lost its quorum, so the client tries another server.
   */
  refuse(reason: string): void {
    if (this.#state !== 'opening') return;
    // The session has ended since it was offered. The client learns that from its next handshake.
    if (this.#confirm !== null) return this.close(`the session cannot be resumed: ${reason}`);
    const { sessionId } = this.connectRequest!;
    const text = `Invalid session ${formatZxid(sessionId)} for client ${shownAddress(this.remote)}: ${reason}`;
    this.#host.closures.write('info', { remote: this.remote, sessionId }, reason, text);
    const { readOnly } = this.#host.sessions;
    this.#respond({ protocolVersion: 0, timeout: 0, sessionId: Long.UZERO, password: NO_PASSWORD, readOnly });
    this.finish();
  }

  #respond(response: ConnectResponse): void {
    this.connectRequest = null;
    encodeConnectResponse(this.#out.begin(), this.#oldClient ? { ...response, readOnly: null } : response);
    this.#out.end();
  }

  // ---- from the port ----

  applying(cxid: number): void {
    this.#requests.applying(cxid);
  }

  applied(txn: Txn, result: TxnResult): boolean {
    return this.#requests.applied(txn, result);
  }

  synced(request: Request): void {
    this.#requests.synced(request);
  }

  event(type: number, path: string, zxid: Long | null, record?: FeedRecord): void {
    if (this.#state !== 'open') return;
    const w = this.#out.begin();
    writeReplyHeader(w, Xid.notification, zxid ?? NO_ZXID, Err.ok);
    encodeWatcherEvent(w, type, SYNC_CONNECTED, path);
    if (record !== undefined) writeFeedRecord(w, record);
    const bytes = this.#out.end();
    this.#host.stats.eventBytes += bytes;
    const excess = this.#out.countEvent(bytes);
    if (excess === 'slow') this.#dropSlow();
    else if (excess !== undefined) this.close('the server has no memory for the events of its clients', 'warn');
  }

  respondWithText(bytes: Uint8Array): void {
    if (this.#state === 'closed') return;
    this.stats.sent++;
    this.#host.stats.sent++;
    this.#out.raw(bytes);
    this.finish();
  }

  // ---- closing ----

  drained(): void {
    if (this.#state === 'ending') this.#socket.end();
    else if (this.#state === 'open') this.resume();
  }

  /** The pings of such a client are not read until its output is short. */
  progressed(): void {
    this.#markActive();
  }

  /** Must be called at each sweep. */
  checkReading(): void {
    if (!this.#out.survivesSweep()) this.#dropSlow();
  }

  /** Nothing is read from a client that does not read, so that can be the cause of its silence. */
  closeSilent(): void {
    if (this.#out.isStalled) this.#dropSlow();
    else this.close(`no data received for ${this.silent} ms`);
  }

  #dropSlow(): void {
    this.close(`the client is not reading its replies and events: ${this.#out.buffered} bytes are unsent`, 'warn');
  }

  finish(): void {
    if (this.#state === 'closed') return;
    this.#state = 'ending';
    this.#drop();
    // A paused socket does not report that the client has closed it.
    if (this.#paused) this.#socket.resume();
    this.#out.flush();
    if (this.#out.isEmpty) this.#socket.end();
  }

  close(reason: string, level: 'info' | 'warn' = 'info'): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#drop();
    this.#out.close();
    this.#socket.destroy();
    this.#host.connectionClosed(this, reason, level);
  }

  #drop(): void {
    this.#requests.clear();
    this.#input.clear();
    this.#keepInput();
  }
}
