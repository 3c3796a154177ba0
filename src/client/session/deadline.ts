import type { CallOptions } from '../../api/operations.ts';
import { type Outcome, ZabError } from '../../base/model/errors.ts';
import { ownMessageOf } from '../../base/util/exceptions.ts';
import { isSignal, show } from '../../base/validation/values.ts';
import { type Abortable, LightSignal, type Listener, listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import { badArgument } from './arguments.ts';
import { internalsOf } from './internals.ts';

/** The longest timer of a {@link Clock}, in ms. */
const MAX_TIMER = 2 ** 31 - 1;

/** Creates the error of a timeout. A call of a session passes its path and what became of its request. */
type TimeoutError = (path?: string, outcome?: Outcome) => ZabError;

/**
 * A signal that aborts after a timeout, or when the caller's signal or an interrupt does.
 *
 * The deadline of a session's call has no owner. Its timer runs only while something listens, so a call that needs no
 * wait sets no timer, and a call that has settled leaves none behind. A recipe owns its deadline instead: the timer runs
 * from `start` to `end`.
 */
export class Deadline extends LightSignal {
  /** Both times are by the monotonic clock. Without a timeout they are 0 and Infinity. */
  readonly startedAt: number;
  readonly deadline: number;
  readonly #clock: Clock;
  readonly #timeout: number;
  readonly #error: TimeoutError;
  readonly #caller: AbortSignal | undefined;
  readonly #interrupt: AbortSignal | undefined;
  #relay: Abortable | undefined;
  #timer: TimerHandle | null = null;
  #isOwned = false;
  /** Whether the time ran out before a signal aborted. */
  #hasPassed = false;

  constructor(clock: Clock, timeout: number, error: TimeoutError, caller?: AbortSignal, interrupt?: AbortSignal) {
    super();
    this.startedAt = timeout === Number.POSITIVE_INFINITY ? 0 : clock.now();
    this.deadline = this.startedAt + timeout;
    this.#clock = clock;
    this.#timeout = timeout;
    this.#error = error;
    this.#caller = caller;
    this.#interrupt = interrupt;
  }

  override get aborted(): boolean {
    if (!this.#isOwned && !this.hasListeners) this.#followSignals();
    return super.aborted;
  }

  override get reason(): unknown {
    return this.aborted ? super.reason : undefined;
  }

  /** The share of the timeout that has passed; 0 without one. */
  get spent(): number {
    if (this.#hasPassed) return 1;
    return this.#timer === null ? 0 : (this.#clock.now() - this.startedAt) / this.#timeout;
  }

  /** The error of a session's call whose own timeout has passed. An owner explains the abort itself. */
  errorOfCall(path: string | undefined, outcome: Outcome): ZabError | undefined {
    return this.#hasPassed && !this.#isOwned ? this.#error(path, outcome) : undefined;
  }

  start(): this {
    this.#isOwned = true;
    this.#followSignals();
    this.#watch(this.#timeout);
    return this;
  }

  end(): void {
    if (this.#relay !== undefined) {
      unlistenToAbort(this.#caller, this.#relay);
      unlistenToAbort(this.#interrupt, this.#relay);
    }
    if (this.#timer !== null) this.#clock.clearTimer(this.#timer);
    this.#timer = null;
  }

  override listen(listener: Abortable | Listener): void {
    if (!this.#isOwned && !this.hasListeners && !this.aborted) this.#watch(this.deadline - this.#clock.now());
    super.listen(listener);
  }

  override unlisten(listener: Abortable | Listener): void {
    super.unlisten(listener);
    if (this.#isOwned || this.hasListeners || this.#timer === null) return;
    this.end();
    // The next step of a call that has several must not start late.
    if (this.#clock.now() > this.deadline) this.#pass();
  }

  #watch(left: number): void {
    if (this.#caller || this.#interrupt) {
      this.#relay ??= { aborted: () => this.#followSignals() };
      listenToAbort(this.#caller, this.#relay);
      listenToAbort(this.#interrupt, this.#relay);
    }
    if (left !== Number.POSITIVE_INFINITY) this.#setTimer(left);
  }

  #setTimer(left: number): void {
    this.#timer = this.#clock.setTimer(Math.min(Math.max(0, left), MAX_TIMER), () => {
      if (left > MAX_TIMER) this.#setTimer(this.deadline - this.#clock.now());
      else this.#pass();
    });
  }

  #followSignals(): void {
    if (this.#caller?.aborted) this.abort(this.#caller.reason);
    else if (this.#interrupt?.aborted) this.abort(this.#interrupt.reason);
  }

  #pass(): void {
    if (this.aborted) return;
    this.#hasPassed = true;
    this.abort(this.#error());
  }
}

/** The message of a timeout. `cause` is an error or a text that says what the call was waiting for. */
export function timeoutMessage(path: string | undefined, timeout: number, cause: unknown): string {
  const why = cause === undefined ? '' : `: ${ownMessageOf(cause)}`;
  return `OPERATION_TIMEOUT${path ? ` ${path}` : ''}: timed out after ${timeout} ms${why}`;
}

/** The signal that ends a call with these options. Its `timeout` starts now. Throws BAD_ARGUMENTS. */
export function signalOf(options: CallOptions | undefined, clock: Clock, source?: object): AbortSignal | undefined {
  const signal = options?.signal || undefined;
  const timeout = options?.timeout;
  if (timeout === undefined || timeout === null || timeout === Number.POSITIVE_INFINITY) return signal;
  if (!(typeof timeout === 'number' && timeout >= 0))
    throw badArgument(`the timeout must be a non-negative number of ms, not ${show(timeout)}`);
  if (signal && !isSignal(signal)) throw badArgument(`the signal must be an AbortSignal, not ${show(signal)}`);
  const error: TimeoutError = (path, outcome = 'not-done') => {
    const message = timeoutMessage(path, timeout, source && internalsOf(source).unavailableReason?.());
    const what = outcome === 'unknown' ? 'it was sent and might still be applied' : 'nothing was changed';
    return new ZabError('OPERATION_TIMEOUT', `${message}; ${what}`, outcome, path);
  };
  return new Deadline(clock, timeout, error, signal).signal;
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
