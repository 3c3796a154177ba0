import type Long from 'long';
import { SteadyMap } from './steady-map.ts';

/**
 * A map keyed by a 64-bit value (session ids), using its two halves, so that a lookup allocates no key object or
 * string.
 * @internal
 */
export class LongMap<V extends NonNullable<unknown>> {
  #byHigh = new Map<number, SteadyMap<number, V>>();
  #size = 0;
  /** The last look-up in `#byHigh`. The sessions of one server share their high half. */
  #high = 0;
  #byLow: SteadyMap<number, V> | undefined;

  get size(): number {
    return this.#size;
  }

  get(key: Long): V | undefined {
    return this.#size === 0 ? undefined : this.#withHigh(key.high)?.get(key.low);
  }

  has(key: Long): boolean {
    return this.#size > 0 && this.#withHigh(key.high)?.has(key.low) === true;
  }

  #withHigh(high: number): SteadyMap<number, V> | undefined {
    if (high !== this.#high) {
      this.#high = high;
      this.#byLow = this.#byHigh.get(high);
    }
    return this.#byLow;
  }

  set(key: Long, value: V): void {
    const byLow = this.#byHigh.getOrInsertComputed(key.high, () => new SteadyMap());
    if (key.high === this.#high) this.#byLow = byLow;
    const before = byLow.size;
    byLow.set(key.low, value);
    this.#size += byLow.size - before;
  }

  delete(key: Long): boolean {
    const byLow = this.#byHigh.get(key.high);
    if (!byLow?.delete(key.low)) return false;
    this.#size--;
    if (byLow.size === 0) this.#byHigh.delete(key.high);
    return true;
  }

  clear(): void {
    this.#byHigh.clear();
    this.#byLow = undefined;
    this.#size = 0;
  }

  /** All values. The map can be modified during iteration, with the semantics of `Map`. */
  *values(): IterableIterator<V> {
    for (const byLow of this.#byHigh.values()) yield* byLow.values();
  }
}
