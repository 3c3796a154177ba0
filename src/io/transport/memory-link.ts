import { Op } from '../../base/model/codes.ts';
import type { SyncRequest, WriteRequest } from '../../base/model/records.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import type { QuorumLink, QuorumLinkHandler } from '../../seams/transport.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import { oversizedPacket } from '../wire/quorum.ts';

/** What links and pipes use of their memory network. */
export interface Fabric {
  readonly clock: Clock;
  /** How long a message takes from one server to another, ms. */
  delay(from: number, to: number): number;
  /** Whether a partition blocks everything that one server sends to the other. */
  blocked(from: number, to: number): boolean;
  /** Pipes to wake when a partition heals. */
  readonly pipes: Set<Pipe>;
  /** Links that are open or connecting. */
  readonly links: Set<MemoryLink>;
}

/** The server that one side of a link belongs to. */
export interface MemoryLinkOwner {
  readonly id: number;
  readonly isClosed: boolean;
  /** The largest packet that this server accepts from a learner, bytes. */
  readonly maxPacket: number;
}

/** Where a pipe delivers. `end` is called once, after everything else. */
export interface PipeSink<T> {
  deliver(batch: readonly T[]): void;
  drained(): void;
  end(): void;
}

/** One direction of a link. Items arrive in order, each after its delay, and none while the direction is blocked. */
export class Pipe<T = unknown> {
  readonly #fabric: Fabric;
  readonly #from: number;
  readonly #to: number;
  readonly #sink: PipeSink<T>;
  #items: T[] = [];
  #spare: T[] = [];
  /** Arrival time and size of each item. */
  #due: number[] = [];
  #sizes: number[] = [];
  #buffered = 0;
  #open = false;
  #ended = false;
  #endDue = 0;
  #stopped = false;
  #scheduled = false;
  #timer: TimerHandle | null = null;

  constructor(fabric: Fabric, from: number, to: number, sink: PipeSink<T>) {
    this.#fabric = fabric;
    this.#from = from;
    this.#to = to;
    this.#sink = sink;
    fabric.pipes.add(this as Pipe);
  }

  get buffered(): number {
    return this.#buffered;
  }

  /** Called when the link is connected. From then on items move. */
  open(): void {
    this.#open = true;
    this.schedule();
  }

  push(item: T, size: number): void {
    if (this.#stopped || this.#ended) return;
    this.#items.push(item);
    this.#due.push(this.#arrival());
    this.#sizes.push(size);
    this.#buffered += size;
    this.schedule();
  }

  end(): void {
    if (this.#stopped || this.#ended) return;
    this.#ended = true;
    this.#endDue = this.#arrival();
    this.schedule();
  }

  /** Drops all items and delivers nothing more. */
  stop(): void {
    this.#stopped = true;
    this.#buffered = 0;
    this.#items = [];
    if (this.#timer !== null) this.#fabric.clock.clearTimer(this.#timer);
    this.#fabric.pipes.delete(this as Pipe);
  }

  schedule(): void {
    if (this.#scheduled || this.#stopped || !this.#open || this.#fabric.blocked(this.#from, this.#to)) return;
    if (this.#items.length === 0 && !this.#ended) return;
    this.#scheduled = true;
    const { clock } = this.#fabric;
    const wait = (this.#items.length > 0 ? this.#due[0] : this.#endDue) - clock.now();
    if (wait > 0) this.#timer = clock.setTimer(wait, this.#run);
    else clock.defer(this.#run);
  }

  /** The earliest arrival of an item that is sent at this time. The queue keeps items in order. */
  #arrival(): number {
    const delay = this.#fabric.delay(this.#from, this.#to);
    // Without a delay, the item is due whenever the pipe runs next, which saves reading the clock.
    return delay === 0 ? Number.NEGATIVE_INFINITY : this.#fabric.clock.now() + delay;
  }

  readonly #run = (): void => {
    this.#scheduled = false;
    this.#timer = null;
    if (this.#stopped || this.#fabric.blocked(this.#from, this.#to)) return;
    const now = this.#fabric.clock.now();
    let n = 0;
    let size = 0;
    while (n < this.#due.length && this.#due[n] <= now) size += this.#sizes[n++];
    if (n > 0) this.#deliver(n, size);
    if (this.#stopped) return;
    if (this.#ended && this.#items.length === 0 && this.#endDue <= this.#fabric.clock.now()) {
      this.stop();
      this.#sink.end();
      return;
    }
    this.schedule();
  };

  #deliver(n: number, size: number): void {
    const batch = this.#items;
    const rest = this.#spare;
    for (let i = n; i < batch.length; i++) rest.push(batch[i]);
    batch.length = n;
    this.#items = rest;
    this.#due.splice(0, n);
    this.#sizes.splice(0, n);
    this.#buffered -= size;
    this.#sink.deliver(batch);
    batch.length = 0;
    this.#spare = batch;
    if (this.#buffered === 0 && !this.#stopped) this.#sink.drained();
  }
}

/** One side of a quorum link. */
export class MemoryLink implements QuorumLink {
  readonly remote: string;
  readonly owner: MemoryLinkOwner;
  readonly #other: number;
  readonly #fabric: Fabric;
  readonly #out: Pipe<QuorumMessage>;
  #peer: MemoryLink | null = null;
  #handler: QuorumLinkHandler | null;
  /** The limit applies to packets from a learner, not to those from a leader. */
  #maxPacket = Number.POSITIVE_INFINITY;
  /** The size of the largest message sent, bytes. */
  #largest = 0;
  #closed = false;

  constructor(fabric: Fabric, owner: MemoryLinkOwner, other: number, handler: QuorumLinkHandler | null) {
    this.#fabric = fabric;
    this.owner = owner;
    this.#other = other;
    this.remote = `memory:${other}`;
    this.#handler = handler;
    this.#out = new Pipe<QuorumMessage>(fabric, owner.id, other, {
      deliver: (batch) => this.#peer?.receive(batch),
      drained: () => this.#handler?.drained(),
      end: () => this.#peer?.fail('closed by the other side'),
    });
    fabric.links.add(this);
  }

  joins(a: number, b: number): boolean {
    return (this.owner.id === a && this.#other === b) || (this.owner.id === b && this.#other === a);
  }

  /** Connects to the server `target`. Its `incoming` returns the handler of the other side. */
  connect(target: MemoryLinkOwner, incoming: (link: QuorumLink) => QuorumLinkHandler): void {
    if (this.#closed) return;
    const peer = new MemoryLink(this.#fabric, target, this.owner.id, null);
    this.#peer = peer;
    peer.#peer = this;
    peer.#maxPacket = target.maxPacket;
    const handler = incoming(peer);
    if (!peer.#closed) peer.#handler = handler;
    peer.#out.open();
    this.#out.open();
  }

  receive(batch: readonly QuorumMessage[]): void {
    if (this.#closed) return;
    const mayBeTooLarge = this.#peer !== null && this.#peer.#largest > this.#maxPacket;
    const tooLarge = mayBeTooLarge ? batch.findIndex((message) => packetData(message) > this.#maxPacket) : -1;
    if (tooLarge !== 0) this.#handler?.messages(tooLarge < 0 ? batch : batch.slice(0, tooLarge));
    if (tooLarge < 0 || this.#closed) return;
    this.#peer?.fail('closed by the other side');
    this.fail(`bad input: ${oversizedPacket(packetData(batch[tooLarge]), this.#maxPacket)}`, 'bad-input');
  }

  send(message: QuorumMessage): void {
    if (this.#closed) return;
    const size = messageSize(message);
    if (size > this.#largest) this.#largest = size;
    this.#out.push(message, size);
  }

  get buffered(): number {
    return this.#out.buffered;
  }

  close(_reason: string): void {
    this.#handler = null;
    if (this.#closed) return;
    this.#closed = true;
    this.#fabric.links.delete(this);
    if (this.#peer === null) this.#out.stop();
    else this.#out.end();
  }

  /** Ends the link after a failure and reports that to its owner at the end of the turn. */
  fail(reason: string, code?: 'bad-input'): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#fabric.links.delete(this);
    this.#out.stop();
    this.#fabric.clock.defer(() => {
      if (!this.owner.isClosed) this.#handler?.closed(reason, code);
    });
  }
}

/** The size of a packet without its data, in bytes. */
const PACKET_HEAD = 20;

/** The approximate size of a message on the wire, bytes. */
const messageSize = (message: QuorumMessage): number => PACKET_HEAD + packetData(message);

/**
 * The size of a message's data on the wire, bytes: exact where the data is already encoded,
 * otherwise estimated.
 */
function packetData(message: QuorumMessage): number {
  // The most frequent ones first.
  if (message.type === Packet.ACK || message.type === Packet.COMMIT) return 20;
  if ('entry' in message) return message.entry.bytes.length;
  if ('request' in message) return 16 + (message.request.body?.length ?? recordSize(message.request.record));
  if ('touches' in message) return 12 * (message.touches?.length ?? 0);
  if (!('nodes' in message)) return 20;
  let size = 0;
  for (const node of message.nodes) size += 76 + node.path.length + (node.data?.length ?? 0);
  return size;
}

function recordSize(record: WriteRequest | SyncRequest | null): number {
  if (record === null) return 0;
  if (record.op === Op.multi) return record.ops.reduce((size, op) => size + recordSize(op), 4);
  return 50 + ('path' in record ? record.path.length : 0) + ('data' in record ? (record.data?.length ?? 0) : 0);
}
