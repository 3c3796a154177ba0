import { ZabError } from '../../model/errors.ts';
import { inFolder, split } from '../own-znode.ts';

/*
 * The znodes of a queue. `entries` and `taken` are those of kazoo's LockingQueue: an element is a
 * sequential znode in `entries`, and its consumer has an ephemeral one of the same name in `taken`.
 * kazoo's clients do not look at the others.
 *
 * Released clients refuse a queue with an unknown child and count the children of the directories
 * with elements. So any further bookkeeping must go below `marks`.
 */

export interface QueueFolders {
  readonly entries: string;
  readonly taken: string;
  /** Elements whose time has not come. */
  readonly delayed: string;
  /** Elements that no consumer can use. */
  readonly setAside: string;
  /** The marks of transactions that are carried out exactly once. */
  readonly marks: string;
  /** Consumers that wait for an element. */
  readonly consumers: string;
  /** Producers that wait for room. */
  readonly producers: string;
}

export const foldersOf = (path: string): QueueFolders => ({
  entries: inFolder(path, 'entries'),
  taken: inFolder(path, 'taken'),
  delayed: inFolder(path, 'delayed'),
  setAside: inFolder(path, 'set-aside'),
  marks: inFolder(path, 'marks'),
  consumers: inFolder(path, 'consumers'),
  producers: inFolder(path, 'producers'),
});

/** The directory with the attempts and the last error of dead letters, under their names. */
export const failuresOf = ({ marks }: QueueFolders): string => inFolder(marks, 'failures');

/** An element as its name describes it. */
export interface Entry {
  readonly name: string;
  /** From 0, which goes first, to 999. */
  readonly priority: number;
  readonly sequence: number;
  /** The attempts before the element got this name. Without meaning in `set-aside`. */
  readonly attempts: number;
  /** When it may be taken by its producer's clock, ms since 1970. 0 for an element in `entries`. */
  readonly due: number;
  /** How long it waits, ms. */
  readonly delay: number;
}

/** The greatest attempt count that a name holds. */
export const MAX_ATTEMPTS = 100;

const digits = (value: number, length: number): string => String(value).padStart(length, '0');

/**
 * Each attempt is one more zero before the sequence number. So the count moves with the element in
 * one transaction, its data is untouched, and released clients parse the same number.
 */
const suffix = (priority: number, attempts: number): string =>
  `${digits(priority, 3)}-${'0'.repeat(Math.min(attempts, MAX_ATTEMPTS))}`;

/** What stands before the sequence number of an element. */
export const entryPrefix = (priority: number, attempts = 0): string => `entry-${suffix(priority, attempts)}`;
export const delayedPrefix = (now: number, delay: number, priority: number, attempts = 0): string =>
  `due-${digits(now + delay, 15)}-${delay}-${suffix(priority, attempts)}`;

/** A dead letter is numbered by the zxid of its claim, because its record needs the name in the same transaction. */
export const deadLetterName = (priority: number, zxid: string): string =>
  entryPrefix(priority) + zxid.padStart(20, '0');

/** Sequence numbers can be negative where the counter reaches its ceiling. */
const NAME = /^(?:entry|due-(\d{15})-(\d+))-(\d{3})-(0*(?=\d{10}$|-)|)(-?\d+)$/;

/** Undefined for a znode that is not an element. */
export function entryOf(name: string): Entry | undefined {
  const match = NAME.exec(name);
  if (match === null) return undefined;
  const [, due = 0, delay = 0, priority, zeros, sequence] = match;
  return {
    name,
    due: Number(due),
    delay: Number(delay),
    priority: Number(priority),
    attempts: zeros.length,
    sequence: Number(sequence),
  };
}

/** The order in which elements are taken. The difference has 32 bits, so that negative numbers come last. */
export const byTurn = (a: Entry, b: Entry): number => a.priority - b.priority || (a.sequence - b.sequence) | 0;

/** Whether a sequential create below `prefix` was refused because the directory's counter gave a name in use. */
export const isOutOfNames = (error: unknown, prefix: string): boolean =>
  error instanceof ZabError && error.code === 'NODE_EXISTS' && error.path?.startsWith(prefix) === true;

/** Explains {@link isOutOfNames}, and returns any other error unchanged. */
export function explained(error: unknown, prefix: string): unknown {
  if (!isOutOfNames(error, prefix)) return error;
  const [directory] = split(prefix);
  const what =
    `NODE_EXISTS ${directory}: its sequence counter, which stops at 2147483647, gives a name that is in use, so nothing was stored. ` +
    'Let consumers empty this directory and then delete it, which resets the counter';
  return new ZabError('NODE_EXISTS', what, 'not-done', directory, { cause: error });
}

/** Whether a request was refused because a znode is missing: any one, or that at `path`. */
export const isMissing = (error: unknown, path?: string): boolean =>
  error instanceof ZabError &&
  error.code === 'NO_NODE' &&
  error.outcome === 'not-done' &&
  (path === undefined || error.path === path);
