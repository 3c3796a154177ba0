import type { LongInput } from '../../base/model/zxid.ts';
import * as unchecked from '../../base/model/zxid.ts';
import { checkedLong } from './arguments.ts';

/*
 * The exported zxid functions. Those in base/model/zxid.ts read the two halves of a Long without checking, so they
 * would treat a stored string or bigint as zero, and any two fencing tokens as equal.
 */

/**
 * Negative, zero or positive if `a` is before, equal to or after `b`. Like the other zxid functions, it throws
 * BAD_ARGUMENTS for a value that is not a {@link LongInput}, such as a number.
 */
export const compareZxid = (a: LongInput, b: LongInput): number =>
  unchecked.compareZxid(checkedLong('a zxid', a), checkedLong('a zxid', b));

/** Whether two zxids are equal. */
export const zxidEquals = (a: LongInput, b: LongInput): boolean => compareZxid(a, b) === 0;

/** The high 32 bits of a zxid: the epoch of the leader that proposed the transaction. */
export const epochOf = (zxid: LongInput): number => unchecked.epochOf(checkedLong('a zxid', zxid));

/** The low 32 bits of a zxid: the position of the transaction in its epoch. */
export const counterOf = (zxid: LongInput): number => unchecked.counterOf(checkedLong('a zxid', zxid));

/** Lower-case hex without padding or prefix. */
export const zxidHex = (zxid: LongInput): string => unchecked.zxidHex(checkedLong('a zxid', zxid));

/** `0x` and lower-case hex without padding, as ZooKeeper prints zxids and names its files. */
export const formatZxid = (zxid: LongInput): string => `0x${zxidHex(zxid)}`;
