import { THRESHOLDS } from './thresholds.ts';

/**
 * A long-lived map whose entries come and go with each call. It regularly moves to a new `Map`, because an old one would
 * carry each of its values into the old generation (docs/internals/architecture.md#writes-in-flight).
 */
export class TransientMap<Key, Value> {
  #map = new Map<Key, Value>();
  #deletions = 0;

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
    this.#map = new Map(this.#map);
    this.#deletions = 0;
    return true;
  }

  /** A copy of the values. */
  values(): Value[] {
    return [...this.#map.values()];
  }
}
