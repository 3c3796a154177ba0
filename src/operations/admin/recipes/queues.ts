import { entryOf, parentsOf } from '../../../recipes/queues/layout.ts';
import { childPath } from '../../../recipes/runtime/znodes/own-znode.ts';
import { byAge, type Dated, dated } from './ages.ts';
import type { Cursor } from './paging.ts';
import { elementAt, jobOf, letterOf } from './queue-elements.ts';
import { listsAt } from './queue-lists.ts';
import { findElements } from './queue-search.ts';
import type { Reader } from './reader.ts';
import type { ListName, QueueSummary, QueueView } from './views.ts';

export interface QueueQuery {
  /** The most rows of each list. */
  readonly count: number;
  /** How many of the newest dead letters are skipped. */
  readonly from: number;
  readonly cursors: Readonly<Record<ListName, Cursor>>;
  /** A caller's id or an element's name. */
  readonly find: string | null;
  readonly mayChange: boolean;
}

/** Compares the ten digits that end the names. Parsing them would double the time of a scrape after large batches. */
const isPutBefore = (name: string, other: string): boolean => name.slice(-10) < other.slice(-10);

export async function queueSummaryAt(path: string, reader: Reader): Promise<QueueSummary> {
  const parents = parentsOf(path);
  const { now } = reader;
  const taken = new Set<string>();
  await reader.children(parents.taken, (name) => void taken.add(name));
  let [waiting, delayed] = [0, 0];
  let oldest: (Dated & { readonly parent: string }) | undefined;
  // An element that is due stays in `delayed` until a consumer moves it.
  for (const parent of [parents.entries, parents.delayed])
    await reader.children(parent, (name, _, ctime) => {
      const due = name.startsWith('entry-') ? 0 : entryOf(name)?.due;
      if (due === undefined || taken.has(name)) return;
      if (due > now) return void delayed++;
      waiting++;
      const since = due || ctime;
      if (oldest === undefined || since < oldest.since || (since === oldest.since && isPutBefore(name, oldest.name)))
        oldest = { parent, name, since };
    });
  const found = oldest && { path: childPath(oldest.parent, oldest.name), since: oldest.since };
  return {
    kind: 'queue',
    path,
    waiting,
    running: taken.size,
    delayed,
    deadLetters: reader.count(parents.deadLetters),
    oldest: found !== undefined && reader.canSee(found.path) ? found : null,
  };
}

export async function queueAt(
  path: string,
  { count, from, cursors, find, mayChange }: QueueQuery,
  reader: Reader,
): Promise<QueueView> {
  const parents = parentsOf(path);
  const summary = await queueSummaryAt(path, reader);
  const { oldest } = summary;
  const jobs = await reader.least(parents.taken, count, entryOf, (a, b) => a.sequence - b.sequence);
  const offset = Math.min(Math.max(0, Math.ceil(from)), summary.deadLetters);
  const letters = await reader.least(parents.deadLetters, offset + count, dated, (a, b) => byAge(b, a));
  return {
    ...summary,
    oldestElement: oldest && { ...elementAt(oldest.path, parents, reader), since: oldest.since },
    jobs: { total: jobs.total, items: await reader.each(jobs.items, ({ name }) => jobOf(name, parents, reader)) },
    letters: {
      total: summary.deadLetters,
      offset,
      items: await reader.each(letters.items.slice(offset), ({ name }) => letterOf(name, parents, reader)),
    },
    lists: await listsAt(parents, cursors, count, reader),
    found: find === null ? null : findElements(find, parents, reader),
    mayChange,
  };
}
