import type { EventEmitter } from 'eventemitter3';
import type Long from 'long';
import type { Acl, Id, Stat } from '../base/model/records.ts';
import type { LongInput } from '../base/model/zxid.ts';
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
import type { SessionCall } from './procedures.ts';
import type { WatchEvent, WatchKind, WatchOptions } from './watches.ts';

/**
 * The state of a session. `expired` and `closed` are final.
 *
 * - `connected`: the session accepts calls.
 * - `suspended`: the replica has lost its quorum or the node was stopped. For a network session, there is no connection
 * to a server. The session might recover or expire. An in-process session stays suspended until the leader decides. A
 * network session becomes `expired` by the local clock once no server was reachable for 4/3 of its timeout.
 * - `expired`: the session has ended, and its ephemeral znodes are deleted or soon will be.
 * - `closed`: the same, after `close`. After `detach`, or a takeover by another handle, the session itself stays open
 * and calls on this handle reject with SESSION_MOVED.
 */
export type SessionState = 'connected' | 'suspended' | 'expired' | 'closed';

/** Bytes, or the JSON form of a Uint8Array or a Buffer. */
export type BytesInput =
  Uint8Array | Readonly<Record<string, number>> | { readonly type: 'Buffer'; readonly data: readonly number[] };

/** The id and password of a session to resume, either as they are or after a JSON round trip. */
export interface SavedSession {
  /** The {@link Session.id}. */
  readonly id: LongInput;
  /** The {@link Session.password}. */
  readonly password: BytesInput;
}

/** Options for opening a session. */
export interface SessionOptions {
  /**
   * The requested session timeout, in ms. The server clamps it to its `minSessionTimeout` and `maxSessionTimeout`.
   *
   * @default 10 ticks in process, 10000 over the network
   */
  readonly timeout?: number | undefined;
  /** Resumes an existing session instead of creating one. Rejects with SESSION_EXPIRED if it no longer exists. */
  readonly resume?: SavedSession | undefined;
  /**
   * The ACL of every znode that the session creates without an explicit one, including parent znodes and the znodes of
   * recipes and procedures. Servers do not store it, so pass it again with `resume`.
   *
   * @default world:anyone with all permissions
   */
  readonly defaultAcl?: readonly Acl[] | undefined;
  /**
   * Hides leader failovers from the caller. While the replica has no leader, calls wait instead of rejecting, and so
   * does `openSession`. Calls in flight are resolved from the new leader's history or resent, exactly once and in
   * order. In-process sessions only: `connect` rejects it with BAD_OPTIONS.
   *
   * @default false; true on a node that was created with `discover`, or as a single server
   */
  readonly transparentFailover?: boolean | undefined;
  /** Cancels opening the session, with ABORTED. It has no effect once the session is open. */
  readonly signal?: AbortSignal | undefined;
}

/** The events of a {@link Session}, with their arguments. */
export interface SessionEvents {
  /** The session changed its state. */
  state: [state: SessionState];
  /**
   * A listener of this session threw `error`, or its promise rejected with it. `listener` identifies it, for example
   * `event state` or `watch /config`. If this event has no listener, the node reports the error. For a network session
   * it is logged.
   */
  listenerError: [error: unknown, listener: string];
}

/**
 * A ZooKeeper session, from {@link EnsembleNode.openSession} or `connect`. Calls can be pipelined, and they settle in
 * the order in which they were made. A read sees all earlier writes of its session.
 *
 * Calls reject with a `ZabError`, whose `outcome` says whether a write certainly was not applied. They reject with
 * CONNECTION_LOSS while the session is `suspended`, with SESSION_EXPIRED once it has `expired`, with NO_AUTH if an ACL
 * denies them, and with BAD_ARGUMENTS for an invalid path or option.
 *
 * @typeParam Procedures The type of the servers' `procedures` object, which makes {@link Session.call} type-safe. Typed
 * and untyped sessions are assignable to each other.
 */
// biome-ignore lint/suspicious/noExplicitAny: only `any` converts to and from every set of procedures
export interface Session<Procedures = any> extends EventEmitter<SessionEvents>, AsyncDisposable {
  /**
   * The session id. It changes only for a network session that was opened on a read-only server and then reaches a
   * server with a quorum. Compare it with `equals`, because `===` compares the objects.
   */
  readonly id: Long;
  /** The 16-byte session password. Any program that has it and the id can take over the session. */
  readonly password: Uint8Array;
  /** The negotiated session timeout, in ms. */
  readonly timeout: number;
  /** The current state. The `state` event reports changes. */
  readonly state: SessionState;
  /**
   * Whether the session is connected to a server without a quorum, which is possible only over the network. Reads then
   * return that server's state, and writes reject with NOT_READ_ONLY.
   */
  readonly readOnly: boolean;
  /**
   * The last zxid that the session has seen. While it is `connected`, its next read reflects every change up to this
   * zxid, and its watches have reported those changes. To wait until a replica has them too, await
   * `node.tree.reached(session.lastZxid)`.
   */
  readonly lastZxid: Long;
  /**
   * Resolves when the session is `connected`, immediately if it already is. Rejects with SESSION_EXPIRED,
   * SESSION_MOVED, AUTH_FAILED or NODE_STOPPED if it can never reconnect, and with ABORTED if the signal aborts.
   */
  ready(options?: CallOptions): Promise<void>;

  /**
   * Creates a znode, and resolves with its path (including any sequence number) and its Stat. Requires CREATE
   * permission on the parent.
   *
   * Rejects with NODE_EXISTS if the znode exists, with NO_NODE if its parent does not (see {@link createPath}), and
   * with NO_CHILDREN_FOR_EPHEMERALS if the parent is ephemeral.
   */
  create(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{ path: string; stat: Stat }>;
  /**
   * Deletes a znode. Requires DELETE permission on the parent.
   *
   * Rejects with NO_NODE if the znode does not exist, with NOT_EMPTY if it has children (see {@link deleteTree}), and
   * with BAD_VERSION if `version` does not match.
   */
  delete(path: string, options?: VersionOptions): Promise<void>;
  /**
   * Replaces the data of a znode, or creates it and its missing parents as {@link createPath} does. The change is
   * atomic, and concurrent calls all succeed. Requires WRITE permission on the znode, or CREATE permission on the parent
   * if it is missing.
   *
   * With a `mode` (which cannot be sequential), a `ttl` or an `acl`, it first reads an existing znode, and rejects with
   * NODE_EXISTS if that has others or is another session's ephemeral znode, which a `Registration` can take over.
   *
   * Later calls of the session wait until it has settled. Consecutive sets that wait can share one transaction.
   */
  set(path: string, data: DataInput, options?: CreateOptions & CallOptions): Promise<{ created: boolean }>;
  /**
   * Replaces the data of a znode, and resolves with its new Stat. Requires WRITE permission.
   *
   * Rejects with NO_NODE if the znode does not exist, and with BAD_VERSION if `version` does not match.
   */
  setData(path: string, data: DataInput, options?: VersionOptions): Promise<Stat>;
  /**
   * Replaces the ACL of a znode, and resolves with its new Stat. Children are not affected. Requires ADMIN permission.
   *
   * Rejects with NO_NODE, with INVALID_ACL, and with BAD_VERSION if `version` does not match the Stat's `aversion`.
   */
  setAcl(path: string, acl: readonly Acl[], options?: VersionOptions): Promise<Stat>;
  /**
   * Creates a znode and its missing parents in one transaction. The parents are persistent, have no data and get the
   * session's default ACL. Concurrent calls that share parents all succeed, but only one can create a given znode: the
   * others reject with NODE_EXISTS. Otherwise it behaves like {@link create}, without returning a Stat.
   */
  createPath(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{ path: string }>;
  /**
   * Deletes a znode and all its descendants. It is idempotent: it also resolves if the znode does not exist.
   *
   * Up to 1000 znodes are deleted in one transaction. A larger tree takes several, children first, so other clients can
   * see it partly deleted. If the call rejects midway, the outcome is `unknown`, and it is safe to retry. Znodes that
   * other clients create under `path` in the meantime are deleted too.
   */
  deleteTree(path: string, options?: CallOptions): Promise<void>;
  /**
   * Applies all operations atomically in one transaction, and resolves with a result for each. If one fails, none is
   * applied, and the call rejects with that operation's error, which also has {@link MultiErrorResults}.
   */
  multi(operations: readonly MultiOperation[], options?: CallOptions): Promise<MultiResult[]>;
  /**
   * `call(procedure, args?, options?)` runs a procedure on the leader (see {@link PortableNodeOptions.procedures}) and
   * applies its writes as one transaction. `args` is serialised as JSON. Paths are absolute, even
   * if the session has a chroot.
   *
   * Rejects with a `ProcedureError` if the procedure refuses or fails or the leader does not have it, like
   * {@link multi} if a write is rejected, and with NO_AUTH if a read is denied.
   */
  call: SessionCall<Procedures>;

  /**
   * Resolves with the Stat of a znode, or null if it does not exist. A `watch` fires when the znode is created, changed
   * or deleted. Requires READ permission if the znode exists.
   */
  exists(path: string, options?: ReadOptions): Promise<Stat | null>;
  /**
   * Resolves with the data and Stat of a znode. A `watch` fires when its data changes or it is deleted. Requires READ
   * permission. Rejects with NO_NODE if the znode does not exist.
   */
  getData(path: string, options?: ReadOptions): Promise<ZnodeData>;
  /**
   * Resolves with the names of a znode's children, in no particular order, and its Stat. A `watch` fires when a child
   * is created or deleted, or the znode is deleted. Requires READ permission. Rejects with NO_NODE if the znode does
   * not exist.
   */
  getChildren(path: string, options?: ReadOptions): Promise<{ children: string[]; stat: Stat }>;
  /** Resolves with the number of descendants of a znode. Requires READ permission. Rejects with NO_NODE. */
  getAllChildrenNumber(path: string, options?: CallOptions): Promise<number>;
  /** Resolves with the paths of this session's ephemeral znodes that start with `prefix` (by default, all). */
  getEphemerals(prefix?: string, options?: CallOptions): Promise<string[]>;
  /**
   * Resolves with the ACL and Stat of a znode. Requires READ or ADMIN permission. Without ADMIN, the hashes in digest
   * ids are hidden. Rejects with NO_NODE if the znode does not exist.
   */
  getAcl(path: string, options?: CallOptions): Promise<{ acl: readonly Acl[]; stat: Stat }>;
  /** Performs several reads on the same state of the tree, and resolves with a result or an error for each. */
  multiRead(operations: readonly ReadOperation[], options?: CallOptions): Promise<ReadResult[]>;
  /**
   * Resolves when the session's server has applied every transaction that was committed before the call, so that the
   * next read is not stale. `path` has no effect.
   */
  sync(path?: string, options?: CallOptions): Promise<void>;

  /** Resolves with the membership of the ensemble, as known to the session's server. */
  getConfig(options?: CallOptions): Promise<Members>;
  /**
   * Reconfigures the ensemble and resolves with the new membership. The leader needs `reconfigEnabled`, and the session
   * needs WRITE permission on /zookeeper/config or the `superDigest` identity. Servers that are added must already be
   * running.
   *
   * Rejects with NEW_CONFIG_NO_QUORUM if too few of the new participants are synchronised, and with
   * RECONFIG_IN_PROGRESS during another reconfiguration.
   */
  reconfigure(change: MembersChange, options?: ReconfigureOptions): Promise<Members>;

  /**
   * Authenticates the session with a further identity. `scheme` is `digest`, whose `credential` is `user:password`, or
   * a custom scheme from the server's `authProviders`.
   *
   * Rejects with AUTH_FAILED if the scheme is unknown, if the credential is rejected, or if the session would have more
   * than 100 identities or 10,000 characters of ids.
   */
  addAuth(scheme: string, credential: string | Uint8Array, options?: CallOptions): Promise<void>;
  /** Resolves with the identities of the session. For a digest identity, only the user name is returned. */
  whoAmI(options?: CallOptions): Promise<Id[]>;

  /** Adds a persistent watch, which calls `listener` for every change. Returns a function that removes the watch. */
  watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
  /**
   * Adds a persistent watch and returns its events as an async iterator. The watch ends when the signal aborts, the
   * loop exits or the session ends.
   */
  watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
  /**
   * Removes this session's watches of the given kind (by default `'any'`) on `path`. Rejects with NO_WATCHER if there
   * are none.
   */
  removeWatches(path: string, kind?: WatchKind, options?: CallOptions): Promise<void>;

  /**
   * Closes the session and deletes its ephemeral znodes in the same transaction.
   *
   * If there is no connection, or it is lost before the response, a network session resolves anyway and is left to
   * expire on the servers. An in-process session rejects with CONNECTION_LOSS, and the node closes it as soon as it has
   * a quorum again. A signal or a timeout cancels only the wait.
   */
  close(options?: CallOptions): Promise<void>;
  /**
   * Releases this handle without closing the session. Its ephemeral znodes remain, and the option `resume` can continue
   * the session, in this process or another, until its timeout (minus one tick) has passed.
   *
   * Resolves when all earlier calls have settled. The state is then `closed`, and later calls reject with
   * SESSION_MOVED. A signal or a timeout cancels only the wait.
   */
  detach(options?: CallOptions): Promise<void>;
}
