import { Fifo } from './fifo.ts';

/**
 * An inbox goes on for this part of the time that it has waited for its turn. With one message in each
 * turn of a busy application, a large tree would take minutes.
 */
const SHARE = 0.25;

/** What an inbox needs of a clock. */
interface Turns {
  now(): number;
  defer(fn: () => void): void;
}

/** Keeps messages in order, and spreads heavy ones over turns of the event loop. */
export class Inbox {
  readonly #clock: Turns;
  readonly #waiting = new Fifo<{ readonly handle: () => void; readonly isHeavy: boolean }>();

  constructor(clock: Turns) {
    this.#clock = clock;
  }

  /** A light message is handled at once if nothing waits. `handle` must neither throw nor add. */
  add(handle: () => void, isHeavy: boolean): void {
    if (this.#waiting.length === 0) {
      if (!isHeavy) return handle();
      this.#workLater();
    }
    this.#waiting.push({ handle, isHeavy });
  }

  #workLater(): void {
    const since = this.#clock.now();
    this.#clock.defer(() => {
      const now = this.#clock.now();
      this.#work(now + SHARE * (now - since));
    });
  }

  #work(until: number): void {
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      next.handle();
      if (next.isHeavy && this.#waiting.length > 0 && this.#clock.now() >= until) return this.#workLater();
    }
  }
}
