import type { ContenderView, MapView, RecipeView, ScheduleView, Some } from '../recipes/views.ts';
import { fetchApi } from './api.ts';
import { h, soft } from './dom.ts';
import { factCard } from './facts.ts';
import { duration, time } from './format.ts';
import { linkTo, linkToRecipe } from './links.ts';
import { cursorLinks, withPager } from './pager.ts';
import { type ChangeLetter, queueCards } from './queue.ts';
import { excerpt, listCard, nextOf, relative, statusOf, timesOf, who } from './recipe-parts.ts';
import { stackTrace } from './stack-trace.ts';

/* The page of one recipe. */

type Wanted = { readonly kind: string; readonly path: string };

/** `query` is that of the page's URL, which has the search and the pages of the lists. */
export async function recipeCards(
  wanted: Wanted,
  query: URLSearchParams,
  signal: AbortSignal,
  change: ChangeLetter,
): Promise<HTMLElement[]> {
  const parameters = { ...Object.fromEntries(query), ...wanted };
  const view = await fetchApi<RecipeView & { readonly now: number }>('recipe', parameters, signal);
  if (view.kind === 'queue') return queueCards(view, view.now, query, change);
  if (view.kind === 'schedule') return scheduleCards(view, view.now);
  if (view.kind === 'map') return [mapCard(view, view.now, query)];
  return [contenderCard('Holders and waiters', view.contenders, view.now)];
}

const contenderCard = (title: string, contenders: Some<ContenderView>, now: number): HTMLElement =>
  listCard(title, contenders, ['state', 'process', 'requested', 'session'], (one) => [
    h('span', { class: one.holds ? 'good' : 'soft' }, one.holds ? 'holds' : 'waits', one.side && ` to ${one.side}`),
    who(one),
    relative(one.requested, now),
    h('a', { href: linkTo(one.path) }, one.session),
  ]);

function scheduleCards(schedule: ScheduleView, now: number): HTMLElement[] {
  const { next, runs, candidates } = schedule;
  return [
    factCard(
      ['times', timesOf(schedule)],
      ['next run', h('span', {}, nextOf(schedule, now), next !== null && h('div', { class: 'soft' }, time(next)))],
      ['last success', relative(schedule.lastSuccess, now)],
    ),
    listCard('Latest runs', runs, ['due', 'outcome', 'error', 'attempts', 'took', 'label'], (run) => [
      run.lastDue === undefined || run.lastDue === run.due ? time(run.due) : `${time(run.due)} to ${time(run.lastDue)}`,
      statusOf(run),
      h('div', {}, run.error, stackTrace(`${schedule.path} ${run.due}`, run.stack)),
      run.attempts,
      run.started !== undefined && run.ended !== undefined && duration(run.ended - run.started),
      run.label,
    ]),
    contenderCard('Processes that can run it', candidates, now),
  ];
}

function mapCard({ path, entries }: MapView, now: number, query: URLSearchParams): HTMLElement {
  const rows = listCard('Keys', entries, ['key', 'value', 'written', 'expires'], (entry) => [
    h('a', { href: linkTo(entry.path) }, keyText(entry.key)),
    excerpt(entry.data),
    relative(entry.written, now),
    deadlineOf(entry.deadline, now),
  ]);
  const linkWith = (cursor: string): string =>
    `${linkToRecipe('map', path)}?${new URLSearchParams({ ...Object.fromEntries(query), entries: cursor })}`;
  return withPager(rows, entries, cursorLinks(entries, linkWith));
}

/** Quotes a key that would otherwise be invisible, or look like another one. */
const keyText = (key: string): string => (/^$|^[\s"]|\s$|[\p{Cc}\p{Cs}]/u.test(key) ? JSON.stringify(key) : key);

function deadlineOf(deadline: number | null, now: number): HTMLElement {
  if (deadline === null) return soft('never');
  const distance = deadline > now ? relative(deadline, now) : h('span', { class: 'warn' }, 'expired, not deleted yet');
  // A `ttl` can end after the last date that JavaScript has.
  const isDate = !Number.isNaN(new Date(deadline).getTime());
  return h('div', { class: 'words' }, isDate && time(deadline), h('div', { class: 'soft' }, distance));
}
