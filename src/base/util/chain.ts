/** An item that can be in one {@link Chain} at a time. */
export interface Link<Item> {
  previous: Item | undefined;
  next: Item | undefined;
  chain: object | undefined;
}

/**
 * An ordered set whose items link to each other, so that it allocates nothing. A long-lived `Set` with short-lived items
 * keeps rebuilding its table, and each old table moves its items to the old generation of the heap.
 */
export class Chain<Item extends Link<Item>> {
  first: Item | undefined;
  last: Item | undefined;
  size = 0;

  add(item: Item): void {
    item.chain = this;
    item.previous = this.last;
    if (this.last === undefined) this.first = item;
    else this.last.next = item;
    this.last = item;
    this.size++;
  }

  delete(item: Item): boolean {
    if (item.chain !== this) return false;
    const { previous, next } = item;
    if (previous === undefined) this.first = next;
    else previous.next = next;
    if (next === undefined) this.last = previous;
    else next.previous = previous;
    item.chain = item.previous = item.next = undefined;
    this.size--;
    return true;
  }

  /** A copy of the items. */
  items(): Item[] {
    const items: Item[] = [];
    for (let item = this.first; item !== undefined; item = item.next) items.push(item);
    return items;
  }
}

interface Subscription<Value> extends Link<Subscription<Value>> {
  readonly listener: (value: Value) => void;
}

/** Listeners that come and go with each call. */
export class Listeners<Value = void> {
  readonly #chain = new Chain<Subscription<Value>>();

  get size(): number {
    return this.#chain.size;
  }

  /** Returns a function that removes the listener, and says whether it was still there. */
  add(listener: (value: Value) => void): () => boolean {
    const subscription: Subscription<Value> = { listener, previous: undefined, next: undefined, chain: undefined };
    this.#chain.add(subscription);
    return () => this.#chain.delete(subscription);
  }

  /** Calls the present listeners, except those that an earlier one removes. */
  notify(value: Value): void {
    for (const { chain, listener } of this.#chain.items()) if (chain !== undefined) listener(value);
  }
}
