import type { WatchEvent } from '../../api/watches.ts';
import { copyOfEvent } from './copies.ts';
import type { EventSink } from './watches.ts';

/** How many events an iterator buffers for a slow consumer by default. */
export const DEFAULT_CAPACITY = 10_000;

/**
 * The budget for the paths of buffered events, in characters per event of capacity. A capacity below the default gets
 * the budget of the default.
 */
const CHARACTERS_PER_EVENT = 1024;

type Next = IteratorResult<WatchEvent, undefined>;

/**
 * A watch as an async iterator. If the consumer lags by more than `capacity` events, or by fewer with very long paths,
 * all buffered events are replaced by one `overflow` event. State that the consumer reads after it is newer than the
 * dropped events, and later events are complete.
 */
export class WatchStream implements AsyncIterableIterator<WatchEvent, undefined>, EventSink {
  readonly #path: string;
  readonly #capacity: number;
  readonly #onEnd: () => void;
  readonly #events: WatchEvent[] = [];
  /** Events before this index have been taken. */
  #taken = 0;
  /** The total length of the paths of the waiting events. */
  #characters = 0;
  /** Calls of `next` that wait for an event; empty while there are events. */
  #waiting: ((next: Next) => void)[] = [];
  #ended = false;

  /** `onEnd` is called once, when the stream ends for any reason. */
  constructor(path: string, capacity: number, onEnd: () => void) {
    this.#path = path;
    this.#capacity = capacity;
    this.#onEnd = onEnd;
  }

  get ended(): boolean {
    return this.#ended;
  }

  deliver(event: WatchEvent): void {
    if (this.#ended) return;
    const waiting = this.#waiting.shift();
    if (waiting !== undefined) return waiting({ done: false, value: copyOfEvent(event) });
    const hasCapacity = this.#characters <= Math.max(this.#capacity, DEFAULT_CAPACITY) * CHARACTERS_PER_EVENT;
    if (hasCapacity && this.#events.length - this.#taken < this.#capacity) return this.#buffer(event);
    this.#clear();
    this.#buffer({ type: 'overflow', path: this.#path, zxid: event.zxid });
  }

  #buffer(event: WatchEvent): void {
    this.#events.push(event);
    this.#characters += event.path.length;
  }

  #clear(): void {
    this.#events.length = 0;
    this.#taken = 0;
    this.#characters = 0;
  }

  next(): Promise<Next> {
    if (this.#taken < this.#events.length) return Promise.resolve({ done: false, value: this.#take() });
    if (this.#ended) return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  #take(): WatchEvent {
    const event = this.#events[this.#taken++];
    this.#characters -= event.path.length;
    if (this.#taken === this.#events.length) this.#clear();
    else if (this.#taken >= 1024 && this.#taken * 2 >= this.#events.length) {
      this.#events.splice(0, this.#taken);
      this.#taken = 0;
    }
    return copyOfEvent(event);
  }

  /** Ends the watch. The consumer can still read the remaining events. */
  end(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#onEnd();
    for (const waiting of this.#waiting.splice(0)) waiting({ done: true, value: undefined });
  }

  /** Ends the watch and drops the remaining events, because the consumer has left its loop. */
  return(): Promise<Next> {
    this.#clear();
    this.end();
    return Promise.resolve({ done: true, value: undefined });
  }

  throw(error: unknown): Promise<Next> {
    void this.return();
    return Promise.reject(error);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}
