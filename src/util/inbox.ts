import { Fifo } from './fifo.ts';

/**
 * An inbox goes on for this part of the time that it has waited for its turn. With one message in each
 * turn of a busy application, a large tree would take minutes.
 */
const SHARE = 0.25;
/** And at least so long, ms. So messages can be small enough for code that runs for the first time. */
const LEAST_TIME = 1;

/** What an inbox needs of a clock. */
interface Turns {
  now(): number;
  defer(fn: () => void): void;
}

/** Keeps messages in order, and spreads heavy ones over turns of the event loop. */
export class Inbox {
  readonly #clock: Turns;
  readonly #waiting = new Fifo<{ readonly handle: () => void; readonly isHeavy: boolean }>();
  /** Light messages that have had to wait since the last turn. */
  #lightCame = 0;
  /** How long the inbox has waited for that turn, ms. */
  #waited = 0;

  constructor(clock: Turns) {
    this.#clock = clock;
  }

  /** A light message is handled at once if nothing waits. `handle` must neither throw nor add. */
  add(handle: () => void, isHeavy: boolean): void {
    if (this.#waiting.length === 0) {
      if (!isHeavy) return handle();
      this.#workLater();
    }
    if (!isHeavy) this.#lightCame++;
    this.#waiting.push({ handle, isHeavy });
  }

  #workLater(): void {
    const since = this.#clock.now();
    this.#clock.defer(() => {
      const now = this.#clock.now();
      // A single long wait does not show a busy application: another process may have had the processor.
      const waited = Math.min(this.#waited, now - since);
      this.#waited = now - since;
      this.#work(now + Math.max(LEAST_TIME, SHARE * waited));
    });
  }

  #work(until: number): void {
    // More light ones are handled than have come, so that the waiting ends under any load.
    let owed = this.#lightCame;
    this.#lightCame = 0;
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      next.handle();
      if (!next.isHeavy && owed-- > 0) continue;
      if (this.#waiting.length > 0 && this.#clock.now() >= until) return this.#workLater();
    }
  }
}
