import type Long from 'long';
import type { Role } from '../api/node.ts';
import type { DataError } from '../model/errors.ts';
import type { Request, Txn, TxnHeader } from '../model/records.ts';
import type { ServerAddress } from '../seams/transport.ts';
import type { Access } from '../session/access.ts';
import type { Audit } from '../session/audit.ts';
import type { Authentication } from '../session/authentication.ts';
import type { SessionIds } from '../session/session-id.ts';
import type { TxnResult, ZnodeTree } from '../tree/tree.ts';
import type { ConfigServer } from '../zab/ensemble-config.ts';
import type { SessionTouch } from '../zab/messages.ts';
import type { RestoreDone, SavedState } from './restore.ts';
import type { SizeRange } from './size-range.ts';

/**
 * The events of a replica (roles, storage, links, tree) for the layer above it: the sessions of
 * this process, watches and the public node. All calls come from the replica's own turn, never from
 * inside a call into the replica.
 */
export interface ReplicaHooks {
  /** Role, leader or epoch changed. */
  roleChanged(role: Role, leaderId: number | undefined, epoch: number): void;
  /**
   * True: the tree is up to date with a leader, and requests are accepted. False: requests under
   * way are lost, and their outcome is unknown.
   */
  servingChanged(serving: boolean): void;
  /**
   * A transaction is about to be applied. Earlier calls of its session are answered before that,
   * from the old tree. Returns whether the session lives in this process, so that the result is
   * needed.
   */
  applying(header: TxnHeader): boolean;
  /**
   * A transaction was applied, and its events have come before this. `result` is given if
   * `applying` has returned true for it.
   */
  applied(txn: Txn, result: TxnResult | null): void;
  /**
   * The tree was replaced as a whole, by a snapshot (SNAP) or a reload after a truncation (TRUNC).
   * Watches get the difference from `oldTree`.
   */
  treeReplaced(oldTree: ZnodeTree, newTree: ZnodeTree): void;
  /**
   * Whether a watch needs the whole difference, so that a new tree is compared with the shown one
   * while it comes.
   */
  comparesTrees(): boolean;
  /**
   * A sync request came back: this replica has applied all transactions that were committed before
   * it was sent.
   */
  synced(request: Request): void;
  /** The leader answered whether a session is alive. */
  revalidated(sessionId: Long, valid: boolean): void;
  /** A client of this server has taken the session over, in another thread than this. */
  taken(sessionId: Long): void;
  /**
   * The ensemble has a new version of its configuration, perhaps with other members or addresses.
   */
  configChanged(version: Long, servers: readonly ConfigServer[]): void;
  /**
   * The store is open, so it is known where this server is to be found: at the addresses of its
   * options, or at those of the last configuration.
   */
  located(): void;
  /** The sessions of this process that must be kept alive, read at each heartbeat. */
  liveSessions(): readonly SessionTouch[];
  /** The identity of the ensemble is known. */
  identified(ensembleId: string): void;
  /** Corrupt, diverged or foreign data was detected. */
  dataError(error: DataError): void;
  /** The replica stopped because of this error. */
  fatal(error: Error): void;
}

/** Facts about the replica for monitoring. */
export interface ReplicaReport {
  /**
   * While this server leads, in how many ms each set of sessions expires if no request keeps it
   * alive. Otherwise null, because only the leader knows.
   */
  readonly expiries: readonly { readonly within: number; readonly ids: readonly Long[] }[] | null;
  /** Sizes of the transactions that this server has proposed, bytes. */
  readonly proposals: SizeRange;
  /** While this server leads, the calls of sync that wait for an answer. */
  readonly pendingSyncs: number;
  /** While this server leads, its learners. */
  readonly learners: readonly LearnerReport[];
  /** The last snapshot that this server has written since its start. */
  readonly lastSnapshot: WrittenSnapshot | null;
}

export interface LearnerReport {
  /** Null until it has said who it is. */
  readonly id: number | null;
  readonly remote: string;
  readonly isParticipant: boolean;
  /** Whether it is up to date. */
  readonly isActive: boolean;
  /** The last transaction that it has acknowledged. */
  readonly lastZxid: Long;
  /** Bytes that wait for it. */
  readonly waiting: number;
}

export interface WrittenSnapshot {
  readonly zxid: Long;
  /** By the wall clock, ms. */
  readonly time: number;
}

/** The calls into the replica from the layer above it. */
export interface ReplicaControl {
  readonly role: Role;
  readonly leaderId: number | undefined;
  readonly epoch: number;
  readonly serving: boolean;
  /** Whether it already refuses requests, and `servingChanged` or `fatal` has yet to report that. */
  readonly isWithdrawing?: boolean;
  /** Whether `tree` is still the empty one of the start, although the ensemble has data. */
  readonly awaitsTree?: boolean;
  /** The current tree; another object after `treeReplaced`. */
  readonly tree: ZnodeTree;
  /**
   * Sends a write (any WriteRequest) or a sync to the leader, in the order called. False if the
   * replica does not serve; then nothing was sent. The answer comes by `applied` or `synced`.
   */
  submit(request: Request): boolean;
  /**
   * Asks the leader whether a session is alive, and moves it to this server. False if the replica
   * does not serve. The answer comes by `revalidated`.
   */
  revalidate(sessionId: Long, timeout: number): boolean;
  /**
   * This process holds the session, or does no more (null). Only a replica in another thread needs
   * to be told, because it can't ask `liveSessions`.
   */
  holds?(sessionId: Long, timeout: number | null): void;
  /** The session's client has disconnected, so writes of it that have not been sent may be dropped. */
  abandon?(sessionId: Long): void;
  /** The servers of the ensemble, as this server knows them. */
  readonly servers: readonly ConfigServer[];
  /** Where the other servers find this one. It need not be a member. */
  readonly self: ServerAddress;
  report(): ReplicaReport;
  /**
   * Replaces the state of the whole ensemble, if this server leads. `done` is called once, when a
   * quorum has the new state or with what became of it.
   */
  restore(state: SavedState, done: RestoreDone): void;
}

/**
 * A part of this process that has sessions: those of the application, or those of the client port.
 * In the thread of a replica a third one stands for the application in the other thread.
 */
export interface SessionHolder {
  /** Whether the session lives here or is being opened here. */
  isLocal(sessionId: Long): boolean;
  /**
   * A transaction of a session that may live here is about to be applied. Returns whether it lives
   * here or is being opened here.
   */
  applying(header: TxnHeader): boolean;
  /** A transaction of a session that may live here was applied, and its events are delivered. */
  applied(txn: Txn, result: TxnResult): void;
  /** A sync came back. Returns whether this holder sent it. */
  synced(request: Request): boolean;
  /** The leader's answer about a session that this holder may have asked for. */
  revalidated(sessionId: Long, valid: boolean): void;
  /** The session has been taken over by the other holder. */
  taken(sessionId: Long): void;
  /** Adds the sessions that were alive since the last call. */
  live(touches: SessionTouch[]): void;
  /** The replica serves again. */
  resume(): void;
  /** The replica does not serve any more, and all requests under way are lost. */
  suspend(): void;
}

/** The parts of the node that a holder of sessions uses. */
export interface HolderHost {
  readonly control: ReplicaControl;
  readonly access: Access;
  readonly authentication: Authentication;
  readonly audit: Audit | null;
  readonly ids: SessionIds;
  /** Tells the other holders that `by` has taken the session over. */
  taken(sessionId: Long, by: SessionHolder): void;
}
