import { SteadyMap } from './steady-map.ts';
import { THRESHOLDS } from './thresholds.ts';

/**
 * A long-lived map whose entries come and go with each call. It regularly moves to a new `Map`, because an old one would
 * carry each of its values into the old generation (docs/internals/architecture.md#writes-in-flight).
 */
export class TransientMap<Key, Value extends NonNullable<unknown>> {
  #map = this.#newMap();
  #deletions = 0;

  #newMap(): SteadyMap<Key, Value> {
    return new SteadyMap({ plainKeys: THRESHOLDS.transientMapKeys });
  }

  get size(): number {
    return this.#map.size;
  }

  has(key: Key): boolean {
    return this.#map.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  set(key: Key, value: Value): void {
    this.#map.set(key, value);
  }

  delete(key: Key): boolean {
    if (!this.#map.delete(key)) return false;
    if (++this.#deletions < THRESHOLDS.mapDeletions + 8 * this.#map.size) return true;
    const old = this.#map;
    this.#map = this.#newMap();
    old.forEach((value, kept) => void this.#map.set(kept, value));
    this.#deletions = 0;
    return true;
  }

  /** A copy of the values. */
  values(): Value[] {
    return [...this.#map.values()];
  }
}
