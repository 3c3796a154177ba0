import type Long from 'long';
import {
  DELETIONS_PREFIX,
  ELEMENT_NAME,
  GENERATION_PREFIX,
  idPrefixOf,
  MAP_INTERNALS,
  MARKER_PREFIX,
  PARTITIONER,
  QUEUE,
  QUEUE_MARKS,
  SCHEDULE,
  SUFFIXES,
  TURNS,
  VOTE_PREFIX,
} from '../../base/model/recipe-names.ts';

/* Tells from a path which znode of a recipe it is. */

/** The tree with everything that is proposed, including the current transaction. */
export interface Paths {
  has(path: string): boolean;
}

/** The parent of a child of the root is empty, so that a name can be appended to every parent alike. */
function split(path: string): readonly [parent: string, name: string] {
  const at = path.lastIndexOf('/');
  return [path.slice(0, Math.max(at, 0)), path.slice(at + 1)];
}

const isOneOf = (name: string, names: object): boolean => Object.values(names).includes(name);

/** The path of the queue, if `path` has the name of an element in one of these directories. */
function queueOf(path: string, directories: readonly string[]): string | undefined {
  const [parent, name] = split(path);
  const [queue, directory] = split(parent);
  return directories.includes(directory) && ELEMENT_NAME.test(name) ? queue : undefined;
}

export const queueOfElement = (path: string): string | undefined =>
  queueOf(path, [QUEUE.entries, QUEUE.delayed, QUEUE.deadLetters]);

/** Whether `path` is that of a postponed element with an ordering key, which is created before its old znode is deleted. */
export const isPostponedHead = (path: string): boolean =>
  queueOf(path, [QUEUE.entries]) !== undefined && split(path)[1].includes('-due-');

export const isDeadLetter = (path: string): boolean => queueOf(path, [QUEUE.deadLetters]) !== undefined;

/** The paths of a claim's queue and element. Undefined if `path` is not that of a claim. */
export function claimAt(path: string): { readonly queue: string; readonly element: string } | undefined {
  const queue = queueOf(path, [QUEUE.taken]);
  return queue === undefined ? undefined : { queue, element: `${queue}/${QUEUE.entries}/${split(path)[1]}` };
}

export const isMarkerOf = (path: string, session: Long): boolean =>
  split(path)[1].startsWith(MARKER_PREFIX + idPrefixOf(session));

/** Whether an ephemeral znode is an entry of a wait queue, or a vote of a schedule. */
export function isTicket(path: string): boolean {
  const [parent, name] = split(path);
  const [, directory] = split(parent);
  if (directory === SCHEDULE.clocks) return name.startsWith(VOTE_PREFIX);
  // Apache ZooKeeper's numbers can be negative, but this leader's are not.
  const stem = /^(.*)\d{10}$/.exec(name)?.[1];
  return (
    stem !== undefined &&
    (directory.startsWith(TURNS) || Object.values(SUFFIXES).some((suffix) => stem.endsWith(suffix)))
  );
}

/** Whether `path` is the ticket of a consumer that waits, as for a backoff. */
export const isConsumerTicket = (path: string): boolean =>
  split(split(path)[0])[1] === QUEUE.consumers && isTicket(path);

/** The name of `path` if it is a znode that the elected process of a schedule or a partitioner writes. */
export function stateAt(path: string, tree: Paths): string | undefined {
  const [parent, name] = split(path);
  const has = (sibling: string): boolean => sibling !== name && tree.has(`${parent}/${sibling}`);
  if (isOneOf(name, PARTITIONER)) return has(PARTITIONER.election) ? name : undefined;
  // An application can have a `leader` and a `history` of its own.
  const isOfSchedule = isOneOf(name, SCHEDULE) && has(SCHEDULE.election) && tree.has(`${parent}/${SCHEDULE.clocks}`);
  return isOfSchedule ? name : undefined;
}

/** Whether `path` is a parent or a counter within a queue or a map. */
export function isStructure(path: string, tree: Paths): boolean {
  const [parent, name] = split(path);
  const [grandparent, directory] = split(parent);
  if (name === MAP_INTERNALS) return true;
  if (directory === MAP_INTERNALS) return name.startsWith(DELETIONS_PREFIX);
  if (directory === QUEUE.marks && (isOneOf(name, QUEUE_MARKS) || name.startsWith(GENERATION_PREFIX)))
    return tree.has(`${grandparent}/${QUEUE.entries}`);
  return name !== QUEUE.entries && isOneOf(name, QUEUE) && tree.has(`${parent}/${QUEUE.entries}`);
}

export const isMapEntry = (path: string, tree: Paths): boolean => tree.has(`${split(path)[0]}/${MAP_INTERNALS}`);
