import type { DeadLetterChange } from '../page-views.ts';
import type { LockView, RecipeList } from '../recipes/views.ts';
import { fetchApi, requestChange } from './api.ts';
import { button, fill, h, soft } from './dom.ts';
import { clock, count } from './format.ts';
import { linkToRecipe } from './links.ts';
import { recipeCards } from './recipe.ts';
import { listCard, nextOf, relative, statusOf, timesOf, who } from './recipe-parts.ts';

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
  const filter = h('input', { type: 'search', placeholder, 'aria-label': placeholder, value: query.get('find') ?? '' });
  const [cards, state] = [h('div', { class: 'stack' }), h('span', { class: 'soft', role: 'status' })];
  let latest = new AbortController();
  const load = async (): Promise<void> => {
    // Typing must not leave a line of scans at the server.
    latest.abort();
    latest = new AbortController();
    const [loading, text] = [AbortSignal.any([signal, latest.signal]), filter.value];
    const content =
      kind === ''
        ? listCards(await fetchApi<RecipeList>('recipes', { text }, loading))
        : await recipeCards({ kind, path, text: kind === 'map' ? text : '' }, query, loading, change);
    if (loading.aborted) return;
    refill(cards, content);
    fill(state, `as of ${clock(Date.now())}`);
  };
  const reload = (): void => {
    const loaded = load();
    const own = latest;
    loaded.catch((error: Error) => own === latest && fill(state, h('span', { class: 'bad' }, error.message)));
  };
  const change = (request: DeadLetterChange): Promise<void> => requestChange(request, signal).then(reload);
  await load();
  let timer = 0;
  filter.addEventListener('input', () => {
    if (kind === 'queue') keepSearch(path, query, filter.value);
    clearTimeout(timer);
    timer = setTimeout(reload, TYPING);
  });
  const title = kind === '' ? h('h1', {}, 'Application') : h('h1', {}, soft(`${kind} `), path);
  const tools = h('div', { class: 'row tools' }, placeholder !== undefined && filter, button('Refresh', reload), state);
  fill(main, title, tools, cards);
}

/** Replaces the cards, and keeps their tables scrolled as they were. */
function refill(cards: HTMLElement, content: readonly HTMLElement[]): void {
  const tables = (): (Element | null)[] =>
    Array.from(cards.querySelectorAll('.scrolling'), (list) => list.querySelector('.table'));
  const tops = tables().map((table) => table?.scrollTop);
  fill(cards, ...content);
  for (const [i, table] of tables().entries()) table?.scrollTo({ top: tops[i] });
}

/** In the URL, a search survives paging and reloads, and can be shared. */
function keepSearch(path: string, query: URLSearchParams, text: string): void {
  if (text === '') query.delete('find');
  else query.set('find', text);
  history.replaceState(null, '', `${linkToRecipe('queue', path)}?${query}`);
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
  const waiting =
    holders.length === items.length && total > items.length
      ? `up to ${count(total - holders.length)}`
      : count(total - holders.length);
  return [
    link(lock),
    lock.kind,
    h('div', {}, ...holders.map((holder) => h('div', {}, who(holder)))),
    relative(holders[0]?.requested, now),
    waiting,
  ];
}
