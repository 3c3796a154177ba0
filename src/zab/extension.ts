/*
 * What this library adds to votes and to the packets of the quorum port (docs/internals/protocol/extension.md). Apache
 * ZooKeeper neither sends nor reads it. An extension is plain JSON data, in which zxids are hexadecimal text.
 */

/**
 * How a server without history takes part in elections:
 *
 * - `new`: it votes for the first leader of a new ensemble, until it learns that a history exists;
 * - `wait`: it has no vote until it has synchronised;
 * - `vote`: the operator has granted it a vote, with the `initialize` file;
 * - `restored`: it has only a backup, which can bootstrap an ensemble but proves nothing about an existing one.
 */
export type EmptyMode = 'new' | 'wait' | 'vote' | 'restored';

/** What the sender knows of its ensemble's identity. */
export interface IdentityFields {
  /** The committed identity. */
  readonly ensemble?: string;
  /** An identity that is not known to be committed, and the epoch in which it was proposed. */
  readonly proposed?: string;
  readonly proposedEpoch?: number;
}

/** The end of the sender's history. */
export interface HistoryFields {
  /** Present if the sender has no history. */
  readonly empty?: EmptyMode;
  /** The epoch of the sender's history, and its last zxid. In a notification, they also say that the sender probes. */
  readonly epoch?: number;
  readonly last?: string;
}

/** What makes a notification a heartbeat, which is not a vote. */
export interface HeartbeatFields {
  readonly heartbeat?: 'request' | 'reply';
  /** Whether the sender has not heard from its leader within the timeout. */
  readonly suspects?: boolean;
  /** The bytes that the sender has sent and received on its quorum link with the recipient. */
  readonly sent?: number;
  readonly received?: number;
}

/** The extension of a notification. */
export interface VoteExtension extends Pick<IdentityFields, 'ensemble'>, HistoryFields, HeartbeatFields {
  /** Whether the sender leads, and a quorum has adopted its history. */
  readonly established?: boolean;
  /** The sender's option, in ms. If this is present, the sender responds to heartbeats. */
  readonly leaderTimeout?: number;
  /** Whether the sender would not vote for the recipient. */
  readonly declines?: boolean;
  /** The version of the sender's committed configuration, while another one is pending. */
  readonly configVersion?: string;
}

/** What both ends of a link say in their first packet. */
export interface HandshakeFields extends IdentityFields, HistoryFields {
  /** Whether the link only transfers a history between two looking servers. */
  readonly transfer?: boolean;
  /** Whether the sender accepts PINGs about the progress of a synchronisation. */
  readonly progress?: boolean;
}

/** The extension of FOLLOWERINFO and OBSERVERINFO. */
export interface LearnerExtension extends HandshakeFields {
  readonly storesIdentity?: boolean;
  /** The learner needs responses in request order only within each session. */
  readonly sessionOrder?: boolean;
  /** The learner needs only the last of several consecutive COMMITs. */
  readonly cumulativeCommits?: boolean;
  /** The learner completes a sync only when it has applied the zxid of the SYNC, so the SYNC can precede that commit. */
  readonly syncPoints?: boolean;
  /** The zxid before `last`, if it is known. */
  readonly previous?: string;
  /** The last zxid that it knows to be committed. */
  readonly committed?: string;
  /** Whether it has the fingerprint of `last`. */
  readonly canVerify?: boolean;
  /** The oldest entry whose fingerprint it has. It can truncate its log to that or a later one. */
  readonly oldest?: string;
  /** The epoch in which its tree's digest differed from the leader's. */
  readonly mismatchEpoch?: number;
  /** The free space of its volume, in bytes. */
  readonly free?: number;
  /** Its wall clock, in ms since 1970. */
  readonly clock?: number;
}

/** The extension of a leader's packets from LEADERINFO to UPTODATE. */
export interface LeaderExtension extends HandshakeFields {
  /** Whether a quorum has adopted its history. */
  readonly established?: boolean;
  /** With LEADERINFO: it keeps the promise on which a hold rests, also across a restore. */
  readonly leases?: boolean;
  /** The fingerprint of the entry at which a synchronisation starts. */
  readonly fingerprint?: string;
  /** Why the learner's history is not a prefix of the leader's. */
  readonly diverged?: string;
  /** With SNAP: the version of its committed configuration, while another one is pending. */
  readonly configVersion?: string;
}

/** The extension of a PING. It can have further fields, which the protocol does not read. */
export interface PingExtension extends Pick<IdentityFields, 'ensemble'> {
  /** Whether the PING concerns only the progress of a synchronisation. */
  readonly progress?: boolean;
  /** From the leader, about twice per tick: the ensemble's time, in ms since 1970. It asks for `clock`. */
  readonly time?: number;
  /** With `time`: how long ago a quorum last confirmed the leader, in ms. */
  readonly age?: number;
  /** From a learner: its wall clock, in ms since 1970. */
  readonly clock?: number;
}
