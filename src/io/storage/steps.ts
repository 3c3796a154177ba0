import { setErrorName } from '../../base/util/error-name.ts';
import { asError } from '../../base/util/exceptions.ts';
import type { Clock } from '../../seams/clock.ts';

/*
 * A chain of asynchronous calls, written as one generator. Each `yield* step(...)` waits for a
 * callback and returns its value or throws its error, so `try` and `finally` work as usual. It uses
 * no promises, so a simulation can run everything in one synchronous loop.
 */

/** An asynchronous call. It calls `done` exactly once, and never before it returns. */
export type AsyncCall<T> = (done: (error: Error | null, value?: T) => void) => void;

export interface ChainStep {
  readonly call: AsyncCall<unknown>;
  /** True for a call that releases a resource: it runs even in a cancelled chain. */
  readonly always: boolean;
}

/** A chain of calls with a result. */
export type Steps<T> = Generator<ChainStep, T, unknown>;

/**
 * The chain was cancelled, because the store is closing or has failed, or because its history is
 * being replaced.
 */
export class Cancelled extends Error {}
setErrorName(Cancelled, 'Cancelled');

/** Makes one call and waits for it. */
export function* step<T = void>(call: AsyncCall<T>): Steps<T> {
  return (yield { call: call as AsyncCall<unknown>, always: false }) as T;
}

/** Makes a call that closes or unlocks something. The call runs even in a cancelled chain. */
export function* release(call: AsyncCall<void>): Steps<void> {
  yield { call: call as AsyncCall<unknown>, always: true };
}

/** A running chain. */
export interface RunningChain {
  /**
   * Makes the chain throw `reason` instead of making its next call. Its `finally` blocks still run.
   */
  cancel(reason: Cancelled): void;
}

/** Runs a chain, starting at the end of this turn. Calls `done` once, never before this returns. */
export function run<T>(clock: Clock, steps: Steps<T>, done: (error: Error | null, value?: T) => void): RunningChain {
  const running = new Run(steps, done);
  clock.defer(() => running.start());
  return running;
}

class Run<T> implements RunningChain {
  readonly #steps: Steps<T>;
  readonly #done: (error: Error | null, value?: T) => void;
  #cancelled: Cancelled | null = null;

  constructor(steps: Steps<T>, done: (error: Error | null, value?: T) => void) {
    this.#steps = steps;
    this.#done = done;
  }

  cancel(reason: Cancelled): void {
    this.#cancelled ??= reason;
  }

  start(): void {
    this.#advance(null);
  }

  #advance = (error: Error | null, value?: unknown): void => {
    let result: IteratorResult<ChainStep, T>;
    try {
      result = error === null ? this.#steps.next(value) : this.#steps.throw(error);
      // The result of the last call always arrives, so that the chain can close what that call
      // opened. A cancellation only prevents the next call.
      while (result.done !== true && this.#cancelled !== null && !result.value.always) {
        const reason = this.#cancelled;
        this.#cancelled = null;
        result = this.#steps.throw(reason);
      }
    } catch (thrown) {
      this.#done(asError(thrown));
      return;
    }
    if (result.done === true) this.#done(null, result.value);
    else result.value.call(this.#advance);
  };
}
