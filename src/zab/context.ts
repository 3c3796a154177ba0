import type Long from 'long';
import type { Request, SnapshotHead, ZnodeRecord } from '../model/records.ts';
import type { EnsembleConfig } from './ensemble-config.ts';
import type { LogEntry } from './entry.ts';
import type { History } from './history.ts';
import type { Identity } from './identity.ts';
import type { SessionTouch } from './messages.ts';
import type { LinkToken, Outbox } from './outbox.ts';
import type { QuorumRules } from './quorum.ts';
import type { VoteScreen } from './vote-screen.ts';

/** What the replicated state offers to the protocol. All calls are synchronous. */
export interface StateMachine {
  /**
   * Leader: turns a request into the transaction with this zxid. A request that fails becomes a
   * transaction with its error. `from` is the learner's link, or null for this process.
   */
  prepare(request: Request, zxid: Long, from: LinkToken | null): LogEntry;
  /** Leader: how many znodes the committed tree has. */
  readonly znodes: number;
  /** How long one request may block a healthy server with the present state, ms. */
  longestStall(): number;
  /** Leader: sessions were active on a learner. */
  touch(touches: readonly SessionTouch[]): void;
  /**
   * Leader: whether the session is alive. If so, it belongs to the learner behind `from` from now
   * on (null: to this process).
   */
  revalidate(sessionId: Long, timeout: number, from: LinkToken | null): boolean;
  /** The latest configuration text in the history, committed or not; null if there is none. */
  configIn(tail: Iterable<LogEntry>): string | null;
  /** The configuration text that this entry makes; null for any other entry. */
  configOf(entry: LogEntry): string | null;
  /** Learner: whether the bytes of a proposal can be decoded. Others must not get into the log. */
  readable(entry: LogEntry): boolean;
  /** Learner: sessions that were active here, for the answer to a PING. */
  touches(): readonly SessionTouch[];
  /**
   * Learner: a snapshot arrives, in these steps. It is kept aside until an `installSnapshot`
   * effect, or until the next `beginSnapshot` drops it. False: the data does not describe a tree.
   */
  beginSnapshot(zxid: Long, znodes?: number): void;
  snapshotHead(head: SnapshotHead): boolean;
  snapshotNodes(nodes: readonly ZnodeRecord[]): boolean;
  endSnapshot(): boolean;
  /** Learner: why one of these steps returned false. */
  readonly snapshotFault: string;
  /** Learner: applies a committed entry to the snapshot that is kept aside. */
  advanceSnapshot(entry: LogEntry): void;
}

/**
 * Facts and limits of a server. Times are in ms. What depends on the ensemble's configuration
 * changes between two roles and never within one.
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
  /** About how many bytes of a synchronisation are sent or applied in one turn of the event loop. */
  readonly sliceBytes: number;
  /** The epoch that a restore would begin now. A member may have accepted it in a restore that failed. */
  readonly clockEpoch?: () => number;
  readonly ensemble: EnsembleConfig;
}

/** What every role works with. The driver sets `now` (monotonic ms) before each step. */
export interface ZabContext {
  readonly config: ZabConfig;
  readonly history: History;
  readonly identity: Identity;
  readonly screen: VoteScreen;
  readonly out: Outbox;
  readonly app: StateMachine;
  now: number;
  /**
   * This configuration is committed. `designatedLeader` is the server that the old leader has named
   * as the next one, or null if nobody is named. Called when the commit is in the outbox. The role
   * goes on unless this server's own role or the leader changes. Throws a ZabError with code
   * BAD_OPTIONS if the text cannot be read.
   */
  activate(text: string, designatedLeader: number | null): void;
  /** Leaves the current role for a new election when the step ends. */
  lookAgain(reason: string): void;
  /** Whether the election link to the server is up. It is the fastest sign of a dead process. */
  electionLinkUp(peer: number): boolean;
}
