import type { EventEmitter } from 'eventemitter3';
import type Long from 'long';
import type { Acl, Id, Stat } from '../model/records.ts';
import type { LongInput } from '../model/zxid.ts';
import type { ZnodeData } from '../tree/znode-data.ts';
import type { Members, MembersChange, ReconfigureOptions } from './members.ts';
import type {
  CallOptions,
  CreateOptions,
  DataInput,
  MultiOperation,
  MultiResult,
  ReadOperation,
  ReadOptions,
  ReadResult,
  VersionOptions,
} from './operations.ts';
import type { ProcedureResult } from './procedures.ts';
import type { WatchEvent, WatchKind, WatchOptions } from './watches.ts';

/**
 * - `connected`: the session accepts calls.
 * - `suspended`: the replica has lost its ensemble or the node was stopped; over the network, there
 * is no connection to a server. The session may still live or expire meanwhile. In process it stays
 * suspended until the leader has decided. Over the network it is `expired` by the clock of this
 * process when no server was reached for 4/3 of its timeout.
 * - `expired`: the session has ended, and its ephemeral znodes are deleted or soon will be.
 * - `closed`: the same after `close`. If the session was left by `detach` or taken over by another
 * handle, it lives on, and calls reject with SESSION_MOVED.
 *
 * The last two are final.
 */
export type SessionState = 'connected' | 'suspended' | 'expired' | 'closed';

/** Bytes, or the JSON form of a Uint8Array or a Buffer. */
export type BytesInput =
  | Uint8Array
  | Readonly<Record<string, number>>
  | { readonly type: 'Buffer'; readonly data: readonly number[] };

/** A session to resume, in any form in which a program may have saved it. */
export interface SavedSession {
  readonly id: LongInput;
  readonly password: BytesInput;
}

export interface SessionOptions {
  /** Requested timeout, ms; the ensemble's limits apply. @default 10 ticks */
  readonly timeout?: number;
  /** Resumes an existing session. Rejects with SESSION_EXPIRED if it does not exist. */
  readonly resume?: SavedSession;
  /**
   * The ACL of every znode that the session creates without naming one: also of parents, in recipes
   * and in procedures. Servers do not store it, so give it again with `resume`.
   *
   * @default world:anyone, all permissions
   */
  readonly defaultAcl?: readonly Acl[];
  /**
   * Calls wait while the replica has no leader, and so does `openSession` itself. Calls in flight
   * are answered from the new history or sent again, exactly once and in order. Only for sessions in
   * process: `connect` rejects it with BAD_OPTIONS.
   *
   * @default false
   */
  readonly transparentFailover?: boolean;
  readonly signal?: AbortSignal;
}

export interface SessionEvents {
  state: [state: SessionState];
  /**
   * A listener of this session threw `error`, or its promise rejected with it. `listener` names it,
   * such as `event state` or `watch /config`. Without a listener here the node reports the error.
   * Over the network it is logged, or written to the console if no `logger` is set.
   */
  listenerError: [error: unknown, listener: string];
}

/**
 * A ZooKeeper session. Calls may be pipelined and are answered in the order made. A read sees all
 * earlier writes of its session.
 *
 * Calls reject with a `ZabError`, whose `outcome` tells whether a write is certainly not done.
 * While the session is `suspended` they reject with CONNECTION_LOSS, after it has `expired` with
 * SESSION_EXPIRED.
 */
export interface Session extends EventEmitter<SessionEvents>, AsyncDisposable {
  /**
   * Changes only over the network, when a session that began at a server without a quorum reaches a
   * server with one.
   */
  readonly id: Long;
  /** 16 bytes. With these and the id any program can take the session over. */
  readonly password: Uint8Array;
  /** Negotiated timeout, ms. */
  readonly timeout: number;
  readonly state: SessionState;
  /**
   * Whether the session is served by a server without a quorum, which happens only over the
   * network. Reads show the state of that server, and writes fail with NOT_READ_ONLY.
   */
  readonly readOnly: boolean;
  /**
   * While it is `connected` the session has seen every change up to this zxid: its next read shows
   * them, and its watches have reported them. A replica has them all when its
   * `node.tree.reached(session.lastZxid)` resolves.
   */
  readonly lastZxid: Long;
  /**
   * Resolves when the session is `connected`, at once if it is. Rejects when it can't be connected
   * again, with SESSION_EXPIRED, SESSION_MOVED, AUTH_FAILED or NODE_STOPPED, and with ABORTED when
   * the signal aborts.
   */
  ready(options?: CallOptions): Promise<void>;

  /** The `path` of the result includes the sequence suffix. */
  create(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{ path: string; stat: Stat }>;
  delete(path: string, options?: VersionOptions): Promise<void>;
  setData(path: string, data: DataInput, options?: VersionOptions): Promise<Stat>;
  setAcl(path: string, acl: readonly Acl[], options?: VersionOptions): Promise<Stat>;
  /**
   * Creates a znode and its missing parents in one transaction. The parents are persistent, without
   * data, and have the session's default ACL. Several clients may do this at once: each succeeds,
   * except that only one can create the same znode and the others get NODE_EXISTS. Otherwise it
   * resolves and rejects like `create`, without the Stat.
   */
  createPath(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{ path: string }>;
  /**
   * Deletes a znode and all znodes below it. Also resolves if the znode does not exist.
   *
   * Up to 1000 znodes are deleted in one transaction. A larger tree takes several, children before
   * their parents, so other clients may see a part of it. If the call rejects in between, the
   * outcome is `unknown`, and the call can be repeated. Znodes that other clients create below
   * `path` meanwhile are deleted too.
   */
  deleteTree(path: string, options?: CallOptions): Promise<void>;
  /**
   * Applies all operations in one transaction, or none. Rejects with the error of the first failed
   * operation, which also has {@link MultiErrorResults}.
   */
  multi(operations: readonly MultiOperation[], options?: CallOptions): Promise<MultiResult[]>;
  /**
   * Runs a procedure at the leader (see {@link PortableNodeOptions.procedures}) and the operations
   * that it returns, as one write. `args` travels as JSON. Rejects with a `ProcedureError` when the
   * procedure fails or the leader does not have it, like `multi` when an operation is refused, and
   * with NO_AUTH when a read is. Paths are those of the whole tree, also in a session with a chroot.
   */
  call<Result = unknown>(procedure: string, args?: unknown, options?: CallOptions): Promise<ProcedureResult<Result>>;

  /** The Stat, or null if the znode does not exist. A watch then waits for its creation. */
  exists(path: string, options?: ReadOptions): Promise<Stat | null>;
  getData(path: string, options?: ReadOptions): Promise<ZnodeData>;
  getChildren(path: string, options?: ReadOptions): Promise<{ children: string[]; stat: Stat }>;
  getAllChildrenNumber(path: string, options?: CallOptions): Promise<number>;
  /** Paths of this session's ephemeral znodes that begin with `prefix`. */
  getEphemerals(prefix?: string, options?: CallOptions): Promise<string[]>;
  /** Without ADMIN permission the hashes of digest ids are hidden. */
  getAcl(path: string, options?: CallOptions): Promise<{ acl: readonly Acl[]; stat: Stat }>;
  multiRead(operations: readonly ReadOperation[], options?: CallOptions): Promise<ReadResult[]>;
  /**
   * Resolves when the server of this session has applied all transactions that were committed
   * before the call. `path` has no effect.
   */
  sync(path?: string, options?: CallOptions): Promise<void>;

  /** The members of the ensemble, as the server of this session knows them. */
  getConfig(options?: CallOptions): Promise<Members>;
  /**
   * Changes the members of the ensemble, and resolves with the new ones. The leader needs
   * `reconfigEnabled`, and the session WRITE on /zookeeper/config or the identity of `superDigest`.
   * Servers that join must be running. Rejects with NEW_CONFIG_NO_QUORUM if too few of the new
   * participants are synchronised, and with RECONFIG_IN_PROGRESS while another change is under way.
   */
  reconfigure(change: MembersChange, options?: ReconfigureOptions): Promise<Members>;

  /**
   * Adds an identity to the session. `credential` is `user:password` for the scheme digest. Rejects
   * with AUTH_FAILED for other schemes, and beyond 100 identities or 10,000 characters in all.
   */
  addAuth(scheme: string, credential: string | Uint8Array): Promise<void>;
  whoAmI(): Promise<Id[]>;

  /** A persistent watch. Returns the function that ends it. */
  watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
  /**
   * The same as an async iterator. It ends when the signal aborts, when the loop is left, and with
   * the session.
   */
  watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
  /**
   * Removes this session's watches of a kind on `path`. Rejects with NO_WATCHER if there are none.
   */
  removeWatches(path: string, kind?: WatchKind): Promise<void>;

  /**
   * Closes the session, which deletes its ephemeral znodes in the same transaction. Over the
   * network it never rejects: if there is no connection, or it ends before the answer, the session
   * is left to expire at the servers. In process it rejects with CONNECTION_LOSS then, and the node
   * closes the session as soon as it has a quorum again. A signal ends only the wait, with ABORTED.
   */
  close(options?: CallOptions): Promise<void>;
  /**
   * Leaves the session without ending it. Its ephemeral znodes stay, and `resume` continues the
   * session, here or in another process, until its timeout has passed (less one tick). Resolves
   * when all earlier calls are answered. The state is then `closed`, and later calls reject with
   * SESSION_MOVED. A signal ends only the wait, with ABORTED.
   */
  detach(options?: CallOptions): Promise<void>;
}
