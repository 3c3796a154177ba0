import type { DeadLetterChange } from '../page-views.ts';
import type { ContenderView, MapView, RecipeView, ScheduleView, Some } from '../recipes/views.ts';
import { fetchApi } from './api.ts';
import { h, soft } from './dom.ts';
import { factCard } from './facts.ts';
import { duration, time } from './format.ts';
import { linkTo } from './links.ts';
import { queueCards } from './queue.ts';
import { excerpt, listCard, nextOf, relative, statusOf, timesOf, who } from './recipe-parts.ts';
import { stackTrace } from './stack-trace.ts';

/* The page of one recipe. */

type Wanted = { readonly kind: string; readonly path: string; readonly text: string };

/** `query` is that of the page's URL, which has the search and the pages of a queue. */
export async function recipeCards(
  wanted: Wanted,
  query: URLSearchParams,
  signal: AbortSignal,
  change: (request: DeadLetterChange) => Promise<void>,
): Promise<HTMLElement[]> {
  const parameters = { ...Object.fromEntries(query), ...wanted };
  const view = await fetchApi<RecipeView & { readonly now: number }>('recipe', parameters, signal);
  if (view.kind === 'queue') return queueCards(view, view.now, query, change);
  if (view.kind === 'schedule') return scheduleCards(view, view.now);
  return [
    view.kind === 'map' ? mapCard(view, view.now) : contenderCard('Holders and waiters', view.contenders, view.now),
  ];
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
    listCard('Runs', runs, ['due', 'outcome', 'error', 'attempts', 'took', 'label'], (run) => [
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

const mapCard = ({ entries }: MapView, now: number): HTMLElement =>
  listCard('Keys', entries, ['key', 'value', 'written', 'expires'], ({ path, key, data, written, deadline }) => [
    h('a', { href: linkTo(path) }, key === '' ? '(empty)' : key),
    excerpt(data),
    relative(written, now),
    deadline === null ? soft('never') : relative(deadline, now),
  ]);
