import { Fifo } from '../util/fifo.ts';
import type { LogEntry } from './entry.ts';
import type { QuorumMessage } from './messages.ts';

/** Memory that a waiting message takes beside its entry, in bytes. */
const MESSAGE_OVERHEAD = 100;

/** What an entry counts in a backlog or in a slice of work, bytes. */
export const sizeOfEntry = (entry: LogEntry): number => MESSAGE_OVERHEAD + entry.bytes.length;

export const sizeOf = (message: QuorumMessage): number =>
  'entry' in message ? sizeOfEntry(message.entry) : MESSAGE_OVERHEAD;

/**
 * Messages that wait for a learner. They may be hundreds of thousands, so they leave in slices: all
 * at once would stop the leader, and every write of the ensemble with it.
 */
export class Backlog {
  /** The size of what was added and has not left. */
  bytes = 0;
  readonly #send: (message: QuorumMessage) => void;
  readonly #added = new Fifo<QuorumMessage>();
  /** Null until it is released. */
  #first: Iterator<QuorumMessage, undefined> | null = null;

  constructor(send: (message: QuorumMessage) => void) {
    this.#send = send;
  }

  /** After the release as much leaves as is added, so that the slices come to an end under any load. */
  add(message: QuorumMessage): void {
    const size = sizeOf(message);
    this.#added.push(message);
    this.bytes += size;
    this.send(size);
  }

  /** Messages may leave from now on: `first`, then those that were added. */
  release(first: Iterable<QuorumMessage>): void {
    this.#first = first[Symbol.iterator]();
  }

  /** Sends about so many bytes, if it is released. Returns true if it has come to its end. */
  send(bytes: number): boolean {
    if (this.#first === null) return false;
    for (let left = bytes; left > 0; ) {
      const message = this.#first.next().value ?? this.#nextAdded();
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
