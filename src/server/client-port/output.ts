import type { MemoryAccount } from '../../base/util/memory-account.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { JuteWriter } from '../../io/wire/jute.ts';
import type { ByteSocket } from '../../seams/sockets.ts';
import type { Flushable, LoopTurn } from './loop-turn.ts';
import type { ConnectionStats } from './stats.ts';
import type { TurnAllowance, Work } from './turn-allowance.ts';

/** The size of a new buffer, bytes. It is small because an event for thousands of watchers needs one for each. */
const OUT_BYTES = 4 * 1024;
/**
 * A client that has taken no piece of its output for this many sweeps is dropped if memory runs out. The kernel accepts
 * more only after about a megabyte has been read, so fewer sweeps would drop clients on slow links.
 */
const STALLED_SWEEPS = 10;
/** When memory runs out, the events of all clients can still take this many times the share of replies. */
const EVENT_SHARES = 4;

/** A connection whose read can wait for memory. */
interface Held {
  resume(): void;
}

/**
 * The output buffers of all connections. Thousands of connections share a few, because most have
 * nothing to send at a time.
 */
export class OutputPool {
  readonly #account: MemoryAccount;
  /** The lowest limit on `waiting`. It is computed once, because every request checks it. */
  readonly #leastLimit: number;
  readonly #idle: JuteWriter[] = [];
  #idleBytes = 0;
  /** The connections whose large read waits for memory, oldest first, with its weight. */
  readonly #held = new Map<Held, number>();
  /** The unsent bytes of all connections. */
  waiting = 0;
  /** The part of those that is events, and not in flight yet. */
  events = 0;

  constructor(account: MemoryAccount) {
    this.#account = account;
    this.#leastLimit = Math.min(account.share('clientReplies'), THRESHOLDS.portTotalBacklog);
  }

  /** Whether so little is unsent that no limit applies. */
  get isRelaxed(): boolean {
    return this.waiting <= this.#leastLimit;
  }

  get isCongested(): boolean {
    if (this.isRelaxed) return false;
    return this.waiting > THRESHOLDS.portTotalBacklog || !this.#account.fits('clientReplies', this.waiting);
  }

  /** The weight of the largest read that can be answered before other clients have read their replies. */
  get maxReadWeight(): number {
    if (this.#account.endangers('clientReplies', this.waiting)) return THRESHOLDS.largeReadWeight;
    return this.waiting > THRESHOLDS.portTotalBacklog ? THRESHOLDS.portHighWater : Number.POSITIVE_INFINITY;
  }

  /** No backpressure bounds events, and one transaction can cause millions. */
  get lacksMemoryForEvents(): boolean {
    return this.#account.endangers('clientReplies', this.events / EVENT_SHARES);
  }

  /** Returns true if a read must wait. The connection's `resume` is then called when it need not. */
  holds(connection: Held, weight: number): boolean {
    const mustWait = weight > this.maxReadWeight;
    if (mustWait) this.#held.set(connection, weight);
    else this.#held.delete(connection);
    return mustWait;
  }

  isHeld(connection: Held): boolean {
    return this.#held.has(connection);
  }

  /** Must be called when output has been sent or discarded, and regularly, because memory can become free. */
  resumeHeld(): void {
    if (this.#held.size === 0) return;
    for (const [connection, weight] of this.#held) {
      if (weight > this.maxReadWeight) return;
      this.#held.delete(connection);
      connection.resume();
    }
  }

  forget(connection: Held): void {
    this.#held.delete(connection);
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

/** What the outputs of a port share. */
export interface OutputHost {
  readonly pool: OutputPool;
  readonly turn: LoopTurn;
  readonly allowance: TurnAllowance;
}

/** The connection that an output belongs to. */
export interface OutputOwner {
  /** All output has been sent. */
  drained(): void;
  /** The client has taken a piece of a long output. */
  progressed(): void;
}

/**
 * The output of one connection. Frames are written into a buffer, which is sent in one write at the end of the turn.
 * While that write is in flight, the next buffer fills up.
 */
export class Output implements Flushable, Work {
  readonly #pool: OutputPool;
  readonly #socket: ByteSocket;
  readonly #turn: LoopTurn;
  readonly #allowance: TurnAllowance;
  readonly #stats: ConnectionStats;
  readonly #owner: OutputOwner;
  #writer: JuteWriter | null = null;
  #inFlight: JuteWriter | null = null;
  /** The end of the piece of `#inFlight` that the network has not taken yet. */
  #pieceEnd = 0;
  /** The sweeps since that piece was written. */
  #sweeps = 0;
  /** The bytes of the events in `#writer`. */
  #events = 0;
  /** Where the current frame begins. */
  #frame = 0;
  /** This connection's share of the pool's `waiting`. */
  #waiting = 0;
  #closed = false;
  /** Whether the turn, or the caller of {@link cork}, will flush this output. */
  #flushScheduled = false;
  /** Only a long output waits for the allowance. */
  readonly isHeavy = true;

  constructor({ pool, turn, allowance }: OutputHost, socket: ByteSocket, stats: ConnectionStats, owner: OutputOwner) {
    this.#pool = pool;
    this.#turn = turn;
    this.#allowance = allowance;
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

  /** Whether the client has taken no piece of its output since the sweep before the last. */
  get isStalled(): boolean {
    return this.#sweeps > 1;
  }

  /**
   * Counts an event that has been written, and returns why the connection must be closed, if it must. A client is slow
   * only if it has left earlier output unread, and it has time for a large reply.
   */
  countEvent(bytes: number): 'slow' | 'no memory' | undefined {
    this.#addEvents(bytes);
    const events = this.#events;
    if (events > OUT_BYTES && this.#pool.lacksMemoryForEvents) return 'no memory';
    if (this.#inFlight === null || events <= this.#inFlight.pos || this.#socket.pending === 0) return undefined;
    return events > (this.#pool.isCongested ? THRESHOLDS.portHighWater : THRESHOLDS.portBacklog) ? 'slow' : undefined;
  }

  /** Must be called at each sweep. Returns false if the client has stopped reading, and its memory is needed. */
  survivesSweep(): boolean {
    if (this.#inFlight === null || this.#allowance.isWaiting(this) || ++this.#sweeps < STALLED_SWEEPS) return true;
    return this.#pool.maxReadWeight === Number.POSITIVE_INFINITY;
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

  #addEvents(bytes: number): void {
    this.#events += bytes;
    this.#pool.events += bytes;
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
    this.#addEvents(-this.#events);
    this.#pieceEnd = 0;
    this.serve();
  }

  /** Writes the next piece. The allowance pays for all but the first. */
  serve(): void {
    if (this.#inFlight === null) return;
    const { buf, pos } = this.#inFlight;
    const start = this.#pieceEnd;
    this.#pieceEnd = Math.min(pos, start + THRESHOLDS.portPieceBytes);
    this.#socket.write(buf.subarray(start, this.#pieceEnd), this.#taken);
  }

  readonly #taken = (): void => {
    this.#sweeps = 0;
    if (this.#inFlight !== null) {
      if (this.#pieceEnd < this.#inFlight.pos) {
        this.#owner.progressed();
        return void this.#allowance.request(this);
      }
      this.#addPending(-this.#inFlight.pos);
      this.#pool.release(this.#inFlight);
    }
    this.#inFlight = null;
    if (this.#writer !== null) this.#send();
    this.#pool.resumeHeld();
    if (this.isEmpty) this.#owner.drained();
  };

  /** Discards all unsent output. */
  close(): void {
    if (this.#closed) return;
    this.#addPending(-this.#waiting);
    this.#addEvents(-this.#events);
    this.#closed = true;
    if (this.#writer !== null) this.#pool.release(this.#writer);
    this.#writer = null;
    // The socket might still read from this buffer, so it must not be reused.
    this.#inFlight = null;
  }
}
