import { allocBytes } from '../../base/util/bytes.ts';
import { clearArray } from '../../base/util/clear-array.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { Inbox } from '../../base/util/inbox.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import type { ByteSocket, SocketHandler } from '../../seams/sockets.ts';
import type { QuorumLink, QuorumLinkHandler } from '../../seams/transport.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import { JuteWriter } from '../wire/jute.ts';
import { encodeQuorumMessage, QuorumDecoder } from '../wire/quorum.ts';
import { Linger } from './linger.ts';
import { noSaslResponse, type QuorumAuth, QuorumHandshake } from './quorum-handshake.ts';

/**
 * The initial size of an output buffer, bytes. A buffer that has grown beyond the limit is
 * replaced.
 */
const OUT_BYTES = 64 * 1024;

export interface TcpQuorumLinkOptions {
  readonly clock: Clock;
  /** Our role on this link. The side that accepts the connection is the leader. */
  readonly side: 'leader' | 'learner';
  readonly remote: string;
  readonly maxPacket: number;
  /** The SASL settings between servers, or null if SASL is disabled. */
  readonly logins: QuorumAuth | null;
  /** The time for connecting and authenticating, and the part of it for connecting, in ms. */
  readonly connectTimeout: number;
  readonly openTimeout: number;
  /** The number of quorum links of this server, including this one. */
  readonly linkCount: () => number;
  /** Called once when the link has ended for any reason, before the handler is called. */
  readonly released: (link: TcpQuorumLink, reason: string) => void;
  /** Called once when the socket is fully closed. */
  readonly socketClosed: (socket: ByteSocket) => void;
}

/**
 * A quorum link over a socket, with double buffering. Messages are encoded immediately into one buffer, which is
 * written at the end of the turn or with an urgent message. A small one that has only PROPOSALs and COMMITs can wait a
 * little longer ({@link Linger}). While a write is in flight, messages go into the other buffer. So there is one write
 * at a time, and only a backlog allocates memory. A large buffer is written over several turns, because a leader that
 * encrypts megabytes for each of many observers in one turn misses its heartbeats.
 */
export class TcpQuorumLink implements QuorumLink, SocketHandler {
  readonly remote: string;
  bytesSent = 0;
  bytesReceived = 0;
  readonly #clock: Clock;
  /** The deadline of the SASL exchange, on the clock. */
  readonly #connectBy: number = 0;
  readonly #logins: QuorumAuth | null;
  /** The SASL exchange in progress, or null. */
  #sasl: QuorumHandshake | null = null;
  readonly #linkCount: () => number;
  readonly #released: TcpQuorumLinkOptions['released'];
  readonly #socketClosed: TcpQuorumLinkOptions['socketClosed'];
  readonly #decoder: QuorumDecoder;
  readonly #batch: QuorumMessage[] = [];
  #socket!: ByteSocket;
  #handler: QuorumLinkHandler | null = null;
  #out = new JuteWriter(OUT_BYTES);
  #spare = new JuteWriter(OUT_BYTES);
  /** The buffers that were filled before `#out`. One buffer would need twice its memory each time that it grows. */
  readonly #filled = new Fifo<JuteWriter>();
  #filledBytes = 0;
  /** The bytes at the end of `#spare` that the network has not taken yet, and those of them in the current write. */
  #inFlight = 0;
  #writing = 0;
  #connected: boolean;
  #flushDue = false;
  readonly #linger = new Linger();
  #mayLinger = false;
  /** The bytes received in full chunks during this turn. */
  #turnBytes = 0;
  /** The pieces of a chunk while a learner synchronises; null afterwards, and at the leader. */
  #pieces: Inbox | null;
  #pieceBytes = THRESHOLDS.linkPieceBytes;
  #isUpToDate = false;
  #closed = false;
  #connectTimer: TimerHandle | null = null;

  constructor(options: TcpQuorumLinkOptions) {
    this.#clock = options.clock;
    this.#logins = options.logins;
    this.#linkCount = options.linkCount;
    this.#released = options.released;
    this.#socketClosed = options.socketClosed;
    this.remote = options.remote;
    this.#decoder = new QuorumDecoder(options.side, options.maxPacket);
    this.#pieces = options.side === 'learner' ? new Inbox(options.clock) : null;
    this.#connected = options.side === 'leader';
    if (this.#connected) return;
    this.#connectBy = this.#clock.now() + options.connectTimeout;
    this.#connectTimer = this.#clock.setTimer(options.openTimeout, this.#connectTimedOut);
  }

  /**
   * Sets the socket of this link. Call this in the turn that created the link, before anything
   * else.
   */
  attachSocket(socket: ByteSocket): void {
    this.#socket = socket;
    if (this.#connected) this.#sasl = QuorumHandshake.accept(socket, this.#logins, this.#authenticated);
  }

  /** Sets the handler. Call this in the turn that created the link. */
  attach(handler: QuorumLinkHandler): void {
    if (!this.#closed) this.#handler = handler;
  }

  get buffered(): number {
    return this.#inFlight + this.#filledBytes + this.#out.pos;
  }

  send(message: QuorumMessage, isUrgent = false): void {
    if (this.#closed) return;
    if (this.#out.pos >= THRESHOLDS.linkWriteBytes) this.#setAside();
    const before = this.#out.pos;
    encodeQuorumMessage(this.#out, message);
    this.bytesSent += this.#out.pos - before;
    if (!this.#connected || this.#inFlight > 0) return;
    if (isUrgent) return this.#flush();
    if (!this.#flushDue) this.#flushLater();
    this.#mayLinger &&=
      (message.type === Packet.PROPOSAL || message.type === Packet.COMMIT) && this.buffered < OUT_BYTES;
  }

  #setAside(): void {
    this.#filled.push(this.#out);
    this.#filledBytes += this.#out.pos;
    this.#out = new JuteWriter(Math.ceil(1.125 * THRESHOLDS.linkWriteBytes));
  }

  close(reason: string): void {
    this.#handler = null;
    this.fail(reason);
  }

  /**
   * Ends the link and reports that to the handler, unless `close` was called. Never call this
   * during a call of the handler's owner.
   */
  fail(reason: string, code?: 'bad-input'): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#stopConnectTimer();
    this.#filled.clear();
    this.#filledBytes = 0;
    this.#socket.destroy();
    const handler = this.#handler;
    this.#released(this, reason);
    this.#handler = null;
    handler?.closed(reason, code);
  }

  opened(): void {
    if (this.#closed) return;
    if (this.#logins === null || this.#logins.login === null) return this.#ready();
    const { login, random, rejection } = this.#logins;
    this.bytesReceived++;
    this.#stopConnectTimer();
    this.#connectTimer = this.#clock.setTimer(this.#connectBy - this.#clock.now(), this.#connectTimedOut);
    this.#sasl = QuorumHandshake.dial(this.#socket, login, random, this.#authenticated, rejection);
  }

  readonly #connectTimedOut = (): void =>
    this.fail(this.#sasl === null ? 'connect timeout' : noSaslResponse(this.#logins));

  readonly #authenticated = (error: string | null, rest: Uint8Array): void => {
    this.#sasl = null;
    this.bytesReceived = 0;
    if (error !== null) return this.fail(`authentication failed: ${error}`);
    if (!this.#connected) this.#ready();
    if (rest.length > 0) this.data(rest);
  };

  #ready(): void {
    this.#stopConnectTimer();
    this.#connected = true;
    this.#flush();
  }

  ended(): void {
    this.fail(this.#connected || this.#sasl === null ? 'closed by the other side' : noSaslResponse(this.#logins));
  }

  closed(reason: string): void {
    this.fail(reason === '' ? 'connection closed' : reason);
    this.#socketClosed(this.#socket);
  }

  #stopConnectTimer(): void {
    if (this.#connectTimer !== null) this.#clock.clearTimer(this.#connectTimer);
    this.#connectTimer = null;
  }

  #flushLater(): void {
    this.#flushDue = true;
    this.#mayLinger = true;
    this.#linger.begin();
    this.#clock.defer(this.#turnEnded);
  }

  readonly #turnEnded = (): void => {
    const waits = this.#mayLinger && this.#linger.waitsAt(this.#clock.now());
    if (waits && this.#out.pos > 0) return this.#clock.defer(this.#turnEnded);
    this.#flushDue = false;
    this.#flush();
  };

  #flush(): void {
    if (this.#closed || this.#inFlight > 0 || this.#out.pos === 0) return;
    const out = this.#filled.shift() ?? this.#out;
    if (out === this.#out) this.#out = this.#spare;
    else this.#filledBytes -= out.pos;
    this.#spare = out;
    this.#inFlight = out.pos;
    this.#write();
  }

  readonly #write = (): void => {
    if (this.#closed) return;
    const share = Math.ceil(THRESHOLDS.linkWriteBytes / this.#linkCount());
    // With the same share as the voters, a learner that is behind would never catch up under full load.
    const isBehind = this.buffered > THRESHOLDS.proposalWindowBytes;
    this.#writing = Math.min(this.#inFlight, isBehind ? 2 * share : share);
    const start = this.#spare.pos - this.#inFlight;
    this.#socket.write(this.#spare.buf.subarray(start, start + this.#writing), this.#written);
  };

  readonly #written = (): void => {
    if (this.#closed) return;
    this.#inFlight -= this.#writing;
    if (this.#inFlight > 0) return this.#clock.defer(this.#write);
    if (this.#spare.buf.length > THRESHOLDS.linkKeptBytes) this.#spare = new JuteWriter(OUT_BYTES);
    else this.#spare.reset();
    if (this.#out.pos > 0) this.#flush();
    else this.#handler?.drained();
  };

  data(chunk: Uint8Array): void {
    if (this.#closed) return;
    this.bytesReceived += chunk.length;
    if (this.#sasl !== null) return this.#sasl.data(chunk);
    if (this.#pieces !== null && chunk.length >= this.#pieceBytes) return this.#readInPieces(chunk, this.#pieces);
    if (chunk.length >= THRESHOLDS.linkFullChunk) this.#count(chunk.length);
    this.#read(chunk);
  }

  #readInPieces(chunk: Uint8Array, pieces: Inbox): void {
    const bytes = allocBytes(chunk.length);
    bytes.set(chunk);
    this.#socket.pause();
    const size = this.#pieceBytes;
    for (let at = 0; at < bytes.length; at += size) {
      pieces.add(() => {
        this.#read(bytes.subarray(at, at + size));
        if (at + size >= bytes.length) this.#socket.resume();
      }, true);
    }
  }

  #read(chunk: Uint8Array): void {
    if (this.#closed) return;
    const batch = this.#batch;
    let bad: Error | null = null;
    try {
      this.#decoder.push(chunk, batch);
    } catch (error) {
      // This input caused the error, whatever it is, so it closes this link instead of crashing the process.
      bad = error as Error;
    }
    if (batch.length > 0) {
      if (this.#pieces !== null) this.#followSynchronisation(batch);
      this.#handler?.messages(batch);
      clearArray(batch);
    }
    if (bad !== null) this.fail(`bad input: ${bad.message}`, 'bad-input');
  }

  /**
   * Synchronisation ends with the first transaction after UPTODATE. The COMMITs that were held back come before that.
   */
  #followSynchronisation(batch: readonly QuorumMessage[]): void {
    for (const message of batch) {
      if (message.type === Packet.NEWLEADER) this.#pieceBytes = THRESHOLDS.linkLatePieceBytes;
      else if (message.type === Packet.UPTODATE) this.#isUpToDate = true;
      else if (this.#isUpToDate && 'entry' in message) this.#pieces = null;
    }
  }

  #count(bytes: number): void {
    if (this.#turnBytes === 0) this.#clock.defer(this.#nextTurn);
    const isFirst = this.#turnBytes < THRESHOLDS.linkTurnBytes;
    this.#turnBytes += bytes;
    if (isFirst && this.#turnBytes >= THRESHOLDS.linkTurnBytes) this.#socket.pause();
  }

  readonly #nextTurn = (): void => {
    const wasPaused = this.#turnBytes >= THRESHOLDS.linkTurnBytes;
    this.#turnBytes = 0;
    if (wasPaused && !this.#closed) this.#socket.resume();
  };
}
