import { byPosition, type ElementName, entryOf, type QueueParents } from '../../../recipes/queues/layout.ts';
import { childPath } from '../../../recipes/runtime/znodes/own-znode.ts';
import { type Cursor, type Order, PageSelection } from './paging.ts';
import { elementAt } from './queue-elements.ts';
import type { Reader } from './reader.ts';
import type { ElementView, ListName, Page, QueueView } from './views.ts';

/* The elements of a queue that have yet to run. Their names alone decide their list and their position. */

const byDue: Order = (a, b) => a.due - b.due || byPosition(a, b) || Number(a.name > b.name) - Number(a.name < b.name);

/** A consumer moves an element that is due behind the available ones of its priority, whose `due` is 0. */
const byPriority: Order = (a, b) => a.priority - b.priority || byDue(a, b);

/** The list of an element that is neither taken nor a dead letter. */
export const listOf = ({ due, attempts }: ElementName, now: number): ListName =>
  due <= now ? 'waiting' : attempts === 0 ? 'delayed' : 'retrying';

/** One page of each list, from one pass over the names. */
export async function listsAt(
  parents: QueueParents,
  cursors: Readonly<Record<ListName, Cursor>>,
  count: number,
  reader: Reader,
): Promise<QueueView['lists']> {
  const { now } = reader;
  const selections = {
    waiting: new PageSelection(cursors.waiting, count, byPriority),
    delayed: new PageSelection(cursors.delayed, count, byDue),
    retrying: new PageSelection(cursors.retrying, count, byDue),
  };
  const parentOf = ({ name }: ElementName): string => (name.startsWith('due-') ? parents.delayed : parents.entries);
  const taken = new Set<string>();
  await reader.children(parents.taken, (name) => void taken.add(name));
  for (const parent of [parents.entries, parents.delayed])
    await reader.children(parent, (name) => {
      const entry = taken.has(name) ? undefined : entryOf(name);
      if (entry !== undefined && parentOf(entry) === parent) selections[listOf(entry, now)].add(entry);
    });
  const viewOf = (entry: ElementName): ElementView =>
    elementAt(childPath(parentOf(entry), entry.name), parents, reader);
  const pageOf = async (list: ListName): Promise<Page<ElementView>> => {
    const page = selections[list].page();
    return { ...page, items: await reader.each(page.items, viewOf) };
  };
  return { waiting: await pageOf('waiting'), delayed: await pageOf('delayed'), retrying: await pageOf('retrying') };
}
