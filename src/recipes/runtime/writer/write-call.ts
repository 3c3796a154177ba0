import { ZabError } from '../../../base/model/errors.ts';
import { abortError } from '../../../client/session/calls.ts';
import { type Abortable, listenToAbort, unlistenToAbort } from '../../../io/async/abort.ts';
import type { TimerHandle } from '../../../seams/clock.ts';
import { type Fence, fenceOf, type WriteOptions } from '../fence.ts';
import { checkedWait, explainAbort, timeoutError, type WaitSubject } from '../waits.ts';

/** Calls with the same key are applied in order. */
export type Key = string | number | undefined;

/** One call that writes, from its submission until it settles. */
export class WriteCall<Result = unknown> implements Abortable {
  readonly result: Promise<Result>;
  readonly fence: Fence | undefined;
  /** By the monotonic clock. Without a timeout `deadline` is Infinity, and `startedAt` is not set. */
  deadline = Number.POSITIVE_INFINITY;
  startedAt = 0;
  /** `applied` is a write that its recipe does not show yet. */
  stage: 'waiting' | 'sent' | 'applied' | 'over' = 'waiting';
  hasTimedOut = false;
  /** Whether the call needs a transaction of its own. */
  isAlone = false;
  readonly #subject: WaitSubject;
  readonly #signal: AbortSignal | undefined;
  readonly #timeout: number;
  #timer: TimerHandle | null = null;
  #resolve!: (value: Result) => void;
  #reject!: (error: unknown) => void;
  #settled: (wasCancelled: boolean) => void = () => {};

  /**
   * `isBlind` says that the call depends on no read. `bytes` is the size of its value, if known. Throws BAD_ARGUMENTS.
   */
  constructor(
    subject: WaitSubject,
    options: WriteOptions | undefined,
    readonly key: Key,
    readonly isBlind: boolean,
    readonly bytes = 0,
  ) {
    const {
      signal,
      timeout = Number.POSITIVE_INFINITY,
      fence,
    } = options === undefined ? NO_OPTIONS : checkedWait(options, subject.path);
    this.fence = fenceOf(fence, subject.path);
    this.#subject = subject;
    this.#signal = signal || undefined;
    this.#timeout = timeout;
    this.result = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  get isOver(): boolean {
    return this.stage === 'over';
  }

  /** What the call is waiting for, for the error of a timeout. */
  protected cause(): unknown {
    return undefined;
  }

  /** Starts to watch its signal and its timeout. */
  start(settled: (wasCancelled: boolean) => void): void {
    const { clock } = this.#subject;
    this.#settled = settled;
    if (this.#signal?.aborted) return this.aborted();
    listenToAbort(this.#signal, this);
    if (this.#timeout === Number.POSITIVE_INFINITY) return;
    this.startedAt = clock.now();
    this.deadline = this.startedAt + this.#timeout;
    this.#timer = clock.setTimer(this.#timeout, () => {
      this.#timer = null;
      this.hasTimedOut = true;
      this.cancel(timeoutError({ ...this.#subject, cause: () => this.cause() }, this.#timeout));
    });
  }

  aborted(): void {
    this.cancel(this.#signal?.reason);
  }

  /** Rejects with the outcome that its stage implies. */
  cancel(reason: unknown): void {
    const { path } = this.#subject;
    const error = explainAbort(
      abortError({ reason } as AbortSignal, path, this.stage === 'waiting' ? 'not-done' : 'unknown'),
      reason,
    );
    this.reject(error, true);
  }

  resolve(value: Result): void {
    if (this.#end(false)) this.#resolve(value);
  }

  reject(error: unknown, wasCancelled = false): void {
    const isApplied = this.stage === 'applied' && error instanceof ZabError;
    if (this.#end(wasCancelled)) this.#reject(isApplied ? notShownError(error, this.#subject.path) : error);
  }

  #end(wasCancelled: boolean): boolean {
    if (this.isOver) return false;
    this.stage = 'over';
    unlistenToAbort(this.#signal, this);
    if (this.#timer !== null) this.#subject.clock.clearTimer(this.#timer);
    this.#settled(wasCancelled);
    return true;
  }
}

const NO_OPTIONS: WriteOptions = Object.freeze({});

/** The error of a call that fails after its write was applied. The outcome `not-done` would invite a retry. */
const notShownError = (cause: ZabError, path: string | undefined): ZabError =>
  new ZabError(
    cause.code,
    `${cause.code} ${path}: the write was applied, but this map does not show it yet`,
    'unknown',
    path,
    { cause },
  );
