import type Long from 'long';
import { DataError } from '../../base/model/errors.ts';
import type { SnapshotSource } from '../../base/model/records.ts';
import { compareZxid, formatZxid, minZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { ownMessageOf } from '../../base/util/exceptions.ts';
import { isMisread, NOT_UTF8 } from '../../base/util/text-file.ts';
import type { FileSystem, LockNotes } from '../../seams/file-system.ts';
import type { NewGunzip } from '../../seams/gunzip.ts';
import type { DiskUsage, Recovered, RecoverySink, StorageOptions } from '../../seams/storage.ts';
import type { LogEntry } from '../../zab/entry.ts';
import { bytesOf, unlessCorrupt } from './checksums.ts';
import { DescriptorWait } from './descriptor-wait.ts';
import { Disk, DiskError } from './disk.ts';
import { fitsMark, markOfConfig, readConfig, readIdentity, writeIdentity } from './ensemble-files.ts';
import { checkEpoch, type EpochName, type Epochs, readEpochs, writeEpoch } from './epochs.ts';
import {
  bytesIn,
  CONFIG_FILE,
  INSTANCE_FILE,
  LOCK_FILE,
  PROPOSED_ID_FILE,
  readServerId,
  removeLeftovers,
  type StoreDirs,
  snapshotPath,
  temporaryPath,
} from './layout.ts';
import { Bookmarks, readRange } from './log-range.ts';
import { type LogOptions, LogWriter } from './log-writer.ts';
import type { Store, WantedRange } from './openable-storage.ts';
import { type ConfiguredDirs, claimLog, openDirs, placeFiles, storeDirsOf } from './placement.ts';
import { beginQuarantine, endQuarantine, evictReplaced, pendingQuarantines, quarantineDirOf } from './quarantine.ts';
import { planTruncation, readHistory, repairHistory, truncateHistory } from './recovery.ts';
import { findWhenEmpty, initializePath, reset, waitPath } from './reset.ts';
import { discard, install, writeSnapshot } from './snapshots.ts';
import { SpaceKeeper } from './space-keeper.ts';
import { run, type Steps } from './steps.ts';
import { StorageQueue } from './storage-queue.ts';
import { refuseUnfinishedRestore } from './unfinished-restore.ts';
import { type ConfigMark, checkEpochs, endingAt } from './watermark.ts';
import { WatermarkWriter } from './watermark-writer.ts';

/*
 * An open data directory, from `open` until `close` or the first failed write. It holds the directory's locks, and
 * orders the changes to the log, the snapshots, the epoch files and the configuration
 * (docs/internals/protocol/files.md). Its operations are generators of `Steps` (steps.ts), which the `StorageQueue`
 * runs in order with the appends of the `LogWriter`.
 *
 * The *watermark* is a file that records how far the log and the epochs have reached, so that a recovery can tell lost
 * files from files that never existed. A *quarantine* sets a corrupt or diverged history aside, and leaves the store
 * empty.
 *
 * A crash between any two steps must leave a directory that the next start can recover. In particular, the watermark
 * never claims more than the other files hold: it is raised after a write (`raise`), and durably lowered before a
 * removal (`store`). If `truncate` cut the log first and the power then failed, the next start would find a log that
 * ends before its watermark, and would reject an intact directory as corrupt.
 */

export interface FileStoreSettings extends LogOptions {
  readonly dataDir: string;
  readonly dataLogDir: string;
  readonly fsync: boolean;
  readonly fs: FileSystem;
  readonly gunzip: NewGunzip | undefined;
}

export class DataDirectory implements Store {
  readonly #settings: FileStoreSettings;
  readonly #options: StorageOptions;
  readonly #disk: Disk;
  /** Does not wait for a file descriptor: for reads whose result is optional. */
  readonly #failFastDisk: Disk;
  #configuredDirs: ConfiguredDirs;
  #dirs: StoreDirs;
  readonly #log: LogWriter;
  readonly #watermark: WatermarkWriter;
  readonly #bookmarks = new Bookmarks();
  readonly calls: StorageQueue;
  readonly space: SpaceKeeper;
  #unlocks: Steps<void>[] = [];
  /** Aborts the wait for a lock. */
  #abortLock: () => void = () => {};
  #epochs: Epochs = { acceptedEpoch: 0, currentEpoch: 0 };
  /** The configuration that the watermark is known to hold durably. */
  #syncedConfig: ConfigMark | undefined;
  #whenEmpty: Recovered['whenEmpty'];
  /** A write has failed: the files are left as they are, for the next start to recover. */
  #broken = false;

  constructor(settings: FileStoreSettings, options: StorageOptions) {
    this.#settings = settings;
    this.#options = options;
    this.#disk = new Disk(
      settings.fs,
      settings.fsync,
      settings.gunzip,
      new DescriptorWait(options, () => this.calls.ended !== null),
    );
    this.#failFastDisk = new Disk(settings.fs, settings.fsync, settings.gunzip);
    this.#configuredDirs = settings;
    this.#dirs = storeDirsOf(settings);
    this.#watermark = new WatermarkWriter(this.#disk, options.clock, (error) => this.#fatal(error));
    this.#log = new LogWriter(this.#disk, () => this.#dirs, options.clock, settings, {
      progress: () => {
        this.#bookmarks.logged(this.#log);
        this.space.logged();
        this.calls.pump();
      },
      reached: (ends) => this.#watermark.reached(ends),
      // Chain the watermark to the log's write only within one directory. A log on a device of its own must not wait
      // for the watermark's device.
      writeAndReach: (file, batch, ends, done) =>
        this.#dirs.logs === this.#dirs.snapshots && this.#watermark.writeAfter(file, batch, ends, done),
      failed: (error) => this.#fatal(error),
      flushed: options.flushed,
    });
    this.calls = new StorageQueue(options.clock, this.#log, (error) => this.#isFatal(error));
    const parts = { disk: this.#disk, failFastDisk: this.#failFastDisk, log: this.#log, calls: this.calls };
    const committed = (): Long => this.#watermark.marks.committed;
    this.space = new SpaceKeeper({ ...parts, dirs: () => this.#dirs, committed }, options);
    this.calls.isSpaceLow = () => this.space.isLow;
  }

  close(reason: Error, done: () => void): void {
    this.calls.end(reason);
    this.space.stop();
    this.#abortLock();
    this.calls.whenIdle(() => run(this.#options.clock, this.#release(), () => done()));
  }

  /**
   * A failed write, sync or rename is fatal for the store: the content of the disk is then unknown, and a retry could
   * report success for lost data.
   */
  #isFatal(error: Error): boolean {
    if (!(error instanceof DiskError)) return false;
    this.#broken = true;
    this.#watermark.fail(error);
    const { dataDir } = this.#settings;
    this.#options.logger('error', 'a data directory operation failed: no further writes until a restart', {
      dataDir,
      error: error.message,
    });
    return true;
  }

  #fatal(error: Error): void {
    if (this.calls.ended === null && this.#isFatal(error)) this.calls.end(error);
  }

  readonly #lockNotes: LockNotes = {
    waiting: (reason, abort) => {
      if (this.calls.ended !== null) return abort();
      this.#abortLock = abort;
      this.#options.logger('warn', reason);
    },
    lost: (error) => this.#fatal(new DiskError('lock', this.#settings.dataDir, error)),
  };

  #warn(message: string, error: unknown): void {
    this.#options.logger('warn', message, {
      dataDir: this.#settings.dataDir,
      error: ownMessageOf(error),
    });
  }

  *open(): Steps<string | undefined> {
    const disk = this.#disk;
    try {
      const configuredDirs = yield* openDirs(disk, this.#settings, (directory) => this.#lock(directory));
      const { dataDir, dataLogDir } = configuredDirs;
      this.#configuredDirs = configuredDirs;
      this.#dirs = storeDirsOf(configuredDirs);
      const { snapshots, logs } = this.#dirs;
      for (const directory of new Set([snapshots, logs])) yield* refuseUnfinishedRestore(disk, directory);
      for (const directory of new Set([dataDir, dataLogDir])) yield* disk.syncDir(directory);
      for (const directory of new Set([snapshots, logs])) yield* removeLeftovers(disk, directory);
      for (const directory of new Set([dataDir, dataLogDir])) yield* this.#checkId(directory);
      const { logger } = this.#options;
      yield* placeFiles(disk, configuredDirs, this.#newLogId(), logger);
      if ((yield* this.#watermark.load(snapshots)) === 'unreadable') {
        logger('warn', 'the watermark is unreadable: this start cannot detect missing files', { dataDir });
      }
      yield* this.#finishQuarantines();
      // A corrupt configuration is reported by the recovery, so that the store is open for a quarantine.
      return (yield* unlessCorrupt(readConfig(disk, dataDir, this.#watermark.marks))) ?? undefined;
    } catch (error) {
      yield* this.#release();
      throw error;
    }
  }

  #newLogId(): string {
    return `${this.#options.serverId}-${this.#options.clock.wall()}`;
  }

  *#finishQuarantines(): Steps<void> {
    for (const quarantine of yield* pendingQuarantines(this.#disk, this.#dirs)) {
      // An installation is complete by now. Its marker remains if an earlier release completed it.
      if (quarantine.reason === 'replaced') yield* endQuarantine(this.#disk, this.#dirs, quarantine);
      else {
        yield* reset(this.#disk, this.#dirs, this.#watermark, quarantine);
        this.#options.logger('warn', 'completed an interrupted quarantine', {
          place: quarantineDirOf(this.#dirs.snapshots, quarantine),
        });
      }
    }
  }

  *#lock(directory: string): Steps<void> {
    this.#unlocks.push(yield* this.#disk.lock(`${directory}/${LOCK_FILE}`, this.#lockNotes));
  }

  /** Rejects a directory that was the `dataDir` of another server. */
  *#checkId(directory: string): Steps<void> {
    const own = this.#options.serverId;
    const stored = yield* this.#disk.readText(`${directory}/myid`);
    if (stored !== undefined && readServerId(stored) !== own) {
      if (stored.trim() === '') throw new Error(`${directory}/myid is empty: it must contain the id of this server`);
      const proposed = yield* this.#disk.readText(`${directory}/${PROPOSED_ID_FILE}`);
      if (readServerId(proposed ?? '') !== own) {
        if (isMisread(stored)) throw new Error(`${directory}/myid ${NOT_UTF8}`);
        const isInstance = (yield* this.#disk.size(`${directory}/${INSTANCE_FILE}`)) >= 0;
        const hint = isInstance ? '. It is an instance of a fleet, which needs the option discover' : '';
        throw new DataError(
          'FOREIGN',
          `${directory}/myid: the directory belongs to server ${stored.trim()}, not to ${own}${hint}`,
        );
      }
    }
    if (stored === undefined && directory === this.#settings.dataDir) {
      yield* this.#disk.replace(directory, 'myid', bytesOf(String(own)));
    }
  }

  *#release(): Steps<void> {
    try {
      yield* this.#log.closeFile(!this.#broken);
    } catch (error) {
      this.#warn('closing the log file failed', error);
    }
    try {
      yield* this.#watermark.close();
    } catch (error) {
      this.#warn('closing the watermark failed', error);
    }
    for (const unlock of this.#unlocks.splice(0)) {
      try {
        yield* unlock;
      } catch (error) {
        this.#warn('releasing the lock of the data directory failed', error);
      }
    }
  }

  /** Precedes everything that can change or remove records of the log. */
  *#leaveLog(): Steps<void> {
    this.#bookmarks.clear();
    yield* this.#log.closeFile(true);
  }

  *recover(sink: RecoverySink): Steps<Recovered> {
    yield* this.#leaveLog();
    const [disk, dirs, { marks }, { logger }] = [this.#disk, this.#dirs, this.#watermark, this.#options];
    yield* claimLog(disk, this.#configuredDirs, this.#newLogId());
    const identity = yield* readIdentity(disk, dirs.snapshots, marks);
    const config = yield* readConfig(disk, this.#settings.dataDir, marks);
    const { found, base = ZXID_NONE, basePath, fresh } = yield* readHistory(disk, dirs, marks, sink, logger);
    const snapshotTime = basePath === undefined ? undefined : yield* disk.mtime(basePath);
    const { epochs, stored, outdated } = yield* readEpochs(disk, dirs.snapshots, found.last);
    checkEpochs(dirs.snapshots, marks, epochs);

    yield* repairHistory(disk, dirs, found, logger);
    yield* this.space.makeRoom();
    yield* this.space.watch();
    // Once the epoch files have checksums, a stale watermark would be trusted again, so it is replaced first.
    if (outdated.length > 0) yield* this.#watermark.store({});
    for (const name of outdated) yield* writeEpoch(disk, dirs.snapshots, name, epochs[name]);
    if (!fresh || stored.acceptedEpoch > 0) {
      const ends = found.ends.reduce<readonly Long[]>(endingAt, marks.ends);
      this.#watermark.raise({
        ...stored,
        ends,
        hasIdentity: identity !== undefined,
        config: config === undefined ? undefined : markOfConfig(config),
      });
    }
    this.#whenEmpty = yield* findWhenEmpty(disk, dirs, !found.last.isZero(), stored.currentEpoch > 0);
    this.#epochs = epochs;
    this.#log.reset(found.last, fresh, found.bytes);
    // A committed marker before the snapshot might belong to a history that the snapshot has replaced.
    const committed = marks.committed.isZero() || compareZxid(marks.committed, base) < 0 ? undefined : marks.committed;
    return {
      lastZxid: found.last,
      snapshotZxid: base,
      snapshotTime,
      logFiles: found.files,
      ...epochs,
      identity,
      committed,
      whenEmpty: this.#whenEmpty,
    };
  }

  *quarantine(reason: 'corrupt' | 'diverged'): Steps<string> {
    yield* this.#leaveLog();
    // Remove the `initialize` file, which the operator did not create with this data loss in mind.
    yield* this.#disk.remove(initializePath(this.#dirs));
    const quarantine = yield* beginQuarantine(this.#disk, this.#dirs, reason);
    yield* reset(this.#disk, this.#dirs, this.#watermark, quarantine);
    this.#epochs = { acceptedEpoch: this.#watermark.marks.acceptedEpoch, currentEpoch: 0 };
    this.#whenEmpty = 'wait';
    this.#log.reset(ZXID_NONE, true, 0);
    return quarantineDirOf(this.#dirs.snapshots, quarantine);
  }

  *truncate(zxid: Long): Steps<void> {
    yield* this.#leaveLog();
    const plan = yield* planTruncation(this.#disk, this.#dirs, zxid);
    if (compareZxid(zxid, this.#log.durable) < 0) {
      this.#options.logger('info', 'truncating the log', {
        lastKept: formatZxid(zxid),
        lastDropped: formatZxid(this.#log.durable),
      });
      const { ends, committed } = this.#watermark.marks;
      yield* this.#watermark.store({ ends: endingAt(ends, zxid), committed: minZxid(committed, zxid) });
    }
    yield* truncateHistory(this.#disk, this.#dirs, plan);
    this.#log.reset(zxid, plan.fresh, this.#log.bytesSinceSnapshot);
  }

  *setEpoch(name: EpochName, epoch: number): Steps<void> {
    checkEpoch(this.#epochs, name, epoch);
    yield* writeEpoch(this.#disk, this.#dirs.snapshots, name, epoch);
    this.#epochs = { ...this.#epochs, [name]: epoch };
    this.#watermark.raise({ [name]: epoch });
    if (name === 'currentEpoch' && this.#whenEmpty !== undefined) {
      for (const pathOf of [initializePath, waitPath]) yield* this.#disk.remove(pathOf(this.#dirs));
      this.#whenEmpty = undefined;
    }
  }

  *keepConfig(text: string): Steps<void> {
    // Whichever watermark a crash leaves, the new file must not look corrupt when compared with it.
    const former = this.#watermark.marks.config;
    if (former !== this.#syncedConfig || !fitsMark(text, former)) yield* this.#watermark.store({ config: undefined });
    yield* this.#disk.replace(this.#settings.dataDir, CONFIG_FILE, bytesOf(text));
    const config = markOfConfig(text);
    this.#watermark.raise({ config });
    // Synced in the background, because writes wait for a reconfiguration.
    this.calls.job({
      name: 'watermark',
      steps: () => this.#watermark.store({}),
      done: (error) => {
        if (error === null) this.#syncedConfig = config;
        else this.#fatal(error.cause instanceof DiskError ? error.cause : error);
      },
    });
  }

  *keepIdentity(text: string): Steps<void> {
    yield* writeIdentity(this.#disk, this.#dirs.snapshots, text);
    this.#watermark.raise({ hasIdentity: true });
  }

  markCommitted(zxid: Long): void {
    const committed = minZxid(zxid, this.#log.durable);
    if (this.calls.ended === null && compareZxid(committed, this.#watermark.marks.committed) > 0)
      this.#watermark.raise({ committed });
  }

  *installSnapshot(source: SnapshotSource): Steps<void> {
    yield* this.#leaveLog();
    yield* this.space.makeRoom();
    yield* this.#install(yield* this.#write(source), source);
  }

  *#install(temporary: string, source: SnapshotSource): Steps<void> {
    // Watermarks up to the snapshot's zxid are valid for both the old history and the new one.
    const { ends } = this.#watermark.marks;
    const kept = ends.filter((end) => compareZxid(end, source.zxid) <= 0);
    if (kept.length < ends.length) yield* this.#watermark.store({ ends: kept, committed: ZXID_NONE });
    yield* install(this.#disk, this.#dirs, temporary, source.zxid, this.#options.logger);
    this.#watermark.raise({ ends: endingAt([], source.zxid) });
    if (this.#whenEmpty !== undefined) yield* this.#disk.remove(waitPath(this.#dirs));
    this.#log.reset(source.zxid, false, 0);
  }

  /**
   * A failure up to and including the rename is not fatal, because the log has all the data, and a purge syncs the
   * directory before it relies on a snapshot. A failed sync of the directory is, because the next one proves nothing.
   */
  *saveSnapshot(source: SnapshotSource, logged: Steps<void>): Steps<void> {
    const temporary = yield* this.#write(source);
    let isInstalled = false;
    try {
      if (yield* this.space.lacksRoomForBacklog(source.zxid))
        isInstalled = yield* this.space.alone(this.#skipBacklog(temporary, source));
      yield* logged;
      if (!isInstalled) yield* this.space.alone(this.#publish(temporary, source));
    } catch (error) {
      if (this.calls.ended === null) yield* discard(this.#disk, temporary);
      throw error;
    }
  }

  /**
   * A server applies what a quorum has logged, so its own log can lag by more than its volume holds. The snapshot has
   * the effects of those entries, and is installed in their place. Returns false if the log has taken them by now.
   */
  *#skipBacklog(temporary: string, source: SnapshotSource): Steps<boolean> {
    if (this.calls.backlogUpTo(source.zxid) === 0) return false;
    yield* this.calls.replaceBacklog(source.zxid, () => this.#restartAt(temporary, source));
    return true;
  }

  *#restartAt(temporary: string, source: SnapshotSource): Steps<void> {
    yield* this.#leaveLog();
    yield* this.#install(temporary, source);
    // Unlike a leader's snapshot, this one continues the history that it replaces.
    yield* evictReplaced(this.#disk, this.#dirs);
  }

  *#publish(temporary: string, source: SnapshotSource): Steps<void> {
    yield* this.#disk.rename(temporary, snapshotPath(this.#dirs, source.zxid));
    try {
      yield* this.#disk.syncDir(this.#dirs.snapshots);
    } catch (error) {
      if (error instanceof DiskError) this.#fatal(error);
      throw error;
    }
  }

  /**
   * Writes a snapshot to a temporary file and returns its path. Removes the file after a failure. If the store has
   * ended, the next start removes it.
   */
  *#write(source: SnapshotSource): Steps<string> {
    const path = temporaryPath(this.#dirs, source.zxid);
    try {
      const { space } = this;
      const makeRoom = space.isEnabled ? () => space.makeRoom(true) : undefined;
      yield* writeSnapshot(this.#disk, path, source, makeRoom);
    } catch (error) {
      if (this.calls.ended === null) yield* discard(this.#disk, path);
      throw error;
    }
    return path;
  }

  *readLog(range: WantedRange, sink: (entry: LogEntry) => boolean): Steps<void> {
    const { path, position, durable } = this.#log;
    const part = { path, position, ends: this.#watermark.marks.ends };
    const wanted = { ...range, upTo: minZxid(range.upTo, durable) };
    yield* readRange(this.#failFastDisk, this.#dirs, part, this.#bookmarks, wanted, sink);
  }

  purge(keep: number): Steps<void> {
    return this.space.purge(keep);
  }

  *usage(): Steps<DiskUsage> {
    const { snapshots, logs } = this.#dirs;
    const dataBytes = yield* bytesIn(this.#failFastDisk, snapshots);
    const logBytes = logs === snapshots ? dataBytes : yield* bytesIn(this.#failFastDisk, logs);
    return { dataDir: snapshots, dataBytes, logDir: logs, logBytes };
  }
}
