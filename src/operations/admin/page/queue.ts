import type { DeadLetterChange } from '../page-views.ts';
import type { ElementView, ListName, Match, QueueView } from '../recipes/views.ts';
import { UnreachableError } from './api.ts';
import { button, card, fill, h, soft } from './dom.ts';
import { type Fact, factCard, factElement } from './facts.ts';
import { count } from './format.ts';
import { linkTo, linkToRecipe } from './links.ts';
import { cursorLinks, withPager } from './pager.ts';
import { excerpt, listCard, relative } from './recipe-parts.ts';
import { stackTrace } from './stack-trace.ts';

/* The page of one queue. */

/** The dead letters on one page. */
const PAGE = 100;

/** The length at which the queue and the server cut off an id, a consumer's name, an error or a stack. */
const MAX_TEXT = 1000;

/** Says what the last action did to which job. It is outside the view, so it stays when the lists are drawn again. */
export const outcome: HTMLElement = h('div', { id: 'outcome', role: 'status' });

/** Applies a change and reads the queue again. With `keepsLetters`, the rows of the dead letters stay as they are. */
export type ChangeLetter = (request: DeadLetterChange, keepsLetters: boolean) => Promise<void>;

interface QueuePage {
  readonly queue: QueueView;
  readonly now: number;
  /** The URL of this page with one parameter replaced. */
  readonly linkWith: (name: string, value: string | number) => string;
  /** Undefined if the page is read-only. */
  readonly change: ChangeLetter | undefined;
}

export function queueCards(queue: QueueView, now: number, query: URLSearchParams, change: ChangeLetter): HTMLElement[] {
  const { path, found, mayChange } = queue;
  const page: QueuePage = {
    queue,
    now,
    linkWith: (name, value) =>
      `${linkToRecipe('queue', path)}?${new URLSearchParams({ ...Object.fromEntries(query), [name]: `${value}` })}`,
    change: mayChange ? change : undefined,
  };
  // The dead letters come first, because a retry makes another list grow.
  const lists = [
    lettersCard(page),
    runningCard(page),
    pendingCard('Waiting', 'waiting', page),
    pendingCard('Delayed', 'delayed', page),
    pendingCard('Retrying', 'retrying', page),
  ];
  for (const list of lists) list.classList.add('scrolling');
  return [...(found === null ? [] : foundCards(found, page)), summaryCard(page), ...lists];
}

/** Marks a text that has reached the limit. */
const cut = (text: string, limit: number = MAX_TEXT): string =>
  text.length < limit ? text : `${text.slice(0, limit)} … (cut off)`;

const titleOf = ({ id, callerId }: ElementView): string => cut(callerId ?? id);

const elementLink = (element: ElementView): HTMLElement => h('a', { href: linkTo(element.path) }, titleOf(element));

const idOf = ({ callerId }: ElementView): HTMLElement | string => (callerId === null ? soft('–') : cut(callerId));

const consumerOf = ({ consumer }: ElementView): HTMLElement | string => (consumer ? cut(consumer) : soft('unnamed'));

const nameLink = ({ path, id }: ElementView): HTMLElement => h('a', { href: linkTo(path) }, id);

const valueCell = ({ data, orderingKey }: ElementView): HTMLElement =>
  orderingKey === null
    ? excerpt(data)
    : h('div', {}, excerpt(data), h('div', {}, soft(`key ${cut(orderingKey, 100)}`)));

const errorOf = ({ path, error, stack }: ElementView): HTMLElement =>
  error === null || error === undefined
    ? soft('none recorded')
    : h('div', {}, h('span', { class: 'bad' }, cut(error)), stackTrace(path, stack && cut(stack)));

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

function factsOf(match: Match, { queue: { path }, now, change }: QueuePage): Fact[] {
  if (match.state === 'completed') return [['its id becomes free', relative(match.keptUntil, now)]];
  const { state, element } = match;
  const event = state === 'running' ? 'taken' : state === 'dead letter' ? 'failed' : 'due';
  const facts: (Fact | false)[] = [
    ['element', nameLink(element), true],
    ['id', idOf(element)],
    element.orderingKey !== null && ['ordering key', element.orderingKey, true],
    ['attempts', `${element.attempts ?? '–'}`],
    ['priority', `${element.priority}`],
    [event, relative(element.due ?? element.since, now)],
    state === 'running' && ['consumer', consumerOf(element)],
    ['value', excerpt(element.data), true],
    state === 'dead letter' && ['error', errorOf(element), true],
    state === 'dead letter' &&
      change !== undefined && [
        'action',
        letterButtons(element, (kind) => change({ kind, path, id: element.id }, false)),
        true,
      ],
  ];
  return facts.filter((fact) => fact !== false);
}

const runningCard = ({ queue, now }: QueuePage): HTMLElement =>
  listCard('Running', queue.jobs, ['element', 'value', 'consumer', 'attempt', 'taken'], (job) => [
    elementLink(job),
    valueCell(job),
    consumerOf(job),
    job.attempts || null,
    relative(job.since, now),
  ]);

function pendingCard(title: string, name: ListName, { queue, now, linkWith }: QueuePage): HTMLElement {
  const list = queue.lists[name];
  const rows = listCard(title, list, ['element', 'id', 'value', 'attempts', 'priority', 'due'], (element) => [
    nameLink(element),
    idOf(element),
    valueCell(element),
    element.attempts,
    element.priority,
    relative(element.due ?? element.since, now),
  ]);
  return withPager(
    rows,
    list,
    cursorLinks(list, (cursor) => linkWith(name, cursor)),
  );
}

/** The name of a dead letter does not say when it failed, so these pages start at an offset. */
function lettersCard({ queue: { path, letters }, now, linkWith, change }: QueuePage): HTMLElement {
  const from = (offset: number): string => linkWith('from', Math.max(0, offset));
  let next = letters.offset + PAGE;
  const act = async (kind: DeadLetterChange['kind'], id: string): Promise<void> => {
    await change?.({ kind, path, id }, true);
    // The later letters have moved up, so the next page would otherwise skip one.
    rows.querySelector('a[rel="next"]')?.setAttribute('href', from(--next));
  };
  const heads = ['element', 'value', 'error', 'attempts', 'failed', ...(change ? ['action'] : [])];
  const rows = listCard('Dead letters, newest first', letters, heads, (letter) => [
    elementLink(letter),
    valueCell(letter),
    errorOf(letter),
    letter.attempts,
    relative(letter.since, now),
    ...(change ? [letterButtons(letter, (kind) => act(kind, letter.id))] : []),
  ]);
  rows.classList.add('letters');
  return withPager(rows, letters, {
    First: from(0),
    Previous: from(letters.offset - PAGE),
    Next: from(next),
    Last: from(letters.total - PAGE),
  });
}

/** A discard loses the element, so it needs a second click. */
function letterButtons(letter: ElementView, change: (kind: DeadLetterChange['kind']) => Promise<void>): HTMLElement {
  const cell = h('div', { class: 'whole changing' });
  const submit = async (kind: DeadLetterChange['kind']): Promise<void> => {
    cell.inert = true;
    try {
      await change(kind);
      const done = kind === 'retry' ? 'Retried' : 'Discarded';
      fill(outcome, h('p', {}, `${done} ${titleOf(letter)}.`));
      // Text alone would make the row lower, and move those below it.
      fill(cell, h('button', { disabled: true }, done));
    } catch (error) {
      const result = error instanceof UnreachableError ? 'has an unknown outcome' : 'failed';
      fill(
        outcome,
        h('p', { class: 'bad' }, `The ${kind} of ${titleOf(letter)} ${result}. ${(error as Error).message}`),
      );
      offer();
    }
    cell.inert = false;
  };
  const confirm = (): void =>
    fill(
      cell,
      button('Discard for good', () => void submit('discard')),
      ' ',
      button('Cancel', offer),
    );
  const offer = (): void =>
    fill(
      cell,
      button('Retry', () => void submit('retry')),
      ' ',
      button('Discard', confirm),
    );
  offer();
  return cell;
}
