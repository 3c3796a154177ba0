import { monotonicNow } from '../../base/util/host-timers.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import { ACTIVITY_OBSERVER, type ActivityObserver, observerOf } from '../session/activity.ts';

interface Timer {
  readonly due: number;
  readonly fn: () => void;
  handle?: TimerHandle;
}

/**
 * The clock of a kept session: that of the session that it opened last. Recipes take it before any session is open, so
 * it can change its source without going back in time or losing a timer.
 */
export class SessionClock implements Clock {
  #source: Clock;
  #offset = 0;
  readonly #timers = new Set<Timer>();

  constructor(initial: Clock) {
    this.#source = initial;
  }

  follow(source: Clock): void {
    const old = this.#source;
    // All system clocks show the same time.
    if (source === old || (source.now === monotonicNow && old.now === monotonicNow)) return;
    const now = this.now();
    this.#source = source;
    this.#offset = now - source.now();
    for (const timer of this.#timers) {
      old.clearTimer(timer.handle);
      this.#arm(timer, timer.due - now);
    }
  }

  get [ACTIVITY_OBSERVER](): ActivityObserver | undefined {
    return observerOf(this.#source);
  }

  now(): number {
    return this.#source.now() + this.#offset;
  }

  wall(): number {
    return this.#source.wall();
  }

  setTimer(ms: number, fn: () => void): TimerHandle {
    const timer: Timer = { due: this.now() + ms, fn };
    this.#timers.add(timer);
    this.#arm(timer, ms);
    return timer;
  }

  clearTimer(handle: TimerHandle): void {
    const timer = handle as Timer;
    if (this.#timers.delete(timer)) this.#source.clearTimer(timer.handle);
  }

  defer(fn: () => void): void {
    this.#source.defer(fn);
  }

  #arm(timer: Timer, ms: number): void {
    timer.handle = this.#source.setTimer(ms, () => {
      this.#timers.delete(timer);
      timer.fn();
    });
  }
}
