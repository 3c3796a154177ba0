import { Heap } from './heap.ts';

/** A heap of named items. Adding one and removing one by name take logarithmic time. */
export class NamedHeap<T extends { readonly name: string }> {
  readonly #heap: Heap<T>;
  readonly #positions = new Map<string, number>();

  constructor(compare: (a: T, b: T) => number) {
    this.#heap = new Heap(compare, ({ name }, at) => this.#positions.set(name, at));
  }

  get top(): T | undefined {
    return this.#heap.items[0];
  }

  /** A copy of all items, in no particular order. */
  all(): T[] {
    return [...this.#heap.items];
  }

  /** Replaces an item of the same name. */
  add(item: T): void {
    this.#heap.replace(this.#positions.get(item.name) ?? this.#positions.size, item);
  }

  remove(name: string): void {
    const at = this.#positions.get(name);
    if (at === undefined) return;
    this.#positions.delete(name);
    this.#heap.remove(at);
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
}
