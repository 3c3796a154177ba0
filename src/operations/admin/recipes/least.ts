/** How many surplus items are collected before they are sorted and dropped. */
const SURPLUS = 1000;

/** Keeps the `count` least of any number of items, in bounded memory. */
export class Least<Item> {
  /** The number of items that were added. */
  total: number = 0;
  readonly #items: Item[] = [];
  readonly #count: number;
  readonly #compare: (a: Item, b: Item) => number;

  constructor(count: number, compare: (a: Item, b: Item) => number) {
    this.#count = count;
    this.#compare = compare;
  }

  add(item: Item): void {
    this.total++;
    if (this.#items.push(item) > this.#count + SURPLUS) this.#trim();
  }

  sorted(): readonly Item[] {
    this.#trim();
    return this.#items;
  }

  #trim(): void {
    this.#items.sort(this.#compare).splice(this.#count);
  }
}
