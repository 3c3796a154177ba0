import type Long from 'long';
import type { Request, SnapshotHead, ZnodeRecord } from '../base/model/records.ts';
import type { LogEntry } from './entry.ts';
import type { LeaderExtension, LearnerExtension, PingExtension, VoteExtension } from './extension.ts';

/**
 * Packet types of the quorum port (docs/internals/protocol/quorum-port.md#packets). The negative ones are the
 * parts of the snapshot stream that follows SNAP.
 */
export const Packet = Object.freeze({
  REQUEST: 1,
  PROPOSAL: 2,
  ACK: 3,
  COMMIT: 4,
  PING: 5,
  REVALIDATE: 6,
  SYNC: 7,
  INFORM: 8,
  COMMITANDACTIVATE: 9,
  NEWLEADER: 10,
  FOLLOWERINFO: 11,
  UPTODATE: 12,
  DIFF: 13,
  TRUNC: 14,
  SNAP: 15,
  OBSERVERINFO: 16,
  LEADERINFO: 17,
  ACKEPOCH: 18,
  INFORMANDACTIVATE: 19,
  SNAPSHOT_HEAD: -1,
  SNAPSHOT_NODES: -2,
  SNAPSHOT_END: -3,
} as const);

/** The version of the quorum protocol that introduced LEADERINFO and ACKEPOCH. No other version is supported. */
export const PROTOCOL_VERSION = 0x10000;

/** ZooKeeper stores epochs in 31 bits, so this is the highest epoch that every server can store. */
export const MAX_EPOCH = 0x7fffffff;

/**
 * The largest accepted epoch increase. Elections cannot move a server this far ahead, and a false claim would exhaust
 * the remaining epochs.
 */
export const MAX_EPOCH_JUMP = 0x100000;

/** A session that was active on a learner since its last PING response. `timeout` is in ms. */
export interface SessionTouch {
  readonly sessionId: Long;
  readonly timeout: number;
}

/** A message that can carry an extension. A transport must deliver it whole, or identities and histories are not compared. */
interface Extensible<Extension> {
  readonly extension?: Extension;
}

/** Packets whose main content is a zxid. */
export interface ZxidMessage extends Extensible<LeaderExtension> {
  readonly type:
    | typeof Packet.ACK
    | typeof Packet.COMMIT
    | typeof Packet.SYNC
    | typeof Packet.UPTODATE
    | typeof Packet.DIFF
    | typeof Packet.TRUNC
    | typeof Packet.SNAP;
  readonly zxid: Long;
  /** With the SNAP of a large tree: roughly how many znodes follow. A transport may omit it. */
  readonly znodes?: number;
}
export interface RequestMessage {
  readonly type: typeof Packet.REQUEST;
  readonly request: Request;
}
export interface EntryMessage {
  readonly type: typeof Packet.PROPOSAL | typeof Packet.INFORM;
  readonly entry: LogEntry;
}
/** `touches` is null from the leader, and a list (perhaps empty) from a learner. */
export interface PingMessage extends Extensible<PingExtension> {
  readonly type: typeof Packet.PING;
  readonly zxid: Long;
  readonly touches: readonly SessionTouch[] | null;
}
/** A learner's request has a `timeout` (ms); the leader's response has `valid`. */
export interface RevalidateMessage {
  readonly type: typeof Packet.REVALIDATE;
  readonly sessionId: Long;
  readonly timeout?: number;
  readonly valid?: boolean;
}
export interface CommitAndActivateMessage {
  readonly type: typeof Packet.COMMITANDACTIVATE;
  readonly zxid: Long;
  readonly designatedLeader: number;
}
export interface InformAndActivateMessage {
  readonly type: typeof Packet.INFORMANDACTIVATE;
  readonly designatedLeader: number;
  readonly entry: LogEntry;
}
/** `config` is the ensemble's configuration text, or null to and from old servers. */
export interface NewLeaderMessage extends Extensible<LeaderExtension> {
  readonly type: typeof Packet.NEWLEADER;
  readonly zxid: Long;
  readonly config: string | null;
}
/** FOLLOWERINFO or OBSERVERINFO; `zxid` is acceptedEpoch with counter 0. */
export interface LearnerInfoMessage extends Extensible<LearnerExtension> {
  readonly type: typeof Packet.FOLLOWERINFO | typeof Packet.OBSERVERINFO;
  readonly zxid: Long;
  readonly serverId: number;
  readonly protocolVersion: number;
  readonly configVersion: Long;
  /** Whether the learner accepts ACKs from the leader. ZooKeeper servers do not. */
  readonly takesLeaderAcks?: boolean;
}
/** `zxid` is the new epoch with counter 0. */
export interface LeaderInfoMessage extends Extensible<LeaderExtension> {
  readonly type: typeof Packet.LEADERINFO;
  readonly zxid: Long;
  readonly protocolVersion: number;
}
/**
 * `zxid` is the last one in the learner's log. `currentEpoch` is -1 if it had accepted the epoch
 * before.
 */
export interface AckEpochMessage {
  readonly type: typeof Packet.ACKEPOCH;
  readonly zxid: Long;
  readonly currentEpoch: number;
}
export interface SnapshotHeadMessage {
  readonly type: typeof Packet.SNAPSHOT_HEAD;
  readonly head: SnapshotHead;
}
export interface SnapshotNodesMessage {
  readonly type: typeof Packet.SNAPSHOT_NODES;
  readonly nodes: readonly ZnodeRecord[];
}
export interface SnapshotEndMessage {
  readonly type: typeof Packet.SNAPSHOT_END;
}

/** A message of the quorum port. `zab-ensemble/wire` has its codec. */
export type QuorumMessage =
  | ZxidMessage
  | RequestMessage
  | EntryMessage
  | PingMessage
  | RevalidateMessage
  | CommitAndActivateMessage
  | InformAndActivateMessage
  | NewLeaderMessage
  | LearnerInfoMessage
  | LeaderInfoMessage
  | AckEpochMessage
  | SnapshotHeadMessage
  | SnapshotNodesMessage
  | SnapshotEndMessage;

/** The states that a server reports in an election (docs/internals/protocol/election.md#notifications). */
export const PeerState = Object.freeze({ LOOKING: 0, FOLLOWING: 1, LEADING: 2, OBSERVING: 3 } as const);
export type PeerStateCode = (typeof PeerState)[keyof typeof PeerState];

/**
 * The value of `leader`, `zxid` and `peerEpoch` in the notification of a server without a vote:
 * -2^63.
 */
export const NON_VOTER = -(2 ** 63);

/**
 * A vote in wire form (docs/internals/protocol/election.md#notifications). Ids, rounds and epochs have 64 bits on the
 * wire and are numbers here. `version` is 0 and `config` is null for the legacy bodies of 28 bytes (`peerEpoch`
 * undefined) and 40 bytes.
 */
export interface Notification extends Extensible<VoteExtension> {
  readonly kind: 'notification';
  readonly state: PeerStateCode;
  readonly leader: number;
  readonly zxid: Long;
  /** The round of the election. ZooKeeper calls it logical clock or electionEpoch. */
  readonly electionEpoch: number;
  readonly peerEpoch: number | undefined;
  readonly version: number;
  readonly config: string | null;
}

/** The request of the basic election (docs/internals/protocol/election.md#basic-election): 4 bytes. */
export interface VoteRequest {
  readonly kind: 'voteRequest';
  readonly xid: number;
}
/** The response of the basic election: 28 bytes. */
export interface VoteResponse {
  readonly kind: 'voteResponse';
  readonly xid: number;
  readonly id: number;
  readonly leader: number;
  readonly zxid: Long;
}

/** A message of the election port. `zab-ensemble/wire` has its codec. */
export type ElectionMessage = Notification | VoteRequest | VoteResponse;
