import type { Page } from '../recipes/views.ts';
import { h, soft } from './dom.ts';
import { count } from './format.ts';

/** The URLs of the pages that can be reached from the current one. */
export type PageLinks = Readonly<Record<'First' | 'Previous' | 'Next' | 'Last', string>>;

/** The links of a list that is paged by the ids of its items. `linkTo` gives the URL with a cursor. */
export function cursorLinks({ items }: Page<{ readonly id: string }>, linkTo: (cursor: string) => string): PageLinks {
  const [first, last] = [items.at(0), items.at(-1)];
  return {
    First: linkTo('first'),
    Previous: linkTo(first === undefined ? 'last' : `before:${first.id}`),
    Next: linkTo(last === undefined ? 'last' : `after:${last.id}`),
    Last: linkTo('last'),
  };
}

/** Adds the links to the other pages below the title of a list's card, unless that shows all items. */
export function withPager(card: HTMLElement, { total, offset, items }: Page<unknown>, links: PageLinks): HTMLElement {
  if (items.length >= total) return card;
  const end = offset + items.length;
  const link = (text: keyof PageLinks, isEnabled: boolean): HTMLElement =>
    isEnabled ? h('a', { href: links[text], rel: text === 'Next' && 'next' }, text) : soft(text);
  card.firstElementChild?.after(
    h(
      'div',
      { class: 'row' },
      link('First', offset > 0),
      link('Previous', offset > 0),
      h('span', {}, items.length === 0 ? 'past the end' : `${count(offset + 1)} to ${count(end)}`),
      link('Next', end < total),
      link('Last', end < total),
    ),
  );
  return card;
}
