import Long from 'long';
import { OrderedLong } from './ordered-long.ts';

/*
 * A zxid is 64 bits: the epoch in the upper 32, the counter in the lower 32. Everything here works
 * on the two halves, because general Long arithmetic costs several times more. Epochs and counters
 * are handled as unsigned numbers (0 .. 2^32-1).
 */

/**
 * A transaction id: the epoch in the upper 32 bits, the counter in the lower 32. The zxids of this library compare by
 * value with `<`, `<=`, `>` and `>=`. Test equality with `equals`.
 */
export type Zxid = Long;

/**
 * A zxid or a session id in any form that a program might have stored: a Long, its JSON or `structuredClone` form, a
 * bigint, or a decimal or `0x`-prefixed hexadecimal string.
 */
export type LongInput = Long | bigint | string | { low: number; high: number; unsigned: boolean };

/** Converts a value to an unsigned Long; undefined if it does not represent one. */
export function longOf(value: unknown): Long | undefined {
  if (typeof value === 'string')
    return /^(?:-?\d{1,20}|0x[\da-f]{1,16})$/i.test(value) ? longOf(BigInt(value)) : undefined;
  if (typeof value === 'bigint') {
    // Java writes an id with its highest bit set as a negative number.
    const isInRange = BigInt.asUintN(64, value) === value || BigInt.asIntN(64, value) === value;
    return isInRange ? Long.fromBigInt(value, true) : undefined;
  }
  if (typeof value !== 'object' || value === null) return undefined;
  const { low, high } = value as Partial<Long>;
  return isWord(low) && isWord(high) ? new Long(low, high, true) : undefined;
}

/** 32 bits, signed or not. */
const isWord = (word: unknown): word is number =>
  typeof word === 'number' && ((word | 0) === word || word >>> 0 === word);

/** The zxid of an empty history. It is not `Long.UZERO`, which other users of that package share. */
export const ZXID_NONE: Long = Object.freeze(new Long(0, 0, true));

export const copyOfLong = ({ low, high, unsigned }: Long): Long => new Long(low, high, unsigned);

/** Freezes a session id that this library shares with the application. */
export const frozenLong = (long: Long): Long => (long.isZero() ? ZXID_NONE : Object.freeze(long));

/** A copy that compares by value, also of a plain `Long` from a custom seam or of the fields from another thread. */
export const copyOfZxid = ({ low, high }: Long): Long => makeZxid(high, low);

/** Freezes a zxid that this library shares with the application, or a copy if it would not compare by value. */
export const frozenZxid = (zxid: Long): Long => frozenLong(zxid instanceof OrderedLong ? zxid : copyOfZxid(zxid));

/** The zxid of `epoch` and `counter`, each 0 .. 2^32-1. */
export function makeZxid(epoch: number, counter: number): Long {
  // Zero stays deeply equal to `Long.UZERO` and to the owner of a persistent znode. Its text compares correctly anyway.
  return (epoch | counter) === 0 ? new Long(0, 0, true) : new OrderedLong(counter, epoch);
}

/** The high 32 bits of a zxid: the epoch of the leader that proposed the transaction. */
export const epochOf = (zxid: Long): number => zxid.high >>> 0;
/** The low 32 bits of a zxid: the position of the transaction in its epoch. */
export const counterOf = (zxid: Long): number => zxid.low >>> 0;

/** Negative, zero or positive if `a` is before, equal to or after `b`. */
export function compareZxid(a: Long, b: Long): number {
  return a.high === b.high ? (a.low >>> 0) - (b.low >>> 0) : (a.high >>> 0) - (b.high >>> 0);
}

/** Most znodes have one zxid in several fields. Returning `other` if it has this value keeps a read cheap. */
export const sharedZxid = (high: number, low: number, other: Long): Long =>
  low === other.low && high === other.high ? other : makeZxid(high, low);

/** Whether two zxids are equal. */
export const zxidEquals = (a: Long, b: Long): boolean => a.low === b.low && a.high === b.high;

export const maxZxid = (a: Long, b: Long): Long => (compareZxid(a, b) >= 0 ? a : b);
export const minZxid = (a: Long, b: Long): Long => (compareZxid(a, b) <= 0 ? a : b);

/** The zxid after `zxid` in the same epoch. The caller has checked that the counter is not the last. */
export const nextZxid = (zxid: Long): Long => makeZxid(zxid.high, zxid.low + 1);

/**
 * Whether `next` can directly follow `last` in a history: the next counter of the same epoch, or the first transaction
 * of a later one.
 */
export function followsInHistory(last: Long, next: Long): boolean {
  if (next.high === last.high) return next.low >>> 0 === (last.low >>> 0) + 1;
  return next.high >>> 0 > last.high >>> 0 && next.low === 1;
}

/** `0x` and lower-case hex without padding, as ZooKeeper prints zxids and names its files. */
export const formatZxid = (zxid: Long): string => `0x${zxidHex(zxid)}`;

/** Lower-case hex without padding or prefix. */
export function zxidHex(zxid: Long): string {
  const high = zxid.high >>> 0;
  const low = (zxid.low >>> 0).toString(16);
  return high === 0 ? low : high.toString(16) + low.padStart(8, '0');
}

/** Parses the result of `zxidHex`. Returns undefined if `text` is not 1 to 16 hex digits. */
export function parseZxidHex(text: string): Long | undefined {
  if (!/^[0-9a-f]{1,16}$/i.test(text)) return undefined;
  const high = text.length > 8 ? Number.parseInt(text.slice(0, -8), 16) : 0;
  return makeZxid(high, Number.parseInt(text.slice(-8), 16));
}
