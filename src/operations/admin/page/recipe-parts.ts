import type { ContenderView, Excerpt, RunView, ScheduleView, Some } from '../recipes/views.ts';
import { card, h, soft, table } from './dom.ts';
import { bytes, count, duration, time } from './format.ts';

/* What the list of recipes and the pages of single ones both show. */

type Cells = Parameters<typeof table>[1][number];

/** A time as its distance from `now`, with the exact one as a tooltip. */
export function relative(at: number | null | undefined, now: number): HTMLElement {
  if (at === null || at === undefined) return soft('–');
  return h(
    'span',
    { title: time(at), class: 'whole' },
    at <= now ? `${duration(now - at)} ago` : `in ${duration(at - now)}`,
  );
}

/** A table with a title that says whether it has only some of the items. */
export function listCard<Item>(
  title: string,
  { total, items }: Some<Item>,
  heads: readonly string[],
  cellsOf: (item: Item) => Cells,
): HTMLElement {
  const part = items.length < total ? `${count(items.length)} of ${count(total)}` : count(total);
  const element = card(`${title} (${part})`, items.length === 0 ? soft('None.') : table(heads, items.map(cellsOf)));
  element.classList.add('recipes');
  return element;
}

export function excerpt(data: Excerpt | null): HTMLElement {
  if (data === null) return soft('hidden');
  const isCut = data.isBinary || new TextEncoder().encode(data.text).length < data.bytes;
  return h('span', {}, h('code', {}, data.text), isCut && soft(` (${bytes(data.bytes)})`));
}

export function who(contender: ContenderView): HTMLElement {
  const [owner, { label, session }] = [contender.process, contender];
  return h(
    'span',
    {},
    owner ?? (label === '' ? `session ${session}` : label),
    owner !== null && label !== '' && soft(` ${label}`),
  );
}

const COLOURS: Readonly<Record<string, string>> = {
  done: 'good',
  failed: 'bad',
  interrupted: 'warn',
  missed: 'warn',
  retrying: 'warn',
};

export const statusOf = ({ status }: RunView): HTMLElement =>
  h('span', { class: Object.hasOwn(COLOURS, status) && COLOURS[status] }, status);

export function timesOf({ times }: ScheduleView): HTMLElement {
  if (times === '') return soft('not recorded yet');
  const { every, cron, timeZone } = JSON.parse(times);
  return cron === undefined
    ? h('span', {}, `every ${duration(every)}`)
    : h('span', {}, h('code', {}, cron), soft(` ${timeZone}`));
}

export function nextOf({ next, overdueSince, candidates }: ScheduleView, now: number): HTMLElement {
  if (candidates.total === 0) return h('span', { class: 'bad' }, 'no process runs it');
  return overdueSince === null
    ? relative(next, now)
    : h('span', { class: 'warn' }, 'due ', relative(overdueSince, now));
}
