import type Long from 'long';
import type { ChangeSet, ChangesOptions } from '../../api/changes.ts';
import type { NodeSession } from '../../api/kept-session.ts';
import type { Members, MembersChange, ReconfigureOptions } from '../../api/members.ts';
import type { EnsembleNode, NodeEvents, Readiness, Role } from '../../api/node.ts';
import type { CallOptions } from '../../api/operations.ts';
import type { Session, SessionOptions } from '../../api/session.ts';
import type { TreeReader } from '../../api/tree.ts';
import type { WatchEvent, WatchOptions } from '../../api/watches.ts';
import { Op } from '../../base/model/codes.ts';
import type { ZabError } from '../../base/model/errors.ts';
import type { Id, Request, Txn } from '../../base/model/records.ts';
import { frozenZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { detached } from '../../base/util/detached.ts';
import { Access } from '../../client/session/access.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { Authentication } from '../../client/session/authentication.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import { CallSettler } from '../../client/session/call-settler.ts';
import {
  abortError,
  Call,
  CallKind,
  lostError,
  nextCxid,
  notServing,
  stoppedError,
} from '../../client/session/calls.ts';
import { copyOfServers } from '../../client/session/copies.ts';
import { inSteps, withDeadline } from '../../client/session/deadline.ts';
import { INTERNALS, OWN_NODE, type SessionInternals } from '../../client/session/internals.ts';
import { GuardedEmitter, logListenerErrors } from '../../client/session/listeners.ts';
import { LocalTree } from '../../client/session/local-tree.ts';
import { copyOfChange, copyOfOptions } from '../../client/session/members.ts';
import { ReadyCalls } from '../../client/session/ready.ts';
import { SessionIds } from '../../client/session/session-id.ts';
import { INSPECT, nodeSummary } from '../../client/session/summary.ts';
import { TreeEvents } from '../../client/session/tree-events.ts';
import { USAGES } from '../../client/session/usages.ts';
import { WatchOwner, watchOf } from '../../client/session/watch-owner.ts';
import { Watches } from '../../client/session/watches.ts';
import { Timer } from '../../io/async/timer.ts';
import type { TxnResult, ZnodeTree } from '../../tree/tree.ts';
import { configText, serversIn } from '../../zab/ensemble-config.ts';
import type { SessionTouch } from '../../zab/messages.ts';
import { ClientPort } from '../client-port/client-port.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import type { HolderHost, ReplicaControl, ReplicaHooks, SessionHolder } from '../replica/hooks.ts';
import type { SavedState } from '../replica/restore.ts';
import { ChangeStreams } from './changes/change-streams.ts';
import type { Guided } from './guidance.ts';
import { NodeLifecycle } from './lifecycle.ts';
import { BudgetWatch } from './memory/budget-watch.ts';
import { PortOpening } from './port-opening.ts';
import { readinessOf } from './readiness.ts';
import { isByAutopilot, leaveEnsemble, reconfigureWithRetry } from './reconfiguration.ts';
import type { PortName, Service, ServiceHost } from './service.ts';
import { AbandonedSessions, type SessionRecord } from './sessions/abandoned.ts';
import { KeptNodeSession } from './sessions/node-session.ts';
import { Sessions } from './sessions/sessions.ts';
import { Shutdown, type ShutdownHost } from './shutdown.ts';
import type { StartReport } from './start-report.ts';

/*
 * `LocalNode` is the `EnsembleNode` that an application holds. It puts sessions, watches, change streams and events on
 * top of a replica, and starts and stops them together.
 *
 * The *engine* is the replica: a `Replica` in this thread, or a `RemoteReplica` that stands for one in another thread.
 * Requests go down through `Engine.submit`, and results come back through `#hooks`. A *holder* is a part that has
 * sessions: those of the application, of the client port, or of *guests*, which belong to an application in another
 * thread. A *service*, such as the admin server or a fleet's instance, opens and closes with the node. After its start
 * the node alternates between *serving* and *suspended*, as it finds and loses a leader.
 *
 * Two orders matter:
 *
 * - A transaction's watch events are delivered before its call settles (`#applied`). Otherwise an application could
 *   await a write, and then read the old value from a cache that a watch keeps up to date.
 * - Every stop and every failure ends in `#end`, which settles all pending calls before it releases the services, the
 *   client port and the engine. Otherwise a hung disk, which delays the release, would leave the callers waiting too.
 */

/** Event loop stalls of at least this length are logged, in ms. */
const LONG_STALL = 1000;
/** How long a node is without a quorum before it says so, in ms. No election takes as long. */
const LONG_OUTAGE = 15_000;

/** How long a stop waits for ports and storage to be released, in ms, or two ticks if that is longer. */
const STOP_TIMEOUT = 5000;
/** The stop timeout is split into this many timers, so that a blocked event loop does not use it up. */
const STOP_STEPS = 10;

/** The identity that bypasses all ACLs. Servers trust each other to assert it. */
const SUPER: Id = Object.freeze({ scheme: 'super', id: '' });

/** The parts of a replica that a {@link LocalNode} uses. */
export interface Engine extends ReplicaControl {
  /**
   * Opens ports and storage and joins the ensemble. If that fails, `done` gets the error. It is
   * called once, never before this returns.
   */
  start(done: (error: Error | null) => void): void;
  /**
   * Leaves the ensemble, from any state. `done` is called once, never before this returns, when all
   * resources are released.
   */
  stop(done: () => void): void;
  /** See {@link LocalNode.startStep}. */
  readonly startStep: string;
  metrics(): Record<string, number>;
  /** Tells a node in another thread, which answers the readiness probes. */
  shutdownBegun?(): void;
  /** The open ports, if they belong to a node in another thread. */
  readonly ports?: EnsembleNode['ports'];
  /** Whether the client port of a node in another thread serves read-only clients. */
  readonly isReadOnly?: boolean;
  /** Asks a node in another thread, which has the measurements. Resolves to null unless that thread runs. */
  metricsText?(): Promise<string | null>;
}

type Guests = SessionHolder & { readonly isHung: boolean };

/** What the layers above give to a node. */
export interface NodeExtras {
  /** Writes the result of {@link EnsembleNode.metricsText}. */
  readonly writeMetrics: (host: ServiceHost) => Promise<string>;
  /** For an instance of a fleet: what takes its guidance. It is called once the engine exists. */
  readonly guided?: () => Guided;
  readonly services?: readonly Service[];
  readonly fleet?: ServiceHost['fleet'];
  /** Creates the holder for the sessions of an application in another thread. */
  readonly guests?: (host: HolderHost) => Guests;
  /** Lists the watches of the application that `guests` represents. */
  readonly guestWatches?: ServiceHost['inProcessWatches'];
  /** Only for a node whose storage has a lock. */
  readonly sessionRecord?: SessionRecord;
  /** Set unless the node is started as one step of a longer start, which has a report of its own. */
  readonly startReport?: StartReport;
  /** Set for the application's half of a node whose replica is in another thread. */
  readonly hasThread?: boolean;
  readonly surviveRejections?: ShutdownHost['surviveRejections'];
}

export class LocalNode extends GuardedEmitter<NodeEvents> implements EnsembleNode {
  readonly id: number;
  readonly tree: TreeReader;
  /** The library waits for {@link released} instead, because a handler here keeps the process of a failed node alive. */
  readonly closed: Promise<void>;
  /** The sequence of `shutdown()`. */
  readonly shutdownSequence: Shutdown;
  /** Resolves when the replica has released everything, or the wait for that has timed out; never rejects. */
  readonly released: Promise<void>;
  readonly [INTERNALS]: Partial<SessionInternals>;
  /** Called when a port has opened or moved. */
  portsChanged: () => void = () => {};
  readonly #outage: Timer;
  readonly #startReport: StartReport | undefined;
  readonly #options: ResolvedOptions;
  readonly #engine: Engine;
  readonly #events = new TreeEvents();
  readonly #watches: Watches;
  readonly #nodeWatches: WatchOwner;
  readonly #changes: ChangeStreams;
  readonly #budget: BudgetWatch;
  readonly #sessions: Sessions;
  readonly #abandoned: AbandonedSessions | undefined;
  /** Serves network clients, if a client port is configured. */
  readonly #port: ClientPort;
  readonly #servesClients: boolean;
  readonly #services: readonly Service[];
  readonly #serviceHost: ServiceHost;
  readonly #writeMetrics: NodeExtras['writeMetrics'];
  readonly #guided: NodeExtras['guided'];
  readonly #opening: PortOpening;
  /** All parts of this process that have sessions. */
  readonly #holders: readonly SessionHolder[];
  /** Represents the sessions of an application in another thread. */
  readonly #guests: Guests | null;
  readonly #tree: LocalTree;
  /** The node's own syncs, by cxid. Each waits for the leader's response and for all earlier calls to settle. */
  readonly #syncs = new Map<number, { readonly call: Call; awaited: number }>();
  readonly #settler = new CallSettler();
  readonly #ready = new ReadyCalls();
  #session: KeptNodeSession | null = null;
  #lastCxid = 0;
  #starting: PromiseWithResolvers<void> | null = null;
  readonly #life = new NodeLifecycle();
  readonly #failure = new AbortController();
  #role: Role = 'stopped';
  #leaderId: number | undefined;
  #epoch = 0;
  #members: Members;
  #ensembleId: string | undefined;
  #ports: EnsembleNode['ports'] = {};
  readonly #release = Promise.withResolvers<void>();

  constructor(options: ResolvedOptions, engine: (hooks: ReplicaHooks) => Engine, extras: NodeExtras) {
    super(logListenerErrors(options.applicationLogger));
    const { services = [], fleet, guests, guestWatches, sessionRecord, startReport, hasThread = false } = extras;
    this.#writeMetrics = extras.writeMetrics;
    this.#guided = extras.guided;
    this.#services = services;
    this.#startReport = startReport;
    this.#outage = new Timer(options.clock);
    this.#opening = new PortOpening(options);
    this.id = options.id;
    this.#options = options;
    this.#members = { version: options.configVersion, servers: serversIn(configText(options.servers)) ?? [] };
    this.#watches = new Watches(this.#events);
    this.#nodeWatches = new WatchOwner(this.#watches, this.listenerFailed);
    this.#engine = engine(this.#hooks());
    this[INTERNALS] = this.#newInternals();
    this.#changes = new ChangeStreams({
      node: this,
      replica: this.#engine,
      options,
      ended: () => (this.#life.hasEnded ? this.#life : null),
    });
    const access = new Access(() => this.#engine.tree, options.skipAcl, options.auth);
    const authentication = new Authentication(options.auth, options.random);
    const ids = new SessionIds(options.id, options.clock, options.random, options.sessionIds);
    const taken = (id: Long, by: SessionHolder) => {
      for (const holder of this.#holders) if (holder !== by) holder.taken(id);
    };
    this.#budget = new BudgetWatch(options, { control: this.#engine, access, hasThread, warn: this.#warn });
    const host: HolderHost = {
      control: this.#engine,
      access,
      authentication,
      audit: options.audit,
      ids,
      taken,
      explainQuota: this.#budget.explain,
    };
    const { readMessages } = this.#changes;
    this.#sessions = new Sessions(options, { ...host, readMessages }, this.#watches, this.listenerFailed, (id, state) =>
      this.emit('session', id, state),
    );
    this.#abandoned = sessionRecord && new AbandonedSessions(sessionRecord, this.#sessions);
    this.#sessions.drain.signal.addEventListener('abort', () => this.#engine.shutdownBegun?.());
    this.#port = new ClientPort(options, host, this.#events);
    this.#servesClients = this.#port.isEnabled;
    this.#guests = guests?.(host) ?? null;
    this.#holders = [this.#port.sessions, ...(this.#guests === null ? [] : [this.#guests]), this.#sessions];
    this.#serviceHost = {
      node: this,
      fleet,
      report: this.#port.report,
      access,
      authentication,
      fourLetterWords: options.port.fourLetterWords,
      audit: options.audit,
      logger: options.logger,
      clock: options.clock,
      services,
      isCutOff: () => this.#engine.contact?.isCutOff === true,
      isStopping: () => this.isStopping,
      isHung: () => this.#guests?.isHung === true,
      eachChild: (path) => this.#engine.tree.eachChild(path),
      isInProcess: (id) => this.#sessions.isLocal(id) || this.#guests?.isLocal(id) === true,
      inProcessWatches: guestWatches ?? (async () => this.#watches.list()),
      listening: this.#listening,
      openSession: (ids, call) => this.#openSessionAs(ids, call),
      restore: (state) => this.#restore(state),
    };
    this.#tree = new LocalTree(this.#engine, options.clock);
    this.tree = this.#tree;
    this.released = this.#release.promise;
    this.closed = this.released.then(() => {
      if (this.#life.cause !== null) throw this.#life.cause;
    });
    this.shutdownSequence = this.#newShutdown(extras);
  }

  #newInternals(): Partial<SessionInternals> {
    const logger = this.#options.applicationLogger;
    return { contact: this.#engine.contact, follow: this.#follow, failure: this.#failure.signal, logger };
  }

  #newShutdown({ surviveRejections }: NodeExtras): Shutdown {
    return new Shutdown(this.#options, {
      sessions: this.#sessions,
      services: this.#services,
      endKeptSession: (reason) => void this.#session?.end(reason),
      stop: () => this.stop(),
      halt: () => this.#end(null),
      hasFailed: () => this.#life.cause !== null,
      surviveRejections,
    });
  }

  get session(): NodeSession {
    const { stopped, drain } = this.#sessions;
    const isEnding = stopped !== null || drain.signal.aborted;
    // If the application has closed the node's session, the next use gets a new one.
    if (this.#session === null || (this.#session.isClosed && !isEnding)) {
      this.#session = new KeptNodeSession(this.#sessions, this.#abandoned);
      Object.defineProperty(this.#session, OWN_NODE, { value: this, configurable: true });
      if (stopped !== null) void this.#session.end(stoppedError('not-done', stopped.cause));
    }
    // The class has every member. Only the overloads of `ready` and of the emitter's methods need the assertion.
    return this.#session as unknown as NodeSession;
  }

  get role(): Role {
    return this.#role;
  }

  get leaderId(): number | undefined {
    return this.#leaderId;
  }

  get epoch(): number {
    return this.#epoch;
  }

  get serving(): boolean {
    return this.#life.state === 'serving';
  }

  get ensembleId(): string | undefined {
    return this.#ensembleId;
  }

  get members(): Members {
    const { version, servers } = this.#members;
    return { version: frozenZxid(version), servers: copyOfServers(servers) };
  }

  get ports(): EnsembleNode['ports'] {
    return this.#life.hasEnded ? {} : { ...(this.#engine.ports ?? this.#ports) };
  }

  readonly #listening = (name: PortName, port: number): void => {
    this.#ports = { ...this.#ports, [name]: port };
    this.portsChanged();
  };

  /** For a test tool that knows that the node will stay without a quorum: its holds need not wait for their leases. */
  withdrawLeases(): void {
    for (const session of this.#sessions.all) session.lease.withdraw();
  }

  // ---- lifecycle ----

  /** Whether a stop or a shutdown has begun. */
  get isStopping(): boolean {
    return this.#life.hasEnded || this.#sessions.stopped !== null || this.#sessions.drain.signal.aborted;
  }

  /** What a start that has not resolved waits for, and what the user can do. */
  get startStep(): string {
    return this.#opening.obstacle ?? this.#engine.startStep;
  }

  start(): Promise<void> {
    return detached(() => this.#start());
  }

  #start(): Promise<void> {
    if (this.#life.state === 'stopped') return Promise.reject(stoppedError('not-done', this.#life.cause));
    if (this.#starting !== null) return this.#starting.promise;
    if (this.#sessions.drain.signal.aborted) return Promise.reject(stoppedError('not-done', null));
    this.#life.enter('starting');
    this.#starting = Promise.withResolvers();
    const done = (error: Error | null) => {
      if (error !== null) this.#fail(error);
    };
    try {
      this.#options.processMeter.start((ms) => this.#blocked(ms));
      this.#startReport?.follow(() => this.startStep);
      this.#budget.start();
      this.#opening.begin(this.#services, this.#serviceHost);
      this.#engine.start(done);
    } catch (error) {
      this.#fail(error as Error);
    }
    return this.#starting.promise;
  }

  /** Records an event loop stall, during which the replica could not run. */
  #blocked(ms: number): void {
    this.#options.metrics.pauses.add(ms);
    if (ms < LONG_STALL) return;
    const text = `the event loop was blocked for ${Math.round(ms)} ms, which stalled this server`;
    this.#options.logger('warn', text, { server: this.id });
  }

  /** With a replica thread both nodes see these problems, so only the application's warns. */
  readonly #warn = (text: string): void => {
    if (this.#guests === null) this.#options.logger('warn', text, { server: this.id });
  };

  #warnOfOutage(): void {
    const advice = 'Start a majority of the voters, and check that they reach each other';
    const [cause = advice] = this.#services.flatMap((service) => service.explainOutage?.() ?? []);
    const effect = 'reads return old data, and writes wait or fail';
    this.#warn(`server ${this.id} has had no quorum for ${LONG_OUTAGE / 1000} s, so ${effect}. ${cause}`);
  }

  ready(options?: CallOptions): Promise<void> {
    return inSteps(options, this.#options.clock, undefined, (steps) =>
      this.#ready.wait(steps, () => {
        if (this.#life.hasEnded) return stoppedError('not-done', this.#life.cause);
        return this.serving ? null : notServing();
      }),
    );
  }

  stop(): Promise<void> {
    // Keep the next owner of the directory from closing the node's session as abandoned: this process goes on without
    // the lock, so a free lock does not prove that it has ended.
    if (this.#session !== null && !this.isStopping) this.#abandoned?.spare(this.#session.id);
    if (!this.#life.hasEnded && this.#leadsOthers) this.#handOver();
    else this.#end(null);
    return this.released;
  }

  shutdown(options?: { readonly timeout?: number }): Promise<void> {
    return detached(() => this.shutdownSequence.run(options));
  }

  get #leadsOthers(): boolean {
    return (
      this.#role === 'leading' && this.#members.servers.some(({ id, role }) => id !== this.id && role !== 'observer')
    );
  }

  /**
   * Stops accepting calls and emitting watch events, and stops the node once a quorum has every proposal. The followers
   * notice immediately and elect the one with the longest log.
   */
  #handOver(): void {
    if (this.#sessions.stopped !== null) return;
    const committed = this.sync();
    this.#nodeWatches.end();
    this.#sessions.finish();
    const { clock, tickTime } = this.#options;
    const end = (): void => {
      clock.clearTimer(timer);
      this.#end(null);
    };
    // Without a quorum, there is no server to hand over to.
    const timer = clock.setTimer(tickTime, end);
    committed.then(end, end);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.shutdown();
  }

  #fail(error: Error): void {
    if (this.#life.hasEnded) return;
    const hasStarted = this.#life.isRunning;
    this.#end(error);
    // Unless a listener or the caller of `start()` gets the error, the rejection of `closed` must end the process.
    if (this.emit('fatal', error) || !hasStarted) this.closed.catch(() => {});
  }

  /** Settles all pending calls, rejects further ones, and then stops the replica. */
  #end(cause: Error | null): void {
    if (this.#life.hasEnded) return;
    const { state: before, isRunning } = this.#life;
    this.#life.end(cause);
    this.#startReport?.end();
    this.#opening.cancel();
    this.#budget.stop();
    this.#outage.clear();
    if (isRunning) this.#options.audit?.server('serverStop', 'invoked');
    else if (cause !== null) this.#options.audit?.server('serverStart', 'failure');
    this.#starting?.reject(cause ?? stoppedError('not-done', null));
    this.#nodeWatches.end();
    this.#changes.end();
    this.#sessions.stop(cause);
    void this.#session?.end(stoppedError('not-done', cause));
    this.shutdownSequence.nodeEnded();
    this.#tree.stop(() => stoppedError('not-done', cause));
    this.#failSyncs(() => stoppedError('unknown', cause));
    this.#ready.fail(() => stoppedError('not-done', cause));
    this.#port.isStopping = true;
    if (before === 'serving') this.#suspended();
    const released = () => {
      this.#changeRole('stopped', undefined, this.#epoch);
      if (cause !== null) this.#refuseReads(cause);
      this.#release.resolve();
    };
    if (before === 'created') return released();
    this.#options.processMeter.stop();
    // A replica thread must live until its lock is released, so only the application's node has the timeout.
    const done = this.#guests === null ? this.#withStopTimeout(released) : released;
    const stopEngine = () => this.#engine.stop(done);
    const closePort = () => this.#port.close(stopEngine);
    // Defer the release: the application might have stopped the node from a callback, in the middle of the replica's
    // turn.
    this.#options.clock.defer(() => {
      if (this.#services.length === 0) closePort();
      else Promise.all(this.#services.map((service) => service.close())).then(closePort);
    });
  }

  /** A process can outlive its failed replica, and must not serve that state for ever. */
  #refuseReads(cause: Error): void {
    this.#tree.refuseReads(() => stoppedError('not-done', cause));
    this.#failure.abort(stoppedError('not-done', cause));
  }

  /**
   * Returns a function that calls `done`, which is also called at the timeout if that comes first. A write to a hung
   * disk cannot be cancelled, so the storage holds its lock until the write returns.
   */
  #withStopTimeout(done: () => void): () => void {
    const { clock, logger, tickTime } = this.#options;
    const timeout = Math.max(STOP_TIMEOUT, 2 * tickTime);
    let steps = STOP_STEPS;
    const step = (): void => {
      if (--steps > 0) {
        timer = clock.setTimer(timeout / STOP_STEPS, step);
        return;
      }
      const lock = 'the data directory stays locked until its pending operations or this process end';
      logger('error', `the storage has not closed within ${timeout} ms: ${lock}`, { server: this.id });
      done();
    };
    let timer = clock.setTimer(timeout / STOP_STEPS, step);
    return () => {
      clock.clearTimer(timer);
      if (steps > 0) done();
      else logger('info', 'the storage has closed, and the data directory is unlocked', { server: this.id });
    };
  }

  // ---- calls ----

  sync(options?: CallOptions): Promise<Long> {
    return inSteps(options, this.#options.clock, undefined, (steps) =>
      this.#sync(checkOptions(USAGES.nodeSync, steps).signal),
    );
  }

  #sync(signal: AbortSignal | undefined): Promise<Long> {
    if (this.#life.hasEnded) return Promise.reject(stoppedError('not-done', this.#life.cause));
    if (signal?.aborted) return Promise.reject(abortError(signal, undefined, 'not-done'));
    const { outstanding } = this.#sessions;
    const excess = outstanding.refusal(0, false, undefined);
    if (excess !== null) return Promise.reject(excess);
    const cxid = nextCxid(this.#lastCxid);
    const record = { op: Op.sync, path: '/' } as const;
    const request: Request = { sessionId: ZXID_NONE, cxid, op: Op.sync, auth: [], record, body: null };
    if (!this.#engine.submit(request)) return this.#sessions.refuse(undefined, signal);
    this.#lastCxid = cxid;
    return new Promise<Long>((resolve, reject) => {
      const call = new Call(CallKind.sync, cxid, '/', null, resolve as (value: never) => void, reject, this.#settler);
      if (signal !== undefined) call.listen(signal);
      this.#syncs.set(cxid, { call, awaited: 2 });
      // Under backpressure, the request can overtake earlier session writes that it must reflect.
      outstanding.afterAll(() => this.#synced(cxid));
      outstanding.add(call);
    });
  }

  #synced(cxid: number): void {
    const sync = this.#syncs.get(cxid);
    if (sync === undefined || --sync.awaited > 0) return;
    this.#syncs.delete(cxid);
    sync.call.succeed(this.#tree.lastZxid);
    this.#sessions.outstanding.remove(sync.call);
  }

  #failSyncs(errorOf: (call: Call) => ZabError): void {
    const syncs = [...this.#syncs.values()];
    this.#syncs.clear();
    for (const { call } of syncs) {
      this.#sessions.outstanding.remove(call);
      call.fail(errorOf(call));
    }
  }

  toJSON(): object {
    return nodeSummary(this);
  }

  [INSPECT](): object {
    return nodeSummary(this);
  }

  openSession(options?: SessionOptions): Promise<Session> {
    try {
      return this.#sessions.open(options);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  reconfigure(change: MembersChange, options?: ReconfigureOptions): Promise<Members> {
    const openSuperSession = (call: CallOptions | undefined): Promise<Session> => this.#openSessionAs([SUPER], call);
    if (!isByAutopilot(options)) for (const service of this.#services) service.reconfiguring?.();
    try {
      return reconfigureWithRetry(
        { ready: (call) => this.ready(call), openSuperSession: openSuperSession },
        copyOfChange(change),
        copyOfOptions(withDeadline(options, this.#options.clock)),
      );
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #restore(state: SavedState): Promise<Long> {
    return new Promise((resolve, reject) => {
      this.#engine.restore(state, (error, zxid) => (error === null ? resolve(zxid as Long) : reject(error)));
    });
  }

  async #openSessionAs(ids: readonly Id[], options: CallOptions | undefined): Promise<Session> {
    const session = await this.#sessions.open({ signal: options?.signal, transparentFailover: false });
    session.actAs(ids);
    return session;
  }

  async leave(options?: CallOptions): Promise<void> {
    checkOptions(USAGES.nodeLeave, options);
    const configChanged = (): void => {
      this.#port.isLeaving = !this.#members.servers.some(({ id }) => id === this.id);
    };
    this.on('config', configChanged);
    try {
      await leaveEnsemble(this, withDeadline(options, this.#options.clock));
    } catch (error) {
      this.off('config', configChanged);
      this.#port.isLeaving = false;
      throw error;
    }
  }

  watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
  watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
  watch(
    path: string,
    listener?: ((event: WatchEvent) => void) | WatchOptions,
    options?: WatchOptions,
  ): (() => void) | AsyncIterableIterator<WatchEvent> {
    return watchOf(this.#watchOwner(path), path, listener, options);
  }

  readonly #follow: SessionInternals['follow'] = (path, listener, feed) =>
    this.#watchOwner(path).listen(path, listener, { recursive: true }, feed);

  #watchOwner(path: string): WatchOwner {
    if (this.#life.hasEnded) throw stoppedError('not-done', this.#life.cause, path);
    return this.#nodeWatches;
  }

  changes(path: string, options?: ChangesOptions, listener?: unknown): AsyncIterableIterator<ChangeSet> {
    if (typeof (listener ?? options) === 'function')
      throw badArgument('changes takes no listener: write for await (const set of node.changes(path, options))', path);
    if (this.#life.hasEnded) throw stoppedError('not-done', this.#life.cause, path);
    return this.#changes.open(path, options);
  }

  metrics(): Readonly<Record<string, number>> {
    return {
      ...this.#engine.metrics(),
      znodes: this.#engine.tree.nodeCount,
      ...this.#budget.metrics(),
      localSessions: this.#sessions.size,
      ...(this.#servesClients && this.#port.metrics()),
      callsUnderWay: this.#sessions.inFlight,
      watches: this.#watches.size,
      watchEvents: this.#watches.delivered,
    };
  }

  async metricsText(): Promise<string> {
    return (await this.#engine.metricsText?.()) ?? this.#writeMetrics(this.#serviceHost);
  }

  readiness(): Readiness {
    const state = readinessOf(this.#serviceHost, this.#guided?.(), this.isReadOnly);
    return { isReady: state === 'serving', state };
  }

  /** Whether the client port serves read-only clients, because the server has no quorum. */
  get isReadOnly(): boolean {
    return this.#engine.isReadOnly ?? this.#port.sessions.readOnly;
  }

  // ---- replica hooks ----

  #hooks(): ReplicaHooks {
    return {
      roleChanged: (role, leaderId, epoch) => {
        if (!this.#life.hasEnded) this.#changeRole(role, leaderId, epoch);
      },
      servingChanged: (serving) => {
        if (!this.#life.hasEnded) this.#setServing(serving);
      },
      batch: (apply) => (this.#servesClients ? this.#port.turn.batch(apply) : apply()),
      applying: (header) => {
        this.#guests?.applying(header);
        this.#changes.applying(header);
        // The port goes first, because one of its clients might be resuming an in-process session.
        const isLocalSession =
          (this.#servesClients && this.#port.sessions.applying(header)) || this.#sessions.applying(header);
        return isLocalSession || this.#options.audit?.awaits(header) === true;
      },
      applied: (txn, result) => this.#applied(txn, result),
      treeReplaced: (oldTree, newTree) => this.#treeReplaced(oldTree, newTree),
      comparesTrees: () => this.#life.isRunning && this.#watches.hasRecursive,
      isListening: () => this.#watches.size > 0 || this.#changes.size > 0 || this.#tree.isAwaited,
      synced: (request) => {
        this.#watches.flush();
        if (this.#guests?.synced(request)) return;
        if (request.sessionId.isZero()) this.#synced(request.cxid);
        else this.#holders.some((holder) => holder.synced(request));
      },
      revalidated: (sessionId, valid) => {
        for (const holder of this.#holders) holder.revalidated(sessionId, valid);
      },
      taken: (sessionId) => {
        for (const holder of this.#holders) holder.taken(sessionId);
      },
      liveSessions: () => {
        const touches: SessionTouch[] = [];
        for (const holder of this.#holders) holder.live(touches);
        return touches;
      },
      configChanged: (version, servers) => {
        this.#members = { version, servers };
        this.#port.follow(servers.find(({ id }) => id === this.id)?.client);
        this.#notifyServices();
        this.emit('config', frozenZxid(version), copyOfServers(servers));
      },
      located: (proceed) => {
        if (!this.#life.hasEnded)
          this.#opening.finish(this.#port, this.#listening, (error) => this.#fail(error), proceed);
      },
      listWatches: () => this.#watches.list(),
      paused: (ms) => this.#sessions.replicaPaused(ms),
      identified: (ensembleId) => {
        this.#ensembleId = ensembleId;
      },
      dataError: (error) => {
        // A digest mismatch, which is reported while serving, does not concern the log.
        if (error.code === 'DIVERGED' && !this.serving) this.#changes.diverged();
        this.emit('dataError', error);
      },
      fatal: (error) => this.#fail(error),
    };
  }

  #changeRole(role: Role, leaderId: number | undefined, epoch: number): void {
    const roleIsNew = role !== this.#role;
    const leaderIsNew = leaderId !== this.#leaderId || epoch !== this.#epoch;
    this.#role = role;
    this.#leaderId = leaderId;
    this.#epoch = epoch;
    this.#notifyServices();
    if (roleIsNew) this.emit('role', role);
    if (leaderIsNew) this.emit('leader', leaderId, epoch);
  }

  #setServing(serving: boolean): void {
    if (serving === this.serving) return;
    const isFirst = this.#life.state === 'starting';
    this.#life.enter(serving ? 'serving' : 'suspended');
    if (serving) this.#outage.clear();
    else this.#outage.set(LONG_OUTAGE, () => this.#warnOfOutage());
    if (serving) this.#resumed(isFirst);
    else this.#suspended();
  }

  #resumed(isFirst: boolean): void {
    this.#events.attach(this.#engine.tree);
    if (isFirst) this.#options.audit?.server('serverStart', 'success');
    // Any write that was in flight and survived has been applied by now.
    this.#options.audit?.clear();
    this.#changes.resume();
    this.#budget.check();
    this.#nodeWatches.release();
    this.#tree.advanced();
    for (const holder of this.#holders) holder.resume();
    if (isFirst) this.#abandoned?.close();
    this.#startReport?.end();
    this.#starting?.resolve();
    this.#ready.succeed();
    this.#notifyServices();
    this.emit('serving', true);
  }

  #suspended(): void {
    this.#watches.flush();
    this.#nodeWatches.hold();
    for (const holder of this.#holders) holder.suspend();
    this.#failSyncs(lostError);
    this.#notifyServices();
    this.emit('serving', false);
  }

  #notifyServices(): void {
    for (const service of this.#services) service.changed?.();
  }

  /**
   * Delivers the watch events, then resolves the zxid waiters, then settles the call, so that no caller can observe a
   * change before its event.
   */
  #applied(txn: Txn, result: TxnResult | null): void {
    this.#options.audit?.applied(txn, result);
    this.#changes.applied(txn);
    if (this.#servesClients) this.#port.reads.feeds.applied();
    this.#watches.flush();
    // While the replica catches up, events are buffered, and the zxid waiters wait too.
    if (this.serving) this.#tree.advanced();
    if (result !== null) for (const holder of this.#holders) holder.applied(txn, result);
    if (this.serving) this.#budget.check();
  }

  #treeReplaced(oldTree: ZnodeTree, newTree: ZnodeTree): void {
    if (!this.#life.isRunning) return;
    this.#watches.treeReplaced(oldTree, newTree);
    this.#events.attach(newTree);
    this.#watches.flush();
  }
}
