import { Fifo } from '../../base/util/fifo.ts';
import type { Chance } from '../time/chance.ts';
import type { Kernel, Scheduled } from '../time/kernel.ts';
import type { Machine } from '../time/machine.ts';
import type { Owner } from '../time/owner.ts';
import { countFault, drawTime, type NetworkCounts, type NetworkSettings, type Path } from './network-path.ts';
import { TcpTimers } from './network-timers.ts';

/**
 * The segments of a connection. `syn` requests it, `opened` answers, and `accept` notifies the listening process.
 * `data` follows. `fin` ends the stream, and `rst` says that the connection does not exist.
 */
export type SegmentKind = 'syn' | 'opened' | 'accept' | 'data' | 'fin' | 'rst';

interface Segment {
  readonly kind: SegmentKind;
  readonly bytes: Uint8Array;
  /** Arrival time; Infinity while the segment is held up. */
  at: number;
}

interface Write {
  readonly bytes: Uint8Array;
  /** How many of these bytes the network has taken. */
  offset: number;
  readonly taken: (() => void) | undefined;
}

/** Receives the segments that arrive. */
export interface Sink {
  /** The process that gets the deliveries; null if the machine handles them without a process. */
  readonly owner: Owner | null;
  take(kind: SegmentKind, bytes: Uint8Array): void;
}

/** The sending side. */
export interface Source {
  readonly machine: Machine;
  /** Whether its process still has the connection. */
  readonly isLive: boolean;
  /** Called when the network has taken the end of its data. */
  finished(): void;
  /** Called when nothing was heard from the other side for too long. */
  timedOut(): void;
}

/** What all connections of a network share. */
export interface Medium {
  readonly kernel: Kernel;
  readonly settings: NetworkSettings;
  readonly traffic: NetworkCounts;
}

/** The most that a process reads at once, bytes. This is libuv's limit. */
const LARGEST_READ = 65536;

const NO_BYTES = new Uint8Array();

/** Whether a process gets the segment by reading. */
const isRead = ({ kind }: Segment): boolean => kind === 'data' || kind === 'fin';

/**
 * One direction of a connection. Written data is queued until the window has capacity. The network then takes it in
 * segments, which arrive in order, each at its own time. At most one delivery is scheduled at a time, so that a pause
 * cannot reorder them.
 */
export class Pipe {
  readonly #medium: Medium;
  readonly #path: Path;
  readonly #chance: Chance;
  readonly #number: number;
  readonly #source: Source;
  #sink: Sink | null;
  /** The other direction. */
  #twin!: Pipe;
  readonly #queue = new Fifo<Write>();
  readonly #segments = new Fifo<Segment>();
  #pending = 0;
  /** Bytes that the network has taken and that the sender does not know to be read. */
  #unread = 0;
  /** The bytes of `unread` that were read, but whose acknowledgement is held up by a cut of the way back. */
  #unheard = 0;
  /** The bytes of `unread` that were read and whose acknowledgement is on its way. */
  #heard = 0;
  /** Arrival time of the last segment. */
  #last = 0;
  /** A slow receiver reads nothing before this time. */
  #readableAt = 0;
  /** Whether the receiving process has paused reading. */
  #isPaused = false;
  #isOpen = false;
  #ending = false;
  #finSent = false;
  #broken = false;
  #resetAnswered = false;
  #delivery: Scheduled | null = null;
  #timeoutEvent: Scheduled | null = null;
  #credit: Scheduled | null = null;
  /** Whether a firewall drops the packets of this direction. */
  #isBlocked = false;
  /** With `backoff`: whether the sender's machine has forgotten the connection, and sends nothing but resets. */
  #isAborted = false;
  /** With `backoff`: whether the oldest segment without an acknowledgement has reached the receiver. */
  #isOldestThere = false;
  /** When the last segment that was not dropped arrives. */
  #activeAt = -Infinity;
  readonly #timers: TcpTimers;
  /** How fast the receiver reads, bytes per ms. */
  readonly #readRate: () => number;

  constructor(
    medium: Medium,
    path: Path,
    number: number,
    chance: Chance,
    source: Source,
    sink: Sink | null,
    readRate: () => number,
  ) {
    this.#medium = medium;
    this.#path = path;
    this.#number = number;
    this.#chance = chance;
    this.#source = source;
    this.#sink = sink;
    this.#readRate = readRate;
    this.#timers = new TcpTimers(medium.kernel, {
      retransmit: () => this.#retransmit(),
      probe: () => this.#probe(),
      giveUp: () => {
        this.abort();
        source.timedOut();
      },
    });
    path.travellers.add(this);
  }

  /** Joins two directions to one connection. */
  static pair(a: Pipe, b: Pipe): void {
    a.#twin = b;
    b.#twin = a;
    if (a.#backsOff) return;
    a.#watch();
    b.#watch();
  }

  /** Bytes that were written and that the network has not taken. */
  get pending(): number {
    return this.#pending;
  }

  /** Whether the network has taken the end, after all data. */
  get isFinished(): boolean {
    return this.#finSent;
  }

  /** Bytes that the network has taken and no process has read. */
  get inFlight(): number {
    let bytes = 0;
    for (const segment of this.#segments) bytes += segment.bytes.length;
    return bytes;
  }

  /** Whether the receiver's machine has bytes that its process has not read. */
  get hasArrived(): boolean {
    const head = this.#segments.peek();
    return head !== undefined && head.kind === 'data' && head.at <= this.#now;
  }

  get #now(): number {
    return this.#medium.kernel.now;
  }

  get #backsOff(): boolean {
    return this.#medium.settings.backoff;
  }

  // ---- the sender ----

  /** Called when the sender knows that the connection is open. Written data may leave. */
  open(): void {
    this.#isOpen = true;
    this.#fill();
  }

  write(bytes: Uint8Array, taken: (() => void) | undefined): void {
    this.#queue.push({ bytes, offset: 0, taken });
    this.#pending += bytes.length;
    this.#fill();
  }

  /** Called when the sender writes nothing more. */
  end(): void {
    this.#ending = true;
    this.#fill();
  }

  /** Drops the data that the network has not taken. */
  dropQueue(): void {
    this.#queue.clear();
    this.#pending = 0;
  }

  /** Sends a segment without data, after everything sent before. */
  push(kind: SegmentKind, extraDelay = 0): void {
    if (kind === 'fin') this.#finSent = true;
    if (kind === 'rst') this.abort();
    this.#send({ kind, bytes: NO_BYTES, at: 0 }, extraDelay);
  }

  /**
   * The connection breaks. Of the data on the way only a random first part arrives. With `held:
   * false`, data that a cut holds up is dropped. `bytes` fixes the length of that part.
   */
  truncate(options: { held: boolean; bytes?: number }): void {
    const segments = [...this.#segments];
    this.#segments.clear();
    let keep = options.bytes ?? this.#chance.below(this.#inFlight(segments) + 1);
    for (const { kind, bytes, at } of segments) {
      if (at === Infinity && !options.held) continue;
      const isWhole = at <= this.#now || (kind !== 'data' && kind !== 'fin');
      const size = isWhole ? bytes.length : Math.min(keep, bytes.length);
      if (!isWhole) keep -= size;
      if (isWhole || size > 0) this.#segments.push({ kind, at, bytes: bytes.subarray(0, size) });
    }
    this.#last = 0;
    for (const { at } of this.#segments) if (at < Infinity) this.#last = at;
    this.#reschedule();
  }

  #inFlight(segments: readonly Segment[]): number {
    return segments.reduce((sum, { at, bytes }) => (at > this.#now ? sum + bytes.length : sum), 0);
  }

  /**
   * The connection is broken, but the sender does not know. What it sends is lost and answered with
   * a reset.
   */
  break(): void {
    this.#broken = true;
    this.#fill();
  }

  #fill(): void {
    const { window, segment, tear } = this.#medium.settings;
    while (this.#isOpen && this.#queue.length > 0) {
      const write = this.#queue.at(0);
      const left = write.bytes.length - write.offset;
      let size = this.#broken ? left : Math.min(left, segment, window - this.#unread);
      if (size <= 0 && left > 0) break;
      if (this.#broken) this.#answerReset();
      else if (left > 0) {
        if (size > 1 && this.#chance.chance(tear)) size = this.#chance.between(1, size);
        this.#unread += size;
        // Copy the bytes only when the network takes them, to expose a sender that reuses them too early. The `slice`
        // of a Buffer would not copy.
        const bytes = new Uint8Array(write.bytes.subarray(write.offset, write.offset + size));
        this.#send({ kind: 'data', bytes, at: 0 }, 0);
      }
      write.offset += size;
      this.#pending -= size;
      if (write.offset === write.bytes.length) this.#wholeTaken();
    }
    if (!this.#ending || this.#finSent || !this.#isOpen || this.#queue.length > 0) return;
    if (this.#broken) {
      this.#finSent = true;
      this.#answerReset();
    } else this.push('fin');
    this.#source.finished();
  }

  #wholeTaken(): void {
    const { taken } = this.#queue.shift()!;
    const source = this.#source;
    if (taken !== undefined)
      source.machine.clock.defer(() => {
        if (source.isLive) taken();
      });
  }

  #answerReset(): void {
    if (this.#resetAnswered) return;
    this.#resetAnswered = true;
    this.#twin.push('rst', drawTime(this.#chance, this.#path.latency));
  }

  // ---- in transit ----

  get #isCut(): boolean {
    return this.#path.isCut || this.#isBlocked;
  }

  get #isStuck(): boolean {
    return this.#isCut || this.#sink === null;
  }

  /** Whether a packet arrives and its acknowledgement returns. */
  get #isAnswered(): boolean {
    return !this.#isStuck && !this.#twin.#isCut;
  }

  /** Whether a segment is held up. All later ones wait behind it. */
  get #isHolding(): boolean {
    return this.#segments.length > 0 && this.#segments.at(this.#segments.length - 1).at === Infinity;
  }

  #send(segment: Segment, extraDelay: number): void {
    if (this.#backsOff && this.#isStuck && segment.kind === 'rst') return this.#twin.#suspect();
    if (this.#isStuck || this.#isHolding || this.#timers.isStalled) segment.at = Infinity;
    else {
      let late = extraDelay;
      if (this.#path.loss > 0 && this.#chance.chance(this.#path.loss)) {
        late += drawTime(this.#chance, this.#medium.settings.retransmit);
        countFault(this.#medium.traffic, 'network: lost packet');
      }
      this.#time(segment, late);
    }
    this.#segments.push(segment);
    if (this.#backsOff && !this.#isAnswered) this.#unacknowledged(segment.at < Infinity);
    this.#schedule();
  }

  #time(segment: Segment, late: number): void {
    segment.at = Math.max(this.#last, this.#path.arrival(this.#now, segment.bytes.length, this.#chance) + late);
    this.#last = this.#activeAt = segment.at;
  }

  /** Starts or ends the dropping of this direction by a firewall. */
  setBlocked(isBlocked: boolean): void {
    if (isBlocked === this.#isBlocked) return;
    this.#isBlocked = isBlocked;
    if (isBlocked) this.cut();
    else this.healed();
  }

  /**
   * The path was cut. Data on the way is held up, as if it were lost and sent again until it gets
   * through.
   */
  cut(): void {
    this.#hold();
    this.#watch();
  }

  healed(): void {
    if (this.#isCut) return;
    this.#reopened();
    // This path also carries the acknowledgements of the other direction.
    const twin = this.#twin;
    const heard = twin.#unheard;
    twin.#unheard = 0;
    if (heard > 0) twin.#acknowledge(heard);
  }

  retimed(): void {
    if (this.#isStuck || this.#isHolding) return;
    this.#hold();
    this.#release(0);
  }

  /**
   * Sets the receiver of the segments. Null means that the machine has no power and not even
   * refuses them.
   */
  setSink(sink: Sink | null): void {
    const wasDown = this.#sink === null;
    this.#sink = sink;
    this.#readableAt = 0;
    this.#isPaused = false;
    if (sink === null) {
      // Data that had arrived was in the memory of the machine that lost its power.
      while ((this.#segments.peek()?.at ?? Infinity) <= this.#now) this.#segments.shift();
      this.#hold();
      this.#watch();
    } else if (wasDown) this.#reopened();
    this.#reschedule();
  }

  /** Packets may get through again. With `backoff` the sender does not know that. */
  #reopened(): void {
    if (!this.#backsOff) this.#release(drawTime(this.#chance, this.#medium.settings.retransmit));
    else if (this.#isHolding) this.#unacknowledged(false);
  }

  #hold(): void {
    this.#last = 0;
    for (const segment of this.#segments) {
      if (segment.at > this.#now) segment.at = Infinity;
      else this.#last = segment.at;
    }
    this.#reschedule();
  }

  #release(late: number): void {
    if (this.#isStuck) return;
    if (this.#timeoutEvent !== null) this.#medium.kernel.cancel(this.#timeoutEvent);
    this.#timeoutEvent = null;
    for (const segment of this.#segments) if (segment.at === Infinity) this.#time(segment, late);
    this.#schedule();
  }

  /**
   * Ends the connection if nothing gets through for too long. Keep-alive is on, so the sender
   * notices that even if it has nothing to send.
   */
  #watch(): void {
    if (this.#backsOff) {
      for (const pipe of [this, this.#twin]) pipe.#disturbed();
      return;
    }
    const { breakAfter } = this.#medium.settings;
    if (!this.#isStuck || this.#timeoutEvent !== null || breakAfter === Infinity) return;
    const timeout = breakAfter + drawTime(this.#chance, { min: 0, max: breakAfter / 8 });
    this.#timeoutEvent = this.#medium.kernel.after(timeout, null, 'patience', () => {
      this.#timeoutEvent = null;
      if (this.#isStuck) this.#source.timedOut();
    });
  }

  // ---- with `backoff` ----

  /** The sender's machine forgets the connection, and with it all that it would have retransmitted. */
  abort(): void {
    if (!this.#backsOff) return;
    this.#isAborted = true;
    this.#timers.stop();
    const underWay = [...this.#segments].filter(({ at }) => at < Infinity);
    this.#segments.clear();
    for (const segment of underWay) this.#segments.push(segment);
  }

  /** One of the two directions begins to drop packets. */
  #disturbed(): void {
    if (this.#isAborted) return this.abort();
    if (this.#isHolding) this.#unacknowledged(false);
    else if (this.#activeAt + this.#twin.#path.latency.max > this.#now) this.#unacknowledged(true);
    this.#suspect();
  }

  #unacknowledged(hasArrived: boolean): void {
    if (this.#isAborted) return;
    this.#isOldestThere ||= hasArrived;
    this.#timers.unacknowledged(!this.#isOpen);
  }

  #suspect(): void {
    if (this.#isAborted || !this.#isOpen) return;
    this.#timers.suspect(Math.max(0, this.#now - Math.max(this.#activeAt, this.#twin.#activeAt)));
  }

  #retransmit(): boolean {
    if (this.#isAnswered) {
      this.#isOldestThere = false;
      this.#release(0);
    } else if (!this.#isStuck && !this.#isOldestThere) {
      this.#isOldestThere = true;
      const oldest = [...this.#segments].find(({ at }) => at === Infinity);
      if (oldest !== undefined) this.#time(oldest, 0);
      this.#schedule();
    }
    return this.#probe();
  }

  /** Whether a packet is answered. A machine that does not know the connection answers with a reset. */
  #probe(): boolean {
    if (!this.#isAnswered) return false;
    if (this.#twin.#isAborted || this.#broken) this.#twin.push('rst', drawTime(this.#chance, this.#path.latency));
    return true;
  }

  // ---- the receiver ----

  /** Called when the receiver is no longer slow. */
  hurry(): void {
    this.#readableAt = 0;
    this.#reschedule();
  }

  /**
   * The receiving process stops reading. Until `resume` it learns only that the connection has
   * opened or was reset.
   */
  pause(): void {
    this.#isPaused = true;
    this.#reschedule();
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#reschedule();
  }

  /** The segment that the receiver gets next. */
  #next(): Segment | undefined {
    if (!this.#isPaused) return this.#segments.peek();
    for (const segment of this.#segments) if (!isRead(segment)) return segment;
    return undefined;
  }

  #schedule(): void {
    const head = this.#next();
    if (this.#delivery !== null || head === undefined || this.#sink === null || head.at === Infinity) return;
    const at = Math.max(head.at, this.#readableAt);
    const detail = (Math.imul(this.#number, 0x9e3779b1) ^ head.bytes.length) | 0;
    this.#delivery = this.#medium.kernel.after(at - this.#now, this.#sink.owner, head.kind, this.#deliver, detail);
  }

  #reschedule(): void {
    if (this.#delivery !== null) this.#medium.kernel.cancel(this.#delivery);
    this.#delivery = null;
    this.#schedule();
  }

  readonly #deliver = (): void => {
    this.#delivery = null;
    // A reset discards data that was not read.
    while (this.#isPaused && isRead(this.#segments.peek()!)) this.#segments.shift();
    const head = this.#segments.shift()!;
    const bytes = head.kind === 'data' ? this.#joined(head.bytes) : head.bytes;
    const size = bytes.length;
    if (size > 0) {
      const rate = this.#readRate();
      if (rate < Infinity) this.#readableAt = this.#now + size / rate;
    }
    this.#sink!.take(head.kind, bytes);
    if (size > 0) this.#acknowledge(size);
    this.#schedule();
  };

  /** Joins the data of one read: all that has arrived or, at random, only the first segment. */
  #joined(first: Uint8Array): Uint8Array {
    const parts = [first];
    let size = first.length;
    for (
      let next = this.#segments.peek();
      next?.kind === 'data' && next.at <= this.#now;
      next = this.#segments.peek()
    ) {
      if (size + next.bytes.length > LARGEST_READ || (parts.length === 1 && this.#chance.below(2) === 0)) break;
      parts.push(next.bytes);
      size += next.bytes.length;
      this.#segments.shift();
    }
    if (parts.length === 1) return first;
    const all = new Uint8Array(size);
    let at = 0;
    for (const part of parts) {
      all.set(part, at);
      at += part.length;
    }
    return all;
  }

  /**
   * The receiver has read this many bytes. The sender gets an acknowledgement only if it has more
   * to send.
   */
  #acknowledge(bytes: number): void {
    const back = this.#twin.#path;
    if (this.#twin.#isCut) this.#unheard += bytes;
    else if (this.#queue.length === 0) this.#unread -= bytes;
    else {
      this.#heard += bytes;
      this.#credit ??= this.#source.machine.after(drawTime(this.#chance, back.latency), 'credit', () => {
        this.#credit = null;
        this.#unread -= this.#heard;
        this.#heard = 0;
        this.#fill();
      });
    }
  }

  /** Called when neither side has the connection any more. */
  dispose(): void {
    this.#path.travellers.delete(this);
    this.#timers.stop();
    for (const event of [this.#delivery, this.#timeoutEvent, this.#credit])
      if (event !== null) this.#medium.kernel.cancel(event);
    this.#sink = null;
    this.#segments.clear();
    this.dropQueue();
  }
}
