import { type ElementName, entryOf } from '../../../recipes/queues/layout.ts';
import { PageError } from '../page-error.ts';
import { Least } from './least.ts';
import type { Page } from './views.ts';

/*
 * A page starts or ends at an element's name, which says where the element belongs even after it is gone. An offset
 * would skip elements while consumers drain the queue, and would need memory for all those before it.
 */

export interface Cursor {
  readonly isBackward: boolean;
  /** The element next to the page. Undefined at either end of the list. */
  readonly bound?: ElementName;
}

export type Order = (a: ElementName, b: ElementName) => number;

/** Throws a PageError if the parameter is no cursor. */
export function cursorIn(parameters: URLSearchParams, name: string): Cursor {
  const text = parameters.get(name) ?? 'first';
  if (text === 'first' || text === 'last') return { isBackward: text === 'last' };
  const [, side, element = ''] = /^(after|before):(.*)$/.exec(text) ?? [];
  const bound = entryOf(element);
  if (bound !== undefined) return { isBackward: side === 'before', bound };
  throw new PageError(400, `The parameter ${name} must be first, last, after:NAME or before:NAME of an element.`);
}

/** Selects one page from elements that are added in any order. */
export class PageSelection {
  readonly #cursor: Cursor;
  readonly #count: number;
  /** The order in the cursor's direction. */
  readonly #outward: Order;
  readonly #beyond: Least<ElementName>;
  /** The first page, which replaces a page that would be short or empty on the way back. */
  readonly #first: Least<ElementName>;
  #total = 0;

  constructor(cursor: Cursor, count: number, order: Order) {
    this.#cursor = cursor;
    this.#count = count;
    this.#outward = cursor.isBackward ? (a, b) => order(b, a) : order;
    this.#beyond = new Least(count, this.#outward);
    this.#first = new Least(count, order);
  }

  add(element: ElementName): void {
    const { bound, isBackward } = this.#cursor;
    this.#total++;
    if (bound === undefined || this.#outward(bound, element) < 0) this.#beyond.add(element);
    if (isBackward && this.#beyond.total < this.#count) this.#first.add(element);
  }

  page(): Page<ElementName> {
    const [total, beyond] = [this.#total, this.#beyond];
    if (!this.#cursor.isBackward) return { total, offset: total - beyond.total, items: beyond.sorted() };
    if (beyond.total < this.#count) return { total, offset: 0, items: this.#first.sorted() };
    return { total, offset: beyond.total - this.#count, items: beyond.sorted().toReversed() };
  }
}
