import { THRESHOLDS } from './thresholds.ts';

/** A key that has returned to its old entry. The alias is itself the key of a new entry, which marks its position. */
class Alias<Key, Value> {
  constructor(
    readonly key: Key,
    public value: Value,
  ) {}
}

/** Skips vacant entries and aliases. A generator would double the time of an iteration. */
class Values<Key, Value> extends Iterator<Value, undefined> {
  readonly #all: Iterator<Value | Alias<Key, Value> | undefined>;

  constructor(all: Iterator<Value | Alias<Key, Value> | undefined>) {
    super();
    this.#all = all;
  }

  override next(): IteratorResult<Value, undefined> {
    for (;;) {
      const next = this.#all.next();
      if (next.done || (next.value !== undefined && !(next.value instanceof Alias)))
        return next as IteratorResult<Value>;
    }
  }
}

interface SteadyMapOptions {
  /** If false, a key that returns can take its old position, which saves time and memory. */
  readonly isOrdered?: boolean;
  /** Up to this size a deleted key keeps no entry, which is faster for keys that never return. */
  readonly plainKeys?: number;
}

/**
 * A `Map`, with the same order and live iteration, for a large table in which one key can come and go. V8 leaves a
 * deleted entry in its hash chain until the table is full, so each miss of such a key would walk all its earlier
 * entries. Here a deleted key keeps a vacant entry, which it uses again. At most a quarter as many entries are vacant
 * as are in use.
 * @internal
 */
export class SteadyMap<Key, Value extends NonNullable<unknown> | null> {
  readonly #map = new Map<Key | Alias<Key, Value>, Value | Alias<Key, Value> | undefined>();
  #size = 0;
  #vacant = 0;
  readonly #isOrdered: boolean;
  readonly #plainKeys: number;

  constructor({ isOrdered = true, plainKeys = THRESHOLDS.steadyMapKeys }: SteadyMapOptions = {}) {
    this.#plainKeys = plainKeys;
    this.#isOrdered = isOrdered;
  }

  get size(): number {
    return this.#size;
  }

  /** Whether there is neither a vacant entry nor an alias. */
  get #isPlain(): boolean {
    return this.#map.size === this.#size;
  }

  has(key: Key): boolean {
    return this.#map.get(key) !== undefined;
  }

  get(key: Key): Value | undefined {
    const found = this.#map.get(key);
    return found instanceof Alias ? found.value : found;
  }

  getOrInsertComputed(key: Key, compute: () => Value): Value {
    let value = this.get(key);
    if (value === undefined) this.set(key, (value = compute()));
    return value;
  }

  set(key: Key, value: Value): void {
    const map = this.#map;
    if (this.#isPlain) {
      this.#size = map.set(key, value).size;
      return;
    }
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
    this.#vacant--;
    if (!this.#isOrdered) return;
    const alias = new Alias(key, value);
    map.set(key, alias).set(alias, value);
  }

  delete(key: Key): boolean {
    const map = this.#map;
    const isSmall = this.#size <= this.#plainKeys;
    if (isSmall && this.#isPlain) {
      const existed = map.delete(key);
      this.#size = map.size;
      return existed;
    }
    const found = map.get(key);
    if (found === undefined) return false;
    this.#size--;
    if (found instanceof Alias) map.delete(found);
    if (isSmall) map.delete(key);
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

  /** Faster than an iterator. */
  forEach(visit: (value: Value, key: Key) => void): void {
    for (const [key, value] of this.#map)
      if (value !== undefined && !(value instanceof Alias)) visit(value, key instanceof Alias ? key.key : key);
  }

  *[Symbol.iterator](): Generator<[Key, Value], undefined> {
    for (const [key, value] of this.#map)
      if (value !== undefined && !(value instanceof Alias)) yield [key instanceof Alias ? key.key : key, value];
  }

  *keys(): Generator<Key, undefined> {
    for (const [key] of this) yield key;
  }

  values(): IteratorObject<Value, undefined> {
    return new Values(this.#map.values());
  }
}

/**
 * The `Set` that corresponds to a {@link SteadyMap}.
 * @internal
 */
export class SteadySet<Key> {
  readonly #map = new SteadyMap<Key, true>();

  get size(): number {
    return this.#map.size;
  }

  has(key: Key): boolean {
    return this.#map.has(key);
  }

  add(key: Key): void {
    this.#map.set(key, true);
  }

  delete(key: Key): boolean {
    return this.#map.delete(key);
  }

  clear(): void {
    this.#map.clear();
  }

  [Symbol.iterator](): Generator<Key, undefined> {
    return this.#map.keys();
  }
}
