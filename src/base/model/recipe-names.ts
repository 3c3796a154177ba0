import type Long from 'long';

/*
 * The names of those znodes of the recipes that the leader knows: a full tree has room for them
 * (tree/budget/bookkeeping.ts), or an increment or a subscription uses them. Earlier releases, Curator and kazoo share them, so they cannot
 * change.
 */

/** The children of a queue. */
export const QUEUE = Object.freeze({
  entries: 'entries',
  taken: 'taken',
  delayed: 'delayed',
  deadLetters: 'set-aside',
  marks: 'marks',
  consumers: 'consumers',
});

/** The children of a queue's `marks`. A generation has its number after this prefix. */
export const QUEUE_MARKS = Object.freeze({ failures: 'failures', ids: 'ids', tags: 'tags' });
export const GENERATION_PREFIX = 'generation-';

/**
 * The name of an element, with the hash of its ordering key, its due time, delay, priority, attempts and sequence
 * number. That number can be negative where the counter reaches its ceiling.
 */
export const ELEMENT_NAME = /^(key-[\da-f]{16}-|)(?:entry|due-(\d{15})-(\d+))-(\d{3})-(0*(?=\d{10}$|-)|)(-?\d+)$/;

/** The child of a map that has everything but its entries, and the prefix of the deletion counters in it. */
export const MAP_INTERNALS = '.map';
export const DELETIONS_PREFIX = 'deletions-';

/** The expiry znode of a map's key has this prefix, and then the name of its entry. */
export const EXPIRY_PREFIX = 'expires-';

/** An expiry znode has `+` and a duration from its write, or an absolute time, in ms. Other data never expires. */
export function deadlineIn(data: string | null, mtime: number): number {
  if (data === null || !/^\+?\d+$/.test(data)) return Number.POSITIVE_INFINITY;
  return Number(data) + (data[0] === '+' ? mtime : 0);
}

/** The child of a topic that has its markers, and the path from the topic to the znode that carries its messages. */
export const TOPIC_INTERNALS = '.topic';
export const TOPIC_MESSAGE = `/${TOPIC_INTERNALS}/message`;

/** The children of a schedule, and the prefix of the votes in `clocks`. */
export const SCHEDULE = Object.freeze({
  election: 'leader',
  clocks: 'clocks',
  history: 'history',
  last: 'last',
  beforeReset: 'before-reset',
});
export const VOTE_PREFIX = 'clock-';

/** The children of a partitioner. */
export const PARTITIONER = Object.freeze({ election: 'planner', plan: 'plan', slots: 'slots' });

/** What precedes the sequence number in the entries of each kind of wait queue. */
export const SUFFIXES = Object.freeze({
  lock: 'lock-',
  read: '__READ__',
  write: '__WRIT__',
  latch: 'latch-',
  permit: 'lease-',
  kazooLock: '__lock__',
  kazooRead: '__rlock__',
  next: 'next-',
});

/** A marker has this prefix, and then a unique id. */
export const MARKER_PREFIX = 'mark-';

/** The wait queue of writers that contend. A map has several, which start with this name. */
export const TURNS = `${MARKER_PREFIX}turns`;

/** The start of the unique ids that the recipes of a session generate. */
export const idPrefixOf = (session: Long): string => `${session.toString(16)}-`;
