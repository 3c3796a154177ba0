import { Fifo } from '../../../base/util/fifo.ts';
import { THRESHOLDS } from '../../../base/util/thresholds.ts';
import type { Clock } from '../../../seams/clock.ts';

/**
 * Spreads the work of all streams of a node over iterations of the event loop, in the order in which they ask. A consumer
 * that catches up, or a burst for thousands of subscribers, would otherwise block the replica.
 */
export class StreamPacer {
  readonly #clock: Clock;
  readonly #waiting = new Fifo<{ readonly bytes: number; readonly resolve: (nothing: undefined) => void }>();
  /** The work since the streams last waited for the event loop, in bytes. */
  #work = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns what the caller must wait for before it does this much work, if anything. */
  admit(bytes: number): Promise<undefined> | undefined {
    if (this.#waiting.length === 0) {
      if (this.#work <= THRESHOLDS.changeTurnBytes) return void (this.#work += bytes);
      this.#clock.defer(this.#resume);
    }
    return new Promise((resolve) => this.#waiting.push({ bytes, resolve }));
  }

  readonly #resume = (): void => {
    for (this.#work = 0; this.#work <= THRESHOLDS.changeTurnBytes && this.#waiting.length > 0;) {
      const { bytes, resolve } = this.#waiting.shift()!;
      this.#work += bytes;
      resolve(undefined);
    }
    if (this.#waiting.length > 0) this.#clock.defer(this.#resume);
  };
}
