import type { StorageOptions } from '../seams/storage.ts';
import { LogThrottle } from '../util/log-throttle.ts';
import { type Steps, step } from './steps.ts';

/** Between two attempts, ms. */
const RETRY_DELAY = 50;

/** Whether the process or the system has no free file descriptor. Such a call has changed nothing. */
export function lacksDescriptor(error: unknown): error is Error {
  const { code } = (error ?? {}) as { readonly code?: unknown };
  return code === 'EMFILE' || code === 'ENFILE';
}

/** Repeats calls that fail because the application has used up the file descriptors. */
export class DescriptorWait {
  readonly #options: Pick<StorageOptions, 'clock' | 'logger'>;
  readonly #hasEnded: () => boolean;
  readonly #throttle = new LogThrottle();

  /** Once the store `hasEnded`, nothing is repeated. */
  constructor(options: Pick<StorageOptions, 'clock' | 'logger'>, hasEnded: () => boolean) {
    this.#options = options;
    this.#hasEnded = hasEnded;
  }

  *retry<T>(attempt: () => Steps<T>): Steps<T> {
    const { clock, logger } = this.#options;
    for (;;) {
      try {
        return yield* attempt();
      } catch (error) {
        if (!lacksDescriptor(error) || this.#hasEnded()) throw error;
        if (this.#throttle.admits('', clock.now()))
          logger('warn', 'out of file descriptors: waiting for one', { error: error.message });
      }
      yield* step((done) => void clock.setTimer(RETRY_DELAY, () => done(null)));
    }
  }
}
