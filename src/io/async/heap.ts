/** A binary min-heap. Adding and removing an item take logarithmic time. */
export class Heap<T> {
  readonly #items: T[] = [];
  readonly #compare: (a: T, b: T) => number;
  readonly #moved: ((item: T, at: number) => void) | undefined;

  /** `moved` reports each new position of an item, for {@link replace} and {@link remove}. */
  constructor(compare: (a: T, b: T) => number, moved?: (item: T, at: number) => void) {
    this.#compare = compare;
    this.#moved = moved;
  }

  /** The least item comes first, and the others are in no particular order. */
  get items(): readonly T[] {
    return this.#items;
  }

  push(item: T): void {
    this.replace(this.#items.length, item);
  }

  pop(): T | undefined {
    const top = this.#items[0];
    this.remove(0);
    return top;
  }

  remove(at: number): void {
    const last = this.#items.pop() as T;
    if (at < this.#items.length) this.replace(at, last);
  }

  clear(): void {
    this.#items.length = 0;
  }

  /** Puts `item` at a position, and sifts it up or down. */
  replace(position: number, item: T): void {
    const items = this.#items;
    let at = position;
    for (let parent = (at - 1) >> 1; at > 0 && this.#compare(item, items[parent]) < 0; parent = (at - 1) >> 1) {
      this.#put(items[parent], at);
      at = parent;
    }
    for (let child = 2 * at + 1; child < items.length; child = 2 * at + 1) {
      if (child + 1 < items.length && this.#compare(items[child + 1], items[child]) < 0) child++;
      if (this.#compare(item, items[child]) <= 0) break;
      this.#put(items[child], at);
      at = child;
    }
    this.#put(item, at);
  }

  #put(item: T, at: number): void {
    this.#items[at] = item;
    this.#moved?.(item, at);
  }
}
