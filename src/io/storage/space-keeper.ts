import type Long from 'long';
import { compareZxid } from '../../base/model/zxid.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import type { StorageOptions } from '../../seams/storage.ts';
import { Timer } from '../async/timer.ts';
import type { Disk } from './disk.ts';
import { listSnapshots, type SnapshotFile, type StoreDirs } from './layout.ts';
import type { LogWriter } from './log-writer.ts';
import { evictReplaced } from './quarantine.ts';
import { purgeHistory } from './recovery.ts';
import { Cancelled, type Steps, step } from './steps.ts';
import type { StorageQueue } from './storage-queue.ts';
import { VolumeGauge } from './volume-gauge.ts';

/** What should stay free besides the next snapshot: this share of the volume, up to this many bytes. */
const RESERVE_SHARE = 1 / 4;
const MAX_RESERVE = 256 << 20;
/** The log between two snapshots gets these shares of the volume and of its free space, and at least this many bytes. */
const LOG_SHARE = 1 / 16;
const LOG_SHARE_OF_FREE = 1 / 4;
const MIN_LOG = 64 << 10;
/** A growing log causes a check after this many ms, or when it has taken this share of the free space. */
const CHECK_PERIOD = 1000;
const CHECK_SHARE = 1 / 16;
/** A volume that does not change is measured this often, in ms. Each measurement wakes an idle process five times. */
const STEADY_PERIOD = 3000;
/** The shares of the room (volume-gauge.ts) for the tree, and for one file or batch of the log. */
const TREE_SHARE = 1 / 5;
const PIECE_SHARE = 1 / 32;
/** With fewer free bytes than this, the log takes none in advance. */
const LAST_BYTES = 1 << 20;

/** The parts of a data directory that its {@link SpaceKeeper} uses. */
interface SpaceHost {
  readonly disk: Disk;
  /** Does not wait for a file descriptor. */
  readonly failFastDisk: Disk;
  readonly log: LogWriter;
  readonly calls: StorageQueue;
  dirs(): StoreDirs;
  /** The last durable zxid that is known to be committed. */
  committed(): Long;
}

/**
 * Deletes old files, and fits a data directory to its volume (docs/internals/resources.md#disk-use). It deletes only
 * what the newest intact snapshot and the log after it make redundant.
 */
export class SpaceKeeper {
  /** See Storage.maxSnapSizeLimitInKb. */
  logLimitInKb: number | undefined;
  /** See Storage.maxTreeBytes. */
  maxTreeBytes: number | undefined;
  /** Whether the keeper can measure the volume, and may delete files early. */
  readonly isEnabled: boolean;
  readonly #host: SpaceHost;
  readonly #options: StorageOptions;
  readonly #gauge: VolumeGauge;
  readonly #timer: Timer;
  readonly #warnings = new LogThrottle();
  /** The last measurement. `logged` is what the log had written by then, and `low` where it must wait, in bytes. */
  #last = { at: 0, free: Number.POSITIVE_INFINITY, logged: 0, low: 0 };
  #isChecking = false;
  /** The snapshot up to which everything has been given up. */
  #shedUpTo: string | undefined;
  /** The operations that wait for {@link alone}; null while no operation runs in it. */
  #waiting: (() => void)[] | null = null;

  constructor(host: SpaceHost, options: StorageOptions) {
    this.#host = host;
    this.#options = options;
    this.#gauge = new VolumeGauge(host.failFastDisk, host.log);
    this.#timer = new Timer(options.clock);
    this.isEnabled = options.mayPurge === true && host.disk.knowsSpace;
  }

  get #growth(): number {
    return this.#host.log.bytesAccepted - this.#last.logged;
  }

  /** Whether appends must wait, because they would fill the volume before a snapshot or a purge has made room. */
  get isLow(): boolean {
    return this.#last.free - this.#growth < this.#last.low;
  }

  /** See Storage.freeBytes. */
  get freeBytes(): number | undefined {
    const { free } = this.#last;
    return Number.isFinite(free) ? Math.max(0, free - this.#growth) : undefined;
  }

  /** Measures the room now, and then regularly until {@link stop}: a volume can change while nothing is written. */
  *watch(): Steps<void> {
    if (!this.isEnabled) return;
    try {
      yield* this.#gauge.measure(this.#host.dirs());
    } catch (error) {
      if (error instanceof Cancelled) throw error;
      // The last value stays. A disk that is broken shows in the next write.
    }
    this.#watchLater();
    const { room } = this.#gauge;
    if (room === undefined) return;
    this.maxTreeBytes = Math.floor(room * TREE_SHARE);
    this.#host.log.pieceBytes = Math.max(MIN_LOG, room * PIECE_SHARE);
  }

  #watchLater(): void {
    const { calls } = this.#host;
    if (calls.ended !== null) return;
    const done = (error: Error | null): void => void (error !== null && this.#watchLater());
    const period = this.#gauge.isSteady ? STEADY_PERIOD : CHECK_PERIOD;
    this.#timer.set(period, () => calls.job({ name: 'watch', steps: () => this.watch(), done }));
  }

  stop(): void {
    this.#timer.clear();
  }

  /** Whether the entries up to `zxid` that still wait for the log would take more than half of the free space. */
  *lacksRoomForBacklog(zxid: Long): Steps<boolean> {
    const { calls } = this.#host;
    if (!this.isEnabled || calls.backlogUpTo(zxid) === 0) return false;
    yield* this.makeRoom();
    return 2 * calls.backlogUpTo(zxid) > (this.freeBytes ?? Number.POSITIVE_INFINITY);
  }

  /** Must be called after each batch of the log. */
  logged(): void {
    if (!this.isEnabled || this.#isChecking) return;
    const { at, free } = this.#last;
    if (this.#growth < free * CHECK_SHARE && this.#options.clock.now() < at + CHECK_PERIOD) return;
    this.#isChecking = true;
    const done = (): void => {
      this.#isChecking = false;
    };
    this.#host.calls.job({ name: 'makeRoom', frees: true, steps: () => this.makeRoom(), done });
  }

  /** Runs steps that add or delete a snapshot, one at a time: a purge relies on the snapshots that it sees. */
  *alone<T>(steps: Steps<T>): Steps<T> {
    while (this.#waiting !== null) yield* this.#turn(this.#waiting);
    const waiting: (() => void)[] = [];
    this.#waiting = waiting;
    try {
      return yield* steps;
    } finally {
      this.#waiting = null;
      for (const resume of waiting) this.#options.clock.defer(resume);
    }
  }

  #turn(waiting: (() => void)[]): Steps<void> {
    return step((done) => void waiting.push(() => done(null)));
  }

  *purge(keep: number): Steps<void> {
    yield* this.alone(this.#purge(keep));
    yield* this.makeRoom();
  }

  /** A replaced history is older than every snapshot, so it goes once there are enough of those. */
  *#purge(keep: number): Steps<void> {
    const { disk, log } = this.#host;
    const dirs = this.#host.dirs();
    if ((yield* purgeHistory(disk, dirs, keep, () => log.path)) === keep) yield* evictReplaced(disk, dirs);
  }

  /**
   * Gives up what is dispensable if space is short, or if a write has shown that the volume `isFull`. The history must
   * have been recovered. A failure is only logged.
   */
  *makeRoom(isFull = false): Steps<void> {
    if (!this.isEnabled) return;
    try {
      yield* this.alone(this.#shed(isFull));
    } catch (error) {
      if (error instanceof Cancelled) throw error;
      this.#warn('failed', `making room on the disk failed: ${(error as Error).message}`);
    }
  }

  *#shed(isFull: boolean): Steps<void> {
    const { disk, log } = this.#host;
    const dirs = this.#host.dirs();
    const snapshots = yield* listSnapshots(disk, dirs.snapshots);
    const [newest, oldest] = [snapshots.at(0), snapshots.at(-1)];
    if (!(yield* this.#isShort(newest)) && !isFull) return;
    const free = `${(this.#last.free / 2 ** 20).toFixed(1)} MiB`;
    this.#warn('short', `disk space is short, with ${free} free: old snapshots and logs are deleted early`);
    if (newest === undefined || oldest === undefined) return;
    // Until its successor is committed, a replaced history might have the only copy of an acknowledged write.
    const committed = this.#host.committed();
    if (!committed.isZero() && compareZxid(committed, oldest.zxid) >= 0) yield* evictReplaced(disk, dirs);
    if (this.#shedUpTo === newest.path || !((yield* this.#isShort(newest)) || isFull)) return;
    yield* purgeHistory(disk, dirs, 1, () => log.path);
    this.#shedUpTo = newest.path;
    yield* this.#isShort(newest);
  }

  /** Measures the fuller of the two volumes. The next snapshot is at most as large as the last one and its log. */
  *#isShort(newest: SnapshotFile | undefined): Steps<boolean> {
    const { disk, log } = this.#host;
    const { snapshots, logs } = this.#host.dirs();
    const taken = { at: this.#options.clock.now(), logged: log.bytesWritten };
    this.#last = { ...this.#last, at: taken.at };
    const own = yield* disk.space(snapshots);
    const other = logs === snapshots ? own : yield* disk.space(logs);
    if (own === undefined || other === undefined) return false;
    const { free, total } = own.free < other.free ? own : other;
    const snapshotBytes = newest === undefined ? 0 : Math.max(0, yield* disk.size(newest.path));
    const reserve = Math.min(total * RESERVE_SHARE, MAX_RESERVE);
    this.#last = { ...taken, free, low: reserve + snapshotBytes };
    log.mayPad = free >= LAST_BYTES;
    const logLimit = Math.max(MIN_LOG, Math.min(other.total * LOG_SHARE, free * LOG_SHARE_OF_FREE));
    this.logLimitInKb = Math.floor(logLimit / 1024);
    return free < this.#last.low + log.bytesSinceSnapshot;
  }

  #warn(kind: string, text: string): void {
    const { clock, logger } = this.#options;
    if (this.#warnings.admits(kind, clock.now())) logger('warn', text, { directory: this.#host.dirs().snapshots });
  }
}
