import type { ServerMetrics } from '../../base/metrics/server-metrics.ts';
import { Op } from '../../base/model/codes.ts';
import type { CheckTxn, CloseSessionTxn, CreateSessionTxn, ErrorTxn, Txn, TxnBody } from '../../base/model/records.ts';
import { payloadTime } from '../../io/wire/txnlog.ts';
import type { LogEntry } from '../../zab/entry.ts';
import type { Peer } from '../../zab/peer.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import { SLOW_WRITE_CAUSES } from './disk-monitor.ts';

/** Measures a replica's roles, and its part in each transaction. */
export class ReplicaMetrics {
  readonly #options: ResolvedOptions;
  readonly #metrics: ServerMetrics;
  #kind: Peer['kind'] = 'stopped';
  #serving = false;
  /** When the election, the role and the unavailability started, monotonic ms. */
  #electionAt = 0;
  #roleAt = 0;
  #idleAt: number;
  /** The wall clock at the start of the current batch, in ms. */
  #wall = 0;
  /** When the leader created the last transactions, by its wall clock in ms, and how many there are. */
  #createdAt = 0;
  #createdCount = 0;

  constructor(options: ResolvedOptions) {
    this.#options = options;
    this.#metrics = options.metrics;
    this.#idleAt = options.clock.now();
  }

  /** The server starts reading its data. */
  start(): StartupTimes {
    return new StartupTimes(this.#options);
  }

  /** The log was written durably. */
  flushed(ms: number): void {
    const { id, logger, fsyncWarningThreshold } = this.#options;
    this.#metrics.fsyncTime.add(ms);
    this.#metrics.flushTime.add(ms);
    if (ms < fsyncWarningThreshold) return;
    this.#metrics.slowFsyncs.add();
    // ZooKeeper's wording, for operators who search for it.
    const took = `fsync-ing the write ahead log took ${Math.round(ms)}ms`;
    logger('warn', `${took}, and every write waits for it (fsyncWarningThreshold). ${SLOW_WRITE_CAUSES}`, {
      server: id,
    });
  }

  /** Must be called after each step that may have changed the role. */
  role({ kind, serving }: Peer): void {
    if (kind === this.#kind && serving === this.#serving) return;
    const now = this.#options.clock.now();
    if (kind !== this.#kind) this.#kindChanged(kind, now);
    if (serving !== this.#serving) this.#servingChanged(serving, now);
  }

  #kindChanged(kind: Peer['kind'], now: number): void {
    const metrics = this.#metrics;
    if (kind === 'looking') {
      metrics.elections.add();
      this.#electionAt = now;
    } else if (this.#kind === 'looking') metrics.electionTime.add(now - this.#electionAt);
    this.#kind = kind;
    this.#roleAt = now;
  }

  #servingChanged(serving: boolean, now: number): void {
    const { unavailableTime, leaderUnavailableTime, followerSyncTime, observerSyncTime } = this.#metrics;
    this.#serving = serving;
    if (!serving) {
      this.#idleAt = now;
      return;
    }
    unavailableTime.add(now - this.#idleAt);
    if (this.#kind === 'leading') leaderUnavailableTime.add(now - this.#idleAt);
    else (this.#kind === 'observing' ? observerSyncTime : followerSyncTime).add(now - this.#roleAt);
  }

  /** The leader's proposals are being written to disk. */
  proposed(entries: readonly LogEntry[]): void {
    if (!this.#isLive || entries.length === 0) return;
    this.#metrics.receivedProposals.add(entries.length);
    this.#metrics.proposalLatency.add(age(entries, this.#options.clock.wall()), entries.length);
  }

  /** Records the latency of entries that have reached the disk, and so can be acknowledged. */
  acknowledged(entries: readonly LogEntry[]): void {
    if (this.#isLive && entries.length > 0)
      this.#metrics.ackCreationLatency.add(age(entries, this.#options.clock.wall()), entries.length);
  }

  /** Whether incoming transactions are new, as opposed to catch-up. */
  get #isLive(): boolean {
    return this.#serving && this.#kind !== 'leading';
  }

  /** Committed transactions are about to be applied. */
  committed(count: number): void {
    if (!this.#serving) return;
    this.#wall = this.#options.clock.wall();
    (this.#kind === 'leading' ? this.#metrics.commits : this.#metrics.receivedCommits).add(count);
  }

  /** One of them was applied. */
  applied({ header, body }: Txn): void {
    if (!this.#serving) return;
    // Many are created in the same ms. They are measured together.
    if (header.time !== this.#createdAt) {
      this.batchApplied();
      this.#createdAt = header.time;
    }
    this.#createdCount++;
    this.#written(body);
  }

  /** All of them were applied. */
  batchApplied(): void {
    const count = this.#createdCount;
    if (count === 0) return;
    this.#createdCount = 0;
    const { quorumAckLatency, commitPropagationLatency, propagationLatency } = this.#metrics;
    const latency = Math.max(0, this.#wall - this.#createdAt);
    if (this.#kind === 'leading') quorumAckLatency.add(latency, count);
    else {
      commitPropagationLatency.add(latency, count);
      propagationLatency.add(latency, count);
    }
  }

  /** Dispatches on the type alone: probing each body for its fields takes longer than all the rest. */
  #written(body: TxnBody): void {
    switch (body.type) {
      case Op.setData:
      case Op.reconfig:
      case Op.create:
      case Op.create2:
      case Op.createContainer:
      case Op.createTtl:
        return this.#metrics.written(body.path, body.path.length + (body.data === null ? 0 : body.data.length));
      case Op.delete:
      case Op.deleteContainer:
      case Op.setAcl:
        return this.#metrics.written(body.path, body.path.length);
      case Op.multi:
        for (const part of body.txns) this.#written(part);
        return;
      default:
        body satisfies CheckTxn | CreateSessionTxn | CloseSessionTxn | ErrorTxn;
    }
  }
}

/** How long ago the leader created the last entry, comparing both wall clocks, in ms. */
const age = (entries: readonly LogEntry[], wall: number): number =>
  Math.max(0, wall - payloadTime(entries[entries.length - 1].bytes));

/** Measures how long a server takes to read its data at startup. */
class StartupTimes {
  readonly #options: ResolvedOptions;
  readonly #startedAt: number;
  #loadedAt: number;
  #txns = 0;

  constructor(options: ResolvedOptions) {
    this.#options = options;
    this.#startedAt = this.#loadedAt = options.clock.now();
  }

  /** A snapshot starts, perhaps in place of a corrupt one. */
  begin(): void {
    this.#txns = 0;
  }

  entry(): void {
    if (this.#txns++ === 0) this.#loadedAt = this.#options.clock.now();
  }

  end(): void {
    const { clock, metrics } = this.#options;
    const now = clock.now();
    const loadedAt = this.#txns === 0 ? now : this.#loadedAt;
    metrics.startTime.add(now - this.#startedAt);
    metrics.startSnapshotTime.add(loadedAt - this.#startedAt);
    metrics.startLogTime.add(now - loadedAt);
    metrics.startTxns.add(this.#txns);
  }
}
