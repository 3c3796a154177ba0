import type { BackupStore } from '../../../api/backups.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { isError, serviceFailureOf } from '../../../base/util/exceptions.ts';
import { LogThrottle } from '../../../base/util/log-throttle.ts';
import { Timer } from '../../../io/async/timer.ts';
import { abortable, sleep } from '../../../io/async/waits.ts';
import type { Clock } from '../../../seams/clock.ts';
import type { Logger } from '../../../seams/logger.ts';
import { Upload } from './upload.ts';

/** How long after a write the contract of a store allows reads and listings not to show it, in ms. */
export const MAX_LAG = 5000;
/** How long a call can go without progress, in ms. */
const TIMEOUT = 20_000;
/** A store might fetch a whole file before it returns anything, so the timeout of a read doubles up to this, in ms. */
const MAX_READ_TIMEOUT = 600_000;
/** A store might collect a whole file before it uploads that, so a write gets one more ms for this many bytes. */
const MIN_BYTES_PER_MS = 100;
/** A call is logged when it has made no progress for this long, in ms. */
const LOG_AFTER = 5000;
/** The first pause before a retry, in ms. Each further one is twice as long. */
const FIRST_PAUSE = 100;

class StoreTimeout extends Error {}

/** Reports the progress of a call, and can extend its timeout by some ms. Returns false if the call is over. */
type Progress = (extension?: number) => boolean;

/** What a store's `read` returns. It can be a stream of Node.js. */
type Content = AsyncIterable<Uint8Array> & { destroy?(): void; on?(event: 'error', listener: () => void): void };

/** Callers report only the message, so it must have the cause. The library's own errors keep their class. */
function explained(error: unknown): Error {
  if (error instanceof ZabError) return error;
  const message = serviceFailureOf(error);
  return isError(error) && error.message === message ? error : new Error(message, { cause: error });
}

/** The only caller of a store's methods. Every call has a timeout, and rejects with ABORTED when `signal` aborts. */
export class StoreClient {
  readonly #throttle = new LogThrottle();
  #readTimeout = TIMEOUT;

  constructor(
    private readonly store: BackupStore,
    private readonly clock: Clock,
    private readonly logger: Logger,
    private readonly signal: AbortSignal | undefined,
  ) {}

  async list(): Promise<readonly string[]> {
    const listed: unknown = await this.#call('list its entries', TIMEOUT, () => this.store.list());
    // The key of an entry is optional in the types of some SDKs.
    const names = Array.isArray(listed) ? listed.filter((name) => name !== undefined && name !== null) : undefined;
    if (names?.every((name) => typeof name === 'string')) return names;
    throw new Error('the list() of the store must resolve to an array of names, which are strings');
  }

  async remove(name: string): Promise<void> {
    await this.#call(`remove ${name}`, TIMEOUT, () => this.store.remove(name));
  }

  async write(name: string, data: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
    const upload = new Upload(name, data);
    await this.#call(`write ${name}`, TIMEOUT, (progress) =>
      upload.run(
        (pieces) => this.store.write(name, pieces),
        (bytes) => progress(bytes / MIN_BYTES_PER_MS),
      ),
    ).finally(() => upload.end());
  }

  /** Passes each piece of an entry to `consume`. */
  async read(name: string, consume: (piece: Uint8Array) => void, size: 'small' | 'large'): Promise<void> {
    const startedAt = this.clock.now();
    const timeout = size === 'large' ? this.#readTimeout : TIMEOUT;
    let stream: Content | undefined;
    try {
      await this.#call(`read ${name}`, timeout, async (progress) => {
        stream = await this.store.read(name);
        // An error outside the loop, such as one from `destroy`, would be an uncaught exception.
        stream.on?.('error', () => {});
        if (!progress() && stream.destroy !== undefined) return stream.destroy();
        for await (const piece of stream) {
          if (!progress()) return;
          consume(piece);
        }
      });
      if (size === 'large' && this.clock.now() - startedAt < TIMEOUT) this.#readTimeout = TIMEOUT;
    } catch (error) {
      if (size === 'large' && error instanceof StoreTimeout)
        this.#readTimeout = Math.min(2 * timeout, MAX_READ_TIMEOUT);
      // A silent stream of Node.js would keep its connection.
      stream?.destroy?.();
      throw error;
    }
  }

  /** Repeats `attempt` until it succeeds, or has failed for longer than a store may lag. */
  async retry<T>(attempt: () => Promise<T>): Promise<T> {
    const deadline = this.clock.now() + MAX_LAG;
    for (let pause = FIRST_PAUSE; ; pause *= 2) {
      const isLast = this.clock.now() > deadline;
      try {
        return await attempt();
      } catch (error) {
        if (isLast) throw error;
      }
      await sleep(this.clock, pause, this.signal);
    }
  }

  #call<T>(action: string, timeout: number, call: (progress: Progress) => Promise<T>): Promise<T> {
    return abortable<T>(this.signal, (resolve, reject) => {
      const timer = new Timer(this.clock);
      let isOver = false;
      const progress: Progress = (extension = 0) => {
        if (isOver) return false;
        timer.set(LOG_AFTER, () => {
          if (this.#throttle.admits(action, this.clock.now()))
            this.logger('warn', `waiting for the store of backups to ${action}`);
          const limit = timeout + extension;
          const text = `the store timed out: no progress for ${Math.round(limit / 1000)} s on the call to ${action}`;
          timer.set(limit - LOG_AFTER, () => reject(new StoreTimeout(text)));
        });
        return true;
      };
      progress();
      // A method of the application's store can also throw synchronously.
      new Promise<T>((done) => done(call(progress))).then(resolve, (error) => reject(explained(error)));
      return () => {
        isOver = true;
        timer.clear();
      };
    });
  }
}
