import type Long from 'long';
import { counter, type Family, gauge, keyedGauge } from '../../base/metrics/families.ts';
import { namespaceOf } from '../../base/metrics/server-metrics.ts';
import { Op } from '../../base/model/codes.ts';
import type { SnapshotSource } from '../../base/model/records.ts';
import { octetsFromText, octetsToBytes } from '../../base/util/bytes.ts';
import { asError } from '../../base/util/exceptions.ts';
import { Fifo } from '../../base/util/fifo.ts';
import type { DiskUsage } from '../../seams/storage.ts';
import { ExactSnapshot } from '../../tree/exact-snapshot.ts';
import { footprintOf } from '../../tree/footprint.ts';
import { CONFIG_PATH } from '../../tree/paths.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { WatchKind, WatchTable } from '../../tree/watches.ts';
import type { ResolvedOptions, ResolvedPort } from '../options/resolve.ts';
import type { LearnerReport, ReplicaControl, WrittenSnapshot } from '../replica/hooks.ts';
import type { Sizes } from '../replica/size-range.ts';
import { shownAddress } from './address.ts';
import type { Client } from './client.ts';
import type { ClientConnection } from './client-connection.ts';
import { answerWord, isAllowed, isPublic, refusedText, strangerText } from './four-letter.ts';
import type {
  ConnectionView,
  LatencySummary,
  PortView,
  ServerMode,
  SessionsView,
  SettingsView,
  WatchedPath,
} from './port-view.ts';
import type { PortStats } from './stats.ts';
import type { TurnAllowance } from './turn-allowance.ts';
import { VERSION, VERSION_DATE } from './version.ts';

/** What the report needs from the port. */
export interface ReportedPort {
  readonly clientPort: number | undefined;
  readonly secureClientPort: number | undefined;
  readonly clients: ReadonlySet<ClientConnection>;
  readonly sessions: { readonly readOnly: boolean; readonly lastZxid: Long; readonly servingSince: number };
  readonly reads: { readonly tables: readonly WatchTable<Client>[]; readonly watchCount: number };
  readonly limiter: { readonly requests: number };
  readonly allowance: TurnAllowance;
  readonly stats: PortStats;
  /** How long the connection can be silent, in ms. */
  idleTimeout(client: Client): number;
}

/** How often the port checks all connections for silence, in ms. Expiry times are rounded up to it. */
export const SWEEP_INTERVAL = 1000;

/**
 * The view of the client port, the replica and its tree for the four-letter words. Everything is computed on demand.
 */
export class PortReport implements PortView {
  readonly #options: ResolvedOptions;
  readonly #settings: ResolvedPort;
  readonly #control: ReplicaControl;
  readonly #port: ReportedPort;
  readonly #longReports = new Fifo<Generator<void>>();

  constructor(options: ResolvedOptions, control: ReplicaControl, port: ReportedPort) {
    this.#options = options;
    this.#settings = options.port;
    this.#control = control;
    this.#port = port;
  }

  /** Responds to a four-letter word, and closes the connection. */
  answer(client: Client, word: string): void {
    const respond = (text: string): void => client.respondWithText(octetsToBytes(octetsFromText(text)));
    if (!isAllowed(word, this.#settings.fourLetterWords, this.#settings.readOnlyMode)) respond(refusedText(word));
    else if (client.isStranger && !isPublic(word)) respond(strangerText(word));
    else answerWord(word, this, respond);
  }

  // ---- the server ----

  get mode(): ServerMode | null {
    if (this.#port.sessions.readOnly) return 'read-only';
    if (!this.#control.serving) return null;
    if (this.#options.standalone) return 'standalone';
    const { role } = this.#control;
    return role === 'leading' ? 'leader' : role === 'following' ? 'follower' : 'observer';
  }

  get version(): string {
    return `zab-ensemble-${VERSION}, built on ${VERSION_DATE} 00:00 UTC`;
  }

  environment(): Iterable<readonly [string, string]> {
    return this.#settings.environment();
  }

  get lastZxid(): Long {
    return this.#port.sessions.lastZxid;
  }

  /**
   * One more than the tree has. ZooKeeper's servers count the root twice, and monitoring compares
   * the servers of an ensemble.
   */
  get nodeCount(): number {
    return this.#control.tree.nodeCount + 1;
  }

  get outstanding(): number {
    return this.#port.limiter.requests;
  }

  get received(): number {
    return this.#port.stats.received;
  }

  get sent(): number {
    return this.#port.stats.sent;
  }

  get latency(): LatencySummary {
    return this.#port.stats.latency.spread();
  }

  get slowFsyncs(): number {
    return this.#options.metrics.slowFsyncs.value;
  }

  get proposals(): Sizes {
    return this.#control.report().proposals;
  }

  get learners(): readonly LearnerReport[] {
    return this.#control.report().learners;
  }

  get lastSnapshot(): WrittenSnapshot | null {
    return this.#control.report().lastSnapshot;
  }

  get settings(): SettingsView {
    const { id, tickTime, minSessionTimeout, maxSessionTimeout, initLimit, syncLimit, election } = this.#options;
    const { maxClientCnxns } = this.#settings;
    const { role } = this.#control.servers.find((server) => server.id === id) ?? this.#options.self;
    const { electionPort, quorumPort } = this.#control.self;
    return {
      id,
      clientPort: this.#port.clientPort ?? -1,
      secureClientPort: this.#port.secureClientPort ?? -1,
      tickTime,
      maxClientCnxns: maxClientCnxns === Number.POSITIVE_INFINITY ? 0 : maxClientCnxns,
      minSessionTimeout,
      maxSessionTimeout,
      initLimit,
      syncLimit,
      election,
      electionPort,
      quorumPort,
      role: role ?? 'participant',
      membership: this.#control.tree.getData(CONFIG_PATH)?.text() ?? '',
    };
  }

  usage(done: (usage: DiskUsage | null) => void): void {
    const { storage, clock } = this.#options;
    if (storage.usage === undefined) clock.defer(() => done(null));
    else storage.usage((_error, usage) => done(usage ?? null));
  }

  openSnapshot(): SnapshotSource {
    return new ExactSnapshot(this.#control.tree);
  }

  digest(): { readonly zxid: Long; readonly value: Long } | null {
    const { tree } = this.#control;
    const digest = tree.txnDigest();
    return digest === null ? null : { zxid: tree.lastZxid, value: digest.value };
  }

  // ---- clients ----

  get connectionCount(): number {
    return this.#port.clients.size;
  }

  connections(): ConnectionView[] {
    const now = this.#options.clock.wall();
    return [...this.#port.clients].map((connection) => {
      const { stats } = connection;
      const left = Math.max(0, this.#port.idleTimeout(connection) - connection.silent);
      return {
        remote: shownAddress(connection.remote),
        isSecure: connection.isSecure,
        interest: connection.interest,
        queued: connection.queued,
        received: stats.received,
        sent: stats.sent,
        expires: Math.ceil((now + left) / SWEEP_INTERVAL) * SWEEP_INTERVAL,
        sessionId: connection.sessionId,
        timeout: connection.timeout,
        established: stats.established,
        lastOp: OP_NAMES.get(stats.lastOp) ?? 'NA',
        lastXid: stats.lastXid,
        lastZxid: stats.lastZxid,
        lastResponse: Math.floor(stats.lastResponse),
        lastLatency: stats.lastLatency,
        latency: stats.latency.spread(),
      };
    });
  }

  sessions(): SessionsView {
    const { expiries } = this.#control.report();
    if (expiries === null || this.#port.sessions.readOnly) return { kind: 'known', sessions: this.allSessions() };
    const now = this.#options.clock.wall();
    return { kind: 'expiring', buckets: expiries.map(({ within, ids }) => ({ at: Math.round(now + within), ids })) };
  }

  allSessions(): readonly { readonly id: Long; readonly timeout: number }[] {
    return [...this.#control.tree.sessions.values()];
  }

  *ephemerals(): Generator<readonly [Long, string[]]> {
    const { tree } = this.#control;
    for (const { id } of [...tree.sessions.values()]) {
      const paths = tree.getEphemerals(id);
      if (paths.length > 0) yield [id, paths];
    }
  }

  /** The watches of a closed connection can take some turns to be removed. */
  *watches(): Generator<WatchedPath> {
    const { tables } = this.#port.reads;
    for (const [path, watchers] of WatchTable.entriesOf(tables, WatchKind.data)) {
      const sessions = watchers.filter(({ state }) => state !== 'closed').map(({ sessionId }) => sessionId);
      if (sessions.length > 0) yield [path, sessions];
    }
  }

  /** Long reports are made one after the other, because each can take as much memory as the watches do. */
  inSlices<T>(steps: Generator<void, T>, done: (result: T) => void, failed: (error: Error) => void): void {
    const report = function* (): Generator<void> {
      try {
        done(yield* steps);
      } catch (error) {
        failed(asError(error));
      }
    };
    this.#longReports.push(report());
    if (this.#longReports.length === 1) this.#port.allowance.run(this.#makeLongReports());
  }

  *#makeLongReports(): Generator<void> {
    for (const reports = this.#longReports; reports.length > 0; reports.shift()) yield* reports.at(0);
  }

  // ---- metrics ----

  *families(): Generator<Family> {
    const { clock, metrics } = this.#options;
    yield* this.#gauges();
    if (this.mode !== null) yield* this.#treeGauges();
    yield* this.#options.processMeter.gauges();
    yield* this.#handshakeGauges();
    yield* this.#counters();
    yield* metrics.families(clock.now());
  }

  processFamilies(): Iterable<Family> {
    return this.#options.processMeter.families();
  }

  *#gauges(): Generator<Family> {
    const { latency } = this;
    const { responseSizes } = this.#port.stats;
    yield gauge('avg_latency', latency.average);
    yield gauge('min_latency', latency.min);
    yield gauge('max_latency', latency.max);
    yield gauge('packets_received', this.received);
    yield gauge('packets_sent', this.sent);
    yield gauge('num_alive_connections', this.connectionCount);
    yield gauge('outstanding_requests', this.outstanding);
    yield gauge('connection_drop_probability', 0);
    yield gauge('last_client_response_size', responseSizes.last);
    yield gauge('max_client_response_size', responseSizes.max);
    yield gauge('min_client_response_size', responseSizes.min);
  }

  *#handshakeGauges(): Generator<Family> {
    const sockets = new Set([this.#settings.plain?.sockets, this.#settings.secure?.sockets]);
    const sum = (of: 'underWay' | 'refused'): number =>
      [...sockets].reduce((all, one) => all + (one?.handshakes?.[of] ?? 0), 0);
    yield gauge('outstanding_tls_handshake', sum('underWay'));
    yield gauge('auth_failed_count', sum('refused'));
    yield gauge('non_mtls_local_conn_count', this.#port.stats.plainLocal);
    yield gauge('non_mtls_remote_conn_count', this.#port.stats.plainRemote);
  }

  *#treeGauges(): Generator<Family> {
    const { tree } = this.#control;
    let ephemerals = 0;
    for (const slots of tree.owners.sets()) ephemerals += slots.size;
    yield gauge('znode_count', this.nodeCount);
    yield gauge('ephemerals_count', ephemerals);
    yield gauge('watch_count', this.#port.reads.watchCount);
    yield gauge('approximate_data_size', tree.table.bytes + 1);
    const memoryBudget = this.#control.budget?.bytes ?? Number.POSITIVE_INFINITY;
    if (Number.isFinite(memoryBudget)) {
      yield gauge('memory_budget_bytes', memoryBudget);
      yield gauge('memory_budget_used_bytes', footprintOf(tree));
    }
    yield gauge('global_sessions', tree.sessions.size);
    yield gauge('local_sessions', 0);
    yield gauge('uptime', this.#uptime);
    yield* this.#ensembleGauges();
    yield* quotaGauges(tree);
  }

  get #uptime(): number {
    return Math.floor(this.#options.clock.now() - this.#port.sessions.servingSince);
  }

  *#ensembleGauges(): Generator<Family> {
    const { mode } = this;
    if (mode === 'standalone' || mode === 'read-only') return;
    const { proposals, learners, pendingSyncs, failuresTolerated, majorityInOneDomain, backupAge } =
      this.#control.report();
    if (failuresTolerated !== undefined) yield gauge('failures_tolerated', failuresTolerated);
    if (majorityInOneDomain !== undefined) yield gauge('majority_in_one_domain', majorityInOneDomain);
    if (backupAge !== undefined) yield gauge('backup_age_seconds', Math.round(backupAge / 1000));
    yield gauge('quorum_size', this.#control.servers.filter(({ role }) => role !== 'observer').length);
    if (mode === 'observer') yield gauge('observer_master_id', this.#control.leaderId ?? 0);
    if (mode !== 'leader') return;
    const synced = learners.filter(({ isActive }) => isActive);
    const followers = synced.filter(({ isParticipant }) => isParticipant).length;
    yield gauge('learners', learners.length);
    yield gauge('synced_followers', followers);
    yield gauge('synced_observers', synced.length - followers);
    // All servers that are not observers vote.
    yield gauge('synced_non_voting_followers', 0);
    yield gauge('pending_syncs', pendingSyncs);
    yield gauge('leader_uptime', this.#uptime);
    yield gauge('last_proposal_size', proposals.last);
    yield gauge('min_proposal_size', proposals.min);
    yield gauge('max_proposal_size', proposals.max);
  }

  *#counters(): Generator<Family> {
    const { stats } = this.#port;
    yield counter('bytes_received_count', stats.bytesReceived);
    yield counter('response_bytes', stats.bytesSent - stats.eventBytes);
    yield counter('watch_bytes', stats.eventBytes);
    yield counter('connection_request_count', stats.handshakes);
    yield counter('connection_rejected', stats.rejected);
    yield counter('connection_drop_count', stats.dropped);
    yield counter('digest_mismatches_count', this.#control.tree.digestMismatches);
    yield counter('proposal_count', this.#control.report().proposals.count);
  }

  // ---- resets ----

  resetServer(): void {
    this.#port.stats.reset();
    this.#control.report().proposals.reset();
    this.#options.metrics.reset();
  }

  resetConnections(): void {
    for (const { stats } of this.#port.clients) stats.reset();
  }
}

const QUOTA_GAUGES = [
  ['quota_count_limit_per_namespace', 'countLimit'],
  ['quota_count_usage_per_namespace', 'count'],
  ['quota_bytes_limit_per_namespace', 'bytesLimit'],
  ['quota_bytes_usage_per_namespace', 'bytes'],
] as const;

/** The quotas below each top-level znode, added up. */
function* quotaGauges({ quotas }: ZnodeTree): Generator<Family> {
  if (!quotas.any) return;
  for (const [name, field] of QUOTA_GAUGES) {
    const sums = new Map<string, number>();
    for (const use of quotas.uses()) {
      const key = namespaceOf(use.path);
      sums.set(key, (sums.get(key) ?? 0) + use[field]);
    }
    yield keyedGauge(name, sums);
  }
}

/** ZooKeeper's names of the last operation. */
const OP_NAMES: ReadonlyMap<number, string> = new Map([
  [Op.createSession, 'SESS'],
  [Op.closeSession, 'CLOS'],
  [Op.ping, 'PING'],
  [Op.create, 'CREA'],
  [Op.create2, 'CREA'],
  [Op.createContainer, 'CREA'],
  [Op.createTtl, 'CREA'],
  [Op.delete, 'DELE'],
  [Op.setData, 'SETD'],
  [Op.setAcl, 'SETA'],
  [Op.multi, 'MULT'],
  [Op.multiRead, 'MLTR'],
  [Op.reconfig, 'RECO'],
  [Op.sync, 'SYNC'],
  [Op.exists, 'EXIS'],
  [Op.getData, 'GETD'],
  [Op.getAcl, 'GETA'],
  [Op.getChildren, 'GETC'],
  [Op.getChildren2, 'GETC'],
  [Op.getAllChildrenNumber, 'GETACN'],
  [Op.getEphemerals, 'GETE'],
  [Op.setWatches, 'SETW'],
  [Op.setWatches2, 'STW2'],
  [Op.addWatch, 'ADDW'],
  [Op.checkWatches, 'CHKW'],
  [Op.removeWatches, 'REMW'],
  [Op.whoAmI, 'HOMI'],
]);
