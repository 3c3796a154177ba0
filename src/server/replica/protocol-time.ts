import type { Clock, TimerHandle } from '../../seams/clock.ts';

/**
 * The protocol's monotonic time and its single timer. Time during which this process's event loop was stalled does not
 * count. It could not receive messages then, so the silence of a server or a session means nothing. No safety rule
 * depends on this time.
 */
export class ProtocolTime {
  readonly #clock: Clock;
  readonly #tolerance: number;
  readonly #fire: () => void;
  #stalled = 0;
  #timer: TimerHandle | null = null;
  #due = Number.POSITIVE_INFINITY;

  /**
   * If a timer is late by more than `tolerance` ms, the event loop has stalled. `fire` is called after the I/O of the
   * turn in which the timer expires.
   */
  constructor(clock: Clock, tolerance: number, fire: () => void) {
    this.#clock = clock;
    this.#tolerance = tolerance;
    this.#fire = fire;
  }

  /**
   * The time in ms, which never decreases. I/O can run before a late timer, so each call checks whether the event loop
   * has stalled.
   */
  now(): number {
    const now = this.#clock.now() - this.#stalled;
    if (this.#timer === null) return now;
    const late = now - this.#due;
    if (late <= this.#tolerance) return now;
    this.#stalled += late;
    return this.#due;
  }

  /** Makes sure that `fire` is called at `due`, or at an earlier time that is already set. */
  arm(due: number): void {
    if (this.#timer !== null && this.#due <= due) return;
    const now = this.now();
    if (this.#timer !== null) this.#clock.clearTimer(this.#timer);
    this.#due = Math.max(due, now);
    this.#timer = this.#clock.setTimer(this.#due - now, () => {
      this.now();
      this.#timer = null;
      this.#clock.defer(this.#fire);
    });
  }

  stop(): void {
    if (this.#timer !== null) this.#clock.clearTimer(this.#timer);
    this.#timer = null;
  }
}
