import type {
  ContenderView,
  ElementView,
  MapView,
  QueueView,
  RecipeView,
  ScheduleView,
  Some,
} from '../recipes/views.ts';
import { type DeadLetterChange, fetchApi, requestChange } from './api.ts';
import { fill, h } from './dom.ts';
import { type Fact, factElement } from './facts.ts';
import { count, duration, time } from './format.ts';
import { linkTo, linkToRecipe } from './links.ts';
import { excerpt, listCard, nextOf, relative, soft, statusOf, timesOf, who } from './recipe-parts.ts';

/* The page of one recipe. */

/** The dead letters on one page. */
const PAGE = 100;

type Wanted = { readonly kind: string; readonly path: string; readonly text: string; readonly from: number };

export async function recipeCards(wanted: Wanted, signal: AbortSignal, reload: () => void): Promise<HTMLElement[]> {
  const view = await fetchApi<RecipeView & { readonly now: number }>('recipe', wanted, signal);
  const change = async (request: DeadLetterChange): Promise<void> => {
    await requestChange(request, signal);
    reload();
  };
  if (view.kind === 'queue') return queueCards(view, view.now, wanted.from, change);
  if (view.kind === 'schedule') return scheduleCards(view, view.now);
  return [
    view.kind === 'map' ? mapCard(view, view.now) : contenderCard('Holders and waiters', view.contenders, view.now),
  ];
}

const factCard = (...facts: Fact[]): HTMLElement =>
  h('section', { class: 'card' }, h('dl', { class: 'facts' }, ...facts.map(factElement)));

const contenderCard = (title: string, contenders: Some<ContenderView>, now: number): HTMLElement =>
  listCard(title, contenders, ['state', 'process', 'requested', 'session'], (one) => [
    h('span', { class: one.holds ? 'good' : 'soft' }, one.holds ? 'holds' : 'waits', one.side && ` to ${one.side}`),
    who(one),
    relative(one.requested, now),
    h('a', { href: linkTo(one.path) }, one.session),
  ]);

const elementLink = ({ path, id, callerId }: ElementView): HTMLElement =>
  h('a', { href: linkTo(path) }, callerId ?? id);

function queueCards(
  queue: QueueView,
  now: number,
  from: number,
  change: (request: DeadLetterChange) => Promise<void>,
): HTMLElement[] {
  const { path, oldestElement: oldest, letters } = queue;
  const heads = ['element', 'value', 'error', 'attempts', 'failed', ...(queue.mayChange ? ['action'] : [])];
  const dead = listCard('Dead letters, newest first', letters, heads, (letter) => [
    elementLink(letter),
    excerpt(letter.data),
    letter.error === null ? soft('none recorded') : h('span', { class: 'bad' }, letter.error),
    letter.attempts,
    relative(letter.since, now),
    ...(queue.mayChange ? [letterButtons((kind) => change({ kind, path, id: letter.id }))] : []),
  ]);
  const page = (text: string, start: number): HTMLElement =>
    h('a', { href: `${linkToRecipe('queue', path)}?from=${start}` }, text);
  if (letters.total > PAGE || from > 0)
    dead.append(
      h(
        'div',
        { class: 'row' },
        from > 0 && page('Newer', Math.max(0, from - PAGE)),
        from + PAGE < letters.total && page('Older', from + PAGE),
      ),
    );
  return [
    factCard(
      ['waiting', count(queue.waiting)],
      ['running', count(queue.running)],
      ['delayed', count(queue.delayed)],
      ['dead letters', count(queue.deadLetters)],
      [
        'oldest waiting element',
        oldest === null
          ? soft('none')
          : h('span', {}, elementLink(oldest), ', ', relative(oldest.since, now), ': ', excerpt(oldest.data)),
        true,
      ],
    ),
    listCard('Running', queue.jobs, ['element', 'value', 'consumer', 'attempt', 'taken'], (job) => [
      elementLink(job),
      excerpt(job.data),
      job.consumer || soft('unnamed'),
      job.attempts || null,
      relative(job.since, now),
    ]),
    dead,
  ];
}

/** A discard loses the element, so it needs a second click. */
function letterButtons(change: (kind: DeadLetterChange['kind']) => Promise<void>): HTMLElement {
  const cell = h('div', { class: 'whole' });
  const button = (text: string, onclick: () => void): HTMLElement => h('button', { type: 'button', onclick }, text);
  const submit = (kind: DeadLetterChange['kind']): void => {
    fill(cell, soft('…'));
    change(kind).catch((error: Error) => offer(error.message));
  };
  const confirm = (): void =>
    fill(
      cell,
      button('Discard for good', () => submit('discard')),
      ' ',
      button('Cancel', () => offer()),
    );
  const offer = (problem?: string): void =>
    fill(
      cell,
      button('Retry', () => submit('retry')),
      ' ',
      button('Discard', confirm),
      problem && h('div', { class: 'bad', role: 'alert' }, problem),
    );
  offer();
  return cell;
}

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
      run.error,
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
