import { ZabError } from '../../base/model/errors.ts';
import { ELEMENT_NAME, QUEUE, QUEUE_MARKS } from '../../base/model/recipe-names.ts';
import { MAX_ATTEMPTS } from '../runtime/attempts.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';

/*
 * The znodes of a queue. `entries` and `taken` match kazoo's LockingQueue: an element is a sequential znode in
 * `entries`, and its consumer owns an ephemeral znode of the same name in `taken`. kazoo's clients ignore the others.
 *
 * Clients count the children of the parents that hold elements, so any further bookkeeping must go below `marks`.
 */

export interface QueueParents {
  readonly entries: string;
  readonly taken: string;
  /** Elements that are not due yet. */
  readonly delayed: string;
  /** Dead letters. */
  readonly deadLetters: string;
  /** The markers of exactly-once transactions. */
  readonly marks: string;
  /** Consumers that wait for an element. */
  readonly consumers: string;
  /** Producers that wait for capacity. */
  readonly producers: string;
}

export const parentsOf = (path: string): QueueParents => ({
  entries: childPath(path, QUEUE.entries),
  taken: childPath(path, QUEUE.taken),
  delayed: childPath(path, QUEUE.delayed),
  deadLetters: childPath(path, QUEUE.deadLetters),
  marks: childPath(path, QUEUE.marks),
  consumers: childPath(path, QUEUE.consumers),
  producers: childPath(path, 'producers'),
});

/** The parent of the failure records, which have the same names as their elements. */
export const failuresOf = ({ marks }: QueueParents): string => childPath(marks, QUEUE_MARKS.failures);

/** The parents of the two znodes that link an element and its caller's id. */
export const idsOf = ({ marks }: QueueParents): string => childPath(marks, QUEUE_MARKS.ids);
export const tagsOf = ({ marks }: QueueParents): string => childPath(marks, QUEUE_MARKS.tags);

/** An element as its name describes it. */
export interface ElementName {
  readonly name: string;
  /** The start of the name, which the elements of one ordering key share (subqueues.ts). Empty without a key. */
  readonly keyPrefix: string;
  /** From 0 (highest) to 999. */
  readonly priority: number;
  /** That of a dead letter is rounded, because it has 22 digits: see {@link byNumber}. */
  readonly sequence: number;
  /** The number of attempts before the element got this name. Meaningless in `set-aside`. */
  readonly attempts: number;
  /** When the element is due by its producer's clock, in ms since the Unix epoch. 0 if it is not delayed. */
  readonly due: number;
  /** The element's delay, in ms. */
  readonly delay: number;
}

export const KEY_PREFIX = 'key-';

const digits = (value: number, length: number): string => String(value).padStart(length, '0');

/**
 * Each attempt adds one zero before the sequence number. So the count moves with the element in one transaction, its
 * data is untouched, and clients of earlier releases parse the same number.
 */
const suffix = (priority: number, attempts: number): string =>
  `${digits(priority, 3)}-${'0'.repeat(Math.min(attempts, MAX_ATTEMPTS))}`;

/** The part of an element's name before its sequence number. */
export const entryPrefix = (priority: number, attempts = 0): string => `entry-${suffix(priority, attempts)}`;
export const delayedPrefix = (now: number, delay: number, priority: number, attempts = 0, mark = ''): string =>
  `due-${digits(now + delay, 15)}-${mark}${delay}-${suffix(priority, attempts)}`;

/** How an element is postponed. `now` is the ensemble's time. */
export type Postponement = Readonly<Record<'now' | 'delay' | 'attempts', number>>;

/**
 * The name of a postponed element that keeps its number from `entries`. That identifies it, and lets the same transaction
 * create its failure record. A zero before the delay says that it has one. No sequential znode has that zero, so the
 * name is also unique in `delayed`.
 */
export function postponedName(name: string, { now, delay, attempts }: Postponement, hasFailed: boolean): string {
  const entry = entryOf(name)!;
  // The name must differ from the current one, even after the time was set back.
  const start = now + delay === entry.due ? now + 1 : now;
  const prefix = delayedPrefix(start, delay, entry.priority, attempts, hasFailed ? '0' : '');
  return entry.keyPrefix + prefix + digits(entry.sequence, 10);
}

/** Whether the element with this name was postponed with a failure record. */
export const isRetry = (name: string): boolean => /due-\d{15}-0\d/.test(name);

/** The parent of an element while it is postponed. */
export const parentOfPostponed = (parents: QueueParents, { keyPrefix }: ElementName): string =>
  keyPrefix === '' ? parents.delayed : parents.entries;

/**
 * A dead letter is numbered by the zxid of its claim and its position in that transaction, because its record needs the
 * name in the transaction that creates it.
 */
export const deadLetterName = ({ keyPrefix, priority }: ElementName, zxid: string, position: number): string =>
  keyPrefix + entryPrefix(priority) + zxid.padStart(20, '0') + digits(position, 2);

/** Undefined for a znode that is not an element. */
export function entryOf(name: string): ElementName | undefined {
  const match = ELEMENT_NAME.exec(name);
  if (match === null) return undefined;
  const [, keyPrefix, due = 0, delay = 0, priority, zeros, sequence] = match;
  return {
    name,
    keyPrefix,
    due: Number(due),
    delay: Number(delay),
    priority: Number(priority),
    attempts: zeros.length,
    sequence: Number(sequence),
  };
}

/** Whether the element with this name has an ordering key. */
export const hasKey = (name: string): boolean => name.startsWith(KEY_PREFIX);

/** The `keyPrefix` of an element that has one. */
export const keyPrefixOf = (name: string): string => name.slice(0, name.indexOf('-', KEY_PREFIX.length) + 1);

type Position = Pick<ElementName, 'priority' | 'sequence'>;

/** The order in which elements are taken. The difference has 32 bits, so that negative numbers come last. */
export const byPosition = (a: Position, b: Position): number =>
  a.priority - b.priority || (a.sequence - b.sequence) | 0;

const numberIn = ({ name }: ElementName): string => name.slice(name.lastIndexOf('-') + 1);

/** Compares the sequence numbers of any two elements exactly. */
export const byNumber = (a: ElementName, b: ElementName): number =>
  a.sequence - b.sequence || Number(BigInt(numberIn(a)) - BigInt(numberIn(b)));

/** For a create that has failed because the parent's counter produced a name in use. */
export function outOfNames(directory: string, cause?: unknown): ZabError {
  const what =
    `NODE_EXISTS ${directory}: its sequence counter is exhausted at 2147483647, so nothing was stored. ` +
    'To reset the counter, let consumers drain this znode and then delete it';
  return new ZabError('NODE_EXISTS', what, 'not-done', directory, { cause });
}

/** Whether a request failed because a znode is missing: any znode, or the one at `path`. */
export const isMissing = (error: unknown, path?: string): boolean =>
  error instanceof ZabError &&
  error.code === 'NO_NODE' &&
  error.outcome === 'not-done' &&
  (path === undefined || error.path === path);
