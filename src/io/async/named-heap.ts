import { SteadyMap } from '../../base/util/steady-map.ts';
import { Heap } from './heap.ts';

interface Placed<T> {
  item: T;
  at: number;
}

/** A heap of named items. Adding one and removing one by name take logarithmic time. */
export class NamedHeap<T extends { readonly name: string }> {
  readonly #heap: Heap<Placed<T>>;
  readonly #places = new SteadyMap<string, Placed<T>>();
  readonly #compare: (a: Placed<T>, b: Placed<T>) => number;

  constructor(compare: (a: T, b: T) => number) {
    this.#compare = (a, b) => compare(a.item, b.item);
    this.#heap = new Heap(this.#compare, (placed, at) => (placed.at = at));
  }

  get size(): number {
    return this.#places.size;
  }

  get top(): T | undefined {
    return this.#heap.items[0]?.item;
  }

  /** All items, in no particular order. The heap can change during the iteration. */
  *all(): Generator<T, void> {
    for (const { item } of this.#places.values()) yield item;
  }

  /** Replaces an item of the same name. */
  add(item: T): void {
    let placed = this.#places.get(item.name);
    if (placed !== undefined) placed.item = item;
    else this.#places.set(item.name, (placed = { item, at: this.#places.size }));
    this.#heap.replace(placed.at, placed);
  }

  remove(name: string): void {
    const placed = this.#places.get(name);
    if (placed === undefined) return;
    this.#places.delete(name);
    this.#heap.remove(placed.at);
  }

  /** The first `count` items in order, stopping at one that `accept` rejects. They stay in the heap. */
  first(count: number, accept: (item: T) => boolean = () => true): T[] {
    const { items } = this.#heap;
    const found: T[] = [];
    const frontier = new Heap(this.#compare);
    for (let next: Placed<T> | undefined = items[0]; next && found.length < count; next = frontier.pop()) {
      if (!accept(next.item)) break;
      found.push(next.item);
      for (const child of items.slice(2 * next.at + 1, 2 * next.at + 3)) frontier.push(child);
    }
    return found;
  }
}
