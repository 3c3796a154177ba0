import type { EventEmitter } from 'eventemitter3';
import type Long from 'long';
import type { DataError } from '../model/errors.ts';
import type { Members, MembersChange, ReconfigureOptions, ServerSpec } from './members.ts';
import type { CallOptions } from './operations.ts';
import type { Session, SessionOptions, SessionState } from './session.ts';
import type { TreeReader } from './tree.ts';
import type { WatchEvent, WatchOptions } from './watches.ts';

/**
 * `looking` is electing a leader or synchronising with it. The roles after it serve, unless {@link
 * EnsembleNode.serving} is false.
 */
export type Role = 'stopped' | 'looking' | 'leading' | 'following' | 'observing';

export interface NodeEvents {
  /** The role changed. */
  role: [role: Role];
  /**
   * The leader changed: its id, or undefined without a leader, and the epoch of the current or last
   * leader.
   */
  leader: [leaderId: number | undefined, epoch: number];
  /** The replica began to serve or stopped serving. */
  serving: [serving: boolean];
  /** A session of this process changed its state. */
  session: [sessionId: Long, state: SessionState];
  /**
   * The ensemble has a configuration with this version. Its members or their addresses may differ
   * from the options, and the replica continues among them by itself, also after a restart. If this
   * server is not among them, it was removed and follows without a vote until it is stopped.
   */
  config: [version: Long, servers: readonly ServerSpec[]];
  /**
   * Corrupt files, a diverged history or a server of another ensemble was detected. `fatal` follows if
   * the replica cannot go on. A lasting condition is reported once a minute.
   */
  dataError: [error: DataError];
  /** The replica has stopped because of this error and can't be started again. */
  fatal: [error: Error];
  /**
   * A listener of the application threw `error`, or its promise rejected with it. The listener
   * belongs to this node, or to a session of this process that has no `listenerError` listener.
   * `listener` names it, such as `event role` or `watch /config`. Without a listener here the error
   * is logged, or written to the console if no `logger` is set.
   */
  listenerError: [error: unknown, listener: string];
}

/** One replica of the ensemble, in this process. */
export interface EnsembleNode extends EventEmitter<NodeEvents>, AsyncDisposable {
  readonly id: number;
  readonly role: Role;
  readonly leaderId: number | undefined;
  /** Epoch of the current or last leader. */
  readonly epoch: number;
  readonly serving: boolean;
  readonly tree: TreeReader;
  /** The members of the ensemble as this server knows them. The event `config` tells of others. */
  readonly members: Members;
  /**
   * The identity of the ensemble: 16 hexadecimal digits. Undefined until a quorum has stored it, which
   * servers of Apache ZooKeeper do not.
   */
  readonly ensembleId: string | undefined;
  /** Resolves when the node has been stopped; rejects with the error that stopped it. */
  readonly closed: Promise<void>;
  /**
   * Resolves when the replica serves for the first time. Rejects if it can't start (port in use,
   * damaged log) or is stopped before that.
   */
  start(): Promise<void>;
  /**
   * Resolves when the replica serves, at once if it does. Unlike `start` it can be called again
   * after the replica has lost its ensemble. Rejects with NODE_STOPPED, and with ABORTED when the
   * signal aborts.
   */
  ready(options?: CallOptions): Promise<void>;
  /**
   * Stops the replica and releases all resources. A leader first answers the calls under way, and
   * the others elect the next one at once. Sessions of this process are not closed: they live on
   * until they expire. If the disk hangs, it resolves after 5 s or two ticks, and the data directory
   * stays locked until the write ends.
   */
  stop(): Promise<void>;
  /**
   * Resolves when this replica has applied all transactions that were committed before the call,
   * and gives the zxid reached. A quorum confirms the leader in between. Rejects with
   * CONNECTION_LOSS when there is no ensemble.
   */
  sync(options?: { signal?: AbortSignal }): Promise<Long>;
  /**
   * Changes the members of the ensemble, and resolves with the new ones. It is {@link
   * Session.reconfigure} with the rights of a server, and it goes on when the leader changes or
   * another change comes first. A request whose answer was lost is only repeated if it was certainly
   * not done.
   */
  reconfigure(change: MembersChange, options?: ReconfigureOptions): Promise<Members>;
  /**
   * Removes this server from the members, and stops it. If it leads, another server takes over first.
   * Rejects with BAD_ARGUMENTS if too few participants would be left. After a rejection the node
   * still runs.
   */
  leave(options?: CallOptions): Promise<void>;
  /** Opens a session, or resumes one by its id and password. */
  openSession(options?: SessionOptions): Promise<Session>;
  /**
   * Calls `listener` for every change from now on, or from when the node first serves. It needs no
   * session. Returns the function that ends the watch.
   *
   * The listener is called after the whole transaction has been applied, in the same turn of the
   * event loop. Events wait while the node does not serve. Errors of the listener are reported by
   * `listenerError`. Throws NODE_STOPPED.
   */
  watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
  /**
   * The same as an async iterator. It ends when the signal aborts, when the loop is left, and when
   * the node stops.
   */
  watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
  /** Counters since the start, for monitoring. */
  metrics(): Readonly<Record<string, number>>;
}
