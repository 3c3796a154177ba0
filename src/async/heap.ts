/** A binary heap of named items. Adding one and removing one by name take logarithmic time. */
export class Heap<T extends { readonly name: string }> {
  readonly #compare: (a: T, b: T) => number;
  readonly #items: T[] = [];
  readonly #positions = new Map<string, number>();

  constructor(compare: (a: T, b: T) => number) {
    this.#compare = compare;
  }

  get top(): T | undefined {
    return this.#items[0];
  }

  /** A copy of all items, in no particular order. */
  all(): T[] {
    return [...this.#items];
  }

  /** Replaces an item of the same name. */
  add(item: T): void {
    this.#settle(item, this.#positions.get(item.name) ?? this.#items.length);
  }

  remove(name: string): void {
    const at = this.#positions.get(name);
    if (at === undefined) return;
    this.#positions.delete(name);
    const last = this.#items.pop()!;
    if (at < this.#items.length) this.#settle(last, at);
  }

  /** The first `count` items in order, stopping at one that `accept` rejects. They stay in the heap. */
  first(count: number, accept: (item: T) => boolean = () => true): T[] {
    const found: T[] = [];
    for (let item = this.top; item !== undefined && found.length < count && accept(item); item = this.top) {
      found.push(item);
      this.remove(item.name);
    }
    for (const item of found) this.add(item);
    return found;
  }

  /** Puts `item` at index `gap`, and sifts it up or down. */
  #settle(item: T, gap: number): void {
    const items = this.#items;
    let at = gap;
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
    this.#positions.set(item.name, at);
  }
}
