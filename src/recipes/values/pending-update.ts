import type { Octets } from '../../util/bytes.ts';
import { isThenable } from './codecs.ts';
import { octetsOf, type Stored, type ValueZnode } from './value-znode.ts';

/** Computes a new value from the current one. */
export type Updater<T> = (value: T) => T | PromiseLike<T>;

/** The new value; undefined if the update failed or was aborted. */
export type UpdateResult<T> = Stored<T> | undefined;

/** The result, or the pending result of an async function. */
export type UpdateOutcome<T> = UpdateResult<T> | { readonly later: Promise<UpdateResult<T>> };

/** One call of `update`. */
export class PendingUpdate<T> {
  readonly resolve: (value: T) => void;
  readonly reject: (error: unknown) => void;
  /** Whether a transaction that includes it is in flight. */
  isSent = false;
  /** Whether the call has settled. */
  isOver = false;
  /** Whether its function has returned a promise that is pending. */
  isPending = false;
  /** The longest time that its function was pending, in ms. */
  took = 0;
  readonly #updater: Updater<T>;
  readonly #znode: ValueZnode<T>;
  /** Runs a task in the async context of the caller. */
  #enter: ((task: () => void) => void) | undefined;
  /** The last result of an async function, and the data from which it was computed. */
  #known: { readonly from: Octets; readonly result: Stored<T> } | undefined;

  constructor(
    updater: Updater<T>,
    znode: ValueZnode<T>,
    resolve: (value: T) => void,
    reject: (error: unknown) => void,
  ) {
    this.#updater = updater;
    this.#znode = znode;
    this.resolve = resolve;
    this.reject = reject;
  }

  /**
   * Makes later calls of the function run in the current async context. A promise reaction runs in the context in which
   * it was registered, regardless of who resolves the promise.
   */
  captureContext(): void {
    new Promise<() => void>((resolve) => {
      this.#enter = resolve;
    }).then((task) => {
      this.captureContext();
      task();
    });
  }

  /** Calls the function. An error rejects the update. */
  apply(current: Stored<T>): UpdateOutcome<T> | Promise<UpdateOutcome<T>> {
    const enter = this.#enter;
    if (enter === undefined) return this.#call(current);
    return new Promise((resolve) => enter(() => resolve(this.#call(current))));
  }

  #call({ value, data }: Stored<T>): UpdateOutcome<T> {
    if (this.isOver) return undefined;
    if (this.#known !== undefined && this.#known.from === octetsOf(data)) return this.#znode.copyOf(this.#known.result);
    try {
      const next = this.#updater(value);
      return isThenable(next) ? { later: this.#await(octetsOf(data), next) } : this.#stored(next);
    } catch (error) {
      return void this.reject(error);
    }
  }

  async #await(from: Octets, next: PromiseLike<T>): Promise<UpdateResult<T>> {
    this.isPending = true;
    try {
      this.#known = { from, result: this.#stored(await next) };
      return this.#known.result;
    } catch (error) {
      return void this.reject(error);
    } finally {
      this.isPending = false;
    }
  }

  #stored(value: T): Stored<T> {
    return { value, data: this.#znode.encode(value) };
  }
}
