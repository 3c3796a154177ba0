import type { MemoryAccount } from '../../base/util/memory-account.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { JuteWriter } from '../../io/wire/jute.ts';
import type { ByteSocket } from '../../seams/sockets.ts';
import type { Flushable, LoopTurn } from './loop-turn.ts';
import type { ConnectionStats } from './stats.ts';

/** The size of a new buffer, bytes. It is small because an event for thousands of watchers needs one for each. */
const OUT_BYTES = 4 * 1024;

/**
 * The output buffers of all connections. Thousands of connections share a few, because most have
 * nothing to send at a time.
 */
export class OutputPool {
  readonly #account: MemoryAccount;
  readonly #idle: JuteWriter[] = [];
  #idleBytes = 0;
  /** The unsent bytes of all connections. */
  waiting = 0;

  constructor(account: MemoryAccount) {
    this.#account = account;
  }

  get isCongested(): boolean {
    return this.waiting > THRESHOLDS.portTotalBacklog || !this.#account.fits('clientReplies', this.waiting);
  }

  /** The most unsent bytes of one connection. Each client can ask for one reply, and there can be any number of them. */
  get backlogLimit(): number {
    if (!this.isCongested) return THRESHOLDS.portBacklog;
    return this.#account.endangers('clientReplies', this.waiting) ? OUT_BYTES : THRESHOLDS.portHighWater;
  }

  take(): JuteWriter {
    const writer = this.#idle.pop();
    this.#idleBytes -= writer?.buf.length ?? 0;
    return writer ?? new JuteWriter(OUT_BYTES);
  }

  release(writer: JuteWriter): void {
    const { length } = writer.buf;
    const maxIdle = Math.min(THRESHOLDS.portIdleBytes, this.#account.share('idleBuffers'));
    if (length > THRESHOLDS.portKeptBytes || this.#idleBytes + length > maxIdle) return;
    this.#idleBytes += length;
    writer.reset();
    this.#idle.push(writer);
  }
}

/** The connection that an output belongs to. */
export interface OutputOwner {
  /** All output has been sent. */
  drained(): void;
  /** The client is not reading fast enough. */
  overflowed(): void;
}

/**
 * The output of one connection. Frames are written into a buffer, which is sent in one write at the end of the turn.
 * While that write is in flight, the next buffer fills up.
 */
export class Output implements Flushable {
  readonly #pool: OutputPool;
  readonly #socket: ByteSocket;
  readonly #turn: LoopTurn;
  readonly #stats: ConnectionStats;
  readonly #owner: OutputOwner;
  #writer: JuteWriter | null = null;
  #inFlight: JuteWriter | null = null;
  /** Where the current frame begins. */
  #frame = 0;
  /** This connection's share of the pool's `waiting`. */
  #waiting = 0;
  #closed = false;
  /** Whether the turn, or the caller of {@link cork}, will flush this output. */
  #flushScheduled = false;

  constructor(pool: OutputPool, turn: LoopTurn, socket: ByteSocket, stats: ConnectionStats, owner: OutputOwner) {
    this.#pool = pool;
    this.#turn = turn;
    this.#socket = socket;
    this.#stats = stats;
    this.#owner = owner;
  }

  /** The number of unsent bytes. */
  get buffered(): number {
    return this.#waiting;
  }

  /** Whether more requests can be read from the client. */
  get hasCapacity(): boolean {
    return this.#pool.isCongested ? this.isEmpty : this.buffered < THRESHOLDS.portHighWater;
  }

  /** Whether the backlog is so large that the connection must be closed. */
  get isOverLimit(): boolean {
    return this.buffered > this.#pool.backlogLimit;
  }

  get isEmpty(): boolean {
    return this.#writer === null && this.#inFlight === null;
  }

  /** Starts a frame. Its content is whatever is written to the returned writer until {@link end}. */
  begin(): JuteWriter {
    this.#writer ??= this.#pool.take();
    this.#frame = this.#writer.pos;
    this.#writer.int(0);
    return this.#writer;
  }

  /** Ends the frame. Returns the length of its content. */
  end(): number {
    const w = this.#writer!;
    const length = w.pos - this.#frame - 4;
    w.setInt(this.#frame, length);
    this.#addPending(length + 4);
    this.#stats.packetOut(length);
    if (!this.#flushScheduled) {
      this.#flushScheduled = true;
      this.#turn.flushLater(this);
    }
    if (this.isOverLimit) this.#owner.overflowed();
    return length;
  }

  /** Discards the frame that {@link begin} started. */
  cancel(): void {
    this.#writer!.pos = this.#frame;
  }

  /** Adds unframed bytes. */
  raw(bytes: Uint8Array): void {
    this.#writer ??= this.#pool.take();
    this.#writer.raw(bytes);
    this.#addPending(bytes.length);
  }

  #addPending(bytes: number): void {
    if (this.#closed) return;
    this.#waiting += bytes;
    this.#pool.waiting += bytes;
  }

  /** Buffers frames until {@link uncork}, which takes the return value. */
  cork(): boolean {
    const wasScheduled = this.#flushScheduled;
    this.#flushScheduled = true;
    return wasScheduled;
  }

  uncork(wasScheduled: boolean): void {
    // TLS delivers each record separately. Sending each reply separately too would keep the client's next batches just
    // as small, indefinitely.
    if (this.#socket.isSecure && !wasScheduled && this.#writer !== null) return this.#turn.flushLater(this);
    this.#send();
    this.#flushScheduled = wasScheduled;
  }

  flush(): void {
    this.#flushScheduled = false;
    this.#send();
  }

  #send(): void {
    const out = this.#writer;
    if (out === null || this.#inFlight !== null || this.#closed) return;
    this.#writer = null;
    if (out.pos === 0) return this.#pool.release(out);
    this.#inFlight = out;
    this.#socket.write(out.view(), this.#taken);
  }

  readonly #taken = (): void => {
    if (this.#inFlight !== null) {
      this.#addPending(-this.#inFlight.pos);
      this.#pool.release(this.#inFlight);
    }
    this.#inFlight = null;
    if (this.#writer !== null) this.#send();
    if (this.isEmpty) this.#owner.drained();
  };

  /** Discards all unsent output. */
  close(): void {
    if (this.#closed) return;
    this.#addPending(-this.#waiting);
    this.#closed = true;
    if (this.#writer !== null) this.#pool.release(this.#writer);
    this.#writer = null;
    // The socket might still read from this buffer, so it must not be reused.
    this.#inFlight = null;
  }
}
