import type { Octets } from '../../base/util/bytes.ts';
import type { WriteOptions } from '../runtime/fence.ts';
import { repeatably } from '../runtime/repeatable.ts';
import type { WaitSubject } from '../runtime/waits.ts';
import { WriteCall } from '../runtime/writer/write-call.ts';
import { isThenable, type Stored } from './codecs.ts';
import { type Data, octetsOf, type ValueZnode } from './value-znode.ts';

/** Computes a new value from the current one. */
export type Updater<T, Input> = (value: T) => Input | PromiseLike<Input>;

/** What a call does to a value. With a `version`, the data is written only if the value still has that. */
export type Change<T, Input> = Updater<T, Input> | { readonly data: Uint8Array | string; readonly version?: number };

/** The new data and the result of the call; undefined if it has failed or was aborted. */
export type UpdateResult = Stored<unknown> | undefined;

/** The result, or the pending result of an async function. */
export type UpdateOutcome = UpdateResult | { readonly later: Promise<UpdateResult> };

/** One write of a value. The calls in a batch can have different codecs, so only data passes between them. */
export class PendingUpdate extends WriteCall {
  readonly znode: ValueZnode<unknown>;
  readonly change: Change<unknown, unknown>;
  /** Whether the update's function has returned a promise that is pending. */
  isPending = false;
  /** The longest time that its function was pending, in ms. */
  took = 0;
  readonly #isBehindFunction: () => boolean;
  /** The last result of an async function, and the data from which it was computed. */
  #known: { readonly from: Octets | null; readonly result: Stored<unknown> } | undefined;

  constructor(
    znode: ValueZnode<unknown>,
    change: Change<unknown, unknown>,
    subject: WaitSubject,
    options: WriteOptions | undefined,
    isBehindFunction: () => boolean,
  ) {
    const isBlind = typeof change !== 'function';
    super(subject, options, undefined, isBlind, isBlind ? change.data.length : 0);
    this.znode = znode;
    this.change = change;
    this.isAlone = this.version !== undefined;
    this.#isBehindFunction = isBehindFunction;
  }

  get version(): number | undefined {
    return typeof this.change === 'function' ? undefined : this.change.version;
  }

  protected override cause(): string | undefined {
    if (!this.isPending) return this.#isBehindFunction() ? 'waiting for the function of another update' : undefined;
    return this.took > 0
      ? 'the value kept changing before the update function returned'
      : 'the update function has not returned';
  }

  /** Calls the function. An error rejects the update. */
  apply(data: Data): UpdateOutcome {
    const { change, znode } = this;
    if (this.isOver) return undefined;
    if (typeof change !== 'function') return { data: change.data, value: true };
    if (this.#known !== undefined && this.#known.from === keyOf(data)) return this.#known.result;
    try {
      const seen = znode.decode(data);
      const next = repeatably(znode.path, () => change(seen));
      return isThenable(next) ? { later: this.#await(data, seen, next) } : znode.updated(data, seen, next);
    } catch (error) {
      return void this.reject(error);
    }
  }

  async #await(data: Data, seen: unknown, next: PromiseLike<unknown>): Promise<UpdateResult> {
    this.isPending = true;
    try {
      this.#known = { from: keyOf(data), result: this.znode.updated(data, seen, await next) };
      return this.#known.result;
    } catch (error) {
      return void this.reject(error);
    } finally {
      this.isPending = false;
    }
  }
}

const keyOf = (data: Data): Octets | null => (data === null ? null : octetsOf(data));
