import { Fifo } from './fifo.ts';

/**
 * An inbox runs for this fraction of the time that it waited for its turn. At one message per turn of a busy
 * application, a large tree would take minutes.
 */
const SHARE = 0.25;
/** The minimum run time, in ms. It allows messages that are small enough for code that runs for the first time. */
const MIN_RUN_TIME = 1;

/** What an inbox needs of a clock. */
interface InboxClock {
  now(): number;
  defer(fn: () => void): void;
}

/** Keeps messages in order, and spreads heavy ones over turns of the event loop. */
export class Inbox {
  readonly #clock: InboxClock;
  readonly #waiting = new Fifo<{ readonly handle: () => void; readonly isHeavy: boolean }>();
  /** Light messages that were queued since the last turn. */
  #lightQueued = 0;
  /** How long the inbox has waited for that turn, ms. */
  #waited = 0;

  constructor(clock: InboxClock) {
    this.#clock = clock;
  }

  /** A light message is handled immediately if the queue is empty. `handle` must neither throw nor call `add`. */
  add(handle: () => void, isHeavy: boolean): void {
    if (this.#waiting.length === 0) {
      if (!isHeavy) return handle();
      this.#workLater();
    }
    if (!isHeavy) this.#lightQueued++;
    this.#waiting.push({ handle, isHeavy });
  }

  #workLater(): void {
    const since = this.#clock.now();
    this.#clock.defer(() => {
      const now = this.#clock.now();
      // A single long wait does not indicate a busy application: another process might have had the CPU.
      const waited = Math.min(this.#waited, now - since);
      this.#waited = now - since;
      this.#work(now + Math.max(MIN_RUN_TIME, SHARE * waited));
    });
  }

  #work(until: number): void {
    // Handle more light messages than have arrived, so that the queue drains under any load.
    let owed = this.#lightQueued;
    this.#lightQueued = 0;
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      next.handle();
      if (!next.isHeavy && owed-- > 0) continue;
      if (this.#waiting.length > 0 && this.#clock.now() >= until) return this.#workLater();
    }
  }
}
