import type { EventEmitter } from 'eventemitter3';
import type Long from 'long';
import type { DataError, ZabError } from '../model/errors.ts';
import type { Acl, Id, Stat } from '../model/records.ts';
import type { LongInput } from '../model/zxid.ts';
import type { Clock } from '../seams/clock.ts';
import type { Logger } from '../seams/logger.ts';
import type { ProcessMeter } from '../seams/process-meter.ts';
import type { Random } from '../seams/random.ts';
import type { Sockets } from '../seams/sockets.ts';
import type { Storage } from '../seams/storage.ts';
import type { ServerAddress, Transport } from '../seams/transport.ts';
import type { ZnodeData } from '../tree/znode-data.ts';
import type { AuditLog } from './audit-entry.ts';
import type { AuthProvider } from './auth-provider.ts';

/** One server of the ensemble. */
export interface ServerSpec extends ServerAddress {
  /**
   * An observer forwards writes and gets every change, but takes part in no vote and no quorum.
   * @default 'participant'
   */
  readonly role?: 'participant' | 'observer';
  /** Weight in a hierarchical quorum; only with groups. @default 1 */
  readonly weight?: number;
  /** Group in a hierarchical quorum. Either every participant names one or none does. */
  readonly group?: number;
  /** The address of its client port, as shown in /zookeeper/config. It opens no port. */
  readonly client?: { readonly host: string; readonly port: number };
}

/**
 * Options of `createNode`, which works on any host because transport, storage, clock and random
 * numbers are given. Every server of an ensemble needs the same `servers`, `election` and time
 * limits.
 */
export interface PortableNodeOptions {
  /**
   * This server's id, which must be in `servers`: 0 to 4294967295. ZooKeeper's own servers support
   * TTL znodes only with ids up to 254.
   */
  readonly id: number;
  /** At least one and at most 31 participants, and any number of observers. */
  readonly servers: readonly ServerSpec[];
  /**
   * Version of `servers`, if the ensemble has agreed on them: see the event `config`. If the data
   * directory holds a newer version with other members, the replica needs a quorum of the old and
   * of the new members until another server confirms the current ones.
   *
   * @default 0
   */
  readonly configVersion?: LongInput;
  /**
   * The members of the ensemble may change: this server leads such a change, lets unknown servers
   * join, and adopts the members of a later configuration from any server that looks for a leader.
   * Members that a leader has committed are always adopted.
   *
   * @default true with a `configVersion`, else false
   */
  readonly reconfigEnabled?: boolean;
  /**
   * A single server that no other server will join, like ZooKeeper's standalone server. Over TCP it
   * opens no port for other servers. @default false
   */
  readonly standalone?: boolean;
  /**
   * As in ZooKeeper, a server that is alone in its configuration starts standalone. So changes of
   * the members must leave at least two participants. @default false
   */
  readonly standaloneEnabled?: boolean;
  readonly transport: Transport;
  readonly storage: Storage;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger?: Logger;
  /** The unit of the limits below and of session expiry, ms. @default 2000 */
  readonly tickTime?: number;
  /** Ticks that a learner may take to connect and synchronise. @default 10 */
  readonly initLimit?: number;
  /** Ticks that a learner may be silent, and that a leader may be without a quorum. @default 5 */
  readonly syncLimit?: number;
  /**
   * How long a leader may be silent before its followers elect another one, ms. It does not affect
   * session timeouts. At least 50, or 0: then only `syncLimit` applies.
   *
   * @default 600 with `thread` unless `tickTime` or `syncLimit` is given, otherwise 0
   */
  readonly leaderTimeout?: number;
  /** @default 'fast' */
  readonly election?: 'fast' | 'basic';
  /**
   * How long a fast election with a quorum waits for a better vote from a server that is connected
   * but has not voted, ms. @default 200
   */
  readonly finalizeWait?: number;
  /** Limits of a session's timeout, ms. @default 2 and 20 ticks */
  readonly minSessionTimeout?: number;
  readonly maxSessionTimeout?: number;
  /**
   * Transactions between snapshots. Each server draws its own number between half of this and all
   * of it. @default 100000
   */
  readonly snapCount?: number;
  /** KiB of transactions between snapshots. With 0 only `snapCount` applies. @default 262144 */
  readonly snapSizeLimitInKb?: number;
  /** Snapshots kept, with the logs they need; at least 3. Infinity keeps them all. @default 3 */
  readonly snapRetainCount?: number;
  /** Committed transactions kept in memory for learners that are a little behind. @default 500 */
  readonly commitLogCount?: number;
  /**
   * Largest request, and so the largest data of a znode, bytes (jute.maxbuffer). @default 1048575
   */
  readonly maxRequestBytes?: number;
  /**
   * Requests of this process that may be under way at once. Further calls fail with OVERLOADED.
   *
   * @default 100000
   */
  readonly maxOutstanding?: number;
  /**
   * The total size of the writes among these requests, bytes. Further writes fail with
   * OVERLOADED. A session with nothing in flight may exceed both limits, up to twice their value.
   *
   * @default 536870912
   */
  readonly maxOutstandingBytes?: number;
  /** Bytes that may wait for one learner before it is disconnected, or for a server's own disk. @default 268435456 */
  readonly maxLearnerBacklog?: number;
  /** A write to the log that takes this long is logged as a warning, ms. @default 1000 */
  readonly fsyncWarningThreshold?: number;
  /** Learners that receive a snapshot at the same time. @default 2 */
  readonly snapshotConcurrency?: number;
  /**
   * As a follower whose disk makes a quorum with the leader's, commit what both have without waiting
   * for COMMIT. A write here takes one round trip to the leader instead of two, and may be answered
   * before the leader's tree shows it. @default false
   */
  readonly earlyCommit?: boolean;
  /**
   * If this server's files are corrupt or its history has diverged, quarantine them and resynchronise
   * from a healthy quorum, instead of stopping with a {@link DataError}. @default false
   */
  readonly selfRepair?: boolean;
  /**
   * Whether an empty server may help to found a new ensemble. If false, it does so only with the file
   * `initialize` in its `dataDir`, as with ZooKeeper's `db.autocreate`. @default true
   */
  readonly autocreate?: boolean;
  /**
   * The {@link EnsembleNode.ensembleId} of an existing ensemble. The server refuses any other, even
   * with an empty disk. @default the one in its storage, or that of its first leader
   */
  readonly ensembleId?: string;
  /** `user:base64(hash(user:password))` of the identity that passes every ACL (see `digestId`). */
  readonly superDigest?: string;
  /** The hash function for ids of scheme `digest`. Every server needs the same one. @default SHA-1 */
  readonly digestAlg?: (bytes: Uint8Array) => Uint8Array;
  /** @default false */
  readonly skipAcl?: boolean;
  /**
   * The users that may log in to the client port by SASL (DIGEST-MD5), with their passwords.
   * @default none, and no SASL
   */
  readonly saslUsers?: Readonly<Record<string, string>>;
  /** Clients that could not log in by SASL may go on without that identity. @default false */
  readonly allowSaslFailedClients?: boolean;
  /** Clients that pass every ACL, by their identity of scheme `sasl` or `x509`. @default none */
  readonly superUsers?: readonly Id[];
  /**
   * Schemes of which a client needs one identity before it may make requests, such as `sasl`.
   * @default none
   */
  readonly enforceAuthSchemes?: readonly string[];
  /**
   * Schemes of the application's own, by name. Every participant must be given the same ones.
   * @default none
   */
  readonly authProviders?: Readonly<Record<string, AuthProvider>>;
  /**
   * Tells who changes what through this server: `true` with a line to `logger` for each change and
   * each refused one. A function gets the lines instead. @default false
   */
  readonly audit?: boolean | AuditLog;
  /**
   * Accept znodes with a TTL. Otherwise they are refused with UNIMPLEMENTED. Must be the same on
   * every server. @default true
   */
  readonly extendedTypes?: boolean;
  /** Refuse writes over a hard quota with QUOTA_EXCEEDED. @default false, as ZooKeeper's */
  readonly enforceQuota?: boolean;
  /** Keep ZooKeeper's tree digest in log and snapshots. @default false */
  readonly digest?: boolean;
  /** How often the leader looks for empty containers and expired TTL znodes, ms. @default 60000 */
  readonly containerCheckInterval?: number;
  /**
   * Functions that the leader runs for `session.call`, by name. Every participant must be given the
   * same ones. @default none
   */
  readonly procedures?: Readonly<Record<string, Procedure>>;
  /**
   * What procedures may read: every znode, or only what their caller may. Every participant needs the
   * same value. @default 'all'
   */
  readonly procedureReads?: 'all' | 'caller';
  /**
   * Serves ZooKeeper's client protocol on this port, to clients in any language. @default no port
   */
  readonly clientPort?: number;
  /**
   * Address to listen on for clients: '::' for all of both families, '0.0.0.0' for all of IPv4.
   * @default '::'
   */
  readonly clientHost?: string;
  /**
   * How often to try to open the ports for other servers, a second apart, while they are in use or
   * this server's host name does not resolve to this machine. 0 for no limit.
   *
   * @default 3
   */
  readonly electionPortBindRetry?: number;
  /** Network sockets for the client port; required with `clientPort`. */
  readonly sockets?: Sockets;
  /** Serves clients that connect over TLS on this port. @default no port */
  readonly secureClientPort?: number;
  /** Address to listen on for clients that connect over TLS. @default '::' */
  readonly secureClientHost?: string;
  /** Network sockets that speak TLS; required with `secureClientPort`. */
  readonly secureSockets?: Sockets;
  /** Clients that may be connected from one address at a time; 0 for no limit. @default 60 */
  readonly maxClientCnxns?: number;
  /** Clients that may be connected at a time, from all addresses; 0 for no limit. @default 0 */
  readonly maxCnxns?: number;
  /**
   * Client requests that may be under way at once: writes, and the requests queued behind them.
   * Beyond the limit the next request of a connection waits until some are answered. Pings, and
   * reads that need not wait, are still answered.
   *
   * @default 10000
   */
  readonly globalOutstandingLimit?: number;
  /**
   * Four-letter words that the client port answers; '*' for all of them: ruok srvr stat mntr conf
   * cons crst srst dump envi isro wchs wchc wchp dirs hash. The answer to any other word says that
   * it is not on the list. As with ZooKeeper `srvr` is always answered, and `isro` in
   * `readOnlyMode`.
   *
   * @default ['srvr']
   */
  readonly fourLetterWords?: readonly string[];
  /**
   * Facts about the host that the word `envi` reports, besides the version. @default nothing; with
   * `createEnsembleNode` what Node knows of the machine and the user
   */
  readonly environment?: () => Iterable<readonly [name: string, value: string]>;
  /** Measures this process, for reports. By default nothing does. */
  readonly processMeter?: ProcessMeter;
  /**
   * Serves reads while there is no quorum, to clients that ask for read-only. They see committed
   * data, which may be old and does not change (ZooKeeper's `readonlymode.enabled`).
   *
   * @default false
   */
  readonly readOnlyMode?: boolean;
}

/** Another name for {@link PortableNodeOptions}. */
export type EnsembleOptions = PortableNodeOptions;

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

/**
 * Reads the local replica, synchronously. The data is committed, may be behind the leader's, and
 * never goes back while the node serves. Reads throw BAD_ARGUMENTS for a path that no znode can
 * have.
 */
export interface TreeReader {
  /** zxid of the last transaction applied here. */
  readonly lastZxid: Long;
  /** Number of znodes, the built-in ones included. */
  readonly nodeCount: number;
  /** Data and Stat; undefined if the znode does not exist. The result is a private copy. */
  getData(path: string): ZnodeData | undefined;
  exists(path: string): Stat | undefined;
  /** Names, without the path, in no particular order; undefined if the znode does not exist. */
  getChildren(path: string): string[] | undefined;
  getAcl(path: string): { acl: readonly Acl[]; stat: Stat } | undefined;
  /** Number of all descendants; undefined if the znode does not exist. */
  getAllChildrenNumber(path: string): number | undefined;
  /**
   * Every znode at and below `path`, parents first. The tree may change between two steps. A znode
   * that exists all the time is returned once.
   */
  walk(path: string): Iterable<[path: string, node: ZnodeData]>;
  /**
   * Resolves when the replica has applied the transaction `zxid` or a later one. Rejects with
   * ABORTED when the signal aborts, and with NODE_STOPPED when the node stops.
   */
  reached(zxid: LongInput, options?: { signal?: AbortSignal }): Promise<void>;
}

/**
 * A change that a watch reports. `zxid` is the transaction's; it is 0 over the network from servers
 * that do not send it (ZooKeeper up to 3.8).
 *
 * `overflow` means that events may be missing: they were dropped because the consumer was slower
 * than `capacity` allows, or were missed while there was no connection. Read the state again after
 * it. The events that follow are complete.
 */
export interface WatchEvent {
  readonly type: 'created' | 'deleted' | 'dataChanged' | 'childrenChanged' | 'overflow';
  readonly path: string;
  readonly zxid: Long;
}

export interface WatchOptions {
  /**
   * Watch the subtree instead of the one znode. There are no `childrenChanged` events then.
   *
   * @default false
   */
  readonly recursive?: boolean;
  /** Ends the watch. */
  readonly signal?: AbortSignal;
  /** Events that an async iterator keeps for a slow consumer. @default 10000 */
  readonly capacity?: number;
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
export type BytesInput = Uint8Array | Readonly<Record<string, number>> | { readonly type: 'Buffer'; readonly data: readonly number[] };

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
 * Data to store: bytes, a string (stored as UTF-8) or null. It is copied before the call returns.
 */
export type DataInput = Uint8Array | string | null;

export type CreateMode =
  | 'persistent'
  | 'ephemeral'
  | 'persistentSequential'
  | 'ephemeralSequential'
  | 'container'
  | 'persistentTtl'
  | 'persistentSequentialTtl';

export interface CreateOptions {
  /** @default 'persistent' */
  readonly mode?: CreateMode;
  /** @default the session's {@link SessionOptions.defaultAcl} */
  readonly acl?: readonly Acl[];
  /** ms, 1..2^40-1, only with a TTL mode. */
  readonly ttl?: number;
}

export interface CallOptions {
  /**
   * Makes the call reject with ABORTED. A write that was sent may still be done: then the outcome
   * is 'unknown'.
   */
  readonly signal?: AbortSignal;
}

export interface VersionOptions extends CallOptions {
  /** Version that the znode must have (for setAcl its aversion); -1 for any. @default -1 */
  readonly version?: number;
}

/**
 * A one-shot watch: called once with the next change, before any read of this session can see that
 * change. If the session ends without `close`, the watch is called with `overflow`, because it
 * can't see the change any more. The next call of the session rejects with the reason.
 */
export type Watcher = (event: WatchEvent) => void;

export interface ReadOptions extends CallOptions {
  readonly watch?: Watcher;
}

export type MultiOperation =
  | ({ readonly type: 'create'; readonly path: string; readonly data?: DataInput } & CreateOptions)
  | { readonly type: 'delete'; readonly path: string; readonly version?: number }
  | { readonly type: 'setData'; readonly path: string; readonly data: DataInput; readonly version?: number }
  | { readonly type: 'check'; readonly path: string; readonly version?: number };

export type MultiResult =
  | { readonly type: 'create'; readonly path: string; readonly stat: Stat | null }
  | { readonly type: 'delete' | 'check' }
  | { readonly type: 'setData'; readonly stat: Stat };

/**
 * Reads for a procedure: the tree with everything applied that the leader has proposed before. They
 * are those of {@link TreeReader}, and see every znode. With `procedureReads: 'caller'` they throw
 * NO_AUTH where the caller's own request would be refused.
 */
export type ProcedureTree = Pick<TreeReader, 'getData' | 'exists' | 'getChildren' | 'getAcl' | 'getAllChildrenNumber' | 'walk'>;

/** Who calls a procedure, and when. */
export interface ProcedureCaller {
  /** The session's id. */
  readonly session: Long;
  /** What the session has proved to be. The operations are checked with these. */
  readonly identities: readonly Id[];
  /** The leader's wall clock, ms since 1970: the `ctime` or `mtime` of what the procedure writes. */
  readonly time: number;
}

/** What a procedure wants done, all or nothing, and what its caller is told, as JSON carries it. */
export type ProcedureReturn = readonly MultiOperation[] | { readonly operations: readonly MultiOperation[]; readonly result?: unknown };

/** As a method, so that a procedure may name the type of its arguments. */
interface ProcedureForm {
  run(tree: ProcedureTree, args: unknown, caller: ProcedureCaller): ProcedureReturn;
}

/**
 * Decides at the leader what a call does. It must be synchronous and depend on nothing but what it
 * is given. `args` is what JSON made of the caller's arguments.
 */
export type Procedure = ProcedureForm['run'];

/** What a call of a procedure did: the results of its operations, and its own. */
export interface ProcedureResult<Result = unknown> {
  readonly results: readonly MultiResult[];
  readonly result: Result;
}

/** The members of the ensemble, and the version of its configuration. */
export interface Members {
  readonly version: Long;
  readonly servers: readonly ServerSpec[];
}

/** A change of the members. */
export interface MembersChange {
  /** All members, before `remove` and `add` apply. @default the present ones */
  readonly servers?: readonly ServerSpec[];
  /** Ids of servers that leave. */
  readonly remove?: readonly number[];
  /** Servers that join, or are members and get this entry in place of their own. */
  readonly add?: readonly ServerSpec[];
}

export interface ReconfigureOptions extends CallOptions {
  /**
   * Change only this version of the configuration. @default the present one, as often as another
   * change comes first
   */
  readonly version?: LongInput;
}

export type ReadOperation = { readonly type: 'getData' | 'getChildren'; readonly path: string };
export type ReadResult =
  | { readonly type: 'getData'; readonly value: ZnodeData }
  | { readonly type: 'getChildren'; readonly children: string[] }
  | { readonly type: 'error'; readonly error: ZabError };

/**
 * The results of a failed multi, of which nothing was applied. `results[k]` is the error of
 * operation k: null before the operation at fault, RUNTIME_INCONSISTENCY after it.
 */
export interface MultiErrorResults {
  readonly results: readonly (ZabError | null)[];
}

export type WatchKind = 'children' | 'data' | 'any';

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
