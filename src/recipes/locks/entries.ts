import type Long from 'long';
import type { Stat } from '../../base/model/records.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { isEphemeral } from '../runtime/znodes/child-stats.ts';

/** A child whose name ends in a sequence number, which gives its position in the wait queue. */
export interface QueueEntry {
  readonly name: string;
  /** The name without the number. */
  readonly stem: string;
  readonly sequence: number;
  /** Orders the entries at the {@link CEILING}. */
  readonly czxid?: Long;
}

/**
 * A kind of queue entry: the marker that precedes the number in its name, and the kinds that block it.
 *
 * @internal
 */
export interface EntryKind {
  readonly suffix: string;
  readonly waitsFor: readonly string[];
}

/** A parent's sequence counter saturates here, so all later entries have this number. */
export const CEILING = 2 ** 31 - 1;

const DIGITS = 10;

/** Apache ZooKeeper assigns negative numbers to concurrent creates at the ceiling. */
const OVERFLOWED = /[-_]-21\d{8}$/;

/** Undefined if the name does not end in a sequence number. */
export function entryOf(name: string): QueueEntry | undefined {
  const digits = name.slice(-DIGITS);
  if (!/^\d{10}$/.test(digits)) return undefined;
  if (OVERFLOWED.test(name)) return { name, stem: name.slice(0, -DIGITS - 1), sequence: CEILING };
  const sequence = Number(digits);
  return sequence > CEILING ? undefined : { name, stem: name.slice(0, -DIGITS), sequence };
}

export const hasSuffix = ({ stem }: QueueEntry, suffixes: readonly string[]): boolean =>
  suffixes.some((suffix) => stem.endsWith(suffix));

/** The order of a wait queue. */
export const compare = (a: QueueEntry, b: QueueEntry): number =>
  a.sequence - b.sequence || (a.czxid && b.czxid ? compareZxid(a.czxid, b.czxid) : 0);

/** Whether no entry can be between these two. */
export const areAdjacent = (first: QueueEntry, second: QueueEntry): boolean =>
  second.sequence === first.sequence + 1 && second.sequence < CEILING;

/** A name or path with the UUID that kazoo gives to its entries. */
const KAZOO_NAME = /(?:^|\/)[\da-f]{32}[^/]+$/;

/**
 * Distinguishes an entry from an unrelated znode with a similar name. Entries are ephemeral, except those of kazoo's
 * `acquire(ephemeral=False)`, which are recognised by never having had a child.
 */
export const isEntry = (name: string, stat: Stat): boolean =>
  isEphemeral(stat) || (KAZOO_NAME.test(name) && stat.cversion === 0);
