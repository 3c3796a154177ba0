import { attemptsIn } from '../../../recipes/queues/attempt-count.ts';
import { type Failure, failurePath, parseFailure } from '../../../recipes/queues/failures.ts';
import { tagPath } from '../../../recipes/queues/ids.ts';
import { entryOf, isRetry, type QueueParents } from '../../../recipes/queues/layout.ts';
import { payloadOf } from '../../../recipes/queues/ordering-keys.ts';
import { childPath, split } from '../../../recipes/runtime/znodes/own-znode.ts';
import { fieldsIn } from '../../../recipes/values/records.ts';
import { excerptOf, type Reader } from './reader.ts';
import type { ElementView } from './views.ts';

/* What the page shows of one element of a queue. */

const MAX_TEXT = 1000;

const failureOf = (name: string, parents: QueueParents, reader: Reader): Failure | undefined =>
  parseFailure(reader.data(failurePath(parents, name))?.text() ?? '');

export function elementAt(path: string, parents: QueueParents, reader: Reader): ElementView {
  const [, id] = split(path);
  const entry = entryOf(id);
  const [znode, tag] = [reader.data(path), reader.data(tagPath(parents, path))];
  // A client that does not know ids can leave the tag of an earlier element.
  const callerId = znode && tag?.stat.czxid.equals(znode.stat.czxid) ? fieldsIn(tag.text()).id : undefined;
  const payload = znode && payloadOf(entry, znode.data);
  return {
    path,
    id,
    callerId: typeof callerId === 'string' ? callerId.slice(0, MAX_TEXT) : null,
    orderingKey: payload?.orderingKey ?? null,
    data: excerptOf(payload),
    attempts: znode === undefined ? null : (entry?.attempts ?? 0) + attemptsIn(znode.stat),
    priority: entry?.priority ?? null,
    due: entry?.due || null,
    since: znode?.stat.ctime ?? null,
    ...(isRetry(id) && { error: failureOf(id, parents, reader)?.error?.slice(0, MAX_TEXT) ?? null }),
  };
}

export function jobOf(name: string, parents: QueueParents, reader: Reader): ElementView {
  const claim = reader.data(childPath(parents.taken, name));
  const element = elementAt(childPath(parents.entries, name), parents, reader);
  return { ...element, since: claim?.stat.ctime ?? null, consumer: claim?.text().slice(0, MAX_TEXT) };
}

export function letterOf(name: string, parents: QueueParents, reader: Reader): ElementView {
  const failure = failureOf(name, parents, reader);
  const element = elementAt(childPath(parents.deadLetters, name), parents, reader);
  return {
    ...element,
    attempts: failure?.attempts ?? null,
    since: failure?.time ?? element.since,
    error: failure?.error?.slice(0, MAX_TEXT) ?? null,
    stack: failure?.stack?.slice(0, MAX_TEXT),
  };
}
