import type { Clock } from '../../seams/clock.ts';

/**
 * The time of the leader's transactions, to which deadlines refer. It is a lower bound: a time is seen after it was
 * stamped, and the monotonic clock carries it forward, so a wrong wall clock of this process does not matter.
 */
export class LeaderTime {
  readonly #clock: Clock;
  #offset = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** In ms since 1970; -Infinity before the first sample. */
  get now(): number {
    return this.#clock.now() + this.#offset;
  }

  /** A transaction of unknown age has this time. */
  saw(time: number): void {
    this.#offset = Math.max(this.#offset, time - this.#clock.now());
  }

  /** A transaction that was sent at `sentAt`, by the monotonic clock, has this time. It corrects a clock that was set back. */
  set(time: number, sentAt: number): void {
    this.#offset = Math.min(this.#offset, time + 1 - sentAt);
    this.saw(time);
  }
}
