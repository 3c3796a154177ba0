import { ZabError } from '../../base/model/errors.ts';
import { abortError } from '../../client/session/calls.ts';
import type { TimerHandle } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Storage, StorageOptions } from '../../seams/storage.ts';
import type { ResolvedOptions } from '../options/resolve.ts';

/** The shortest delay between attempts, in ms. It varies, because two attempts at the same lock can both fail. */
const RETRY_DELAY = 50;

/** A server that joins waits before it knows its id. */
type ReleaseOptions = Pick<ResolvedOptions, 'clock' | 'random' | 'logger' | 'releaseTimeout'> & {
  readonly id?: number;
};

/** The wait of a start for the previous process to release the data directory and the ports: `releaseTimeout`. */
export class ReleaseWait {
  readonly #options: ReleaseOptions;
  readonly #timers = new Set<TimerHandle>();
  readonly #logged = new Set<string>();
  readonly #waiting: (reason: string) => void;
  #deadline = Number.NEGATIVE_INFINITY;

  /** @param waiting is told after each failed attempt what is in use, and what the user can do */
  constructor(options: ReleaseOptions, waiting: (reason: string) => void) {
    this.#options = options;
    this.#waiting = waiting;
  }

  begin(): void {
    const { clock, releaseTimeout } = this.#options;
    if (releaseTimeout > 0) this.#deadline = clock.now() + releaseTimeout;
  }

  /** Cancels the scheduled attempts, and allows no others. */
  end(): void {
    this.#deadline = Number.NEGATIVE_INFINITY;
    for (const timer of this.#timers) this.#options.clock.clearTimer(timer);
    this.#timers.clear();
  }

  get #remaining(): number {
    return this.#deadline - this.#options.clock.now();
  }

  /** `electionPortBindRetry`, raised so that the transport's attempts, one per second, outlast this wait. */
  bindAttempts(attempts: number): number {
    return attempts === 0 ? 0 : Math.max(attempts, Math.ceil(this.#remaining / 1000) + 1);
  }

  /** Schedules `attempt` if `error` means that something is still in use and time remains. Returns whether it did. */
  retries(error: Error, attempt: () => void): boolean {
    const { clock, logger, random, id, releaseTimeout } = this.#options;
    const remaining = this.#remaining;
    if (remaining <= 0 || !isInUse(error)) return false;
    const advice =
      error.code === 'DIRECTORY_LOCKED'
        ? 'Stop the node that has the directory, or choose another dataDir'
        : 'Stop the process that has the port, or choose another one';
    this.#waiting(`${error.message}. ${advice}. The start fails after ${releaseTimeout / 1000} s (releaseTimeout)`);
    // The message names the holder of a lock, which can change.
    const subject = error.code === 'DIRECTORY_LOCKED' ? error.code : error.message;
    if (this.#isNew(subject))
      logger(
        'info',
        `waiting up to ${releaseTimeout} ms for the previous process: ${error.message}`,
        id === undefined ? {} : { server: id },
      );
    const timer = clock.setTimer(Math.min(RETRY_DELAY + random.below(RETRY_DELAY), remaining), () => {
      this.#timers.delete(timer);
      attempt();
    });
    this.#timers.add(timer);
    return true;
  }

  /** Repeats `attempt` while {@link retries} allows it. Rejects with ABORTED if `signal` aborts between attempts. */
  repeat<T>(attempt: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    return new Promise((resolve, reject) => {
      const next = (): void => {
        if (signal?.aborted) return reject(abortError(signal, undefined, 'not-done'));
        attempt().then(resolve, (error: Error) => this.retries(error, next) || reject(error));
      };
      next();
    });
  }

  /** Opens the storage, retrying while it is locked. `done` is not called if the wait ends between two attempts. */
  openStorage(
    storage: Pick<Storage, 'open'>,
    options: StorageOptions,
    done: (error: Error | null, config?: string) => void,
  ): void {
    let isOpen = this.#options.releaseTimeout === 0;
    // Every attempt would repeat the storage's own lines about the holder of the lock.
    const logger: Logger = (level, message, fields) => {
      if (isOpen || this.#isNew(message)) options.logger(level, message, fields);
    };
    const attempt = (): void =>
      storage.open({ ...options, logger }, (error, config) => {
        if (error !== null && this.retries(error, attempt)) return;
        isOpen = true;
        done(error, config);
      });
    attempt();
  }

  #isNew(subject: string): boolean {
    const isNew = !this.#logged.has(subject);
    this.#logged.add(subject);
    return isNew;
  }
}

export function isInUse(error: Error): error is ZabError {
  if (!(error instanceof ZabError)) return false;
  const { code } = (error.cause ?? {}) as { readonly code?: unknown };
  return error.code === 'DIRECTORY_LOCKED' || (error.code === 'PORT_UNAVAILABLE' && code === 'EADDRINUSE');
}
