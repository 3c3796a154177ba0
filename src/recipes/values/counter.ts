import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import { badArgument, show } from '../../session/arguments.ts';
import { checkedOptions } from '../options.ts';
import { clockOf } from '../waits.ts';
import { type Codec, decimal } from './codecs.ts';
import { SharedValue } from './shared-value.ts';
import { Updates } from './updates.ts';
import { ValueZnode } from './value-znode.ts';

/** Options of {@link Counter}. */
export interface CounterOptions {
  /**
   * `decimal` for kazoo's `Counter`, `int` for Curator's `SharedCount`, `long` for its
   * `DistributedAtomicLong`. @default decimal
   */
  readonly codec?: Codec<number>;
  /** @default 0 */
  readonly initial?: number;
  /** @default the session's clock */
  readonly clock?: Clock;
}

/**
 * A distributed atomic counter. Each `add` is applied exactly once, like an update of a {@link SharedValue}. Concurrent
 * calls on one object are batched into one transaction.
 */
export class Counter {
  readonly #value: SharedValue<number>;
  readonly #updates: Updates<number>;

  constructor(source: Session | KeptSession, path: string, options: CounterOptions = {}) {
    const { codec = decimal, initial = 0, clock = clockOf(source) } = checkedOptions(options, path);
    this.#value = new SharedValue(source, path, { codec, initial, clock });
    this.#updates = new Updates(source, new ValueZnode(path, codec, initial, clock), clock);
  }

  /** Reads the number from the session's server, which can lag slightly. */
  async get(options?: WaitOptions): Promise<number> {
    return (await this.#value.get(options)).value;
  }

  /** Adds `amount`, which can be negative, and resolves to the new value. */
  async add(amount = 1, options?: WaitOptions): Promise<number> {
    if (!Number.isFinite(amount)) throw badArgument(`the amount must be a number, not ${show(amount)}`);
    return this.#updates.submit((value) => value + amount, options, false);
  }
}
