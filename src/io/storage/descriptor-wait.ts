import { LogThrottle } from '../../base/util/log-throttle.ts';
import type { StorageOptions } from '../../seams/storage.ts';
import { type Steps, step } from './steps.ts';

/** Delay between attempts, in ms. */
const RETRY_DELAY = 50;

/** Whether the process or the system has run out of file descriptors. Such a call has changed nothing. */
export function lacksDescriptor(error: unknown): error is Error {
  const { code } = (error ?? {}) as { readonly code?: unknown };
  return code === 'EMFILE' || code === 'ENFILE';
}

/** Retries calls that fail because the application has exhausted the file descriptors. */
export class DescriptorWait {
  readonly #options: Pick<StorageOptions, 'clock' | 'logger'>;
  readonly #hasEnded: () => boolean;
  readonly #throttle = new LogThrottle();

  /** Once the store `hasEnded`, nothing is retried. */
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
          logger('warn', 'out of file descriptors: retrying until one is available', { error: error.message });
      }
      yield* step((done) => void clock.setTimer(RETRY_DELAY, () => done(null)));
    }
  }
}
