import type { CallOptions } from '../../api/operations.ts';
import { type Outcome, ZabError } from '../../base/model/errors.ts';
import { isSignal, show } from '../../base/validation/values.ts';
import { type Abortable, listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import { badArgument } from './arguments.ts';
import { internalsOf } from './internals.ts';

/** The longest timer of a {@link Clock}, in ms. */
const MAX_TIMER = 2 ** 31 - 1;

/**
 * The `timeout` and the `signal` of a call as one signal, for {@link listenToAbort} only. Its timer runs only while
 * something listens. So a call that needs no wait sets no timer, and a call that has settled leaves none behind.
 */
export class Deadline {
  readonly #clock: Clock;
  readonly #timeout: number;
  readonly #at: number;
  readonly #caller: AbortSignal | undefined;
  readonly #source: object | undefined;
  readonly #notify: Abortable = { aborted: () => this.#listener?.handleEvent() };
  #listener: { handleEvent(): void } | null = null;
  #timer: TimerHandle | null = null;
  #hasPassed = false;

  /** `source` is the session, which might know why it cannot serve calls. */
  constructor(clock: Clock, timeout: number, caller: AbortSignal | undefined, source: object | undefined) {
    this.#clock = clock;
    this.#timeout = timeout;
    this.#at = clock.now() + timeout;
    this.#caller = caller;
    this.#source = source;
  }

  /** Whether the time ran out before the caller's signal aborted. */
  get hasPassed(): boolean {
    return this.#hasPassed;
  }

  get aborted(): boolean {
    return this.#hasPassed || this.#caller?.aborted === true;
  }

  get reason(): unknown {
    return this.#hasPassed ? this.error(undefined, 'not-done') : this.#caller?.reason;
  }

  error(path: string | undefined, outcome: Outcome): ZabError {
    const cause = this.#source && internalsOf(this.#source).unavailableReason?.();
    const why = cause === undefined ? '' : `: ${cause instanceof Error ? cause.message : String(cause)}`;
    const what = outcome === 'unknown' ? 'it was sent and might still be applied' : 'nothing was changed';
    const message = `OPERATION_TIMEOUT${path ? ` ${path}` : ''}: timed out after ${this.#timeout} ms${why}; ${what}`;
    return new ZabError('OPERATION_TIMEOUT', message, outcome, path);
  }

  addEventListener(_type: 'abort', listener: { handleEvent(): void }): void {
    this.#listener = listener;
    listenToAbort(this.#caller, this.#notify);
    this.#setTimer();
  }

  #setTimer(): void {
    const left = Math.max(0, this.#at - this.#clock.now());
    this.#timer = this.#clock.setTimer(Math.min(left, MAX_TIMER), () => {
      if (left > MAX_TIMER) return this.#setTimer();
      this.#pass();
      this.#notify.aborted();
    });
  }

  #pass(): void {
    this.#hasPassed ||= !this.#caller?.aborted;
  }

  removeEventListener(): void {
    this.#listener = null;
    unlistenToAbort(this.#caller, this.#notify);
    if (this.#timer !== null) this.#clock.clearTimer(this.#timer);
    this.#timer = null;
    // The next step of a call that has several must not start late.
    if (this.#clock.now() > this.#at) this.#pass();
  }
}

/** The signal that ends a call with these options. Its `timeout` starts now. Throws BAD_ARGUMENTS. */
export function signalOf(options: CallOptions | undefined, clock: Clock, source?: object): AbortSignal | undefined {
  const signal = options?.signal || undefined;
  const timeout = options?.timeout;
  if (timeout === undefined || timeout === null || timeout === Number.POSITIVE_INFINITY) return signal;
  if (!(typeof timeout === 'number' && timeout >= 0))
    throw badArgument(`the timeout must be a non-negative number of ms, not ${show(timeout)}`);
  if (signal && !isSignal(signal)) throw badArgument(`the signal must be an AbortSignal, not ${show(signal)}`);
  return new Deadline(clock, timeout, signal, source) as unknown as AbortSignal;
}

/** The options for every step of a call that has several, so that one `timeout` covers them all. */
export function withDeadline<Options extends CallOptions | undefined>(
  options: Options,
  clock: Clock,
  source?: object,
): Options {
  if (options?.timeout === undefined) return options;
  const signal = signalOf(options, clock, source);
  // A copy would lose the options that are inherited.
  return Object.create(options, { signal: { value: signal, enumerable: true }, timeout: { value: undefined } });
}

/** Runs a call with the options of {@link withDeadline}. Rejects instead of throwing. */
export function inSteps<Options extends CallOptions | undefined, T>(
  options: Options,
  clock: Clock,
  source: object | undefined,
  run: (options: Options) => Promise<T>,
): Promise<T> {
  try {
    return run(withDeadline(options, clock, source));
  } catch (error) {
    return Promise.reject(error);
  }
}
