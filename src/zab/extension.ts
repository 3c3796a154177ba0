/**
 * How a server without history takes part in elections:
 *
 * - `new`: it votes for the first leader of a new ensemble, until it learns that a history exists;
 * - `wait`: it has no vote until it has synchronised;
 * - `vote`: the operator has granted it a vote, with the `initialize` file;
 * - `restored`: it has only a backup, which can bootstrap an ensemble but proves nothing about an existing one.
 */
export type EmptyMode = 'new' | 'wait' | 'vote' | 'restored';

/**
 * What this library adds to votes and to the handshake of the quorum port
 * (docs/internals/protocol/extension.md). Apache ZooKeeper and earlier releases neither send nor read it. It
 * is plain JSON data: zxids are hexadecimal text.
 */
export interface Extension {
  /** The committed identity of the sender's ensemble. */
  readonly ensemble?: string;
  /** An identity that is not known to be committed, and the epoch in which it was proposed. */
  readonly proposed?: string;
  readonly proposedEpoch?: number;
  /** Present if the sender has no history. */
  readonly empty?: EmptyMode;
  /** The epoch of the sender's history, and its last zxid. In a notification, they also say that the sender probes. */
  readonly epoch?: number;
  readonly last?: string;
  /** Whether the sender leads, and a quorum has adopted its history. */
  readonly established?: boolean;
  /** With FOLLOWERINFO and LEADERINFO: the link only transfers a history between two looking servers. */
  readonly transfer?: boolean;
  /** With a PING: it concerns the progress of a synchronisation. In the handshake: the sender accepts such PINGs. */
  readonly progress?: boolean;

  // In a notification:
  /** The sender's option, in ms. If this is present, the sender responds to heartbeats. */
  readonly leaderTimeout?: number;
  /** Makes the notification a heartbeat, which is not a vote. */
  readonly heartbeat?: 'request' | 'reply';
  /** With a heartbeat: the sender has not heard from its leader within the timeout. */
  readonly suspects?: boolean;
  /** With a heartbeat: the bytes that the sender has sent and received on its quorum link with the recipient. */
  readonly sent?: number;
  readonly received?: number;
  /** The sender would not vote for the recipient. */
  readonly declines?: boolean;
  /** The version of the sender's committed configuration, while another one is pending. Also with SNAP. */
  readonly configVersion?: string;

  // From a learner, with FOLLOWERINFO or OBSERVERINFO:
  readonly storesIdentity?: boolean;
  /** The learner needs responses in request order only within each session. */
  readonly sessionOrder?: boolean;
  /** The learner needs only the last of several consecutive COMMITs. */
  readonly cumulativeCommits?: boolean;
  /** The zxid before `last`, if it is known. */
  readonly previous?: string;
  /** The last zxid that it knows to be committed. */
  readonly committed?: string;
  /** Whether it has the fingerprint of `last`. */
  readonly canVerify?: boolean;
  /** The epoch in which its tree's digest differed from the leader's. */
  readonly mismatchEpoch?: number;
  /** The free space of its volume, in bytes. */
  readonly free?: number;

  // From a leader:
  /** With LEADERINFO: it keeps the promise on which a hold rests, also across a restore. */
  readonly leases?: boolean;
  /** The fingerprint of the entry at which a synchronisation starts. */
  readonly fingerprint?: string;
  /** Why the learner's history is not a prefix of the leader's. */
  readonly diverged?: string;

  // With about two PINGs per tick:
  /** From the leader: the ensemble's time, in ms since 1970. It asks for `clock`. */
  readonly time?: number;
  /** With `time`: how long ago a quorum last confirmed the leader, in ms. */
  readonly age?: number;
  /** From a learner, also with FOLLOWERINFO or OBSERVERINFO: its wall clock, in ms since 1970. */
  readonly clock?: number;

  // With a PING in a fleet, whenever it has changed. From a learner:
  /** Whether the instance is shutting down. */
  readonly leaving?: boolean;
  /** Its current addresses, as a line of the configuration. */
  readonly entry?: string;
  /** The voters that do not answer it on their election ports. */
  readonly unreached?: readonly number[];
  /** How often its event loop has been blocked for longer than `leaderTimeout`. */
  readonly pauses?: number;
  /** How many other processes with the leader's id it has recently followed. */
  readonly leaderRestarts?: number;
  /** Whether one of its disk writes is late. */
  readonly stalled?: boolean;
  /** Its failure domains. */
  readonly place?: { readonly zone?: string; readonly machine: string };
  /** The size of the tree that it can hold, in bytes. From the leader: the fleet's budget. */
  readonly budget?: number;
  /** What sets `budget`. */
  readonly limiter?: {
    readonly id: number;
    readonly host?: string;
    /** A later release can add reasons. */
    readonly by?: 'memory' | 'disk' | 'option';
  };
  // From the leader:
  /** A random number that identifies its process. */
  readonly run?: number;
  readonly failuresTolerated?: number;
  /** Whether one machine or zone has a majority of the votes. */
  readonly concentrated?: boolean;
  /** Whether this learner is shutting down and need not wait any longer. */
  readonly released?: boolean;
  /** The decisions that it has not yet sent on this link. */
  readonly decisions?: readonly Decision[];

  // With a PING in a fleet, on demand:
  /** From a learner: the number of a request for `health`. From the leader: the request that it answers. */
  readonly inquiry?: number;
  readonly health?: FleetHealth;
}

/** The server that sets a budget. One of release 0.5.0 reports neither its host name nor the reason. */
export type Limiter = NonNullable<Extension['limiter']>;

/**
 * Why an instance is unhealthy (docs/operations/admin-page.md#check-the-fleets-health). The union is part of the
 * messages that a user's transport carries, so a further member would break released programs.
 */
export type Problem = 'down' | 'synchronising' | 'hung disk' | 'lagging' | 'flapping' | 'cut off' | 'shutting down';

export interface InstanceDiagnosis {
  readonly id: number;
  /** That of its discovery port, if the leader knows it. */
  readonly address: string | null;
  readonly role: 'voter' | 'observer' | 'non-member';
  /** Whether it could take over a vote now. */
  readonly isSpare: boolean;
  readonly problems: readonly Problem[];
  /** The voters that it does not reach, although they are up. */
  readonly cutOffFrom: readonly number[];
  /** Whether its volume has too little room for the tree. Absent unless it is true. */
  readonly isShortOfSpace?: boolean;
}

/** A fleet as its leader sees it. */
export interface FleetHealth {
  readonly targetVoters: number;
  readonly failuresTolerated: number;
  /** The machine or zone that has a majority of the votes, if any. Undefined from a release before 0.5.0. */
  readonly majorityIn?: string | null;
  readonly instances: readonly InstanceDiagnosis[];
}

/** A change of the membership that an autopilot has attempted. */
export interface Decision {
  /** The leader's epoch, and how many changes it had completed before. Together they order the decisions. */
  readonly epoch: number;
  readonly step: number;
  readonly leaderId: number;
  /** By the leader's clock, in ms since 1970. */
  readonly time: number;
  readonly text: string;
  readonly failure?: string;
}
