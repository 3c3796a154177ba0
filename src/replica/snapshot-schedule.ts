import type { SnapshotSource } from '../model/records.ts';
import type { Done, Recovered } from '../seams/storage.ts';
import { THRESHOLDS } from '../util/thresholds.ts';
import type { WrittenSnapshot } from './hooks.ts';
import type { ResolvedOptions } from './options.ts';

/** What a snapshot stores for a znode besides its path and data, bytes. */
const ZNODE_OVERHEAD = 76;

/** The tree that is to be written. */
export interface SnapshotState {
  readonly tree: { readonly nodeCount: number; readonly table: { readonly bytes: number } };
}

/**
 * Decides when this server writes a snapshot: after a random amount between half and all of `snapCount` transactions or
 * of `snapSizeLimitInKb`, so that the servers of an ensemble do not all write one at the same time
 * (docs/internals/protocol/files.md#transaction-log). Old snapshots and logs are purged after each, unless all are
 * retained.
 */
export class SnapshotSchedule {
  #since = 0;
  #due: number;
  #running = false;
  last: WrittenSnapshot | null = null;
  readonly #options: ResolvedOptions;
  readonly #open: () => SnapshotSource;
  readonly #state: SnapshotState;

  constructor(options: ResolvedOptions, open: () => SnapshotSource, state: SnapshotState) {
    this.#options = options;
    this.#open = open;
    this.#state = state;
    this.#due = this.#randomThresholds();
  }

  /** Counts transactions that were added to the log. */
  logged(count: number): void {
    this.#since += count;
  }

  /**
   * Counts the log files that startup had to read. Each start creates a new one, so a server that is killed repeatedly
   * would start more and more slowly.
   */
  recovered(logFiles: number): void {
    this.#since += Math.floor((logFiles * this.#options.snapCount) / THRESHOLDS.logFilesPerSnapshot);
  }

  /** The tree was read from the store, starting from a snapshot if `hasSnapshot`. */
  loaded({ snapshotZxid, snapshotTime }: Recovered, hasSnapshot: boolean): void {
    this.last = hasSnapshot ? { zxid: snapshotZxid, time: snapshotTime } : null;
  }

  /** Wraps the callback of a write of `source`, so that a success makes it the last snapshot. */
  recording({ zxid }: SnapshotSource, done: Done): Done {
    return (error) => {
      if (error === null) this.last = { zxid, time: this.#options.clock.wall() };
      done(error);
    };
  }

  /**
   * Starts a snapshot if one is due. A failure is logged, and the next one is tried later: the log
   * alone holds all data.
   */
  consider(): void {
    if (this.#running || (this.#since < this.#due && !this.#isLogLarge())) return;
    const { storage, clock, metrics, logger, snapRetainCount, id } = this.#options;
    const since = clock.now();
    this.#running = true;
    this.#since = 0;
    this.#due = this.#randomThresholds();
    const end = (what: string) => (error: Error | null) => {
      if (error !== null) logger('warn', `${what} failed: ${error.message}`, { server: id });
      return error === null;
    };
    const saved = end('writing a snapshot');
    const purged = end('purging old snapshots');
    const source = this.#open();
    const done: Done = (error) => {
      metrics.snapshotTime.add(clock.now() - since);
      if (!saved(error) || snapRetainCount === Number.POSITIVE_INFINITY) {
        this.#running = false;
        return;
      }
      storage.purge(snapRetainCount, (failure) => {
        this.#running = false;
        purged(failure);
      });
    };
    storage.saveSnapshot(source, this.recording(source, done));
  }

  /** The log must also outgrow the tree, so that these snapshots at most double the bytes written. */
  #isLogLarge(): boolean {
    const { storage, snapSizeLimitInKb, snapCount } = this.#options;
    const limit = 1024 * Math.min(snapSizeLimitInKb, storage.maxSnapSizeLimitInKb ?? snapSizeLimitInKb);
    const logged = storage.logBytesSinceSnapshot;
    if (limit === 0 || logged < (limit * this.#due) / snapCount) return false;
    const { nodeCount, table } = this.#state.tree;
    return logged >= table.bytes + ZNODE_OVERHEAD * nodeCount;
  }

  #randomThresholds(): number {
    const half = Math.max(1, Math.floor(this.#options.snapCount / 2));
    return half + this.#options.random.below(half);
  }
}
