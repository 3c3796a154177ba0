import { Fifo } from '../../base/util/fifo.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { deferOnce } from '../../io/async/defer-once.ts';
import type { Clock } from '../../seams/clock.ts';

/** Output that is flushed at the end of a turn. */
export interface Flushable {
  flush(): void;
}

/**
 * One turn of the event loop. All replies of a turn are sent together, in one write per connection. The writes to a
 * crowd of connections are spread over several turns.
 */
export class LoopTurn {
  readonly #clock: Clock;
  readonly #ended: () => void;
  readonly #endLater: () => void;
  #isInBatch = false;
  /** -1 until {@link now} is called in this turn. */
  #now = -1;
  readonly #due = new Fifo<Flushable>();

  /** `ended` is called at the end of each turn in which something happened. */
  constructor(clock: Clock, ended: () => void) {
    this.#clock = clock;
    this.#ended = ended;
    this.#endLater = deferOnce(clock, this.#end);
  }

  /** Schedules the end of this turn, at which `ended` is called. */
  scheduleEnd(): void {
    if (!this.#isInBatch) this.#endLater();
  }

  /** Runs `work`, and ends the turn right after it. That saves the replies a pass through the event loop. */
  batch(work: () => void): void {
    this.#isInBatch = true;
    try {
      work();
    } finally {
      this.#isInBatch = false;
      // Events for a crowd of watchers must not delay the messages to other servers, which are already deferred.
      if (this.#due.length > THRESHOLDS.portBatchFlushes) this.#endLater();
      else this.#end();
    }
  }

  /**
   * The time of this turn or a little later, monotonic ms. Reading the clock for each reply would
   * cost too much.
   */
  get now(): number {
    if (this.#now === -1) {
      this.#now = this.#clock.now();
      this.scheduleEnd();
    }
    return this.#now;
  }

  /** Flushes `output` at the end of this turn. */
  flushLater(output: Flushable): void {
    this.#due.push(output);
    this.scheduleEnd();
  }

  readonly #end = (): void => {
    this.#now = -1;
    const due = this.#due;
    const deadline = due.length > THRESHOLDS.portBatchFlushes ? this.#clock.now() + THRESHOLDS.portTurnMs / 2 : null;
    for (let left = due.length; left > 0 && due.length > 0; left--) {
      due.shift()!.flush();
      if (deadline !== null && this.#clock.now() >= deadline) break;
    }
    if (due.length > 0) this.#endLater();
    this.#ended();
  };
}
