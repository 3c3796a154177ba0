import type Long from 'long';
import type { Role } from '../../api/node.ts';
import { DataError } from '../../base/model/errors.ts';
import type { Request, SnapshotSource, TxnHeader } from '../../base/model/records.ts';
import { clearArray } from '../../base/util/clear-array.ts';
import { asError } from '../../base/util/exceptions.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { countTraffic } from '../../base/util/traffic.ts';
import { UnbatchedWrites } from '../../base/util/unbatched-writes.ts';
import type { Contact } from '../../client/session/contact.ts';
import { deferOnce } from '../../io/async/defer-once.ts';
import type { LogLevel } from '../../seams/logger.ts';
import type { Done, Storage } from '../../seams/storage.ts';
import type { QuorumLink, QuorumLinkHandler, TransportHandler } from '../../seams/transport.ts';
import { footprintOf } from '../../tree/footprint.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import type { StateMachine } from '../../zab/context.ts';
import { EnsembleConfig } from '../../zab/ensemble-config.ts';
import { type LogEntry, memoryOf } from '../../zab/entry.ts';
import { History } from '../../zab/history.ts';
import { type ElectionMessage, Packet, type QuorumMessage } from '../../zab/messages.ts';
import { type Action, Outbox } from '../../zab/outbox.ts';
import type { Peer } from '../../zab/peer.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import { Backpressure } from './backpressure.ts';
import { type Budget, ReplicaBudget } from './budget.ts';
import { DiskMonitor } from './disk-monitor.ts';
import { DurableSends } from './durable-sends.ts';
import type { SessionMessage } from './fair-queue.ts';
import type { ExtensionMetrics, ReplicaControl, ReplicaHooks, ReplicaReport } from './hooks.ts';
import { Integrity } from './integrity.ts';
import { LearnerMetrics } from './learner-metrics.ts';
import { LearnerSpace } from './learner-space.ts';
import { ReplicaLifecycle } from './lifecycle.ts';
import { type Carrier, type ExtensionHost, isCarrier, type LinkEnd, type LinkExtension } from './link-extension.ts';
import { LinkPacer, type Slicing } from './link-pacer.ts';
import { Links } from './links.ts';
import { type LogBatchDone, type LogQuery, readBatch } from './log-batches.ts';
import { LogTransfers } from './log-transfers.ts';
import { Persistence } from './persistence.ts';
import { Pings } from './pings.ts';
import { ProtocolTime } from './protocol-time.ts';
import { ReleaseWait } from './release-wait.ts';
import { Repair } from './repair.ts';
import { ReplicaMetrics } from './replica-metrics.ts';
import { ReplicaState } from './replica-state.ts';
import { type LinkBacklog, ReplicationLimits } from './replication-limits.ts';
import { type RestoreDone, Restorer, type SavedState } from './restore.ts';
import { SnapshotSchedule } from './snapshot-schedule.ts';
import { SnapshotStreams, type StreamHost } from './snapshot-streams.ts';
import { LOADING, OPENING_STORAGE, openingTransport, stepOf } from './start-steps.ts';
import { recoverStore } from './store-recovery.ts';
import { TransportManager } from './transport-manager.ts';
import { WriteLoop } from './write-loop.ts';

/*
 * The driver connects the protocol, which performs no I/O, to the transport, the storage and the clock.
 *
 * An *input* is a message, a closed link, a durable write, a request or the passing of time. A *step* passes one input
 * to the `Peer`, whose role writes its effects to the outbox. A *drain* executes them in a fixed order: it starts the
 * disk writes, sends the messages, applies what is committed, runs the other actions, and *publishes* the role to the
 * node through the hooks.
 *
 * Two invariants are enforced here and nowhere else:
 *
 * - A message from `Outbox.sendDurable` leaves only when all earlier writes are durable (`#durable`). Otherwise a
 *   follower could acknowledge a proposal and lose power, and a committed write would be on no quorum of disks.
 * - Drains never nest. A hook can submit a request, whose effects join the running drain. Otherwise a watch listener
 *   that writes could see a later transaction applied in the middle of the one that it is being told about.
 */

/** What the hooks have been told. It follows the protocol's state at the end of each drain. */
interface Published {
  role: Role;
  leaderId: number | undefined;
  epoch: number;
  serving: boolean;
}

/** The state that the driver shares with its {@link Peer}. */
export interface PeerState {
  readonly ensemble: EnsembleConfig;
  readonly history: History;
  readonly out: Outbox;
  readonly machine: StateMachine;
}

/** What `assembly/assemble.ts` plugs into the driver, besides the seams in the options. */
export interface ReplicaWiring {
  readonly hooks: ReplicaHooks;
  readonly slicing: Slicing;
  peer(state: PeerState): Peer;
  readonly extensions: readonly ((host: ExtensionHost) => LinkExtension)[];
  /** Replaces the storage's own `open`, for a host that adds checks to it. */
  readonly openStorage?: Storage['open'];
}

/** The protocol driver. */
export class Replica implements ReplicaControl, TransportHandler, StreamHost {
  readonly #options: ResolvedOptions;
  readonly #hooks: ReplicaHooks;
  readonly #opener: Pick<Storage, 'open'>;
  readonly #out = new Outbox();
  readonly #history: History;
  readonly #state: ReplicaState;
  readonly #peer: Peer;
  readonly #backpressure: Backpressure;
  readonly #limits: ReplicationLimits;
  readonly #logTransfers: LogTransfers;
  readonly #pacer: LinkPacer;
  readonly #streams: SnapshotStreams;
  readonly #schedule: SnapshotSchedule;
  readonly #persistence: Persistence;
  readonly #warnings = new LogThrottle();
  /** The writes that the protocol waits for. */
  readonly #writes: DiskMonitor;
  /** Snapshots, which are written concurrently with them. */
  readonly #snapshots: DiskMonitor;
  readonly #time: ProtocolTime;
  readonly #durableSends = new DurableSends();
  readonly #replicaMetrics: ReplicaMetrics;
  readonly #learnerMetrics: LearnerMetrics;
  readonly #links = new Links();
  readonly #ensemble: EnsembleConfig;
  readonly #transport: TransportManager;
  readonly #releaseWait: ReleaseWait;
  readonly #integrity: Integrity;
  readonly #pings: Pings;
  readonly #extensions: readonly LinkExtension[];
  readonly #life = new ReplicaLifecycle();
  readonly #published: Published = { role: 'stopped', leaderId: undefined, epoch: 0, serving: false };
  readonly #repair: Repair;
  readonly #restorer: Restorer;
  readonly #unbatchedWrites = new UnbatchedWrites();
  readonly #drainLater: () => void;
  readonly #writeLoop = new WriteLoop();
  /** Guards `#drain` against re-entry from a hook. */
  #draining = false;
  /** The callbacks of `stop`; null once the transport and the storage are released. */
  #awaitingRelease: (() => void)[] | null = [];
  /** What the start waits for until the peer runs. */
  #startStep = OPENING_STORAGE;
  #nextMaintenance = 0;
  /** The bytes of commits since the backlogs were checked. */
  #unchecked = 0;
  readonly #budget: ReplicaBudget;
  /** See {@link ExtensionHost.setNew}. */
  #isNew = false;
  readonly #counts = { committed: 0, elections: 0, snapshotsSent: 0, linksClosed: 0 };

  constructor(options: ResolvedOptions, wiring: ReplicaWiring) {
    const { hooks, slicing, openStorage } = wiring;
    this.#options = options;
    this.#hooks = hooks;
    this.#opener = openStorage === undefined ? options.storage : { open: openStorage };
    this.#budget = new ReplicaBudget(options);
    this.#history = new History(options.commitLogCount, options.account.share('recentHistory'));
    this.#limits = new ReplicationLimits(options);
    this.#replicaMetrics = new ReplicaMetrics(options);
    const ensemble = new EnsembleConfig(options.id, options.servers, options.configVersion, options.reconfigEnabled);
    this.#ensemble = ensemble;
    this.#integrity = new Integrity(options, ensemble, (error) => hooks.dataError(error));
    this.#transport = new TransportManager(options, ensemble, this);
    this.#releaseWait = new ReleaseWait(options, (reason) => (this.#startStep = reason));
    this.#time = new ProtocolTime(options.clock, options.tickTime / 2, () => this.#tick());
    this.#state = new ReplicaState(options, ensemble, {
      now: () => this.#time.now(),
      time: () => this.#pings.time.now(),
      liveSessions: () => hooks.liveSessions(),
      learners: () => this.#peer.learners,
      comparesTrees: () => hooks.comparesTrees(),
      budget: () => this.budget.bytes,
    });
    this.#peer = wiring.peer({ ensemble, history: this.#history, out: this.#out, machine: this.#state });
    const host = this.#extensionHost();
    this.#pings = new Pings(host, options.hasSharedClock);
    const learnerSpace = new LearnerSpace(host, options.storage);
    this.#logTransfers = new LogTransfers(options, host, learnerSpace);
    this.#extensions = [this.#pings, learnerSpace, ...wiring.extensions.map((create) => create(host))];
    this.#learnerMetrics = new LearnerMetrics(options, {
      learners: () => this.#peer.learners,
      memberIds: () => ensemble.servers.map(({ id }) => id),
    });
    this.#backpressure = new Backpressure(this.#peer, options.clock, {
      hasRoom: () =>
        this.#state.uncommittedBytes < this.#limits.proposalWindow(this.#peer.learners.size) &&
        !this.#writes.isOverdrawn,
      requestWindow: () => this.#limits.requestWindow(ensemble.servers.length - 1),
      touch: (touch) => this.#state.touch([touch]),
      promise: (sessionId, from) => this.#state.promise(sessionId, from, this.#peer.now),
      wake: () => this.#step(() => this.#backpressure.advance()),
    });
    this.#pacer = new LinkPacer(slicing);
    this.#streams = new SnapshotStreams(options.snapshotConcurrency, this.#pacer, this);
    this.#writes = new DiskMonitor(options, () => this.#peer.now);
    this.#snapshots = new DiskMonitor(options, () => this.#peer.now);
    this.#schedule = new SnapshotSchedule(options, () => this.#openSavedSnapshot(), this.#state);
    this.#persistence = new Persistence(
      options,
      this.#history,
      this.#state,
      this.#replicaMetrics,
      this.#schedule,
      this.#writes,
      this.#durable,
    );
    this.#repair = new Repair(this.#integrity, this.#life, {
      load: (done) => this.#load(done),
      endRole: () => this.#step((peer) => peer.stop()),
      resume: () => {
        this.#durableSends.durable(this.#out.seq, false);
        this.#reopenTransport();
      },
      fail: (error) => this.#fail(error),
    });
    this.#restorer = new Restorer(this.#peer, options.clock, {
      serving: () => this.serving,
      tree: () => this.tree,
      stage: (tree, zxid) => this.#state.stageRestored(tree, zxid),
      drain: () => this.#drain(),
      step: (input) => this.#step(input),
    });
    this.#drainLater = deferOnce(options.clock, () => {
      this.#writeLoop.turnEnded();
      if (!this.#life.hasEnded) this.#drain();
    });
  }

  #extensionHost(): ExtensionHost {
    return {
      peer: this.#peer,
      links: this.#links,
      clock: this.#options.clock,
      published: this,
      now: () => Math.max(this.#peer.now, this.#time.now()),
      step: (input) => this.#step(input),
      reject: (link, problem) => this.#drop(link as QuorumLink, `bad input: ${problem}`),
      warn: (text) => this.#log('warn', text),
      writingSince: () => this.#writes.pendingSince,
      capacity: () => this.#budget.own,
      budget: () => this.budget,
      limitBudget: (budget, isVoter) => this.#budget.limit(budget, isVoter),
      setNew: (isNew) => (this.#isNew = isNew),
      countForeign: (messages) => this.#options.metrics.foreignRefusals.add(messages),
      route: (routing) => this.#transport.route(routing),
    };
  }

  // ---- ReplicaControl ----

  get role(): Role {
    return this.#published.role;
  }
  get leaderId(): number | undefined {
    return this.#published.leaderId;
  }
  get epoch(): number {
    return this.#published.epoch;
  }
  get serving(): boolean {
    return this.#published.serving;
  }
  get contact(): Contact {
    return this.#pings.contact;
  }
  get hasLeases(): boolean {
    return this.#peer.hasLeases;
  }
  get isWithdrawing(): boolean {
    return this.#life.hasFailed || (this.serving && !this.#peer.serving);
  }
  get tree(): ZnodeTree {
    return this.#state.tree;
  }
  get awaitsTree(): boolean {
    if (this.#published.epoch !== 0) return false;
    const { screen } = this.#peer;
    return screen.knowsOfHistory || this.#history.empty === 'wait' || screen.awaitedVoters.length > 0;
  }
  get servers() {
    return this.#ensemble.servers;
  }
  get self() {
    return this.#transport.self;
  }

  get budget(): Budget {
    return this.#budget.current;
  }

  canHold(bytes: number, where: 'node' | 'application'): void {
    this.#budget.canHold(bytes, where);
    for (const extension of this.#extensions) extension.capacityMeasured?.();
  }

  submit(request: Request): boolean {
    return this.#submit({ type: Packet.REQUEST, request });
  }

  revalidate(sessionId: Long, timeout: number): boolean {
    return this.#submit({ type: Packet.REVALIDATE, sessionId, timeout });
  }

  #submit(message: SessionMessage): boolean {
    if (!this.serving || this.#state.procedures.refuses() || !this.#enter()) return false;
    let taken = false;
    try {
      taken = this.#backpressure.submit(message);
      this.#writeLoop.submitted(this.#peer.kind === 'leading' && this.#inFlight === 1);
      // A learner only forwards the request. That calls no hook, so it need not wait for the end of the turn.
      const forwards = this.#peer.kind === 'following' || this.#peer.kind === 'observing';
      if (!this.#draining && forwards && this.#unbatchedWrites.areExpected(this.#concurrency)) {
        this.#send();
        if (this.#out.empty) return taken;
      }
    } catch (error) {
      this.#fail(error);
    }
    this.#scheduleDrain();
    return taken;
  }

  abandon(sessionId: Long): void {
    const maxBytes = Math.min(THRESHOLDS.portRequestBytes, this.#options.account.limit('clientRequests'));
    this.#backpressure.abandon(sessionId, maxBytes);
  }

  restore(state: SavedState, done: RestoreDone): void {
    this.#restorer.begin(state, done);
  }

  readBatch(query: LogQuery, done: LogBatchDone): void {
    const serves = (): boolean => this.serving && !this.isWithdrawing;
    if (!serves()) return done(null);
    const finish: LogBatchDone = (error, batch) => (serves() ? done(error, batch) : done(null));
    readBatch(this.#history, this.#options.storage, query, finish, (error) => serves() && this.#fail(error));
  }

  report(): ReplicaReport {
    const { pendingSyncs } = this.#peer;
    const learners = this.#learnerMetrics.reports();
    const lastSnapshot = this.#schedule.last;
    return { ...this.#state.report(), learners, pendingSyncs, lastSnapshot, ...this.#extensionMetrics };
  }

  metrics(): Record<string, number> {
    const { nodeCount, sessions, digestMismatches } = this.tree;
    const overdueWrite = Math.max(this.#writes.overdue, this.#snapshots.overdue);
    const counts = { ...this.#counts, ...this.#integrity.counts, queued: this.#backpressure.queued, overdueWrite };
    return {
      ...counts,
      outstanding: this.#history.tail.length,
      znodes: nodeCount,
      sessions: sessions.size,
      digestMismatches,
      ...this.#extensionMetrics,
    };
  }

  get #extensionMetrics(): ExtensionMetrics {
    return Object.assign({}, ...this.#extensions.map((extension) => extension.metrics?.()));
  }

  // ---- lifecycle ----

  get startStep(): string {
    return this.#peer.kind === 'stopped' ? this.#startStep : stepOf(this.#peer, this.servers);
  }

  /**
   * Opens the store, recovers the history, opens the transport and starts the first election. `done` is called once,
   * before any role starts.
   */
  start(done: (error: Error | null) => void): void {
    const { clock, logger, id, electionPortBindRetry, snapRetainCount } = this.#options;
    const mayPurge = Number.isFinite(snapRetainCount);
    const failed = (error: Error) => this.stop(() => done(error));
    const flushed = (ms: number): void => this.#replicaMetrics.flushed(ms);
    this.#releaseWait.begin();
    this.#releaseWait.openStorage(this.#opener, { serverId: id, clock, logger, flushed, mayPurge }, (error, config) => {
      if (error !== null) return failed(error);
      if (this.#life.hasEnded) return;
      if (config !== undefined && this.#ensemble.restore(config)) {
        this.#hooks.configChanged(this.#ensemble.version, this.#ensemble.servers);
      }
      this.#recover((failure) => {
        if (failure !== null) return failed(failure);
        if (this.#life.hasEnded) return;
        const { committed } = this.#peer.identity;
        if (committed !== undefined) this.#identified(committed);
        this.#startStep = openingTransport(this.self);
        this.#transport.open((refusal) => {
          if (refusal !== null) return failed(refusal);
          done(null);
          this.#step((peer) => peer.start());
        }, this.#releaseWait.bindAttempts(electionPortBindRetry));
      });
    });
  }

  /** Ends the role and releases the transport and the storage. Nothing happens after `done`. */
  stop(done: () => void): void {
    const waiting = this.#awaitingRelease;
    if (waiting === null) return done();
    if (waiting.push(done) > 1) return;
    if (this.serving && this.#peer.serving) this.#schedule.saveIfShrunk();
    if (!this.#life.hasFailed) this.#life.enter('stopping');
    this.#step((peer) => peer.stop());
    this.#life.enter(this.#life.hasFailed ? 'failed' : 'stopped');
    this.#releaseWait.end();
    this.#restorer.stop();
    for (const { link } of this.#links.values()) this.#forget(link);
    this.#state.stopLeading();
    this.#time.stop();
    const released = () => {
      this.#awaitingRelease = null;
      for (const notify of waiting) notify();
    };
    this.#transport.close(() => this.#schedule.finish(() => this.#options.storage.close(released)));
  }

  #recover(done: Done): void {
    this.#startStep = LOADING;
    this.#hooks.located(() => this.#repair.recover(done));
  }

  #load(done: Done): void {
    const { history, identity } = this.#peer;
    const parts = {
      ensemble: this.#ensemble,
      history,
      identity,
      state: this.#state,
      schedule: this.#schedule,
      measures: this.#replicaMetrics,
      isNew: this.#isNew,
    };
    recoverStore(this.#options, parts, done);
  }

  /**
   * Stops the replica because of an error: the role ends, nothing more is written, and `fatal`
   * reports the error.
   */
  #fail(cause: unknown): void {
    if (!this.#life.canEnter('failing')) return;
    this.#life.enter('failing');
    const error = asError(cause);
    this.#log('error', `stopping the replica: ${error.message}`);
    this.#out.clear();
    // No `servingChanged` event: pending calls must fail with this error, which `fatal` reports.
    this.#published.serving = false;
    this.stop(() => this.#hooks.fatal(error));
  }

  // ---- inputs ----

  /** Returns whether a step may run, and sets its time. */
  #enter(): boolean {
    if (this.#life.hasEnded) return false;
    this.#peer.now = Math.max(this.#peer.now, this.#time.now());
    return true;
  }

  /**
   * Runs an infrequent input. Returns false if it had no effect. An exception stops this replica,
   * never the process.
   */
  #input(input: (peer: Peer) => void): boolean {
    if (!this.#enter()) return false;
    try {
      input(this.#peer);
      return true;
    } catch (error) {
      this.#fail(error);
      return false;
    }
  }

  #step(input: (peer: Peer) => void): void {
    if (this.#input(input)) this.#drain();
  }

  incoming(link: QuorumLink): QuorumLinkHandler {
    this.#links.add(link);
    if (this.#input((peer) => peer.incoming(link))) this.#scheduleDrain();
    return this.#handlerOf(() => link);
  }

  /** A dialled link exists only after its handler, but before any event, so `link` is a function. */
  #handlerOf(link: () => QuorumLink): QuorumLinkHandler {
    return {
      messages: (batch) => this.#linkMessages(link(), batch),
      drained: () => this.#linkDrained(link()),
      closed: (reason, code) => this.#linkClosed(link(), reason, code),
    };
  }

  #linkMessages(link: QuorumLink, batch: readonly QuorumMessage[]): void {
    if (!this.#enter()) return;
    let wasPinged = false;
    try {
      for (let i = 0; i < batch.length; i++) {
        const message = batch[i];
        const { version } = this.#ensemble;
        wasPinged ||= message.type === Packet.PING && this.#links.has(link);
        if (isCarrier(message)) this.#carrierReceived(link, message);
        this.#backpressure.received(link, message);
        // If this message starts or stops serving, that must take effect before the next message. So must a
        // revalidation result, because the next message might close that session.
        if (this.#peer.serving !== this.serving || message.type === Packet.REVALIDATE) this.#drain();
        // A new membership is stored before any later entry, so that a restart does not wait for removed members.
        if (this.#ensemble.version !== version) this.#drain();
      }
      this.#learnerMetrics.received(link, batch);
    } catch (error) {
      return this.#fail(error);
    }
    this.#drain();
    if (this.#writes.isOverdrawn) this.#step(() => this.#reportDisk());
    if (wasPinged || this.#pings.awaitsCommit) this.#pings.publish();
  }

  #carrierReceived(link: QuorumLink, message: Carrier): void {
    const record = this.#links.get(link);
    if (record === undefined) return;
    if (message.type === Packet.PING) record.pingedAt = this.#peer.now;
    else if (this.#refuses(message.serverId)) return this.#drop(link, `server ${message.serverId} is refused`);
    for (const extension of this.#extensions) extension.received(record, message);
  }

  #refuses(serverId: number): boolean {
    return this.#extensions.some((extension) => extension.refuses?.(serverId));
  }

  #linkDrained(link: QuorumLink): void {
    this.#learnerMetrics.drained(link);
    this.#pacer.wake(link);
  }

  #linkClosed(link: QuorumLink, reason: string, code?: 'bad-input'): void {
    if (code === 'bad-input' && this.#warnings.admits('bad input', this.#peer.now))
      this.#log('warn', `closed the quorum link with ${link.remote}: ${reason}`);
    this.#forget(link, 'other end');
    this.#counts.linksClosed++;
    this.#step((peer) => peer.linkClosed(link, reason));
  }

  election(from: number, message: ElectionMessage): void {
    if (this.#refuses(from)) return;
    for (const extension of this.#extensions) extension.election?.(from, message);
    if (this.#life.state !== 'repairing') this.#step((peer) => peer.electionMessage(from, message));
  }

  electionLink(peer: number, up: boolean): void {
    this.#step((core) => core.electionLink(peer, up));
  }

  streamProgress(link: QuorumLink): void {
    this.#step((peer) => peer.streamProgress(link));
  }

  streamDone(link: QuorumLink): void {
    this.#counts.snapshotsSent++;
    this.#options.metrics.snapshots.add();
    this.#step((peer) => peer.snapshotStreamed(link));
  }

  streamFailed(error: unknown): void {
    this.#fail(error);
  }

  /**
   * All writes up to sequence number `seq` are durable. The messages that waited for them are sent, and the leader can
   * count them.
   */
  readonly #durable = (error: Error | null, seq: number): void => {
    // The write belongs to the history that is being quarantined.
    if (this.#life.state === 'repairing') return;
    if (error instanceof DataError && !this.#life.hasEnded) return this.#repair.abandonHistory(error);
    if (error !== null) return this.#fail(error);
    if (!this.#enter()) return;
    try {
      this.#durableSends.durable(seq, this.#unbatchedWrites.areExpected(this.#concurrency));
      this.#peer.persisted(seq);
    } catch (failure) {
      return this.#fail(failure);
    }
    this.#drain();
    // A log that lags keeps growing after its transactions were applied.
    if (this.#hasVolume && this.serving && this.#peer.serving) this.#schedule.consider();
  };

  /** Time has passed. This runs after the I/O of the turn. */
  #tick(): void {
    for (const extension of this.#extensions) extension.tick?.();
    this.#step((peer) => {
      peer.tick();
      if (peer.now < this.#nextMaintenance) return;
      this.#nextMaintenance = peer.now + Math.min(this.#options.tickTime / 2, this.#options.containerCheckInterval);
      this.#dropSlow();
      this.#checkDisk();
      for (const extension of this.#extensions) extension.maintain?.();
      this.#markCommitted();
      if (this.serving && peer.serving) this.#schedule.tick();
      if (this.serving)
        for (const request of this.#state.maintenanceRequests()) this.#backpressure.submitMaintenance(request);
    });
    this.#pings.publish();
  }

  #checkDisk(): void {
    const writes = this.#writes;
    writes.check();
    this.#snapshots.check();
    this.#peer.checkProgress(writes.takeProgress());
    this.#reportDisk();
  }

  /** Without memory for its disk's backlog, a leader proposes nothing more. A learner can only leave, and cannot wait. */
  #reportDisk(): void {
    const { overdue, bytes, isOverdrawn, isOverrun } = this.#writes;
    const isOverdue = overdue > 0 || (isOverdrawn && this.#peer.kind !== 'leading');
    this.#peer.diskChecked(isOverdue, isOverdrawn || bytes > this.#options.maxLearnerBacklog, isOverrun);
  }

  get #hasVolume(): boolean {
    return this.#options.storage.freeBytes !== undefined;
  }

  #openSavedSnapshot(): SnapshotSource {
    this.#snapshots.begin('a snapshot write');
    return this.#snapshots.watching(this.#state.openSnapshot(), () => this.#snapshots.end());
  }

  /** Lets the next start distinguish committed transactions from a tail that a leader might truncate. */
  #markCommitted(): void {
    const zxid = this.#history.knownCommitted;
    if (this.serving && zxid !== undefined) this.#options.storage.markCommitted?.(zxid);
  }

  /** Closes the links of servers that read too slowly or send too much, before their messages exhaust memory. */
  #dropSlow(): void {
    for (const backlog of this.#backlogs) {
      const reason = this.#limits.excessOf(backlog);
      if (reason !== undefined) this.#drop(backlog.link, reason);
    }
    this.#dropOverdrawn();
  }

  #dropOverdrawn(): void {
    this.#unchecked = 0;
    if (this.#peer.learners.size === 0) return;
    this.#logTransfers.abandonOutrun();
    for (const { link, queued, requests } of this.#limits.overdrawn(this.#backlogs, footprintOf(this.tree))) {
      const reason = `it lags by ${queued + requests} bytes, and this server has no more memory for backlogs`;
      if (this.#warnings.admits('overdrawn', this.#peer.now))
        this.#log('warn', `server ${this.#peer.learners.get(link)?.serverId} must synchronise again: ${reason}`);
      this.#drop(link, reason);
    }
  }

  get #backlogs(): (LinkBacklog & { readonly link: QuorumLink })[] {
    return [...this.#links.values()].map(({ link }) => ({
      link,
      queued: link.buffered + this.#peer.waitingBytes(link),
      requests: this.#backpressure.bytesOf(link),
    }));
  }

  #drop(link: QuorumLink, reason: string): void {
    this.#closeLink(link, reason);
    this.#peer.linkClosed(link, reason);
  }

  // ---- effects ----

  /** Requests from one turn share one drain, and so one disk write (group commit) and one write to each server. */
  #scheduleDrain(): void {
    if (!this.#draining) this.#drainLater();
  }

  /** Executes the outbox until it is empty, including the effects of inputs that hooks cause in the meantime. */
  #drain(): void {
    if (this.#draining) return;
    this.#draining = true;
    try {
      do {
        this.#persist();
        this.#send();
        this.#apply();
        this.#act();
        this.#publish();
        if (this.#unchecked >= THRESHOLDS.backlogCheckBytes && !this.#life.hasEnded) this.#dropOverdrawn();
        if (this.serving && !this.#life.hasEnded) this.#backpressure.advance();
      } while (!this.#out.empty && !this.#life.hasEnded);
    } catch (error) {
      this.#draining = false;
      return this.#fail(error);
    }
    this.#draining = false;
    if (!this.#life.hasEnded)
      this.#time.arm(Math.min(this.#peer.deadline, Math.max(this.#nextMaintenance, this.#peer.now)));
  }

  /** Transactions that this server has logged and not applied. */
  get #inFlight(): number {
    return this.#history.tail.length + this.#out.committed.length;
  }

  /** How many of those overlap. A follower that commits early can send its next request together with its ACK. */
  get #concurrency(): number {
    return Math.max(this.#history.tail.length, this.#out.committed.length);
  }

  #persist(): void {
    const ops = this.#out.persist;
    for (let i = 0; i < ops.length; i++) this.#persistence.execute(ops[i]);
    clearArray(ops);
  }

  #send(): void {
    const { sendLinks, sendMessages, answered, durableSends } = this.#out;
    let isUnbatched = this.#unbatchedWrites.areExpected(this.#concurrency);
    if (isUnbatched && sendLinks.length > 0 && this.#out.committed.length > 0) {
      isUnbatched = !this.#writeLoop.isRunning;
      // The drain that sends the next proposal must be scheduled before the links schedule their flush.
      if (this.#writeLoop.committed()) this.#drainLater();
    }
    this.#learnerMetrics.sending(sendLinks, sendMessages);
    // At the end of the turn, an answer would have waited for this server to apply it and to run its own callers.
    const answers = answered.length === 0 ? undefined : answered.map((link) => sendLinks.lastIndexOf(link));
    // The last of several messages to a link flushes the others too.
    for (let i = 0; i < sendLinks.length; i++) {
      const link = sendLinks[i] as QuorumLink;
      const isUrgent = (isUnbatched && sendLinks[i + 1] !== link) || answers?.includes(i) === true;
      link.send(this.#extended(link, sendMessages[i]), isUrgent);
    }
    this.#learnerMetrics.sent();
    clearArray(sendLinks);
    clearArray(sendMessages);
    clearArray(answered);
    this.#durableSends.add(durableSends, isUnbatched);
    clearArray(durableSends);
  }

  /** Adds the fields of the extensions to a copy, because a role can send one message object on several links. */
  #extended(link: QuorumLink, message: QuorumMessage): QuorumMessage {
    if (!isCarrier(message)) return message;
    const record = this.#links.get(link);
    if (record === undefined) return message;
    let fields = message.extension;
    for (const extension of this.#extensions) {
      const added = extension.sending(record, message);
      if (added !== undefined) fields = { ...fields, ...added };
    }
    return fields === message.extension ? message : { ...message, extension: fields };
  }

  #apply(): void {
    const { committed } = this.#out;
    if (committed.length === 0) return;
    this.#unbatchedWrites.committed(this.#concurrency);
    this.#replicaMetrics.committed(committed.length);
    this.#hooks.batch(() => {
      for (let i = 0; i < committed.length; i++) this.#applyOne(committed[i]);
    });
    this.#replicaMetrics.batchApplied();
    this.#counts.committed += committed.length;
    this.#schedule.logged(committed.length);
    clearArray(committed);
    if (this.serving) this.#schedule.consider();
  }

  #applyOne(entry: LogEntry): void {
    this.#unchecked += memoryOf(entry);
    countTraffic(entry.bytes.length);
    const hidden = this.#state.incoming !== null;
    const { txn, result } = this.#state.apply(entry, this.#applying);
    this.#replicaMetrics.applied(txn);
    this.#backpressure.applied(txn.header);
    if (!hidden) this.#hooks.applied(txn, result);
  }

  readonly #applying = (header: TxnHeader): boolean => this.#hooks.applying(header);

  #act(): void {
    const { actions } = this.#out;
    for (let i = 0; i < actions.length; i++) {
      // A request from a hook can end the role. Its last writes and messages precede the actions of its end.
      if (this.serving && !this.#peer.serving && !this.#life.hasEnded) {
        this.#persist();
        this.#send();
      }
      this.#actOne(actions[i]);
    }
    clearArray(actions);
  }

  #actOne(action: Action): void {
    switch (action.kind) {
      case 'election':
        return this.#transport.current?.sendElection(action.peer, action.message);
      case 'reconnectElection':
        return this.#transport.current?.reconnectElection(action.only);
      case 'dropElection':
        return this.#transport.current?.dropElection?.(action.peer);
      case 'backOffElection':
        return this.#transport.current?.backOffElection?.(action.peer);
      case 'identified':
        return this.#identified(action.ensembleId);
      case 'refused':
        return this.#integrity.report(new DataError(action.code, action.text));
      case 'diverged':
        return this.#repair.abandonHistory(new DataError('DIVERGED', action.text), action.isDispensable);
      case 'dial':
        return this.#dial(action.peer);
      case 'closeLink':
        return this.#closeLink(action.link as QuorumLink, action.reason, action.level);
      case 'streamSnapshot':
        this.#logTransfers.end(action.link as QuorumLink);
        return this.#streams.start(action.link as QuorumLink, () => this.#state.openSnapshot());
      case 'nextSlice':
        return this.#pacer.pace(action.link as QuorumLink, () => this.#nextSlice(action.link as QuorumLink));
      case 'sentDiff':
        return this.#options.metrics.diffs.add();
      case 'readLog':
        return this.#logTransfers.start(action.link as QuorumLink, action);
      case 'synced':
        return this.#hooks.synced(action.request);
      case 'revalidated':
        return this.#hooks.revalidated(action.sessionId, action.valid);
      case 'serversChanged':
        if (!this.#transport.change()) this.#reopenTransport();
        return;
      case 'configChanged':
        // If the replica is not serving, the configuration becomes visible when serving resumes, together with
        // the watch events for its znode.
        if (this.serving) this.#state.publishConfig();
        this.#keepConfig();
        this.#learnerMetrics.prune();
        return this.#hooks.configChanged(this.#ensemble.version, this.#ensemble.servers);
      case 'log':
        return this.#log(action.level, action.text);
    }
  }

  #identified(ensembleId: string): void {
    this.#log('info', `this server belongs to ensemble ${ensembleId}`);
    this.#hooks.identified(ensembleId);
  }

  /**
   * The next start uses the membership that the ensemble has agreed on. A membership that comes only from files is not
   * stored, so that it can still be changed there.
   */
  #keepConfig(): void {
    const { text, isAgreed } = this.#ensemble;
    if (isAgreed) this.#options.storage.keepConfig?.(text, (error) => error !== null && this.#fail(error));
  }

  /**
   * Closes every link and starts the next role on a reopened transport: after a repair, or because this transport
   * cannot change its members while it is open.
   */
  #reopenTransport(): void {
    this.#peer.stop();
    for (const { link } of this.#links.values()) this.#forget(link);
    this.#transport.reopen((error) => (error === null ? this.#step((peer) => peer.start()) : this.#fail(error)));
  }

  #dial(peer: number): void {
    const transport = this.#transport.current;
    if (transport === null) return;
    const link: QuorumLink = transport.dial(
      peer,
      this.#handlerOf(() => link),
    );
    this.#links.add(link);
    this.#peer.dialled(link);
  }

  #closeLink(link: QuorumLink, reason: string, level: 'debug' | 'info' = 'info'): void {
    this.#forget(link);
    this.#counts.linksClosed++;
    this.#log(level, `closing the connection to ${link.remote}: ${reason}`);
    link.close(reason);
  }

  #forget(link: QuorumLink, closedBy: LinkEnd = 'this end'): void {
    this.#links.delete(link);
    for (const extension of this.#extensions) extension.closed(link, closedBy);
    this.#backpressure.forget(link);
    this.#streams.cancel(link);
    this.#logTransfers.end(link);
    this.#pacer.wake(link);
    this.#learnerMetrics.closed(link);
  }

  #nextSlice(link: QuorumLink): void {
    this.#logTransfers.refill(link, (error) =>
      this.#step((peer) => {
        if (error === null) peer.nextSlice(link);
        else if (this.#links.has(link)) this.#drop(link, `cannot read the rest of its DIFF: ${error.message}`);
      }),
    );
  }

  // ---- externally visible state ----

  #publish(): void {
    const peer = this.#peer;
    const serving = peer.serving;
    this.#replicaMetrics.role(peer);
    if (serving && !this.serving) this.#beginServing();
    const role: Role = serving ? (peer.kind as Role) : this.#life.canEnter('stopping') ? 'looking' : 'stopped';
    const leader = serving ? peer.leaderId : undefined;
    if (
      role !== this.#published.role ||
      leader !== this.#published.leaderId ||
      (serving && peer.epoch !== this.#published.epoch)
    ) {
      if (role === 'looking' && this.#published.role !== 'looking') this.#counts.elections++;
      this.#published.role = role;
      this.#published.leaderId = leader;
      if (serving) this.#published.epoch = peer.epoch;
      if (role !== 'leading') this.#state.stopLeading();
      if (!serving) this.#setServing(false);
      this.#hooks.roleChanged(role, leader, this.#published.epoch);
    }
    if (serving) this.#setServing(true);
  }

  #beginServing(): void {
    const old = this.#state.publishIncoming();
    this.#pings.beginServing();
    if (this.#peer.kind === 'leading')
      for (const request of this.#state.startLeading(this.#peer.identity)) this.#peer.request(request);
    // The founders of an ensemble have adopted no configuration, and `members --force` needs a stored one.
    if (this.#isNew) this.#keepConfig();
    if (old !== null) this.#hooks.treeReplaced(old, this.#state.tree);
    if (old !== null) this.#integrity.watchDigests(this.#state.tree, () => this.#step((peer) => peer.digestMismatch()));
    this.#restorer.servingResumed();
  }

  #setServing(serving: boolean): void {
    if (serving === this.serving) return;
    this.#markCommitted();
    this.#published.serving = serving;
    // The store can now give up a history that the synchronisation has replaced.
    if (this.#hasVolume) this.#markCommitted();
    this.#backpressure.clear();
    for (const extension of this.#extensions) extension.servingChanged?.(serving);
    this.#hooks.servingChanged(serving);
  }

  #log(level: LogLevel, text: string): void {
    this.#options.logger(level, text, { server: this.#options.id });
  }
}
