import Long from 'long';
import { Op } from '../../base/model/codes.ts';
import type { Stat, StoredStat } from '../../base/model/records.ts';
import { makeZxid, sharedZxid, ZXID_NONE } from '../../base/model/zxid.ts';

/*
 * A znode's metadata as int32 words, so that a tree of millions of znodes has few objects for the garbage collector.
 * The tree's table and the leader's outstanding changes share the first STAT_WORDS words, so the rules below
 * (docs/internals/protocol/znodes.md#stat-fields) exist once, and the leader predicts what every replica computes. The
 * order is that of the node digest (docs/internals/protocol/transactions.md#digest).
 */
export const CZXID = 0;
export const MZXID = 2;
export const PZXID = 4;
export const CTIME = 6;
export const MTIME = 8;
export const VERSION = 10;
/** The stored form: counts creations of children only. */
export const CVERSION = 11;
export const AVERSION = 12;
/** The raw encoded form (see {@link ownerKind}). */
export const OWNER = 13;
export const STAT_WORDS = 15;

const TWO_32 = 4294967296;

export function putLong(words: Int32Array, at: number, value: Long): void {
  words[at] = value.high;
  words[at + 1] = value.low;
}

export const longAt = (words: Int32Array, at: number): Long => new Long(words[at + 1], words[at], true);

export const zxidAt = (words: Int32Array, at: number): Long => makeZxid(words[at], words[at + 1]);

/** Writes an integer of up to 2^53 in 64-bit form. */
export function putNumber(words: Int32Array, at: number, value: number): void {
  words[at] = Math.floor(value / TWO_32);
  words[at + 1] = value;
}

export const joined = (high: number, low: number): number => high * TWO_32 + (low >>> 0);

export const numberAt = (words: Int32Array, at: number): number => joined(words[at], words[at + 1]);

/** Fills the stat words of a znode created by `zxid` at `time`. */
export function initRow(
  words: Int32Array,
  at: number,
  zxid: Long,
  time: number,
  ownerHigh: number,
  ownerLow: number,
): void {
  putLong(words, at + CZXID, zxid);
  putLong(words, at + MZXID, zxid);
  putLong(words, at + PZXID, zxid);
  putNumber(words, at + CTIME, time);
  words[at + MTIME] = words[at + CTIME];
  words[at + MTIME + 1] = words[at + CTIME + 1];
  words[at + VERSION] = 0;
  words[at + CVERSION] = 0;
  words[at + AVERSION] = 0;
  words[at + OWNER] = ownerHigh;
  words[at + OWNER + 1] = ownerLow;
}

/** Fills the stat words of an unchanged znode. The zxid and the time of its creation are in `page` at `at`. */
export function created(words: Int32Array, page: Int32Array, at: number): void {
  words[CZXID] = words[MZXID] = words[PZXID] = page[at];
  words[CZXID + 1] = words[MZXID + 1] = words[PZXID + 1] = page[at + 1];
  words[CTIME] = words[MTIME] = page[at + 2];
  words[CTIME + 1] = words[MTIME + 1] = page[at + 3];
  for (let i = VERSION; i < STAT_WORDS; i++) words[i] = 0;
}

/** Fills the stat words of a znode that was created and changed before. */
export function putStat(words: Int32Array, at: number, stat: StoredStat): void {
  initRow(words, at, stat.czxid, stat.ctime, stat.ephemeralOwner.high, stat.ephemeralOwner.low);
  putLong(words, at + MZXID, stat.mzxid);
  putLong(words, at + PZXID, stat.pzxid);
  putNumber(words, at + MTIME, stat.mtime);
  words[at + VERSION] = stat.version;
  words[at + CVERSION] = stat.cversion;
  words[at + AVERSION] = stat.aversion;
}

/**
 * Updates the parent for a creation. The counter and pzxid only grow, so replaying the log over a newer snapshot
 * changes nothing. If they could decrease, replicas would end with different Stats (ZOOKEEPER-3249, ZOOKEEPER-3145).
 * `cversion` -1 (old logs) means increment by one.
 */
export function childCreated(words: Int32Array, at: number, cversion: number, zxid: Long): void {
  const now = words[at + CVERSION];
  const next = cversion === -1 ? (now + 1) | 0 : cversion;
  if (next <= now) return;
  words[at + CVERSION] = next;
  putLong(words, at + PZXID, zxid);
}

/**
 * Updates the parent for a deletion. pzxid only grows (ZOOKEEPER-3145). Returns whether the words have changed, which
 * they do only for the first of many deletions in one transaction.
 */
export function childDeleted(words: Int32Array, at: number, zxid: Long): boolean {
  const high = words[at + PZXID];
  const isLater = zxid.high >>> 0 > high >>> 0 || (zxid.high === high && zxid.low >>> 0 > words[at + PZXID + 1] >>> 0);
  if (isLater) putLong(words, at + PZXID, zxid);
  return isLater;
}

export function dataSet(words: Int32Array, at: number, version: number, zxid: Long, time: number): void {
  putLong(words, at + MZXID, zxid);
  putNumber(words, at + MTIME, time);
  words[at + VERSION] = version;
}

// ---- the owner field (docs/internals/protocol/znodes.md#types) ----

export const OwnerKind = { none: 0, session: 1, container: 2, ttl: 3 } as const;

const CONTAINER_HIGH = 0x80000000 | 0;
const TTL_HIGH = 0xff000000 | 0;
/** The largest TTL: 40 bits of milliseconds. */
export const MAX_TTL = 0xffffffffff;

/** The `OwnerKind` that a stored owner encodes. */
export function ownerKind(high: number, low: number): number {
  if (high === 0 && low === 0) return OwnerKind.none;
  if (high === CONTAINER_HIGH && low === 0) return OwnerKind.container;
  // Bits 55..40 number the extended feature; 0 is TTL.
  if ((high & 0xffffff00) === TTL_HIGH) return OwnerKind.ttl;
  return OwnerKind.session;
}

/** The TTL in ms of a stored owner of the kind `ttl`. */
export const ttlOf = (high: number, low: number): number => (high & 0xff) * TWO_32 + (low >>> 0);

/**
 * Whether the leader's cleaner can delete the znode once it has no children: a container that had some, or an expired
 * TTL znode (docs/internals/protocol/znodes.md#types).
 */
export function isDisposable(words: Int32Array, now: number): boolean {
  const high = words[OWNER];
  const low = words[OWNER + 1];
  const kind = ownerKind(high, low);
  if (kind === OwnerKind.container) return words[CVERSION] > 0;
  return kind === OwnerKind.ttl && now - numberAt(words, MTIME) > ttlOf(high, low);
}

/**
 * Whether a container has been given data or an ACL since its creation, which its deletion would lose. A write of null
 * does not count, because a double barrier makes one in each round.
 */
export function isWrittenContainer(words: Int32Array, hasData: () => boolean): boolean {
  if (ownerKind(words[OWNER], words[OWNER + 1]) !== OwnerKind.container) return false;
  return words[AVERSION] !== 0 || (words[VERSION] !== 0 && hasData());
}

/** The upper half of the stored owner for a znode that a create transaction creates. */
export function ownerHigh(type: number, ephemeral: boolean, session: Long, ttl: number): number {
  if (type === Op.createContainer) return CONTAINER_HIGH;
  if (type === Op.createTtl) return TTL_HIGH | (Math.floor(ttl / TWO_32) & 0xff);
  return ephemeral ? session.high : 0;
}

/** Lower half of the same. */
export function ownerLow(type: number, ephemeral: boolean, session: Long, ttl: number): number {
  if (type === Op.createContainer) return 0;
  if (type === Op.createTtl) return ttl | 0;
  return ephemeral ? session.low : 0;
}

/**
 * The Stat that a client sees (docs/internals/protocol/znodes.md#stat-fields), from the stat words in `w` at `at`:
 * cversion also counts deletions, and only a session is shown as the owner.
 */
export function statOf(w: Int32Array, at: number, dataLength: number, numChildren: number): Stat {
  const czxid = zxidAt(w, at + CZXID);
  return {
    czxid,
    mzxid: sharedZxid(w[at + MZXID], w[at + MZXID + 1], czxid),
    ctime: numberAt(w, at + CTIME),
    mtime: numberAt(w, at + MTIME),
    version: w[at + VERSION],
    cversion: (2 * w[at + CVERSION] - numChildren) | 0,
    aversion: w[at + AVERSION],
    ephemeralOwner: shownOwner(w[at + OWNER], w[at + OWNER + 1]),
    dataLength,
    numChildren,
    pzxid: sharedZxid(w[at + PZXID], w[at + PZXID + 1], czxid),
  };
}

/** Like {@link statOf}, for a znode that has not changed since its creation. */
export const createdStat = (zxid: Long, time: number, dataLength: number): Stat => ({
  czxid: zxid,
  mzxid: zxid,
  ctime: time,
  mtime: time,
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: ZXID_NONE,
  dataLength,
  numChildren: 0,
  pzxid: zxid,
});

export const shownOwner = (high: number, low: number): Long =>
  ownerKind(high, low) === OwnerKind.session ? new Long(low, high, true) : ZXID_NONE;
