import type Long from 'long';
import { compareZxid, makeZxid } from '../../base/model/zxid.ts';
import { NON_VOTER, type Notification } from '../messages.ts';

/** A candidate for leader, with its last zxid and the epoch of its history. */
export interface Vote {
  readonly leader: number;
  readonly zxid: Long;
  readonly peerEpoch: number;
}

/** The vote of a non-voting server. Every real vote is better. */
export const NO_VOTE: Vote = { leader: NON_VOTER, zxid: makeZxid(0x80000000, 0), peerEpoch: NON_VOTER };

/**
 * The order of votes (docs/internals/protocol/election.md#fast-election): epoch, then zxid, then server id.
 * Positive when `a` is better.
 */
export const compareVotes = (a: Vote, b: Vote): number => compareHistories(a, b) || a.leader - b.leader;

/** Positive when `a` has the longer history. */
export const compareHistories = (a: Omit<Vote, 'leader'>, b: Omit<Vote, 'leader'>): number =>
  a.peerEpoch - b.peerEpoch || compareZxid(a.zxid, b.zxid);

/** Equality while a LOOKING server is involved. The caller compares the round. */
export const sameVote = (a: Vote, b: Vote): boolean => compareVotes(a, b) === 0;

/**
 * Equality between settled servers, which may remember different zxids and rounds of the same
 * election (ZOOKEEPER-1732, ZOOKEEPER-1818).
 */
export const sameLeader = (a: Vote, b: Vote): boolean => a.leader === b.leader && a.peerEpoch === b.peerEpoch;

/**
 * The vote in a notification, or undefined if it has none: the sender is a non-voter, a legacy server that sends no
 * epoch, or a ZooKeeper server without a database, whose zxid is -1.
 */
export function voteOf(n: Notification): Vote | undefined {
  if (n.leader === NON_VOTER || n.peerEpoch === undefined || n.zxid.not().isZero()) return undefined;
  return { leader: n.leader, zxid: n.zxid, peerEpoch: n.peerEpoch };
}
