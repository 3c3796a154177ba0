import type Long from 'long';
import type { Role } from '../../api/node.ts';
import type { DataError } from '../../base/model/errors.ts';
import type { Id, Request, Txn, TxnHeader } from '../../base/model/records.ts';
import type { Access } from '../../client/session/access.ts';
import type { Audit } from '../../client/session/audit.ts';
import type { Authentication } from '../../client/session/authentication.ts';
import type { Contact } from '../../client/session/contact.ts';
import type { SessionIds } from '../../client/session/session-id.ts';
import type { WatchListing } from '../../client/session/watches.ts';
import type { ServerAddress } from '../../seams/transport.ts';
import type { TxnResult, ZnodeTree } from '../../tree/tree.ts';
import type { ConfigServer } from '../../zab/ensemble-config.ts';
import type { SessionTouch } from '../../zab/messages.ts';
import type { Budget } from './budget.ts';
import type { LogBatchDone, LogQuery } from './log-batches.ts';
import type { RestoreDone, SavedState } from './restore.ts';
import type { SizeRange } from './size-range.ts';

/**
 * The events that a replica (roles, storage, links, tree) reports to the layer above it: local sessions, watches and
 * the public node. All calls come from the replica's own turn, never from inside a call into the replica.
 */
export interface ReplicaHooks {
  /** Role, leader or epoch changed. */
  roleChanged(role: Role, leaderId: number | undefined, epoch: number): void;
  /**
   * True: the tree is up to date with a leader, and requests are accepted. False: requests in flight are lost, and
   * their outcome is unknown.
   */
  servingChanged(serving: boolean): void;
  /** Must call `apply` at once, which applies the transactions that were committed together. */
  batch(apply: () => void): void;
  /**
   * A transaction is about to be applied. Earlier calls of its session are answered first, from the old tree. Returns
   * whether the session is local to this process, so that the result is needed.
   */
  applying(header: TxnHeader): boolean;
  /**
   * A transaction was applied, and its events have been delivered. `result` is set if `applying` returned true for it.
   */
  applied(txn: Txn, result: TxnResult | null): void;
  /**
   * The entire tree was replaced, by a snapshot (SNAP) or a reload after a truncation (TRUNC). Watches receive the
   * difference from `oldTree`.
   */
  treeReplaced(oldTree: ZnodeTree, newTree: ZnodeTree): void;
  /** Whether a watch needs the full difference, so that a new tree is compared with the visible one while it loads. */
  comparesTrees(): boolean;
  /** Whether a watch, a change stream or a wait for a zxid needs transactions without delay. */
  isListening(): boolean;
  /** A sync has completed: this replica has applied all transactions that were committed before it was sent. */
  synced(request: Request): void;
  /** The leader has reported whether a session is alive. */
  revalidated(sessionId: Long, valid: boolean): void;
  /** A client of this server has taken the session over, in another thread. */
  taken(sessionId: Long): void;
  /** The ensemble has a new configuration version, perhaps with different members or addresses. */
  configChanged(version: Long, servers: readonly ConfigServer[]): void;
  /**
   * The store is open, so this server's addresses are known: those in its options, or those in the last configuration.
   * The start continues when `proceed` is called, which never happens if the node ends first.
   */
  located(proceed: () => void): void;
  /** The sessions of this process that must be kept alive, read at each heartbeat. */
  liveSessions(): readonly SessionTouch[];
  /** The replica's thread has not run for up to this many ms, and so has kept no session alive. */
  paused?(ms: number): void;
  /** The watches of this thread, which the admin page in the replica's thread asks for. */
  listWatches?(): WatchListing;
  /** The identity of the ensemble is known. */
  identified(ensembleId: string): void;
  /** Corrupt, diverged or foreign data was detected. */
  dataError(error: DataError): void;
  /** The replica stopped because of this error. */
  fatal(error: Error): void;
}

/** The metrics that link extensions contribute. */
export interface ExtensionMetrics {
  /** Set if the server was started with `discover`. */
  readonly failuresTolerated?: number;
  /** 1 or 0, if the leader of a fleet reports it. */
  readonly majorityInOneDomain?: number;
  /** In ms, if the fleet takes backups. */
  readonly backupAge?: number;
}

/** Facts about the replica for monitoring. */
export interface ReplicaReport extends ExtensionMetrics {
  /**
   * While this server leads, in how many ms each set of sessions expires unless a request keeps it alive. Otherwise
   * null, because only the leader knows.
   */
  readonly expiries: readonly { readonly within: number; readonly ids: readonly Long[] }[] | null;
  /** Sizes of the transactions that this server has proposed, bytes. */
  readonly proposals: SizeRange;
  /** While this server leads, the number of unanswered syncs. */
  readonly pendingSyncs: number;
  /** While this server leads, its learners. */
  readonly learners: readonly LearnerReport[];
  /** The last snapshot that this server has written or loaded. */
  readonly lastSnapshot: WrittenSnapshot | null;
}

export interface LearnerReport {
  /** Null until the learner has identified itself. */
  readonly id: number | null;
  readonly remote: string;
  readonly isParticipant: boolean;
  /** Whether the learner is up to date. */
  readonly isActive: boolean;
  /** The last transaction that a follower has acknowledged, or that was sent to an observer. */
  readonly lastZxid: Long;
  /** Bytes queued for it. */
  readonly waiting: number;
  readonly waitingPackets: number;
  /** When the learner connected, by the wall clock in ms. */
  readonly established: number;
  /** Packets to and from it, and the requests that it has forwarded, since it connected or `resetCounters`. */
  readonly sent: number;
  readonly received: number;
  readonly requests: number;
  resetCounters(): void;
}

export interface WrittenSnapshot {
  readonly zxid: Long;
  /**
   * When the snapshot was written, by the wall clock in ms. Undefined if it was loaded from a storage that does not
   * know.
   */
  readonly time: number | undefined;
}

/** The calls into the replica from the layer above it. */
export interface ReplicaControl {
  readonly role: Role;
  readonly leaderId: number | undefined;
  readonly epoch: number;
  readonly serving: boolean;
  readonly contact?: Contact;
  /** While the replica serves: whether the leader is known to keep its promise to a session. */
  readonly hasLeases?: boolean;
  /** Whether the replica already rejects requests, although `servingChanged` or `fatal` has yet to report that. */
  readonly isWithdrawing?: boolean;
  /** Whether `tree` is still the initial empty tree, although the ensemble has data. */
  readonly awaitsTree?: boolean;
  /** The current tree; a different object after `treeReplaced`. */
  readonly tree: ZnodeTree;
  /**
   * Sends a write (any WriteRequest) or a sync to the leader, in call order. Returns false, and sends nothing, if the
   * replica is not serving. The response arrives through `applied` or `synced`.
   */
  submit(request: Request): boolean;
  /**
   * Asks the leader whether a session is alive, and moves it to this server. Returns false if the replica is not
   * serving. The response arrives through `revalidated`.
   */
  revalidate(sessionId: Long, timeout: number): boolean;
  /**
   * This process holds the session, or no longer does (null). Only a replica in another thread needs this notification,
   * because it cannot call `liveSessions`.
   */
  holds?(sessionId: Long, timeout: number | null): void;
  /** The session's client has disconnected, so its unsent writes can be dropped. */
  abandon?(sessionId: Long): void;
  /** The memory budget as this server knows it. */
  readonly budget?: Budget;
  /** The size of the tree that the thread of this node, or that of its application, can hold. */
  canHold?(bytes: number, where: 'node' | 'application'): void;
  /** The servers of the ensemble, as this server knows them. */
  readonly servers: readonly ConfigServer[];
  /** The address at which the other servers reach this one. It need not be a member. */
  readonly self: ServerAddress;
  report(): ReplicaReport;
  /** Reads committed transactions for a change stream. `done` can be called before this returns. */
  readBatch(query: LogQuery, done: LogBatchDone): void;
  /**
   * Replaces the state of the entire ensemble, if this server leads. `done` is called once: when a quorum has the new
   * state, or with an error that gives the outcome.
   */
  restore(state: SavedState, done: RestoreDone): void;
}

/**
 * A part of this process that holds sessions: the application's, or the client port's. In a replica's own thread, a
 * third holder represents the application in the other thread.
 */
export interface SessionHolder {
  /** Whether the session is held here or is being opened here. */
  isLocal(sessionId: Long): boolean;
  /**
   * A transaction of a possibly local session is about to be applied. Returns whether the session is held here or is
   * being opened here.
   */
  applying(header: TxnHeader): boolean;
  /** A transaction of a possibly local session was applied, and its events have been delivered. */
  applied(txn: Txn, result: TxnResult): void;
  /** A sync has completed. Returns whether this holder sent it. */
  synced(request: Request): boolean;
  /** The leader's response to a revalidation that this holder might have requested. */
  revalidated(sessionId: Long, valid: boolean): void;
  /** The session has been taken over by the other holder. */
  taken(sessionId: Long): void;
  /** Adds the sessions that were alive since the last call. */
  live(touches: SessionTouch[]): void;
  /** The replica has resumed serving. */
  resume(): void;
  /** The replica has stopped serving, and all requests in flight are lost. */
  suspend(): void;
}

/** The parts of the node that a session holder uses. */
export interface HolderHost {
  readonly control: ReplicaControl;
  readonly access: Access;
  readonly authentication: Authentication;
  readonly audit: Audit | null;
  readonly ids: SessionIds;
  /** The cause of a QUOTA_EXCEEDED at `path`, as far as the identities `ids` may know it; '' if it is unknown. */
  readonly explainQuota?: (path: string | undefined, ids: readonly Id[]) => string;
  /** Notifies the other holders that `by` has taken the session over. */
  taken(sessionId: Long, by: SessionHolder): void;
}
