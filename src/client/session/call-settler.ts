import { fail } from './settling.ts';

/**
 * Settles the calls of one session in their order, although failed calls take a microtask longer.
 */
export class CallSettler {
  /**
   * Calls that are settled in the next microtask. While there are any, later calls are delayed too.
   */
  #delayed = 0;

  succeed<T>(resolve: (value: T) => void, value: T): void {
    if (this.#delayed === 0) return resolve(value);
    this.#delayed++;
    void Promise.resolve().then(() => {
      this.#delayed--;
      resolve(value);
    });
  }

  fail(resolve: (value: never) => void, reject: (error: unknown) => void, error: unknown): void {
    this.#delayed++;
    const rejectInOrder = (reason: unknown): void => {
      this.#delayed--;
      reject(reason);
    };
    fail(resolve, rejectInOrder, error);
  }

  /** A promise for a result that is already known. */
  now<T>(value: T): Promise<T> {
    return this.#delayed === 0 ? Promise.resolve(value) : new Promise((resolve) => this.succeed(resolve, value));
  }
}
