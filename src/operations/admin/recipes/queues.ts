import { type ElementName, entryOf, hasKey, parentsOf } from '../../../recipes/queues/layout.ts';
import { childPath } from '../../../recipes/runtime/znodes/own-znode.ts';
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

export async function queueSummaryAt(path: string, reader: Reader): Promise<QueueSummary> {
  const parents = parentsOf(path);
  const { now } = reader;
  const taken = new Set<string>();
  await reader.children(parents.taken, (name) => void taken.add(name));
  let [available, postponed, first] = [0, 0, ''];
  // The newest comes first, and only the name of an element with a key needs to be parsed.
  await reader.children(parents.entries, (name) => {
    const due = name.startsWith('entry-') ? 0 : hasKey(name) ? entryOf(name)?.due : undefined;
    if (taken.has(name) || due === undefined) return;
    if (due > now) return void postponed++;
    available++;
    first = name;
  });
  // Only a consumer moves an element that is due.
  const dueOf = (name: string): ElementName | undefined => [entryOf(name)].find((entry) => entry && entry.due <= now);
  const due = await reader.least(parents.delayed, 1, dueOf, (a, b) => a.due - b.due);
  const candidates = due.items.map((entry) => ({ path: childPath(parents.delayed, entry.name), since: entry.due }));
  const stat = available === 0 ? undefined : reader.stat(childPath(parents.entries, first));
  if (stat !== undefined) candidates.push({ path: childPath(parents.entries, first), since: stat.ctime });
  return {
    kind: 'queue',
    path,
    waiting: available + due.total,
    running: taken.size,
    delayed: postponed + Math.max(0, reader.count(parents.delayed) - due.total),
    deadLetters: reader.count(parents.deadLetters),
    oldest: candidates.sort((a, b) => a.since - b.since)[0] ?? null,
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
  const letters: string[] = [];
  let skipped = 0;
  await reader.children(parents.deadLetters, (name) => skipped++ < from || letters.push(name) < count);
  return {
    ...summary,
    oldestElement: oldest && { ...elementAt(oldest.path, parents, reader), since: oldest.since },
    jobs: { total: jobs.total, items: await reader.each(jobs.items, ({ name }) => jobOf(name, parents, reader)) },
    letters: {
      total: summary.deadLetters,
      offset: Math.min(Math.max(0, Math.ceil(from)), summary.deadLetters),
      items: await reader.each(letters, (name) => letterOf(name, parents, reader)),
    },
    lists: await listsAt(parents, cursors, count, reader),
    found: find === null ? null : findElements(find, parents, reader),
    mayChange,
  };
}
