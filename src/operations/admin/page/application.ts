import type { LockView, RecipeList } from '../recipes/views.ts';
import { fetchApi, requestChange } from './api.ts';
import { fill, h, note, soft } from './dom.ts';
import { clock, count } from './format.ts';
import { linkToRecipe } from './links.ts';
import type { ChangeLetter } from './queue.ts';
import { recipeCards } from './recipe.ts';
import { listCard, nextOf, relative, statusOf, timesOf, who } from './recipe-parts.ts';
import { refresher } from './refresh.ts';

/* The application's queues, schedules, locks and maps. */

/** How long after a keystroke the filter is applied, in ms. */
const TYPING = 200;

/** The views that have a search field, by their kind of recipe. */
const PLACEHOLDERS: ReadonlyMap<string, string> = new Map([
  ['', 'Filter by path'],
  ['map', 'Filter by key'],
  ['queue', 'Find an element by its id or name'],
]);

/** `address` is empty for the list, and otherwise has the kind of a recipe and the names of its path. */
export async function showApplication(
  main: HTMLElement,
  signal: AbortSignal,
  address: readonly string[],
  query: URLSearchParams,
): Promise<void> {
  const [kind = '', ...names] = address.map(decodeURIComponent);
  const path = `/${names.join('/')}`;
  const placeholder = PLACEHOLDERS.get(kind);
  const parameter = kind === 'queue' ? 'find' : 'text';
  const filter = h('input', {
    type: 'search',
    placeholder,
    'aria-label': placeholder,
    value: query.get(parameter) ?? '',
  });
  const cards = h('div', { class: 'stack' }, note('loading …'));
  let keepsLetters = false;
  const { load, reload, controls } = refresher(signal, async (loading) => {
    const isPartial = keepsLetters;
    keepsLetters = false;
    const content =
      kind === ''
        ? listCards(await fetchApi<RecipeList>('recipes', { text: filter.value }, loading))
        : await recipeCards({ kind, path }, query, loading, change);
    loading.throwIfAborted();
    refill(cards, content, isPartial ? cards.querySelector('.letters') : null);
  });
  const change: ChangeLetter = async (request, keeps) => {
    await requestChange(request, signal);
    keepsLetters = keeps;
    reload();
  };
  let timer = 0;
  filter.addEventListener('input', () => {
    keepSearch(query, parameter, filter.value);
    clearTimeout(timer);
    timer = setTimeout(reload, TYPING);
  });
  const title = kind === '' ? h('h1', {}, 'Application') : h('h1', {}, soft(`${kind} `), path);
  const tools = h('div', { class: 'row tools' }, placeholder !== undefined && filter, ...controls);
  // The previous view must not stay during the load, because it would take the user's input.
  fill(main, title, tools, cards);
  await load();
}

/**
 * Replaces the cards, and keeps their tables scrolled as they were. The card `letters` only gets its new title, so that
 * no other job's button moves under the pointer after an action.
 */
function refill(cards: HTMLElement, content: readonly HTMLElement[], letters: Element | null): void {
  const tables = (): (Element | null)[] =>
    Array.from(cards.querySelectorAll('.scrolling'), (list) => list.querySelector('.table'));
  const tops = tables().map((table) => table?.scrollTop);
  if (letters === null) fill(cards, ...content);
  else {
    const at = content.findIndex((card) => card.matches('.letters'));
    for (const card of Array.from(cards.children)) if (card !== letters) card.remove();
    letters.before(...content.slice(0, at));
    letters.after(...content.slice(at + 1));
    letters.firstElementChild!.replaceWith(content[at].firstElementChild!);
  }
  for (const [i, table] of tables().entries()) table?.scrollTo({ top: tops[i] });
}

/** In the URL, a search survives paging and reloads, and can be shared. */
function keepSearch(query: URLSearchParams, parameter: string, text: string): void {
  if (text === '') query.delete(parameter);
  else query.set(parameter, text);
  // Another search of a map starts at its first page.
  query.delete('entries');
  history.replaceState(null, '', `${location.hash.split('?')[0]}?${query}`);
}

const link = ({ kind, path }: { readonly kind: string; readonly path: string }): HTMLElement =>
  h('a', { href: linkToRecipe(kind, path) }, path);

function listCards({ now, searched, queues, schedules, locks, maps }: RecipeList): HTMLElement[] {
  const queueHeads = ['path', 'waiting', 'oldest', 'running', 'delayed or retrying', 'dead letters'];
  const cards = [
    listCard('Queues', queues, queueHeads, (queue) => [
      link(queue),
      count(queue.waiting),
      relative(queue.oldest?.since, now),
      count(queue.running),
      count(queue.delayed),
      h('span', { class: queue.deadLetters > 0 && 'bad' }, count(queue.deadLetters)),
    ]),
    listCard('Schedules', schedules, ['path', 'times', 'next run', 'last run', 'last success'], (schedule) => {
      const [run] = schedule.runs.items;
      const last =
        run &&
        h(
          'span',
          {},
          statusOf(run),
          ' ',
          relative(run.started ?? run.due, now),
          run.error !== undefined && h('div', { class: 'soft' }, run.error),
        );
      return [
        link(schedule),
        timesOf(schedule),
        nextOf(schedule, now),
        last ?? soft('–'),
        relative(schedule.lastSuccess, now),
      ];
    }),
    listCard('Locks and elections', locks, ['path', 'kind', 'held by', 'requested', 'waiting'], (lock) =>
      lockCells(lock, now),
    ),
    listCard('Maps', maps, ['path', 'keys'], (map) => [link(map), count(map.size)]),
  ];
  const age =
    now - searched > 2000 ? ` The tree was searched at ${clock(searched)}, so newer recipes are missing.` : '';
  return [
    ...cards,
    h(
      'p',
      { class: 'soft' },
      `A lock is listed only while it is held. What these credentials cannot see is not listed.${age}`,
    ),
  ];
}

function lockCells(lock: LockView, now: number): (HTMLElement | string)[] {
  const { total, items } = lock.contenders;
  const holders = items.filter(({ holds }) => holds);
  // All that are shown hold it, so others might too.
  const isCut = holders.length === items.length && total > items.length;
  return [
    link(lock),
    lock.kind,
    h('div', {}, ...holders.map((holder) => h('div', {}, who(holder))), isCut && soft('and possibly others')),
    relative(holders[0]?.requested, now),
    `${isCut ? 'up to ' : ''}${count(total - holders.length)}`,
  ];
}
