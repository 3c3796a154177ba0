import type { Clock, TimerHandle } from '../../../seams/clock.ts';

/** A clock that shortens its timers, so that a test of a long outage takes little time. */
export class HurriedClock implements Clock {
  /** The delay of each new timer is divided by this factor. */
  speed = 1;
  readonly #base: Clock;
  #skipped = 0;

  constructor(base: Clock) {
    this.#base = base;
  }

  now(): number {
    return this.#base.now() + this.#skipped;
  }

  wall(): number {
    return this.#base.wall() + Math.floor(this.#skipped);
  }

  setTimer(ms: number, fn: () => void): TimerHandle {
    const due = this.now() + ms;
    return this.#base.setTimer(ms / this.speed, () => {
      this.#skipped += Math.max(0, Math.ceil(due - this.now()));
      fn();
    });
  }

  clearTimer(handle: TimerHandle): void {
    this.#base.clearTimer(handle);
  }

  defer(fn: () => void): void {
    this.#base.defer(fn);
  }
}
