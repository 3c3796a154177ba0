import type { SnapshotSource } from '../../base/model/records.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { Timer } from '../../io/async/timer.ts';
import type { Done, Recovered } from '../../seams/storage.ts';
import { footprintOf } from '../../tree/footprint.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import type { WrittenSnapshot } from './hooks.ts';

/** What a snapshot stores for a znode besides its path and data, bytes. */
const ZNODE_OVERHEAD = 76;
/** How long a stop waits for the snapshot of a tree that has shrunk, in ms. */
const STOP_PATIENCE = 2000;

/** The tree that is to be written. */
export interface SnapshotState {
  readonly tree: ZnodeTree;
  /** Replaces `tree` at the end of a synchronisation. */
  readonly incoming: ZnodeTree | null;
}

/**
 * Decides when this server writes a snapshot: after a random amount between half and all of `snapCount` transactions or
 * of `snapSizeLimitInKb`, so that the servers of an ensemble do not all write one at the same time
 * (docs/internals/protocol/files.md#transaction-log). Old snapshots and logs are purged after each, unless all are
 * retained.
 *
 * One is also due after much data was deleted, because a start replays the log through the largest tree since the last.
 */
export class SnapshotSchedule {
  #since = 0;
  #due: number;
  #running = false;
  /** The largest footprint of the tree since the last snapshot, and its footprint at the last {@link tick}. */
  #peak = 0;
  #sizeAtTick = Number.POSITIVE_INFINITY;
  /** Set while a snapshot is written that spares the next start a larger tree. */
  #isShrinking = false;
  #onIdle: (() => void) | undefined;
  /** The storage is being closed, which cancels a snapshot or a purge. That is no failure. */
  #isFinished = false;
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

  /** Counts transactions that were added to the log, and have been applied to `tree`. */
  logged(count: number, tree = this.#state.incoming ?? this.#state.tree): void {
    this.#since += count;
    this.#peak = Math.max(this.#peak, footprintOf(tree));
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
    this.#peak = footprintOf(this.#state.incoming ?? this.#state.tree);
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
    // A file system that compresses, or reserves blocks for this user, can take more than it reports.
    if (this.#fits || this.#since >= 2 * this.#options.snapCount) this.#save();
  }

  /**
   * Must be called regularly while the server serves. It waits for the end of a deletion: a series of snapshots would
   * purge the history from which the data can be recovered.
   */
  tick(): void {
    const size = footprintOf(this.#state.tree);
    const isSettled = size >= 0.99 * this.#sizeAtTick;
    this.#sizeAtTick = size;
    if (isSettled) this.saveIfShrunk();
  }

  /** Only while the server serves. */
  saveIfShrunk(): void {
    if (!this.#running && this.#hasShrunk && this.#fits) this.#save();
  }

  /** Calls `done` when no snapshot of a shrunk tree is being written, or after a short time. */
  finish(done: () => void): void {
    const timer = new Timer(this.#options.clock);
    this.#onIdle = () => {
      this.#onIdle = undefined;
      this.#isFinished = true;
      timer.clear();
      done();
    };
    if (this.#isShrinking) timer.set(STOP_PATIENCE, this.#onIdle);
    else this.#onIdle();
  }

  /** The deleted data outweighs what is left, so these snapshots at most double the bytes written. */
  get #hasShrunk(): boolean {
    const size = footprintOf(this.#state.tree);
    return this.#peak - size >= Math.max(size, THRESHOLDS.shrunkTreeBytes);
  }

  #idle(): void {
    this.#running = this.#isShrinking = false;
    this.#onIdle?.();
  }

  #save(): void {
    const { storage, clock, metrics, logger, snapRetainCount, id } = this.#options;
    const since = clock.now();
    this.#running = true;
    this.#isShrinking = this.#hasShrunk;
    this.#since = 0;
    this.#due = this.#randomThresholds();
    const end = (what: string) => (error: Error | null) => {
      if (error !== null && !this.#isFinished) logger('warn', `${what} failed: ${error.message}`, { server: id });
      return error === null;
    };
    const saved = end('writing a snapshot');
    const purged = end('purging old snapshots');
    const source = this.#open();
    const done: Done = (error) => {
      metrics.snapshotTime.add(clock.now() - since);
      if (!saved(error) || snapRetainCount === Number.POSITIVE_INFINITY) return this.#idle();
      storage.purge(snapRetainCount, (failure) => {
        purged(failure);
        this.#idle();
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
    return logged >= this.#snapshotBytes;
  }

  get #snapshotBytes(): number {
    const { nodeCount, table } = this.#state.tree;
    return table.bytes + ZNODE_OVERHEAD * nodeCount;
  }

  /** An attempt that cannot succeed would take the last bytes from the deletions that make the tree fit. */
  get #fits(): boolean {
    return this.#snapshotBytes <= (this.#options.storage.freeBytes ?? Number.POSITIVE_INFINITY);
  }

  #randomThresholds(): number {
    const half = Math.max(1, Math.floor(this.#options.snapCount / 2));
    return half + this.#options.random.below(half);
  }
}
