import type Long from 'long';
import type { Stat } from '../../model/records.ts';
import { compareZxid } from '../../model/zxid.ts';
import { isEphemeral } from '../child-stats.ts';

/** A child whose name ends in a sequence number, which tells its place in the line. */
export interface LineEntry {
  readonly name: string;
  /** The name without the number. */
  readonly stem: string;
  readonly sequence: number;
  /** Orders the entries at the {@link CEILING}. */
  readonly czxid?: Long;
}

/** What the names of one sort of entries have before the number, and which sorts must go first. */
export interface EntryKind {
  readonly mark: string;
  readonly waitsFor: readonly string[];
}

/** The counter of a directory stops here, so all later entries have this number. */
export const CEILING = 2 ** 31 - 1;

const DIGITS = 10;

/** ZooKeeper's own servers give negative numbers to creates that are in flight together at the ceiling. */
const OVERFLOWED = /[-_]-21\d{8}$/;

/** Undefined if the name does not end in a sequence number. */
export function entryOf(name: string): LineEntry | undefined {
  const digits = name.slice(-DIGITS);
  if (!/^\d{10}$/.test(digits)) return undefined;
  if (OVERFLOWED.test(name)) return { name, stem: name.slice(0, -DIGITS - 1), sequence: CEILING };
  const sequence = Number(digits);
  return sequence > CEILING ? undefined : { name, stem: name.slice(0, -DIGITS), sequence };
}

export const hasMark = ({ stem }: LineEntry, marks: readonly string[]): boolean =>
  marks.some((mark) => stem.endsWith(mark));

/** The order of a line. */
export const compare = (a: LineEntry, b: LineEntry): number =>
  a.sequence - b.sequence || (a.czxid && b.czxid ? compareZxid(a.czxid, b.czxid) : 0);

/** Whether no entry can be between these two. */
export const areAdjacent = (first: LineEntry, second: LineEntry): boolean =>
  second.sequence === first.sequence + 1 && second.sequence < CEILING;

/** A name or path with the UUID that kazoo gives to its entries. */
const OF_KAZOO = /(?:^|\/)[\da-f]{32}[^/]+$/;

/**
 * Tells an entry from a directory that is named like one. Entries are ephemeral, except for those of
 * kazoo's `acquire(ephemeral=False)`, which unlike a directory have never had a child.
 */
export const isEntry = (name: string, stat: Stat): boolean =>
  isEphemeral(stat) || (OF_KAZOO.test(name) && stat.cversion === 0);
