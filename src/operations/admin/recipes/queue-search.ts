import { indexPath, keepIn, taggedElement } from '../../../recipes/queues/ids.ts';
import { entryOf, type QueueParents } from '../../../recipes/queues/layout.ts';
import { childPath, split } from '../../../recipes/runtime/znodes/own-znode.ts';
import { fieldsIn } from '../../../recipes/values/records.ts';
import { elementAt, jobOf, letterOf } from './queue-elements.ts';
import { listOf } from './queue-lists.ts';
import type { Reader } from './reader.ts';
import type { Match } from './views.ts';

/** What has `text` as its caller's id or as its name. It never yields, so no element can move in the meantime. */
export function findElements(text: string, parents: QueueParents, reader: Reader): Match[] {
  const byId = matchOfId(text, parents, reader);
  const directories = entryOf(text) === undefined ? [] : [parents.entries, parents.delayed, parents.deadLetters];
  const byName = directories
    .map((directory) => childPath(directory, text))
    .filter((path) => reader.isListed(path) && path !== byId?.element?.path)
    .map((path) => matchAt(path, parents, reader));
  return byId === undefined ? byName : [byId, ...byName];
}

function matchOfId(id: string, parents: QueueParents, reader: Reader): Match | undefined {
  const at = indexPath(parents, id);
  const index = reader.isListed(at) ? reader.data(at) : undefined;
  if (index === undefined) return undefined;
  const { tag } = fieldsIn(index.text());
  const path = typeof tag === 'string' ? taggedElement(parents, tag) : undefined;
  if (path !== undefined) {
    // An element that is hidden must not pass for a completed one.
    if (!reader.canSee(path)) return undefined;
    // A stale link can name a later element.
    if (reader.stat(path)?.czxid.equals(index.stat.mzxid)) return matchAt(path, parents, reader);
  }
  const keep = keepIn(index.text(), index.stat.ctime);
  const keptUntil = keep > 0 ? index.stat.ctime + keep : 0;
  return reader.now < keptUntil ? { state: 'completed', element: null, keptUntil } : undefined;
}

function matchAt(path: string, parents: QueueParents, reader: Reader): Match {
  const [parent, name] = split(path);
  if (parent === parents.deadLetters) return { state: 'dead letter', element: letterOf(name, parents, reader) };
  if (reader.isListed(childPath(parents.taken, name)))
    return { state: 'running', element: jobOf(name, parents, reader) };
  return { state: listOf(entryOf(name)!, reader.now), element: elementAt(path, parents, reader) };
}
