import type { Octets } from '../../base/util/bytes.ts';
import { isThenable } from '../../base/validation/rules.ts';
import type { Addition, CallTerms } from '../runtime/writer/write-call.ts';
import type { Stored } from './codecs.ts';
import { type Data, octetsOf, type ValueZnode } from './value-znode.ts';

/** Computes a new value from the current one. */
export type Updater<T, Input> = (value: T) => Input | PromiseLike<Input>;

/** What a call does to a value. With a `version`, the data is written only if the value still has that. */
export type Change<T, Input> = Updater<T, Input> | { readonly data: Uint8Array | string; readonly version?: number };

/** The new data and the result of the call, or its error. */
export type UpdateResult = Stored<unknown> | { readonly error: unknown };

/** One write of a value. The calls in a batch can have different codecs, so only data passes between them. */
export class PendingUpdate implements CallTerms {
  readonly isBlind: boolean;
  readonly isIncrement: boolean;
  readonly addition: Addition | undefined;
  readonly isAlone: boolean = false;
  readonly bytes: number = 0;
  readonly version: number | undefined;
  /** The longest time that its function was pending, in ms. */
  took = 0;
  /** Why the call waits while its function is pending, for the error of a timeout. */
  cause: string | undefined;
  /** The last error or async result, and the data from which it was computed. The same data needs no further call. */
  #known: { readonly from: Octets | null; readonly result: UpdateResult } | undefined;

  constructor(
    readonly znode: ValueZnode<unknown>,
    readonly change: Change<unknown, unknown>,
    increment?: { readonly addition: Addition | undefined },
  ) {
    this.isIncrement = increment !== undefined;
    this.addition = increment?.addition;
    this.isBlind = this.addition !== undefined || typeof change !== 'function';
    if (typeof change === 'function') return;
    this.isAlone = change.version !== undefined;
    this.bytes = change.data.length;
    this.version = change.version;
  }

  /** Calls the function. An async one has its result `later`. */
  apply(data: Data): UpdateResult | { readonly later: Promise<UpdateResult> } {
    const { change, znode } = this;
    if (typeof change !== 'function') return { data: change.data, value: true };
    if (this.#known !== undefined && this.#known.from === keyOf(data)) return this.#known.result;
    try {
      const next = change(znode.decode(data));
      return isThenable(next) ? { later: this.#await(data, next) } : znode.updated(data, next);
    } catch (error) {
      return this.#remember(data, { error });
    }
  }

  async #await(data: Data, next: PromiseLike<unknown>): Promise<UpdateResult> {
    const begun = this.znode.clock.now();
    this.cause =
      this.took > 0
        ? 'the value kept changing before the update function returned'
        : 'the update function has not returned';
    try {
      return this.#remember(data, this.znode.updated(data, await next));
    } catch (error) {
      return this.#remember(data, { error });
    } finally {
      this.cause = undefined;
      this.took = Math.max(this.took, this.znode.clock.now() - begun);
    }
  }

  #remember(data: Data, result: UpdateResult): UpdateResult {
    this.#known = { from: keyOf(data), result };
    return result;
  }
}

const keyOf = (data: Data): Octets | null => (data === null ? null : octetsOf(data));
