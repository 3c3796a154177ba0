import { Fifo } from '../../base/util/fifo.ts';
import type { LogEntry } from '../entry.ts';
import type { QuorumMessage } from '../messages.ts';

/** Memory that a queued message uses in addition to its entry, in bytes. */
const MESSAGE_OVERHEAD = 100;

/** The size of an entry in a backlog or a slice of work, in bytes. */
export const sizeOfEntry = (entry: LogEntry): number => MESSAGE_OVERHEAD + entry.bytes.length;

export const sizeOf = (message: QuorumMessage): number =>
  'entry' in message ? sizeOfEntry(message.entry) : MESSAGE_OVERHEAD;

/**
 * Messages queued for a learner. There can be hundreds of thousands, so they are sent in slices: sending them all in
 * one turn would stall the leader, and with it every write in the ensemble.
 */
export class SyncBacklog {
  /** The size of the messages that were added and not yet sent. */
  bytes = 0;
  /** Whether the last slice has ended early, because its next entry had not been read from the log. */
  awaitsLog = false;
  readonly #send: (message: QuorumMessage) => void;
  readonly #added = new Fifo<QuorumMessage>();
  /** Null until it is released. */
  #first: Iterator<QuorumMessage | null, undefined> | null = null;

  constructor(send: (message: QuorumMessage) => void) {
    this.#send = send;
  }

  /** The number of messages that were added and not yet sent. */
  get length(): number {
    return this.#added.length;
  }

  /** After the release, each added message causes as many bytes to be sent, so the backlog drains under any load. */
  add(message: QuorumMessage): void {
    const size = sizeOf(message);
    this.#added.push(message);
    this.bytes += size;
    this.send(size);
  }

  /** Allows sending: `first`, then the messages that were added. A null in `first` ends a slice early. */
  release(first: Iterable<QuorumMessage | null>): void {
    this.#first = first[Symbol.iterator]();
  }

  /** Sends roughly `bytes`, if released. Returns true once the backlog is empty. */
  send(bytes: number): boolean {
    if (this.#first === null) return false;
    for (let left = bytes; left > 0;) {
      const { value } = this.#first.next();
      this.awaitsLog = value === null;
      if (value === null) return false;
      const message = value ?? this.#nextAdded();
      if (message === undefined) return true;
      left -= sizeOf(message);
      this.#send(message);
    }
    return false;
  }

  #nextAdded(): QuorumMessage | undefined {
    const message = this.#added.shift();
    if (message !== undefined) this.bytes -= sizeOf(message);
    return message;
  }
}
