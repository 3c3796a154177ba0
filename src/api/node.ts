import type { EventEmitter } from 'eventemitter3';
import type Long from 'long';
import type { DataError } from '../base/model/errors.ts';
import type { ChangeSet, ChangesOptions } from './changes.ts';
import type { NodeSession } from './kept-session.ts';
import type { Members, MembersChange, ReconfigureOptions, ServerSpec } from './members.ts';
import type { CallOptions } from './operations.ts';
import type { Session, SessionOptions, SessionState } from './session.ts';
import type { TreeReader } from './tree.ts';
import type { WatchEvent, WatchOptions } from './watches.ts';

/**
 * The role of a replica. `looking` means that it is electing a leader or synchronising with one. In the roles
 * `leading`, `following` and `observing` it serves requests, unless {@link EnsembleNode.serving} is false.
 */
export type Role = 'stopped' | 'looking' | 'leading' | 'following' | 'observing';

/**
 * `serving` if an instance should get requests, and otherwise why it should not. `shutting down` also covers a node that
 * has stopped or failed. The body of `/readyz` starts with the same words.
 */
export type ReadinessState = 'serving' | 'not serving' | 'not admitted' | 'cut off' | 'shutting down';

/** The result of {@link EnsembleNode.readiness}. */
export interface Readiness {
  /** Whether the state is `serving`. `/readyz` then responds with 200, and otherwise with 503. */
  readonly isReady: boolean;
  readonly state: ReadinessState;
}

/** The events of an {@link EnsembleNode}, with their arguments. */
export interface NodeEvents {
  /** The role changed. */
  role: [role: Role];
  /**
   * The leader changed. `leaderId` is undefined while there is no leader, and `epoch` is that of the current or last
   * leader.
   */
  leader: [leaderId: number | undefined, epoch: number];
  /** The replica started or stopped serving requests. */
  serving: [serving: boolean];
  /** An in-process session changed its state. */
  session: [sessionId: Long, state: SessionState];
  /**
   * The ensemble has a configuration with this version. Its members or their addresses can differ from the options. The
   * replica uses the new membership automatically, also after a restart. If this server is not a member, it was
   * removed, and it follows without voting until it is stopped.
   */
  config: [version: Long, servers: readonly ServerSpec[]];
  /**
   * The replica detected corrupt files, a diverged history or a server of another ensemble. `fatal` follows if it
   * cannot continue. A persistent condition is reported once a minute.
   */
  dataError: [error: DataError];
  /**
   * With `discover`: the number of voters that can still fail without a loss of the quorum has changed. It is 0 while
   * this server does not serve. `metrics().failuresTolerated` has the current value.
   */
  failuresTolerated: [count: number];
  /** The replica stopped because of this error. The node cannot be started again. See {@link EnsembleNode.closed}. */
  fatal: [error: Error];
  /**
   * An application listener threw `error`, or its promise rejected with it. The listener belongs to this node, or to an
   * in-process session that has no `listenerError` listener. `listener` identifies it, for example `event role` or
   * `watch /config`. If this event has no listener, the error is logged.
   */
  listenerError: [error: unknown, listener: string];
}

/**
 * A replica of the ensemble that runs in this process. Create one with `createEnsembleNode`.
 *
 * @typeParam Procedures The type of the `procedures` option, which makes {@link Session.call} type-safe on the node's
 * sessions: `createEnsembleNode<typeof procedures>(options)`.
 */
// biome-ignore lint/suspicious/noExplicitAny: only `any` converts to and from every set of procedures
export interface EnsembleNode<Procedures = any> extends EventEmitter<NodeEvents>, AsyncDisposable {
  /** The id of this server. */
  readonly id: number;
  /** The current role. The `role` event reports changes. */
  readonly role: Role;
  /** The id of the current leader, or undefined while there is none. */
  readonly leaderId: number | undefined;
  /** The epoch of the current or last leader. */
  readonly epoch: number;
  /** Whether the replica is part of a working quorum and accepts requests. */
  readonly serving: boolean;
  /**
   * Synchronous reads of the local replica. They need no session and are not subject to ACLs. Once {@link closed} has
   * rejected, the reads of znodes throw NODE_STOPPED.
   */
  readonly tree: TreeReader;
  /**
   * A kept session with `transparentFailover`, for writes and for recipes. It is opened on first use, and replaced when
   * it expires. Calls wait while the node does not serve, also before `start()`, and reject with NODE_STOPPED once the
   * node has stopped.
   */
  readonly session: NodeSession<Procedures>;
  /** The membership as known to this server. The `config` event reports changes. */
  readonly members: Members;
  /**
   * The id of the ensemble: 16 hexadecimal digits. Undefined until a quorum has stored it, which Apache ZooKeeper
   * servers do not do.
   */
  readonly ensembleId: string | undefined;
  /**
   * The numbers of the open ports. For a port that was configured as 0, this is the number that the operating system
   * chose, which is known when `start()` resolves. A port that is not open is absent.
   */
  readonly ports: Readonly<Partial<Record<'client' | 'secureClient' | 'admin' | 'prometheus', number>>>;
  /**
   * Resolves after the node has been stopped, or rejects with the error that stopped it. If a node fails after its start
   * and nothing handles this promise or the event `fatal`, the rejection is unhandled and ends the process.
   */
  readonly closed: Promise<void>;
  /**
   * Starts the replica, and resolves when it serves for the first time, which requires a quorum. It is idempotent, so
   * it can follow every form of `createEnsembleNode`.
   *
   * Rejects with PORT_UNAVAILABLE if a client, quorum or election port cannot be opened, with DIRECTORY_LOCKED if the
   * data directory is in use, with a `DataError` if the data is corrupt, and with NODE_STOPPED if the node is stopped
   * first. An admin or Prometheus port that cannot be opened is only logged, unless the option `releaseTimeout` makes
   * the start wait for the directory and all ports.
   */
  start(): Promise<void>;
  /**
   * Resolves when the replica serves, immediately if it already does. Unlike `start`, it can be called again after the
   * replica has lost its quorum. Rejects with NODE_STOPPED, or with ABORTED if the signal aborts.
   */
  ready(options?: CallOptions): Promise<void>;
  /**
   * Stops the replica and releases all resources. A leader first completes the calls in flight, and the other members
   * then elect a new leader immediately. In-process sessions are not closed: they stay open until they expire.
   * {@link shutdown} closes them.
   *
   * If the disk hangs, it resolves after 5 s or two ticks, whichever is longer, and the data directory stays locked
   * until the pending write returns.
   */
  stop(): Promise<void>;
  /**
   * Shuts down gracefully: lets the running jobs of recipes on in-process sessions finish, aborts their other holds and
   * waits for them, closes those sessions, hands over leadership and stops.
   *
   * By default it takes up to 5 s, or about 26 s with running jobs. With a `timeout` in ms it resolves within that, also
   * without a quorum or if a job ignores its signal. The last quarter is reserved for closing and stopping, but at most
   * one second unless there are hundreds of jobs. Further calls join the first one.
   */
  shutdown(options?: { readonly timeout?: number | undefined }): Promise<void>;
  /**
   * Waits until this replica has applied every transaction that was committed before the call, and resolves with the
   * zxid reached. A quorum confirms the leader first, so a read after it is linearizable. Rejects with CONNECTION_LOSS
   * if there is no quorum.
   */
  sync(options?: CallOptions): Promise<Long>;
  /**
   * Reconfigures the ensemble and resolves with the new membership. It works like {@link Session.reconfigure} with
   * super user rights, and it retries after a failover or a concurrent reconfiguration. A request whose response was
   * lost is repeated only if it certainly was not applied.
   */
  reconfigure(change: MembersChange, options?: ReconfigureOptions): Promise<Members>;
  /**
   * Removes this server from the ensemble and stops it. If it is the leader, another server takes over first. Rejects
   * with BAD_ARGUMENTS if too few participants would remain. After a rejection the node is still running.
   */
  leave(options?: CallOptions): Promise<void>;
  /** Opens an in-process session, or resumes an existing session by its id and password. */
  openSession(options?: SessionOptions): Promise<Session<Procedures>>;
  /**
   * Adds a persistent watch that needs no session. `listener` is called for every change from now on, or from when the
   * node first serves. Returns a function that removes the watch.
   *
   * The listener is called after the whole transaction has been applied, in the same turn of the event loop. Events are
   * buffered while the node is not serving. Errors of the listener are reported by `listenerError`. Throws NODE_STOPPED
   * if the node has stopped.
   */
  watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
  /**
   * Adds a persistent watch and returns its events as an async iterator. The watch ends when the signal aborts, the
   * loop exits or the node stops.
   */
  watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
  /**
   * Returns the committed transactions that change `path` or its descendants: in order, whole, with their data, and
   * each once. It starts after `since`, or with a consistent copy of the subtree, and then stays live. A consumer that
   * is behind reads from the log and delays nobody. ACLs do not apply.
   *
   * It waits while the node is not serving, and ends when the signal aborts, the loop exits or the node stops. It
   * throws EXPIRED_HISTORY where it would have to skip a transaction, and NODE_STOPPED if the node fails or has
   * stopped.
   */
  changes(path: string, options?: ChangesOptions): AsyncIterableIterator<ChangeSet>;
  /** Returns the counters and gauges of this node by name, for monitoring. Counters accumulate from the start. */
  metrics(): Readonly<Record<string, number>>;
  /**
   * Resolves to the text of `/metrics`, for a route of the application. It needs no port, and works in every state of
   * the node. It omits the families `process_*` and ends with a newline, so prom-client's text can follow it, also
   * as OpenMetrics. ACLs do not apply, so its labels name queues, schedules and top-level znodes.
   */
  metricsText(): Promise<string>;
  /** Returns what `/readyz` answers, for a probe on the application's own port. It needs no port, and never throws. */
  readiness(): Readiness;
}
