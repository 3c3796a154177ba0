import type { ClockScope } from '../runtime/clock-scope.ts';
import { inSlices, nextSlice, type SlicedWork } from '../runtime/slices.ts';
import { btree } from './btree.cjs';

/** Where an index finds the current state of a key. */
export interface OrderSource<Item> {
  readonly items: Pick<ReadonlyMap<string, Item>, 'get' | 'size'>;
  /** The keys that can exist without an item. */
  readonly others: Pick<ReadonlySet<string>, 'has'>;
}

/**
 * The keys of a map in order. A map shows any number of changes at once, for example after a lost connection, so the
 * index only notes their keys, and follows in slices.
 */
export class KeyOrder<Item> {
  readonly #tree = btree<Item | undefined>();
  /** The keys for which the tree might be outdated. A key can occur several times. */
  readonly #backlog: string[] = [];
  readonly #source: OrderSource<Item>;
  readonly #scope: ClockScope;
  #isFollowing = false;

  constructor(source: OrderSource<Item>, scope: ClockScope) {
    this.#source = source;
    this.#scope = scope;
  }

  /** Notes that the source has gained or lost a key. */
  changed(key: string): void {
    // The backlog must stay bounded if keys come and go faster than the slices follow.
    if (this.#backlog.length > this.#tree.size + this.#source.items.size) this.#update(key);
    else this.#backlog.push(key);
    if (!this.#isFollowing) void this.#follow();
  }

  /** The keys from `first` on, with their items, after finishing the backlog. The source must not change meanwhile. */
  from(first: string): Iterable<[string, Item | undefined]> {
    while (this.#backlog.length > 0) this.#update(this.#backlog.pop()!);
    return this.#tree.entries(first);
  }

  async #follow(): Promise<void> {
    this.#isFollowing = true;
    await nextSlice(this.#scope);
    await inSlices(this.#scope, this.#steps());
  }

  *#steps(): SlicedWork {
    while (this.#backlog.length > 0) yield this.#update(this.#backlog.pop()!);
    this.#isFollowing = false;
  }

  #update(key: string): void {
    const item = this.#source.items.get(key);
    if (item !== undefined || this.#source.others.has(key)) this.#tree.set(key, item);
    else this.#tree.delete(key);
  }
}
