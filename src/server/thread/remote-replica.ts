import Long from 'long';
import type { AuditLog } from '../../api/audit.ts';
import type { EnsembleNode, Role } from '../../api/node.ts';
import { Op } from '../../base/model/codes.ts';
import { type DataError, ZabError } from '../../base/model/errors.ts';
import type { Request, Txn } from '../../base/model/records.ts';
import { copyOfZxid, zxidEquals } from '../../base/model/zxid.ts';
import type { Octets } from '../../base/util/bytes.ts';
import { asError } from '../../base/util/exceptions.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { Inbox } from '../../base/util/inbox.ts';
import { LongMap } from '../../base/util/long-map.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { countTraffic } from '../../base/util/traffic.ts';
import { Contact } from '../../client/session/contact.ts';
import { QuorumDecoder } from '../../io/wire/quorum.ts';
import { decodeTxn } from '../../io/wire/txn.ts';
import { ExactSnapshot } from '../../tree/exact-snapshot.ts';
import { CONFIG_PATH } from '../../tree/paths.ts';
import { ZnodeTree } from '../../tree/tree.ts';
import { TreeLoader } from '../../tree/tree-loader.ts';
import type { ConfigServer } from '../../zab/ensemble-config.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import type { Engine } from '../node/ensemble-node.ts';
import { fleetMetrics, type Guidance, type Guided, NO_VERDICT, type Verdict } from '../node/guidance.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import { NO_BUDGET } from '../replica/budget.ts';
import type { ReplicaHooks, ReplicaReport } from '../replica/hooks.ts';
import type { LogBatch, LogBatchDone, LogQuery } from '../replica/log-batches.ts';
import { ReplicationLimits } from '../replica/replication-limits.ts';
import { RequestWindow } from '../replica/request-window.ts';
import type { RestoreDone, SavedState } from '../replica/restore.ts';
import { SizeRange } from '../replica/size-range.ts';
import { STARTING_THREAD } from '../replica/start-steps.ts';
import { deserializeFields, errorOf } from './error-record.ts';
import type { PacketsMessage, ReplicaLink, ToApplication } from './link.ts';
import { ANY_LENGTH, PacketOutput } from './packet-output.ts';

/** The messages that are still handled after `stop`. */
const LAST_KINDS: ReadonlySet<ToApplication['kind']> = new Set(['ended', 'log', 'audit']);

/** The parts of a {@link RemoteReplica}. */
export interface RemoteReplicaParts {
  /** Starts the other thread. */
  readonly open: () => ReplicaLink;
  readonly audit?: AuditLog;
}

/**
 * The proxy, in the application's thread, for a replica in another thread. It has its own tree, which follows the
 * replica's tree as an observer's would.
 */
export class RemoteReplica implements Engine, Guided {
  role: Role = 'stopped';
  leaderId: number | undefined;
  epoch = 0;
  serving = false;
  hasLeases = false;
  isReadOnly = false;
  readonly contact: Contact;
  tree = new ZnodeTree();
  servers: readonly ConfigServer[];
  readonly self: ConfigServer;
  guidance: Guidance | undefined;
  verdict: Verdict = NO_VERDICT;
  budget = NO_BUDGET;
  startStep = STARTING_THREAD;
  verdictChanged = (): void => {};
  ports: EnsembleNode['ports'] = {};
  readonly #options: ResolvedOptions;
  readonly #hooks: ReplicaHooks;
  readonly #parts: RemoteReplicaParts;
  readonly #packets: PacketOutput;
  #link: ReplicaLink | null = null;
  #generation = 0;
  #decoder = new QuorumDecoder('learner', ANY_LENGTH);
  #loader = new TreeLoader();
  /** The tree that replaces the visible one when it is complete. */
  #incoming: ZnodeTree | null = null;
  /** From the last SNAP packet. */
  #announced = { zxid: Long.UZERO, znodes: 0 };
  /** Syncs in flight. Those of one session complete in order. */
  readonly #syncs = new LongMap<Fifo<Request>>();
  readonly #window: RequestWindow;
  /** Reads of the log in flight, by id. */
  readonly #reads = new Map<number, LogBatchDone>();
  /** Requests for the text of the metrics, by id. */
  readonly #scrapes = new Map<number, PromiseWithResolvers<string | null>>();
  #lastRead = 0;
  /** Bytes of packets that were read and not yet acknowledged. */
  #unacknowledged = 0;
  /** `lapsing`: nothing has listened since the last metrics. A lock's watch comes and goes too often to report each. */
  #listening: 'yes' | 'lapsing' | 'no' = 'no';
  #metrics: Readonly<Record<string, number>> = {};
  /** When the last metrics were acknowledged. The next ones are sent after that. */
  #metricsReadAt = 0;
  /** The messages that arrive now were sent after this time, however long this thread has left them unread. */
  #sentAfter = 0;
  #capacity = Number.POSITIVE_INFINITY;
  #hasEnded = false;
  #stopped: (() => void) | null = null;

  constructor(options: ResolvedOptions, hooks: ReplicaHooks, parts: RemoteReplicaParts) {
    this.#options = options;
    const limits = new ReplicationLimits(options);
    // The application gets the window of a learner in an ensemble of three.
    this.#window = new RequestWindow(
      (message) => this.#packets.add(message),
      () => limits.requestWindow(2),
    );
    this.#hooks = hooks;
    this.#parts = parts;
    this.contact = new Contact(options.clock);
    this.servers = options.servers;
    this.self = options.self;
    this.#packets = new PacketOutput((bytes) =>
      this.#link?.post({ kind: 'packets', bytes, generation: this.#generation }),
    );
  }

  // ---- Engine ----

  start(done: (error: Error | null) => void): void {
    this.#sentAfter = this.#metricsReadAt = this.#options.clock.now();
    this.#link = this.#parts.open();
    const inbox = new Inbox(this.#options.clock);
    this.#link.listen(
      // Packets outside a generation carry a snapshot or the replica's catch-up. Node.js would deliver a thousand of
      // them in one turn.
      (message) => inbox.add(() => this.#guarded(message), message.kind === 'packets' && message.generation === 0),
      (error) => inbox.add(() => this.#ended(error), false),
    );
    if (this.guidance !== undefined) this.guide(this.guidance);
    if (Number.isFinite(this.#capacity)) this.canHold(this.#capacity);
    this.#link.post({ kind: 'start' });
    this.#options.clock.defer(() => done(null));
  }

  shutdownBegun(): void {
    if (!this.#hasEnded) this.#link?.post({ kind: 'shutdownBegun' });
  }

  stop(done: () => void): void {
    const link = this.#link;
    if (link === null) return this.#options.clock.defer(done);
    this.#stopped = () => link.close(done);
    for (const { resolve } of this.#scrapes.values()) resolve(null);
    if (this.#hasEnded) this.#options.clock.defer(this.#stopped);
    else link.post({ kind: 'stop' });
  }

  submit(request: Request): boolean {
    if (!this.serving) return false;
    if (request.op === Op.sync) {
      const syncs = this.#syncs.get(request.sessionId) ?? new Fifo();
      syncs.push(request);
      this.#syncs.set(request.sessionId, syncs);
    }
    this.#window.add({ type: Packet.REQUEST, request });
    return true;
  }

  revalidate(sessionId: Long, timeout: number): boolean {
    if (this.serving) this.#window.add({ type: Packet.REVALIDATE, sessionId, timeout });
    return this.serving;
  }

  holds(sessionId: Long, timeout: number | null): void {
    if (!this.#hasEnded) this.#link?.post({ kind: 'holds', sessionId, timeout });
  }

  canHold(bytes: number): void {
    this.#capacity = bytes;
    if (!this.#hasEnded) this.#link?.post({ kind: 'canHold', bytes });
  }

  readBatch(query: LogQuery, done: LogBatchDone): void {
    if (!this.serving) return done(null);
    this.#reads.set(++this.#lastRead, done);
    this.#link?.post({ kind: 'readBatch', id: this.#lastRead, query });
  }

  metrics(): Record<string, number> {
    const queued = (this.#metrics.queued ?? 0) + this.#window.queue.length;
    const ofFleet = this.guidance && fleetMetrics(this.serving ? this.verdict : NO_VERDICT);
    return { ...this.#metrics, queued, ...ofFleet };
  }

  async metricsText(): Promise<string | null> {
    if (this.#link === null || this.#hasEnded || this.#stopped !== null) return null;
    const [id, scrape] = [++this.#lastRead, Promise.withResolvers<string | null>()];
    this.#scrapes.set(id, scrape);
    this.#link.post({ kind: 'writeMetrics', id });
    return scrape.promise.finally(() => this.#scrapes.delete(id));
  }

  guide(guidance: Guidance): void {
    this.guidance = guidance;
    if (!this.#hasEnded) this.#link?.post({ kind: 'guide', guidance });
  }

  /** The node in the other thread has the ports that report this. */
  report(): ReplicaReport {
    return { expiries: null, proposals: new SizeRange(), learners: [], pendingSyncs: 0, lastSnapshot: null };
  }

  /** The services that restore a state run in the replica thread. */
  restore(_state: SavedState, done: RestoreDone): void {
    done(new ZabError('UNIMPLEMENTED', 'UNIMPLEMENTED: a restore must be started in the replica thread'));
  }

  // ---- messages from the replica ----

  /** An exception stops this node, never the process. */
  #guarded(message: ToApplication): void {
    // After `stop`, only the final message and the log lines before it matter.
    if (this.#stopped !== null && !LAST_KINDS.has(message.kind)) return;
    try {
      this.#received(message);
    } catch (error) {
      this.#hooks.fatal(asError(error));
    }
  }

  #received(message: ToApplication): void {
    if (message.kind !== 'packets') this.#acknowledge();
    this.#checkListeners(message.kind === 'metrics');
    switch (message.kind) {
      case 'packets':
        return this.#onPackets(message);
      case 'serving':
        this.hasLeases = message.hasLeases === true;
        if (message.generation !== 0) this.#confirm(message.staleness);
        return this.#setGeneration(message.generation);
      case 'cutOff':
        return this.contact.setCutOff(message.isCutOff);
      case 'role':
        this.role = message.role;
        this.leaderId = message.leaderId;
        this.epoch = message.epoch;
        return this.#hooks.roleChanged(message.role, message.leaderId, message.epoch);
      case 'treeBegins':
        this.#decoder = new QuorumDecoder('learner', ANY_LENGTH);
        this.#loader = new TreeLoader({ before: this.#hooks.comparesTrees() ? this.tree : null });
        this.#incoming = null;
        return;
      case 'treeIsComplete':
        return this.#swapTree();
      case 'configZnode':
        return this.#writeConfig(copyOfZxid(message.version), message.data, message.time);
      case 'config':
        this.servers = message.servers;
        return this.#hooks.configChanged(copyOfZxid(message.version), message.servers);
      case 'identified':
        return this.#hooks.identified(message.ensembleId);
      case 'ports':
        this.ports = message.ports;
        return;
      case 'dataError':
        return this.#hooks.dataError(errorOf(message.error) as DataError);
      case 'taken':
        return this.#hooks.taken(Long.fromValue(message.sessionId));
      case 'batch':
        return this.#batchRead(message.id, message.error && errorOf(message.error), message.batch);
      case 'metrics':
        return this.#onMetrics(message);
      case 'metricsText': {
        const { resolve, reject } = this.#scrapes.get(message.id)!;
        return typeof message.result === 'string' ? resolve(message.result) : reject(errorOf(message.result));
      }
      case 'listWatches':
        return this.#link?.post({ kind: 'watches', listing: this.#hooks.listWatches?.() ?? null });
      case 'budget':
        this.budget = message.budget;
        return;
      case 'paused':
        return this.#hooks.paused?.(message.ms);
      case 'verdict':
        this.verdict = message.verdict;
        return this.verdictChanged();
      case 'log':
        this.#link?.post({ kind: 'lineRead' });
        return this.#options.logger(message.level, message.text, deserializeFields(message.fields));
      case 'audit':
        this.#link?.post({ kind: 'lineRead' });
        return this.#parts.audit?.(message.line, message.entry);
      case 'ended':
        return this.#ended(message.error === null ? null : errorOf(message.error));
    }
  }

  #onMetrics({ metrics, staleness, startStep, isReadOnly }: Extract<ToApplication, { kind: 'metrics' }>): void {
    this.#metrics = metrics;
    this.isReadOnly = isReadOnly;
    this.#sentAfter = this.#metricsReadAt;
    this.#metricsReadAt = this.#options.clock.now();
    if (this.serving) this.#confirm(staleness);
    this.startStep = startStep ?? this.startStep;
    this.#link?.post({ kind: 'metricsRead' });
  }

  #confirm(staleness = Number.POSITIVE_INFINITY): void {
    this.contact.confirm(this.#sentAfter - staleness);
  }

  #batchRead(id: number, error: Error | null, batch: LogBatch | undefined): void {
    const done = this.#reads.get(id)!;
    this.#reads.delete(id);
    done(error, batch && { ...batch, last: copyOfZxid(batch.last) });
  }

  #acknowledge(): void {
    if (this.#unacknowledged > 0) this.#link?.post({ kind: 'read', bytes: this.#unacknowledged });
    this.#unacknowledged = 0;
  }

  #checkListeners(isNewPeriod: boolean): void {
    const wasListening = this.#listening !== 'no';
    if (this.#hooks.isListening()) this.#listening = 'yes';
    else if (isNewPeriod) this.#listening = this.#listening === 'yes' ? 'lapsing' : 'no';
    const isListening = this.#listening !== 'no';
    if (isListening !== wasListening) this.#link?.post({ kind: 'listens', isListening });
  }

  #onPackets({ bytes, generation }: PacketsMessage): void {
    const messages: QuorumMessage[] = [];
    countTraffic(bytes.length);
    this.#decoder.push(bytes, messages);
    for (const message of messages) this.#packet(message);
    this.#window.advance();
    this.#unacknowledged += bytes.length;
    // The feed waits for acknowledgements only outside a generation.
    if (generation === 0 || this.#unacknowledged >= THRESHOLDS.feedAckBytes) this.#acknowledge();
  }

  #packet(message: QuorumMessage): void {
    switch (message.type) {
      case Packet.INFORM:
        return this.#apply(decodeTxn(message.entry.bytes));
      case Packet.SYNC:
        return this.#synced(message.zxid);
      case Packet.REVALIDATE:
        return this.#hooks.revalidated(message.sessionId, message.valid!);
      case Packet.SNAP:
        this.#announced = { zxid: message.zxid, znodes: message.znodes ?? 0 };
        return;
      case Packet.SNAPSHOT_HEAD:
        this.#loader.begin(this.#announced.zxid, message.head);
        return this.#loader.expect(this.#announced.znodes);
      case Packet.SNAPSHOT_NODES:
        return this.#loader.nodes(message.nodes);
      case Packet.SNAPSHOT_END:
        this.#loader.end(null);
        this.#incoming = this.#loader.tree;
    }
  }

  #synced(sessionId: Long): void {
    const syncs = this.#syncs.get(sessionId)!;
    if (syncs.length === 1) this.#syncs.delete(sessionId);
    this.#hooks.synced(syncs.shift()!);
  }

  #apply(txn: Txn): void {
    if (this.#incoming !== null) {
      this.#incoming.apply(txn, false);
      return;
    }
    ExactSnapshot.beforeApply(this.tree, txn);
    const result = this.tree.apply(txn, this.#hooks.applying(txn.header));
    this.#window.applied(txn.header);
    this.#hooks.applied(txn, result);
  }

  #swapTree(): void {
    const old = this.tree;
    this.tree = this.#incoming!;
    this.#incoming = null;
    this.#hooks.treeReplaced(old, this.tree);
  }

  #writeConfig(version: Long, data: Octets, time: number): void {
    const shown = this.tree.exists(CONFIG_PATH);
    if (shown === undefined || !zxidEquals(shown.mzxid, version)) this.tree.setConfig(data, version, time);
  }

  #setGeneration(generation: number): void {
    // Buffered packets belong to the previous generation.
    this.#packets.flush();
    this.#generation = generation;
    this.serving = generation !== 0;
    this.#syncs.clear();
    this.#window.clear();
    this.#hooks.servingChanged(this.serving);
  }

  #ended(error: Error | null): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.serving = false;
    if (this.#stopped !== null) this.#stopped();
    else
      this.#hooks.fatal(
        error ?? new ZabError('NODE_STOPPED', 'NODE_STOPPED: the replica was stopped in its thread', 'unknown'),
      );
  }
}
