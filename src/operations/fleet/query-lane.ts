import type { Clock } from '../../seams/clock.ts';

/** The pause after a query is this multiple of its duration, up to a limit in ms. */
const PAUSE_FACTOR = 4;
const MAX_PAUSE = 4000;

/** Spaces queries by how long they take, so that their rate falls when the instances are overloaded. */
export class QueryLane {
  readonly #clock: Clock;
  #freeAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The ms until the next query may start. Infinite while one is in flight. */
  get wait(): number {
    return this.#freeAt - this.#clock.now();
  }

  started(): void {
    this.#freeAt = Number.POSITIVE_INFINITY;
  }

  ended(duration: number): void {
    this.#freeAt = this.#clock.now() + Math.min(PAUSE_FACTOR * duration, MAX_PAUSE);
  }
}
