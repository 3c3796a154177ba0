import { defaultLogger } from '../../../client/session/logging.ts';
import type { Clock, TimerHandle } from '../../../seams/clock.ts';

/** A store that calls no callback for this many ms fails its test. */
const TIMEOUT = 30_000;
/** A warning names the method after this many ms, because most test runners give up after 5 s. */
const WARN_AFTER = 4000;

interface PendingCall {
  readonly method: string;
  readonly returnedPromise: boolean;
}

/** Collects the violations of the callback rules, so that a test cannot take one for a failure that it expects. */
export class CallbackWatch {
  readonly #clock: Clock;
  readonly #pending = new Set<PendingCall>();
  readonly #violation = Promise.withResolvers<never>();
  #timer: TimerHandle | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#violation.promise.catch(() => {});
  }

  /** Settles like `work`, but rejects as soon as there is a violation. */
  during<T>(work: Promise<T>): Promise<T> {
    return Promise.race([this.#violation.promise, work]);
  }

  report(violation: Error): void {
    this.#violation.reject(violation);
  }

  /** Expects the callback of a call, which must call the returned function. */
  expect(call: PendingCall): () => void {
    if (this.#pending.add(call).size === 1) this.#restartTimer();
    return () => {
      if (this.#pending.delete(call)) this.#restartTimer();
    };
  }

  /** Stops waiting for the calls in flight. */
  clear(): void {
    this.#pending.clear();
    this.#restartTimer();
  }

  #restartTimer(): void {
    if (this.#timer !== undefined) this.#clock.clearTimer(this.#timer);
    this.#timer = undefined;
    const [oldest] = this.#pending;
    if (oldest === undefined) return;
    const problem = `${oldest.method} ${oldest.returnedPromise ? 'returned a promise and ' : ''}has not called its callback`;
    this.#timer = this.#clock.setTimer(WARN_AFTER, () => {
      defaultLogger('warn', `storageConformance is still waiting: ${problem}`);
      this.#timer = this.#clock.setTimer(TIMEOUT - WARN_AFTER, () =>
        this.report(new Error(`${problem} within ${TIMEOUT} ms`)),
      );
    });
  }
}
