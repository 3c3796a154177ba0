import Long from 'long';
import { copyOfZxid } from '../../base/model/zxid.ts';
import { asError } from '../../base/util/exceptions.ts';
import { NOTICED_PAUSE } from '../../client/session/lease-terms.ts';
import { QuorumDecoder } from '../../io/wire/quorum.ts';
import type { TimerHandle } from '../../seams/clock.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import { type Engine, LocalNode, type NodeExtras } from '../node/ensemble-node.ts';
import type { Guided } from '../node/guidance.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import type { HolderHost, ReplicaHooks } from '../replica/hooks.ts';
import type { LogQuery } from '../replica/log-batches.ts';
import { ReplicationLimits } from '../replica/replication-limits.ts';
import { type ErrorRecord, errorRecord } from './error-record.ts';
import { GuestSessions } from './guest-sessions.ts';
import type { ApplicationLink, PacketsMessage, ToReplica } from './link.ts';
import { ANY_LENGTH } from './packet-output.ts';
import { StateFeed } from './state-feed.ts';
import { WatchQuery } from './watch-query.ts';

/** The maximum backlog of unread bytes before the application misses transactions. */
const MAX_UNREAD = 64 << 20;
/** How often the application gets the counters of the replica, ms. */
const METRICS_PERIOD = 500;

/** The parts of a {@link ReplicaHost}. */
export interface ReplicaHostParts extends Pick<NodeExtras, 'writeMetrics' | 'guided' | 'services' | 'fleet'> {
  readonly link: ApplicationLink;
  readonly engine: (hooks: ReplicaHooks) => Engine;
  readonly maxUnread?: number;
  /** How long the sessions of an unresponsive application are kept alive, in ms. @default 60000 */
  readonly hangTimeout?: number;
  /** Notified of each line that the application has read. */
  readonly lines?: { read(): void };
}

/** A complete node in the replica thread, which also serves the application in the other thread. */
export class ReplicaHost {
  readonly #link: ApplicationLink;
  readonly #lines: ReplicaHostParts['lines'];
  readonly #options: ResolvedOptions;
  readonly #node: LocalNode;
  readonly #feed: StateFeed;
  readonly #watchQuery: WatchQuery;
  readonly #guided: Guided | undefined;
  #engine!: Engine;
  #guests!: GuestSessions;
  readonly #decoder = new QuorumDecoder('leader', ANY_LENGTH);
  readonly #hangTimeout: number;
  #metricsTimer: TimerHandle = null;
  #areMetricsUnread = false;
  #isListening = false;
  /**
   * How long the application has not responded, in ms. It is counted in periods, so that a pause of the whole process
   * does not count.
   */
  #silence = 0;

  constructor(options: ResolvedOptions, parts: ReplicaHostParts) {
    const { link, engine, hangTimeout = 60_000, lines } = parts;
    // A single transaction is no backlog, however large.
    const maxUnread = parts.maxUnread ?? Math.max(MAX_UNREAD, 2 * options.maxRequestBytes);
    const limits = new ReplicationLimits(options);
    const fits = (unread: number): boolean =>
      unread <= maxUnread && (unread <= limits.inFlight || options.account.fits('feed', unread));
    this.#hangTimeout = hangTimeout;
    this.#link = link;
    this.#lines = lines;
    this.#options = options;
    this.#feed = new StateFeed(
      (message) => link.post(message),
      options.clock,
      fits,
      () => this.#engine,
    );
    const newEngine = (hooks: ReplicaHooks): Engine => {
      this.#engine = engine(this.#feed.hooks(hooks));
      const { contact } = this.#engine;
      contact?.listeners.add(() => this.#feed.notify({ kind: 'cutOff', isCutOff: contact.isCutOff }));
      return this.#engine;
    };
    const newGuests = (host: HolderHost): GuestSessions => {
      this.#guests = new GuestSessions(host, this.#feed);
      return this.#guests;
    };
    this.#watchQuery = new WatchQuery(options.clock, () => link.post({ kind: 'listWatches' }));
    const extras: NodeExtras = { ...parts, guests: newGuests, guestWatches: () => this.#watchQuery.ask() };
    this.#node = new LocalNode({ ...options, sessionIds: 'odd' }, newEngine, extras);
    const guided = parts.guided?.();
    this.#guided = guided;
    if (guided) guided.verdictChanged = () => this.#feed.notify({ kind: 'verdict', verdict: guided.verdict });
    this.#feed.isAwaited = (sessionId) => this.#isListening || this.#guests.isLocal(sessionId);
    this.#node.portsChanged = () => this.#feed.notify({ kind: 'ports', ports: this.#node.ports });
    link.listen((message) => this.#received(message));
  }

  #received(message: ToReplica): void {
    this.#silence = 0;
    this.#guests.isHung = false;
    switch (message.kind) {
      case 'guide':
        return this.#guided?.guide(message.guidance);
      case 'canHold':
        return this.#engine.canHold?.(message.bytes, 'application');
      case 'start':
        return this.#start();
      case 'shutdownBegun':
        return void this.#node.shutdownSequence.drain();
      case 'stop':
        this.#node.stop();
        return;
      case 'packets':
        return this.#packets(message);
      case 'read':
        this.#feed.read(message.bytes);
        this.#guests.hasRead();
        return;
      case 'readBatch':
        return this.#readBatch(message.id, message.query);
      case 'writeMetrics':
        return this.#writeMetrics(message.id);
      case 'listens':
        this.#isListening = message.isListening;
        return this.#feed.flush();
      case 'watches':
        return this.#watchQuery.settle(message.listing);
      case 'metricsRead':
        this.#areMetricsUnread = false;
        return;
      case 'lineRead':
        return this.#lines?.read();
      case 'holds':
        return this.#guests.holds(Long.fromValue(message.sessionId), message.timeout);
    }
  }

  #start(): void {
    const ended = (error: Error | null): void => {
      this.#options.clock.clearTimer(this.#metricsTimer);
      this.#watchQuery.settle(null);
      this.#feed.end();
      this.#link.post({ kind: 'ended', error: error === null ? null : errorRecord(error) });
    };
    this.#node.closed.then(
      () => ended(null),
      (error: unknown) => ended(asError(error)),
    );
    // `closed` also reports a failed start.
    this.#node.start().catch(() => {});
    this.#postMetrics();
  }

  /** Drops requests of an earlier generation. The application has already been notified that they are lost. */
  #packets({ bytes, generation }: PacketsMessage): void {
    if (generation !== this.#feed.generation) return;
    const messages: QuorumMessage[] = [];
    this.#decoder.push(bytes, messages);
    for (const message of messages) {
      if (message.type === Packet.REQUEST) this.#guests.submit(message.request);
      else if (message.type === Packet.REVALIDATE) this.#guests.revalidate(message.sessionId, message.timeout!);
    }
  }

  #readBatch(id: number, { after, upTo, ...rest }: LogQuery): void {
    this.#engine.readBatch({ ...rest, after: copyOfZxid(after), upTo: copyOfZxid(upTo) }, (error, batch) =>
      this.#feed.notify({ kind: 'batch', id, error: error && errorRecord(error), batch }),
    );
  }

  #writeMetrics(id: number): void {
    const answer = (result: string | ErrorRecord): void => this.#link.post({ kind: 'metricsText', id, result });
    this.#node.metricsText().then(answer, (error: unknown) => answer(errorRecord(asError(error))));
  }

  /** A blocked application gets no metrics, so that they do not pile up. */
  #postMetrics(): void {
    this.#checkForHang();
    if (!this.#areMetricsUnread) {
      this.#areMetricsUnread = true;
      this.#feed.sendBudget();
      this.#feed.notify({
        kind: 'metrics',
        metrics: this.#node.metrics(),
        staleness: this.#engine.contact?.staleness,
        startStep: this.#feed.generation === 0 ? this.#node.startStep : undefined,
        isReadOnly: this.#node.isReadOnly,
      });
    }
    const { clock } = this.#options;
    const began = clock.now();
    this.#metricsTimer = clock.setTimer(METRICS_PERIOD, () => {
      const ms = clock.now() - began;
      if (ms > NOTICED_PAUSE) this.#link.post({ kind: 'paused', ms });
      this.#postMetrics();
    });
  }

  /** In each period the application has metrics to acknowledge. */
  #checkForHang(): void {
    if (this.#silence > this.#hangTimeout && !this.#guests.isHung) {
      this.#guests.isHung = true;
      // A holder that wakes must not assume that this thread has kept its session alive.
      this.#link.post({ kind: 'paused', ms: Number.POSITIVE_INFINITY });
      const text = `the application has not responded for ${this.#silence} ms (thread.hangTimeout), so its sessions are left to expire`;
      this.#options.logger('warn', text, { server: this.#options.id });
    }
    this.#silence += METRICS_PERIOD;
  }
}
