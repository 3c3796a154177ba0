import { counter, type Family, summary } from './families.ts';
import { Distribution, Keyed, MetricCounter } from './instruments.ts';
import { UNUSED_COUNTERS, UNUSED_DISTRIBUTIONS, UNUSED_SUMMARIES } from './placeholders.ts';

/** Quantiles cover the last one or two periods of this length, in ms. */
const QUANTILE_PERIOD = 300_000;

type Instrument = MetricCounter | Distribution | Keyed;

/**
 * A server's metrics, under ZooKeeper's names (docs/reference/metrics.md). Times are in ms. Values that can be looked
 * up at any moment are not here: reports query them directly.
 */
export class ServerMetrics {
  readonly #all = new Map<string, Instrument>();
  #rotatedAt = 0;

  // ---- elections and roles ----
  readonly elections = this.#add('looking_count', new MetricCounter());
  /** From the start of an election until this server knows its role. */
  readonly electionTime = this.#add('election_time', new Distribution('basic'));
  /** From when serving stops until it resumes. */
  readonly unavailableTime = this.#add('unavailable_time', new Distribution('basic'));
  readonly leaderUnavailableTime = this.#add('leader_unavailable_time', new Distribution('basic'));
  /** From the end of the election until this server has synchronised with the leader. */
  readonly followerSyncTime = this.#add('follower_sync_time', new Distribution('basic'));
  readonly observerSyncTime = this.#add('observer_sync_time', new Distribution('basic'));

  // ---- the leader ----
  readonly commits = this.#add('commit_count', new MetricCounter());
  /** From a proposal until a quorum has it on disk. */
  readonly quorumAckLatency = this.#add('quorum_ack_latency', new Distribution());
  /** By server id: from when a proposal is sent to a follower until its ACK arrives. */
  readonly ackLatency = this.#add('ack_latency', new Keyed('advanced'));
  /** By server id: how many packets were waiting for a learner when another was sent, and how long each waited. */
  readonly learnerQueueSize = this.#add('learner_handler_qp_size', new Keyed('basic'));
  readonly learnerQueueTime = this.#add('learner_handler_qp_time_ms', new Keyed('advanced'));
  /** Learners that were synchronised from the log. */
  readonly diffs = this.#add('diff_count', new MetricCounter());
  /** Learners that received a snapshot. */
  readonly snapshots = this.#add('snap_count', new MetricCounter());
  readonly revalidations = this.#add('revalidate_count', new MetricCounter());
  readonly expiredSessions = this.#add('stale_sessions_expired', new MetricCounter());

  // ---- data integrity, which ZooKeeper has no names for ----
  readonly foreignRefusals = this.#add('foreign_refusals_count', new MetricCounter());
  readonly divergences = this.#add('divergences_count', new MetricCounter());
  readonly repairs = this.#add('repairs_count', new MetricCounter());

  // ---- a learner, by the leader's wall clock ----
  readonly receivedProposals = this.#add('learner_proposal_received_count', new MetricCounter());
  readonly receivedCommits = this.#add('learner_commit_received_count', new MetricCounter());
  readonly proposalLatency = this.#add('proposal_latency', new Distribution());
  readonly ackCreationLatency = this.#add('proposal_ack_creation_latency', new Distribution());
  readonly commitPropagationLatency = this.#add('commit_propagation_latency', new Distribution());
  readonly propagationLatency = this.#add('propagation_latency', new Distribution());

  // ---- the disk ----
  /** One write of the log, until it is durable. */
  readonly fsyncTime = this.#add('fsynctime', new Distribution('basic'));
  /** Writes that took at least `fsyncWarningThreshold`. As in ZooKeeper, only `server_stats` reports them. */
  readonly slowFsyncs = new MetricCounter();
  readonly flushTime = this.#add('sync_processor_queue_flush_time_ms', new Distribution());
  /** From the call that appends to the log until that is durable. */
  readonly appendTime = this.#add('sync_processor_queue_and_flush_time_ms', new Distribution());
  readonly batchSize = this.#add('sync_processor_batch_size', new Distribution('basic'));
  /** Grows while a write is overdue. ZooKeeper has no name for it. */
  readonly overdueWriteTime = this.#add('overdue_write_ms', new MetricCounter());
  readonly snapshotTime = this.#add('snapshottime', new Distribution('basic'));
  readonly startTime = this.#add('dbinittime', new Distribution('basic'));
  readonly startSnapshotTime = this.#add('startup_snap_load_time', new Distribution('basic'));
  readonly startLogTime = this.#add('startup_txns_load_time', new Distribution('basic'));
  readonly startTxns = this.#add('startup_txns_loaded', new Distribution('basic'));

  // ---- clients ----
  readonly readLatency = this.#add('readlatency', new Distribution());
  readonly updateLatency = this.#add('updatelatency', new Distribution());
  readonly revalidatedConnections = this.#add('connection_revalidate_count', new MetricCounter());
  readonly silentConnections = this.#add('sessionless_connections_expired', new MetricCounter());
  /** Watches that one event has fired. */
  readonly createdWatches = this.#add('node_created_watch_count', new Distribution('basic'));
  readonly deletedWatches = this.#add('node_deleted_watch_count', new Distribution('basic'));
  readonly changedWatches = this.#add('node_changed_watch_count', new Distribution('basic'));
  readonly childrenWatches = this.#add('node_children_watch_count', new Distribution('basic'));
  /** Path and data, bytes, by the top-level znode. */
  readonly #reads = new Namespaces(this.#add('read_per_namespace', new Keyed('basic')));
  readonly #writes = new Namespaces(this.#add('write_per_namespace', new Keyed('basic')));

  // ---- the process ----
  /** How long the event loop was blocked. */
  readonly pauses = this.#add('jvm_pause_time_ms', new Distribution());

  #add<T extends Instrument>(name: string, instrument: T): T {
    this.#all.set(name, instrument);
    return instrument;
  }

  /** A client has read a znode. */
  read(path: string, bytes: number): void {
    if (path.length > 1) this.#reads.of(path)?.add(bytes);
  }

  /** A znode was written. */
  written(path: string, bytes: number): void {
    if (path.length > 1) this.#writes.of(path)?.add(bytes);
  }

  /** All families, which must be read immediately. `now`: monotonic ms. */
  *families(now: number): Generator<Family> {
    if (now - this.#rotatedAt >= QUANTILE_PERIOD) this.#rotate(now);
    for (const [name, instrument] of this.#all) yield familyOf(name, instrument);
    for (const name of UNUSED_COUNTERS) yield counter(name, 0);
    for (const name of UNUSED_SUMMARIES) yield summary(name, NO_VALUES);
    for (const name of UNUSED_DISTRIBUTIONS) yield summary(name, NO_RECENT_VALUES);
  }

  #rotate(now: number): void {
    this.#rotatedAt = now;
    for (const instrument of this.#all.values()) if (!(instrument instanceof MetricCounter)) instrument.rotate();
  }

  reset(): void {
    for (const instrument of this.#all.values()) instrument.reset();
    this.slowFsyncs.reset();
  }
}

const NO_VALUES = new Distribution('basic');
const NO_RECENT_VALUES = new Distribution();

function familyOf(name: string, instrument: Instrument): Family {
  if (instrument instanceof MetricCounter) return counter(name, instrument.value);
  if (instrument instanceof Distribution) return summary(name, instrument);
  return { name, kind: 'summary', values: [...instrument.byKey].map(([key, value]) => [{ key }, value]) };
}

/**
 * Finds the summary for a path's top-level znode. Consecutive requests mostly share it, and comparing the prefix takes
 * a fraction of the time of extracting the name and looking it up.
 */
class Namespaces {
  readonly #all: Keyed;
  /** The prefix of paths below the last top-level znode. */
  #prefix = '/';
  /**
   * The first string after those paths: `0` follows `/`. Two comparisons are several times faster than `startsWith`.
   */
  #limit = '0';
  #last: Distribution | undefined;

  constructor(all: Keyed) {
    this.#all = all;
  }

  /** Undefined if there are too many. */
  of(path: string): Distribution | undefined {
    if (this.#last !== undefined && path >= this.#prefix && path < this.#limit) return this.#last;
    const namespace = namespaceOf(path);
    const found = this.#all.of(namespace);
    if (found === this.#last) return found;
    // A concatenation would be a tree of strings, which is slow to compare.
    this.#prefix = ['', namespace, ''].join('/');
    this.#limit = ['/', namespace, '0'].join('');
    this.#last = found;
    return found;
  }
}

/** The top-level znode of a path: `app` for `/app/config`. */
export function namespaceOf(path: string): string {
  const end = path.indexOf('/', 1);
  return end === -1 ? path.slice(1) : path.slice(1, end);
}
