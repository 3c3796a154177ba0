import type { Octets } from '../../util/bytes.ts';
import { isThenable, type Stored } from './codecs.ts';
import { type Data, octetsOf, type ValueZnode } from './value-znode.ts';

/** Computes a new value from the current one. */
export type Updater<T, Input> = (value: T) => Input | PromiseLike<Input>;

/** The new value; undefined if the update failed or was aborted. */
export type UpdateResult = Stored<unknown> | undefined;

/** The result, or the pending result of an async function. */
export type UpdateOutcome = UpdateResult | { readonly later: Promise<UpdateResult> };

/** One call of `update`. The calls in a batch can have different codecs, so only data passes between them. */
export class PendingUpdate {
  readonly znode: ValueZnode<unknown>;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
  /** Whether a transaction that includes it is in flight. */
  isSent = false;
  /** Whether it needs a transaction of its own, because a batch that included it was refused. */
  isAlone = false;
  /** Whether the call has settled. */
  isOver = false;
  /** Whether its function has returned a promise that is pending. */
  isPending = false;
  /** The longest time that its function was pending, in ms. */
  took = 0;
  readonly #updater: Updater<unknown, unknown>;
  /** Runs a task in the async context of the caller. */
  #enter: ((task: () => void) => void) | undefined;
  /** The last result of an async function, and the data from which it was computed. */
  #known: { readonly from: Octets | null; readonly result: Stored<unknown> } | undefined;

  constructor(
    updater: Updater<unknown, unknown>,
    znode: ValueZnode<unknown>,
    resolve: (value: unknown) => void,
    reject: (error: unknown) => void,
  ) {
    this.#updater = updater;
    this.znode = znode;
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
  apply(current: Data): UpdateOutcome | Promise<UpdateOutcome> {
    const enter = this.#enter;
    if (enter === undefined) return this.#call(current);
    return new Promise((resolve) => enter(() => resolve(this.#call(current))));
  }

  #call(data: Data): UpdateOutcome {
    if (this.isOver) return undefined;
    if (this.#known !== undefined && this.#known.from === keyOf(data)) return this.#known.result;
    try {
      const next = this.#updater(this.znode.decode(data));
      return isThenable(next) ? { later: this.#await(keyOf(data), next) } : this.znode.store(next);
    } catch (error) {
      return void this.reject(error);
    }
  }

  async #await(from: Octets | null, next: PromiseLike<unknown>): Promise<UpdateResult> {
    this.isPending = true;
    try {
      this.#known = { from, result: this.znode.store(await next) };
      return this.#known.result;
    } catch (error) {
      return void this.reject(error);
    } finally {
      this.isPending = false;
    }
  }
}

const keyOf = (data: Data): Octets | null => (data === null ? null : octetsOf(data));
