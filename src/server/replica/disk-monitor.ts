import type { SnapshotSource } from '../../base/model/records.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { writeTimeoutOf } from '../../zab/election/withdrawal.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import { ReplicationLimits } from './replication-limits.ts';

/** A write that waits for a thread cannot be told from one that waits for the disk. */
export const SLOW_WRITE_CAUSES =
  'The cause is the disk, or a full libuv thread pool, which the option thread or a larger UV_THREADPOOL_SIZE avoids';

interface PendingWrite {
  readonly what: string;
  readonly bytes: number;
  /** Monotonic ms. */
  readonly since: number;
}

/** Monitors writes that complete in the order in which they start, and reports one that is overdue. */
export class DiskMonitor {
  readonly #options: ResolvedOptions;
  readonly #limits: ReplicationLimits;
  readonly #now: () => number;
  readonly #pending = new Fifo<PendingWrite>();
  readonly #warnings = new LogThrottle();
  /** When a snapshot being written last made progress. A large one takes long, and is overdue only if it stalls. */
  #progressAt = 0;
  #hasStored = false;
  /** Bytes of transactions waiting for the disk. */
  bytes = 0;
  /** How long the overdue write had taken at the last {@link check}, ms; 0 if there was none. */
  overdue = 0;
  /** Set from when the memory account has no room for `bytes` until the disk has caught up. */
  isOverdrawn = false;

  /** `now` is a time that does not count pauses of this process. */
  constructor(options: ResolvedOptions, now: () => number) {
    this.#options = options;
    this.#limits = new ReplicationLimits(options);
    this.#now = now;
  }

  /**
   * Whether too many committed transactions are waiting: the other servers continue without this disk, and memory grows
   * as fast as they write.
   */
  get isOverrun(): boolean {
    return this.bytes > this.#options.maxLearnerBacklog + this.#limits.inFlight || this.isOverdrawn;
  }

  /** When the oldest write began that has not completed; Infinity if there is none. */
  get pendingSince(): number {
    return this.#pending.peek()?.since ?? Number.POSITIVE_INFINITY;
  }

  begin(what: string, bytes = 0): void {
    this.#pending.push({ what, bytes, since: this.#now() });
    this.bytes += bytes;
    this.isOverdrawn ||= this.#limits.isDiskOverdrawn(this.bytes);
  }

  end(): void {
    const bytes = this.#pending.shift()?.bytes ?? 0;
    this.bytes -= bytes;
    this.isOverdrawn &&= this.bytes > this.#limits.inFlight;
    if (bytes > 0) this.#hasStored = true;
  }

  /** Whether the disk has taken transactions or a part of a snapshot since the last call. */
  takeProgress(): boolean {
    const hasStored = this.#hasStored;
    this.#hasStored = false;
    return hasStored;
  }

  /** Wraps a snapshot so that reading it counts as progress, and `closed` is called at its end. */
  watching(source: SnapshotSource, closed?: () => void): SnapshotSource {
    const progress = <T>(read: T): T => {
      this.#progressAt = this.#now();
      this.#hasStored = true;
      return read;
    };
    const encode = source.encode?.bind(source);
    return {
      zxid: source.zxid,
      head: source.head,
      next: (limit) => progress(source.next(limit)),
      encode: encode && ((bytes, at, end) => progress(encode(bytes, at, end))),
      digest: () => source.digest(),
      close: () => {
        source.close();
        closed?.();
      },
    };
  }

  /** Must be called regularly. Logs an overdue write while it lasts, and its completion. */
  check(): void {
    const { logger, metrics, id: server } = this.#options;
    const now = this.#now();
    const oldest = this.#pending.peek();
    const age = oldest === undefined ? 0 : Math.round(now - Math.max(oldest.since, this.#progressAt));
    const before = this.overdue;
    this.overdue = age >= (this.isOverrun ? this.#options.tickTime / 2 : writeTimeoutOf(this.#options)) ? age : 0;
    if (oldest !== undefined && this.overdue > 0) {
      metrics.overdueWriteTime.add(Math.max(0, age - before));
      if (this.#warnings.admits('overdue', now))
        logger('warn', `the disk is stalled: ${oldest.what} has not completed after ${age} ms. ${SLOW_WRITE_CAUSES}`, {
          server,
        });
    } else if (this.#warnings.forget('overdue')) logger('info', 'the overdue write has completed', { server });
  }
}
