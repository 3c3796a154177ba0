import { attemptsIn } from '../../../recipes/queues/attempt-count.ts';
import { parseFailure } from '../../../recipes/queues/failures.ts';
import { tagPath } from '../../../recipes/queues/ids.ts';
import { type ElementName, entryOf, failuresOf, parentsOf, type QueueParents } from '../../../recipes/queues/layout.ts';
import { childPath, split } from '../../../recipes/runtime/znodes/own-znode.ts';
import { fieldsIn } from '../../../recipes/values/records.ts';
import { excerptOf, type Reader } from './reader.ts';
import type { ElementView, QueueSummary, QueueView } from './views.ts';

const MAX_TEXT = 1000;

export async function queueSummaryAt(path: string, reader: Reader): Promise<QueueSummary> {
  const parents = parentsOf(path);
  const { now } = reader;
  const taken = new Set<string>();
  await reader.children(parents.taken, (name) => void taken.add(name));
  let [available, first] = [0, ''];
  // The newest comes first, and no name needs to be parsed.
  await reader.children(parents.entries, (name) => {
    if (taken.has(name) || !name.startsWith('entry-')) return;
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
    delayed: Math.max(0, reader.count(parents.delayed) - due.total),
    deadLetters: reader.count(parents.deadLetters),
    oldest: candidates.sort((a, b) => a.since - b.since)[0] ?? null,
  };
}

/** Shows `count` running jobs, and as many dead letters after the newest `from`. */
export async function queueAt(
  path: string,
  { count, from, mayChange }: { readonly count: number; readonly from: number; readonly mayChange: boolean },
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
      items: await reader.each(letters, (name) => letterOf(name, parents, reader)),
    },
    mayChange,
  };
}

function elementAt(path: string, parents: QueueParents, reader: Reader): ElementView {
  const [, id] = split(path);
  const [znode, tag] = [reader.data(path), reader.data(tagPath(parents, path))];
  // A client that does not know ids can leave the tag of an earlier element.
  const callerId = znode && tag?.stat.czxid.equals(znode.stat.czxid) ? fieldsIn(tag.text()).id : undefined;
  return {
    path,
    id,
    callerId: typeof callerId === 'string' ? callerId.slice(0, MAX_TEXT) : null,
    data: excerptOf(znode),
    attempts: znode === undefined ? null : (entryOf(id)?.attempts ?? 0) + attemptsIn(znode.stat),
    since: znode?.stat.ctime ?? null,
  };
}

function jobOf(name: string, parents: QueueParents, reader: Reader): ElementView {
  const claim = reader.data(childPath(parents.taken, name));
  const element = elementAt(childPath(parents.entries, name), parents, reader);
  return { ...element, since: claim?.stat.ctime ?? null, consumer: claim?.text().slice(0, MAX_TEXT) };
}

function letterOf(name: string, parents: QueueParents, reader: Reader): ElementView {
  const failure = parseFailure(reader.data(childPath(failuresOf(parents), name))?.text() ?? '');
  const element = elementAt(childPath(parents.deadLetters, name), parents, reader);
  return { ...element, attempts: failure?.attempts ?? null, error: failure?.error.slice(0, MAX_TEXT) ?? null };
}
