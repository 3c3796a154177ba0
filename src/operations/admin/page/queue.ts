import type { DeadLetterChange } from '../page-views.ts';
import type { ElementView, ListName, Match, QueueView } from '../recipes/views.ts';
import { button, card, fill, h, soft } from './dom.ts';
import { type Fact, factCard, factElement } from './facts.ts';
import { count } from './format.ts';
import { linkTo, linkToRecipe } from './links.ts';
import { withPager } from './pager.ts';
import { excerpt, listCard, relative } from './recipe-parts.ts';
import { stackTrace } from './stack-trace.ts';

/* The page of one queue. */

/** The dead letters on one page. */
const PAGE = 100;

interface QueuePage {
  readonly queue: QueueView;
  readonly now: number;
  /** The URL of this page with one parameter replaced. */
  readonly linkWith: (name: string, value: string | number) => string;
  /** Undefined if the page is read-only. */
  readonly buttonsOf: ((letter: ElementView) => HTMLElement) | undefined;
}

export function queueCards(
  queue: QueueView,
  now: number,
  query: URLSearchParams,
  change: (request: DeadLetterChange) => Promise<void>,
): HTMLElement[] {
  const { path, found, mayChange } = queue;
  const page: QueuePage = {
    queue,
    now,
    linkWith: (name, value) =>
      `${linkToRecipe('queue', path)}?${new URLSearchParams({ ...Object.fromEntries(query), [name]: `${value}` })}`,
    buttonsOf: mayChange ? ({ id }) => letterButtons((kind) => change({ kind, path, id })) : undefined,
  };
  const lists = [
    runningCard(page),
    pendingCard('Waiting', 'waiting', page),
    pendingCard('Delayed', 'delayed', page),
    pendingCard('Retrying', 'retrying', page),
    lettersCard(page),
  ];
  for (const list of lists) list.classList.add('scrolling');
  return [...(found === null ? [] : foundCards(found, page)), summaryCard(page), ...lists];
}

const elementLink = ({ path, id, callerId }: ElementView): HTMLElement =>
  h('a', { href: linkTo(path) }, callerId ?? id);

const nameLink = ({ path, id }: ElementView): HTMLElement => h('a', { href: linkTo(path) }, id);

const valueCell = ({ data, orderingKey }: ElementView): HTMLElement =>
  orderingKey === null
    ? excerpt(data)
    : h('div', {}, excerpt(data), h('div', {}, soft(`key ${orderingKey.slice(0, 100)}`)));

const errorOf = ({ path, error, stack }: ElementView): HTMLElement =>
  error === null ? soft('none recorded') : h('div', {}, h('span', { class: 'bad' }, error), stackTrace(path, stack));

function summaryCard({ queue, now }: QueuePage): HTMLElement {
  const { oldestElement: oldest, lists } = queue;
  return factCard(
    ['waiting', count(lists.waiting.total)],
    ['running', count(queue.running)],
    ['delayed', count(lists.delayed.total)],
    ['retrying', count(lists.retrying.total)],
    ['dead letters', count(queue.deadLetters)],
    [
      'oldest waiting element',
      oldest === null
        ? soft('none')
        : h('span', {}, elementLink(oldest), ', ', relative(oldest.since, now), ': ', excerpt(oldest.data)),
      true,
    ],
  );
}

function foundCards(found: readonly Match[], page: QueuePage): HTMLElement[] {
  const none = 'No visible element has exactly this id or name. A completed one is known only for its keepId.';
  if (found.length === 0) return [card('Not found', soft(none))];
  return found.map((match) =>
    card(`Found: ${match.state}`, h('dl', { class: 'facts' }, ...factsOf(match, page).map(factElement))),
  );
}

function factsOf(match: Match, { now, buttonsOf }: QueuePage): Fact[] {
  if (match.state === 'completed') return [['its id becomes free', relative(match.keptUntil, now)]];
  const { state, element } = match;
  const event = state === 'running' ? 'taken' : state === 'dead letter' ? 'failed' : 'due';
  const facts: (Fact | false)[] = [
    ['element', nameLink(element), true],
    ['id', element.callerId ?? soft('–')],
    element.orderingKey !== null && ['ordering key', element.orderingKey, true],
    ['attempts', `${element.attempts ?? '–'}`],
    ['priority', `${element.priority}`],
    [event, relative(element.due ?? element.since, now)],
    state === 'running' && ['consumer', element.consumer || soft('unnamed')],
    ['value', excerpt(element.data), true],
    state === 'dead letter' && ['error', errorOf(element), true],
    state === 'dead letter' && buttonsOf !== undefined && ['action', buttonsOf(element), true],
  ];
  return facts.filter((fact) => fact !== false);
}

const runningCard = ({ queue, now }: QueuePage): HTMLElement =>
  listCard('Running', queue.jobs, ['element', 'value', 'consumer', 'attempt', 'taken'], (job) => [
    elementLink(job),
    valueCell(job),
    job.consumer || soft('unnamed'),
    job.attempts || null,
    relative(job.since, now),
  ]);

function pendingCard(title: string, name: ListName, { queue, now, linkWith }: QueuePage): HTMLElement {
  const list = queue.lists[name];
  const rows = listCard(title, list, ['element', 'id', 'value', 'attempts', 'priority', 'due'], (element) => [
    nameLink(element),
    element.callerId ?? soft('–'),
    valueCell(element),
    element.attempts,
    element.priority,
    relative(element.due ?? element.since, now),
  ]);
  const [first, last] = [list.items.at(0), list.items.at(-1)];
  return withPager(rows, list, {
    First: linkWith(name, 'first'),
    Previous: linkWith(name, first === undefined ? 'last' : `before:${first.id}`),
    Next: linkWith(name, last === undefined ? 'last' : `after:${last.id}`),
    Last: linkWith(name, 'last'),
  });
}

/** The name of a dead letter does not say when it failed, so these pages start at an offset. */
function lettersCard({ queue: { letters }, now, linkWith, buttonsOf }: QueuePage): HTMLElement {
  const heads = ['element', 'value', 'error', 'attempts', 'failed', ...(buttonsOf ? ['action'] : [])];
  const rows = listCard('Dead letters, newest first', letters, heads, (letter) => [
    elementLink(letter),
    valueCell(letter),
    errorOf(letter),
    letter.attempts,
    relative(letter.since, now),
    ...(buttonsOf ? [buttonsOf(letter)] : []),
  ]);
  const from = (offset: number): string => linkWith('from', Math.max(0, offset));
  return withPager(rows, letters, {
    First: from(0),
    Previous: from(letters.offset - PAGE),
    Next: from(letters.offset + PAGE),
    Last: from(letters.total - PAGE),
  });
}

/** A discard loses the element, so it needs a second click. */
function letterButtons(change: (kind: DeadLetterChange['kind']) => Promise<void>): HTMLElement {
  const cell = h('div', { class: 'whole' });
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
