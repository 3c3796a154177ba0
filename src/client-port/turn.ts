import type { Clock } from '../seams/clock.ts';

/** Output that is flushed at the end of a turn. */
export interface Flushable {
  flush(): void;
}

/** One turn of the event loop. All replies of a turn are sent together, in one write per connection. */
export class Turn {
  readonly #clock: Clock;
  readonly #ended: () => void;
  /** -1 until {@link now} is called in this turn. */
  #now = -1;
  #isScheduled = false;
  #due: Flushable[] = [];

  /** `ended` is called at the end of each turn in which something happened. */
  constructor(clock: Clock, ended: () => void) {
    this.#clock = clock;
    this.#ended = ended;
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

  /** Schedules the end of this turn, at which `ended` is called. */
  scheduleEnd(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.defer(this.#end);
  }

  readonly #end = (): void => {
    this.#isScheduled = false;
    this.#now = -1;
    const due = this.#due;
    this.#due = [];
    for (const output of due) output.flush();
    this.#ended();
  };
}
