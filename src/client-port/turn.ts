import { deferOnce } from '../async/defer-once.ts';
import type { Clock } from '../seams/clock.ts';

/** Output that is flushed at the end of a turn. */
export interface Flushable {
  flush(): void;
}

/** One turn of the event loop. All replies of a turn are sent together, in one write per connection. */
export class Turn {
  /** Schedules the end of this turn, at which `ended` is called. */
  readonly scheduleEnd: () => void;
  readonly #clock: Clock;
  readonly #ended: () => void;
  /** -1 until {@link now} is called in this turn. */
  #now = -1;
  #due: Flushable[] = [];

  /** `ended` is called at the end of each turn in which something happened. */
  constructor(clock: Clock, ended: () => void) {
    this.#clock = clock;
    this.#ended = ended;
    this.scheduleEnd = deferOnce(clock, this.#end);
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
    this.#due = [];
    for (const output of due) output.flush();
    this.#ended();
  };
}
