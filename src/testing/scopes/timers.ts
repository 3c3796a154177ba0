import type { Clock, TimerHandle } from '../../seams/clock.ts';

/*
 * A timer is taken over when Node.js creates it, rather than by replacing `setTimeout`. That also covers
 * `timers/promises`, `AbortSignal.timeout` and references that a library took when it was loaded. The caller gets a
 * real `Timeout`, which any `clearTimeout` accepts. The fields with an underscore are those of Node.js 26.
 */

/** A `Timeout` of Node.js that is not yet in its timer list. */
export interface HostTimeout extends NodeJS.Timeout {
  _onTimeout: (...args: unknown[]) => void;
  _idleTimeout: number;
  readonly _timerArgs: unknown[] | undefined;
  readonly _repeat: number | null;
}

/** An `Immediate` of Node.js that is not yet in its queue. */
export interface HostImmediate {
  _onImmediate: ((...args: unknown[]) => void) | null | undefined;
  readonly _argv: unknown[] | undefined;
}

/** The longest delay of a Node.js timer, ms. */
const NEVER = 2 ** 31 - 1;

/** The duration of a turn of the event loop, ms. Without one, a loop that polls with `setImmediate` would stop time. */
const TURN = 0.1;

/** The immediates that have left Node's queue and wait for their process. `clearImmediate` must remove them. */
export const waitingImmediates = new WeakSet<object>();

/** Runs a callback in the async context in which its timer was set. */
export type InContext = (callback: () => void) => void;

/** Gets the callback of a timer that is due, and whether the timer keeps its process alive. */
type OnDue = (callback: () => void, hasRef: boolean) => void;

/** The Node.js timers of one simulated process. They run on its clock, and never in real time. */
export class AdoptedTimers {
  readonly #clock: Clock;
  /** The timers that are in Node's timer list. */
  readonly #pending = new Set<HostTimeout>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  adopt(timeout: HostTimeout, onDue: OnDue): void {
    const { _onTimeout: callback, _idleTimeout: delay, _timerArgs: args = [], _repeat: repeat } = timeout;
    let hasRef = timeout.hasRef();
    let handle: TimerHandle;
    const parked = (): void => {};
    // `clearTimeout` removes the callback.
    const isCleared = (): boolean => timeout._onTimeout !== parked;
    const arm = (): void => {
      handle = this.#clock.setTimer(Math.trunc(delay), due);
    };
    const due = (): void => {
      if (isCleared()) return void this.#pending.delete(timeout);
      if (repeat === null) this.#retire(timeout, parked);
      else arm();
      onDue(() => Reflect.apply(callback, timeout, args), hasRef);
    };
    const setRef = (value: boolean) => (): HostTimeout => {
      hasRef = value;
      return timeout;
    };
    const refresh = (): HostTimeout => {
      this.#clock.clearTimer(handle);
      if (!isCleared()) arm();
      return timeout;
    };
    timeout.unref();
    Object.assign(timeout, { ref: setRef(true), unref: setRef(false), hasRef: () => hasRef, refresh });
    timeout._onTimeout = parked;
    timeout._idleTimeout = NEVER;
    this.#pending.add(timeout);
    arm();
  }

  /** Removes a timer from Node's list. It does not count as cleared, because `refresh` can start it again. */
  #retire(timeout: HostTimeout, parked: () => void): void {
    this.#pending.delete(timeout);
    timeout.close();
    timeout._onTimeout = parked;
  }

  adoptImmediate(immediate: HostImmediate, inContext: InContext): void {
    const { _onImmediate: callback, _argv: args = [] } = immediate;
    const parked = (): void => void waitingImmediates.add(immediate);
    immediate._onImmediate = parked;
    this.#clock.setTimer(TURN, () => {
      if (immediate._onImmediate === parked || waitingImmediates.has(immediate))
        inContext(() => Reflect.apply(callback!, immediate, args));
    });
  }

  /** Frees the timers of a process that has ended. */
  clear(): void {
    for (const timeout of this.#pending) timeout.close();
    this.#pending.clear();
  }
}
