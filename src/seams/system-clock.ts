import { clearArray } from '../base/util/clear-array.ts';
import { detached, detachedInternal } from '../base/util/detached.ts';
import { clearTimeout, monotonicNow, setImmediate, setTimeout } from '../base/util/host-timers.ts';
import type { Clock, TimerHandle } from './clock.ts';
import type { Random } from './random.ts';

/** The longest delay that the host's timers support, in ms. A longer one would fire immediately. */
const MAX_DELAY = 0x7fffffff;

/** While a simulation runs, `current` returns the simulated process that the calling code belongs to, if any. */
export const simulatedHost: { current?: () => { readonly clock: Clock; readonly random: Random } | undefined } = {};

/**
 * The host's clock. Functions deferred in one turn share one wake-up and run in order. Functions that they defer run
 * after the event loop has handled I/O again. If a deferred function or a timer throws, the others still run, and the
 * host receives the error as an uncaught exception. They run outside the `AsyncLocalStorage` context of the caller.
 *
 * It uses the timers that the host had when this library was loaded, so a test's fake timers do not stop it. `wall`
 * follows a faked `Date`. In a program of the simulator it returns the clock of the simulated process.
 */
export function systemClock(): Clock {
  const simulated = simulatedHost.current?.();
  if (simulated !== undefined) return simulated.clock;
  let queue: (() => void)[] = [];
  let running: (() => void)[] = [];
  const runBatch = (): void => {
    const batch = queue;
    queue = running;
    running = batch;
    let next = 0;
    try {
      while (next < batch.length) batch[next++]();
    } finally {
      if (next < batch.length) {
        queue = batch.slice(next).concat(queue);
        wake();
      } else if (queue.length > 0) {
        wake();
      }
      clearArray(batch);
    }
  };
  const schedule = (): void => void setImmediate(runBatch);
  const wake = (): void => detachedInternal(schedule);
  return {
    now: monotonicNow,
    // Look up `Date` at each call, so that a test's fake date appears in its Stats.
    wall: () => Date.now(),
    // Add 1, because the host counts from the last full millisecond and can fire up to 1 ms early.
    setTimer: (ms, fn): TimerHandle =>
      detached(() => setTimeout(fn, ms > 0 ? Math.min(Math.ceil(ms) + 1, MAX_DELAY) : 0)),
    clearTimer: (handle) => clearTimeout(handle as ReturnType<typeof setTimeout>),
    defer(fn) {
      queue.push(fn);
      // While a batch runs, its end schedules the next one.
      if (queue.length === 1 && running.length === 0) wake();
    },
  };
}

/** The host's cryptographically secure random numbers. In a program of the simulator they follow the seed instead. */
export function systemRandom(): Random {
  const simulated = simulatedHost.current?.();
  if (simulated !== undefined) return simulated.random;
  const numbers = new Uint32Array(64);
  let left = 0;
  return {
    below(bound) {
      if (left === 0) {
        globalThis.crypto.getRandomValues(numbers);
        left = numbers.length;
      }
      return Math.floor((numbers[--left] / 2 ** 32) * bound);
    },
  };
}
