import type Long from 'long';
import type { Request, SnapshotHead, ZnodeRecord } from '../base/model/records.ts';
import type { Reachability } from './election/reachability.ts';
import type { VoteScreen } from './election/vote-screen.ts';
import type { EnsembleConfig } from './ensemble-config.ts';
import type { LogEntry } from './entry.ts';
import type { History } from './history.ts';
import type { Identity } from './identity.ts';
import type { SessionTouch } from './messages.ts';
import type { LinkToken, Outbox } from './outbox.ts';
import type { QuorumRules } from './quorum.ts';

/** The replicated state as the protocol sees it. All calls are synchronous. */
export interface StateMachine {
  /**
   * Leader: turns a request into the transaction with this zxid. A request that fails becomes a
   * transaction with its error. `from` is the learner's link, or null for this process.
   */
  prepare(request: Request, zxid: Long, from: LinkToken | null): LogEntry;
  /** Leader: how many znodes the committed tree has. */
  readonly znodes: number;
  /** How long one request can block a healthy server with the current state, in ms. */
  longestStall(): number;
  /** Leader: sessions were active on a learner. */
  touch(touches: readonly SessionTouch[]): void;
  /**
   * Leader: whether the session is alive. If so, it now belongs to the learner on link `from` (null: to this process).
   */
  revalidate(sessionId: Long, timeout: number, from: LinkToken | null): boolean;
  /** The configuration text that this entry sets; null for any other entry. */
  configOf(entry: LogEntry): string | null;
  /** Learner: whether a proposal can be decoded. One that cannot must not enter the log. */
  readable(entry: LogEntry): boolean;
  /** Learner: sessions that were active here, for the PING response. */
  touches(): readonly SessionTouch[];
  /**
   * Learner: receives a snapshot in these steps. It is staged until an `installSnapshot` effect, or until the next
   * `beginSnapshot` drops it. False means that the data does not describe a tree. It should include this server's changes
   * up to `committed`.
   */
  beginSnapshot(zxid: Long, znodes?: number, committed?: Long): void;
  snapshotHead(head: SnapshotHead): boolean;
  snapshotNodes(nodes: readonly ZnodeRecord[]): boolean;
  endSnapshot(): boolean;
  /** Learner: why one of these steps returned false. */
  readonly snapshotFault: string;
  /** Learner: names one of those changes that the complete snapshot lacks, if it shows any. */
  readonly snapshotLacks?: string;
  /** Learner: applies a committed entry to the staged snapshot. */
  advanceSnapshot(entry: LogEntry): void;
  /** Learner: the configuration text in the staged snapshot; null if it has none. */
  readonly snapshotConfig: string | null;
}

/** What a server can learn of the others by means outside the protocol. */
export interface Guide {
  /** Whether a server is known to be shutting down, so that another had better lead. */
  isLeaving(id: number): boolean;
}

/**
 * A server's settings and limits. Times are in ms. `quorum`, `serverIds` and `ensemble` follow reconfigurations and can
 * change while a role lasts, so a role must recompute whatever it derives from them, such as voter bits.
 */
export interface ZabConfig {
  readonly id: number;
  readonly quorum: QuorumRules;
  /** Ids of all servers, observers too. */
  readonly serverIds: ReadonlySet<number>;
  readonly tickTime: number;
  readonly initTime: number;
  readonly syncTime: number;
  /** 0: only `syncTime` applies. */
  readonly leaderTimeout: number;
  readonly earlyCommit: boolean;
  readonly finalizeWait: number;
  /** Whether an empty server helps to bootstrap an ensemble only after every voter has answered. */
  readonly foundsUnanimously?: boolean;
  /** Roughly how many bytes of a synchronisation are sent or applied in one turn of the event loop. */
  readonly sliceBytes: number;
  /** Whether a learner has the memory for a tail of this many bytes. */
  readonly canHold: (bytes: number) => boolean;
  /** The epoch that a restore would start now. A member might have accepted it during a failed restore. */
  readonly clockEpoch?: () => number;
  readonly ensemble: EnsembleConfig;
  /** A server with a guide also learns of new members outside elections. */
  readonly guide?: Guide;
}

/** The context shared by all roles. The driver sets `now` (monotonic ms) before each step. */
export interface ZabContext {
  readonly config: ZabConfig;
  readonly history: History;
  readonly identity: Identity;
  readonly screen: VoteScreen;
  readonly reachability: Reachability;
  readonly out: Outbox;
  readonly app: StateMachine;
  now: number;
  /** Whether every requested write is durable. Only then does `history` show the final epochs. */
  readonly isDurable: boolean;
  /**
   * Activates a committed configuration. `designatedLeader` is the successor that the old leader has chosen, or null.
   * Called when the commit is in the outbox. The role continues unless this server's role or the leader changes. Throws
   * a ZabError with code BAD_OPTIONS if the text cannot be parsed.
   */
  activate(text: string, designatedLeader: number | null): void;
  /** Ends the role and starts an election when the step ends. A reason that a deployment can have is `info`. */
  restartElection(reason: string, level?: 'info' | 'warn'): void;
  /** Whether the election link to the server is up. It is the fastest sign of a dead process. */
  electionLinkUp(peer: number): boolean;
}
