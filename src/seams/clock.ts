/** An opaque timer handle, valid only for the clock that created it. */
export type TimerHandle = unknown;

/**
 * A source of time and timers. The system clock uses the host's timers; a simulation has a virtual clock. No method
 * blocks or throws. Each callback is called once, never synchronously from a method of the clock. A callback should not
 * throw: what happens to the error, and to the callbacks after it, depends on the clock. Test an implementation with
 * `clockConformance` from `zab-ensemble/testing`.
 */
export interface Clock {
  /**
   * Monotonic time in milliseconds, possibly fractional. It never decreases, and only differences are meaningful. It
   * need not advance within a turn, or while deferred functions run.
   */
  now(): number;
  /**
   * Wall-clock time in integer milliseconds since 1970, never negative. It can jump, so it is used for Stat times,
   * never for deadlines.
   */
  wall(): number;
  /**
   * Calls `fn` once, asynchronously, after at least `ms` have passed according to `now`. `ms` can be fractional and is
   * at most 2^31 - 1; 0 or less means as soon as possible. Timers set in the same turn with the same `ms` run in order.
   * No other order is guaranteed, not even relative to deferred functions. A host timer that fires early by `now`, as
   * `setTimeout` can, must be set again for the remainder.
   */
  setTimer(ms: number, fn: () => void): TimerHandle;
  /**
   * Cancels a timer: its callback is not called, even if it is already due. Clearing a timer that is running, has
   * fired or was already cleared does nothing, so a handle must never be reused for a later timer.
   */
  clearTimer(handle: TimerHandle): void;
  /**
   * Calls `fn` once, asynchronously, at the end of this turn of the event loop, after its microtasks, in call order. A
   * function deferred by a deferred function runs at the end of a later turn, after the microtasks of this one. A
   * deferred function never waits for a timer that is not due. Time need not advance in the meantime, so do not wait
   * for time to pass by deferring.
   */
  defer(fn: () => void): void;
}
