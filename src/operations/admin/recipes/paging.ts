import type { ElementName } from '../../../recipes/queues/layout.ts';
import { PageError } from '../page-error.ts';
import { Least } from './least.ts';
import type { Page } from './views.ts';

/*
 * A page starts or ends at an item's id, which says where the item belongs even after it is gone. An offset would skip
 * elements while consumers drain a queue, and would need memory for all those before it.
 */

export interface Cursor<Item = ElementName> {
  readonly isBackward: boolean;
  /** The item next to the page. Undefined at either end of the list. */
  readonly bound?: Item;
}

export type Order<Item = ElementName> = (a: Item, b: Item) => number;

/** Throws a PageError if the parameter is no cursor. */
export function cursorIn<Item>(
  parameters: URLSearchParams,
  name: string,
  itemOf: (id: string) => Item | undefined,
): Cursor<Item> {
  const text = parameters.get(name) ?? 'first';
  if (text === 'first' || text === 'last') return { isBackward: text === 'last' };
  const [, side, id] = /^(after|before):(.*)$/.exec(text) ?? [];
  const bound = id === undefined ? undefined : itemOf(id);
  if (bound !== undefined) return { isBackward: side === 'before', bound };
  throw new PageError(400, `The parameter ${name} must be first, last, after:ID or before:ID of an item.`);
}

/** Selects one page from items that are added in any order. */
export class PageSelection<Item> {
  readonly #cursor: Cursor<Item>;
  readonly #count: number;
  /** The order in the cursor's direction. */
  readonly #outward: Order<Item>;
  readonly #beyond: Least<Item>;
  /** The first page, which replaces a page that would be short or empty on the way back. */
  readonly #first: Least<Item>;
  #total = 0;

  constructor(cursor: Cursor<Item>, count: number, order: Order<Item>) {
    this.#cursor = cursor;
    this.#count = count;
    this.#outward = cursor.isBackward ? (a, b) => order(b, a) : order;
    this.#beyond = new Least(count, this.#outward);
    this.#first = new Least(count, order);
  }

  add(item: Item): void {
    const { bound, isBackward } = this.#cursor;
    this.#total++;
    if (bound === undefined || this.#outward(bound, item) < 0) this.#beyond.add(item);
    if (isBackward && this.#beyond.total < this.#count) this.#first.add(item);
  }

  page(): Page<Item> {
    const [total, beyond] = [this.#total, this.#beyond];
    if (!this.#cursor.isBackward) return { total, offset: total - beyond.total, items: beyond.sorted() };
    if (beyond.total < this.#count) return { total, offset: 0, items: this.#first.sorted() };
    return { total, offset: beyond.total - this.#count, items: beyond.sorted().toReversed() };
  }
}
