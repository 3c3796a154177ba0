import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import type { NumberFormat } from '../../base/model/number-formats.ts';
import { show } from '../../base/validation/values.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions, type Usage } from '../../client/session/call-options.ts';
import { markWrites } from '../../client/session/repeatable.ts';
import type { Clock } from '../../seams/clock.ts';
import type { WriteOptions } from '../runtime/fence.ts';
import { type Codec, decimal, numberFormatOf } from './codecs.ts';
import { SharedValue } from './shared-value.ts';
import { submitChange } from './updates.ts';
import { ValueZnode } from './value-znode.ts';

const USAGE: Usage = { call: 'Counter', takes: ['codec', 'initial', 'clock'] };

/** Options of {@link Counter}. */
export interface CounterOptions {
  /**
   * `decimal` for kazoo's `Counter`, `int` for Curator's `SharedCount`, `long` for its
   * `DistributedAtomicLong`. @default decimal
   */
  readonly codec?: Codec<number> | undefined;
  /** @default 0 */
  readonly initial?: number | undefined;
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

/**
 * A distributed atomic counter. Each `add` is applied exactly once, like an update of a {@link SharedValue}. Concurrent
 * calls in one session share a transaction. The leader computes the sums, so sessions do not conflict.
 */
export class Counter {
  readonly #source: Session | KeptSession;
  readonly #value: SharedValue<number>;
  readonly #znode: ValueZnode<number>;
  /** Undefined for a codec of the application, which the leader does not have. */
  readonly #format: NumberFormat | undefined;

  constructor(source: Session | KeptSession, path: string, options: CounterOptions = {}) {
    const { codec = decimal, initial = 0, clock = clockOf(source) } = checkOptions(USAGE, options, path);
    this.#source = source;
    this.#value = new SharedValue(source, path, { codec, initial, clock });
    this.#znode = new ValueZnode(path, codec, initial, clock);
    this.#format = numberFormatOf(codec);
  }

  /** Reads the number from the session's server, which can lag slightly. */
  async get(options?: WaitOptions): Promise<number> {
    return (await this.#value.get(options)).value;
  }

  /** Adds `amount`, which can be negative, and resolves to the new value. */
  async add(amount = 1, options?: WriteOptions): Promise<number> {
    if (!Number.isFinite(amount)) throw badArgument(`the amount must be a number, not ${show(amount)}`);
    const addition = this.#format && { format: this.#format, amount, expiry: undefined, keepsExpiry: true };
    return submitChange(this.#source, this.#znode, (value) => value + amount, options, { addition });
  }
}
markWrites(Counter.prototype, 'add');
