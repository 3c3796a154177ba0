import { THRESHOLDS } from './thresholds.ts';

/** A key that has returned to its old entry. The alias is itself the key of a new entry, which marks its position. */
class Alias<Key, Value> {
  constructor(
    readonly key: Key,
    public value: Value,
  ) {}
}

/**
 * Not part of the public API. A `Map`, with the same order and live iteration, for a large table in which one key can
 * come and go. V8 leaves a deleted entry in its hash chain until the table is full, so each miss of such a key would walk
 * all its earlier entries. Here a deleted key keeps a vacant entry, which it uses again. At most a quarter as many
 * entries are vacant as are in use.
 * @internal
 */
export class SteadyMap<Key, Value extends NonNullable<unknown> | null> {
  readonly #map = new Map<Key | Alias<Key, Value>, Value | Alias<Key, Value> | undefined>();
  #size = 0;
  #vacant = 0;

  get size(): number {
    return this.#size;
  }

  has(key: Key): boolean {
    return this.#map.get(key) !== undefined;
  }

  get(key: Key): Value | undefined {
    const found = this.#map.get(key);
    return found instanceof Alias ? found.value : found;
  }

  set(key: Key, value: Value): void {
    const map = this.#map;
    const found = map.get(key);
    if (found instanceof Alias) {
      found.value = value;
      map.set(found, value);
      return;
    }
    const entries = map.size;
    map.set(key, value);
    if (found !== undefined) return;
    this.#size++;
    if (map.size > entries) return;
    const alias = new Alias(key, value);
    map.set(key, alias).set(alias, value);
    this.#vacant--;
  }

  delete(key: Key): boolean {
    const map = this.#map;
    const found = map.get(key);
    if (found === undefined) return false;
    if (found instanceof Alias) map.delete(found);
    if (--this.#size < THRESHOLDS.steadyMapKeys) map.delete(key);
    else {
      map.set(key, undefined);
      this.#vacant++;
    }
    if (4 * this.#vacant > this.#size) this.#dropVacant();
    return true;
  }

  #dropVacant(): void {
    this.#map.forEach((value, key, map) => {
      if (value === undefined) map.delete(key);
    });
    this.#vacant = 0;
  }

  clear(): void {
    this.#map.clear();
    this.#size = this.#vacant = 0;
  }

  *[Symbol.iterator](): Generator<[Key, Value], undefined> {
    for (const [key, value] of this.#map)
      if (value !== undefined && !(value instanceof Alias)) yield [key instanceof Alias ? key.key : key, value];
  }

  *keys(): Generator<Key, undefined> {
    for (const [key] of this) yield key;
  }

  *values(): Generator<Value, undefined> {
    for (const value of this.#map.values()) if (value !== undefined && !(value instanceof Alias)) yield value;
  }
}
