import type Long from 'long';
import { DataError } from '../../base/model/errors.ts';
import type { SnapshotSink } from '../../base/model/records.ts';
import { compareZxid, formatZxid, ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { isError } from '../../base/util/exceptions.ts';
import type { Logger } from '../../seams/logger.ts';
import type { RecoverySink } from '../../seams/storage.ts';
import { ZnodeTree } from '../../tree/tree.ts';
import { LogEntry } from '../../zab/entry.ts';
import { SnapshotError } from '../wire/snapshot.ts';
import { corrupt } from './checksums.ts';
import { type Disk, DiskError } from './disk.ts';
import { firstLogFor, listLogs, listSnapshots, nameOf, type SnapshotFile, type StoreDirs } from './layout.ts';
import {
  beginsHistory,
  findTruncation,
  type LogTruncation,
  makeDurable,
  type Replay,
  repair,
  replay,
  trim,
} from './log-files.ts';
import { describeFault, findFault, loadSnapshot } from './snapshots.ts';
import { Cancelled, type Steps } from './steps.ts';
import { checkEnds, type WatermarkValues } from './watermark.ts';

/*
 * Reads, repairs and shortens the *history* on disk: the newest intact snapshot, called the *base*, and the log records
 * after it. A recovery has two parts. `readHistory` loads and checks the history without changing a file, so a history
 * that it rejects is left as it was. `repairHistory` then removes a *torn* write, which a crash has interrupted at the
 * end of the log.
 *
 * A server votes with the history that it has recovered, so that history must be:
 *
 * - Complete. A corrupt snapshot is skipped only if older files can replace it, and the log must reach the watermark. A
 *   server that silently started without its last log file could help to elect a leader that lacks committed writes.
 * - Durable. After a process is killed, its last records can be readable although they are only in the page cache. If
 *   the server acknowledged them to a new leader without writing them again, a power failure could still erase them.
 *
 * A *truncation* removes the newest part of the history, and a *purge* the oldest files. Both delete in an order that
 * leaves a complete history after a crash at any point.
 */

interface RejectedSnapshot {
  readonly file: SnapshotFile;
  readonly fault: SnapshotError;
}

/** The history as it is on disk. */
export interface HistoryOnDisk {
  readonly found: Replay;
  /** zxid of the snapshot that it starts with; undefined if it starts without one. */
  readonly base: Long | undefined;
  /** The path of that snapshot. */
  readonly basePath: string | undefined;
  /** Nothing has ever been stored: no snapshot and no log record. */
  readonly fresh: boolean;
}

/** The newest intact snapshot that is not newer than `upTo`. */
function* newestIntact(disk: Disk, dirs: StoreDirs, upTo: Long): Steps<SnapshotFile | undefined> {
  for (const file of yield* listSnapshots(disk, dirs.snapshots)) {
    if (compareZxid(file.zxid, upTo) <= 0 && (yield* findFault(disk, file)) === null) return file;
  }
  return undefined;
}

/**
 * Passes the newest intact snapshot to `sink`. Only its end proves that it is intact, so part of a corrupt one can come
 * first. The next `begin` starts over.
 */
function* loadNewest(
  disk: Disk,
  dirs: StoreDirs,
  sink: SnapshotSink,
): Steps<{ file: SnapshotFile | undefined; rejected: RejectedSnapshot[] }> {
  const rejected: RejectedSnapshot[] = [];
  let hasStarted = false;
  const noted: SnapshotSink = {
    begin(zxid, head) {
      hasStarted = true;
      sink.begin(zxid, head);
    },
    expect: (znodes) => sink.expect?.(znodes),
    nodes: (batch) => sink.nodes(batch),
    encoded: (znode) => sink.encoded?.(znode) === true,
    end: (digest) => sink.end(digest),
  };
  for (const file of yield* listSnapshots(disk, dirs.snapshots)) {
    const fault = yield* tryToLoad(disk, file, noted);
    if (fault === null) return { file, rejected };
    rejected.push({ file, fault });
  }
  if (hasStarted) passNewTree(sink);
  return { file: undefined, rejected };
}

/** Makes `sink` start over without a snapshot, by passing the initial tree of every history. */
function passNewTree(sink: SnapshotSink): void {
  const source = new ZnodeTree().openSnapshot();
  sink.begin(source.zxid, source.head);
  for (let batch = source.next(1); batch.length > 0; batch = source.next(1)) sink.nodes(batch);
  sink.end(source.digest());
  source.close();
}

/** Returns why the snapshot cannot be used, null if it was loaded. */
function* tryToLoad(disk: Disk, file: SnapshotFile, sink: SnapshotSink): Steps<SnapshotError | null> {
  try {
    yield* loadSnapshot(disk, file, sink);
    return null;
  } catch (error) {
    if (error instanceof SnapshotError) return error;
    if (error instanceof DiskError || error instanceof Cancelled) throw error;
    // The sink has rejected something, possibly because of corrupt bytes.
    const fault = yield* findFault(disk, file);
    if (fault === null) throw error;
    return fault;
  }
}

/** Passes the history to `sink`, and checks that it is complete and reaches `marks`. Changes no file. */
export function* readHistory(
  disk: Disk,
  dirs: StoreDirs,
  marks: WatermarkValues,
  sink: RecoverySink,
  logger: Logger,
): Steps<HistoryOnDisk> {
  const { file, rejected } = yield* loadNewest(disk, dirs, sink);
  for (const bad of rejected) logger('warn', `skipped an unusable snapshot: ${describeFault(bad.file, bad.fault)}`);
  const base = file?.zxid;
  const meet = rejected.map((bad) => bad.file.zxid);
  const steps = replay(disk, dirs, base ?? ZXID_NONE, meet, (zxid, payload) => {
    sink.entry(new LogEntry(zxid, payload));
    return true;
  });
  try {
    const found = yield* steps;
    if (base === undefined) checkComplete(dirs, found, rejected);
    if (found.firstFile === undefined) yield* checkLogless(disk, dirs, marks);
    for (const [i, bad] of rejected.entries()) checkSkipped(bad, found, found.met[i]);
    checkEnds(dirs, marks, base ?? ZXID_NONE, found.ends);
    return { found, base, basePath: file?.path, fresh: base === undefined && found.first === undefined };
  } catch (error) {
    throw withSkippedSnapshots(disk, rejected, error);
  }
}

/** Makes the log end with its last record, durably, because the server reports that record to its peers. */
export function* repairHistory(disk: Disk, dirs: StoreDirs, found: Replay, logger: Logger): Steps<void> {
  if (found.torn !== undefined) {
    const { file, end } = found.torn;
    const dropped =
      end.dropped === undefined
        ? {}
        : { firstDropped: formatZxid(end.dropped[0]), lastDropped: formatZxid(end.dropped[1]) };
    logger('warn', 'truncating a torn write at the end of the log', {
      file: file.path,
      offset: end.offset,
      reason: end.reason,
      lastKept: formatZxid(found.last),
      ...dropped,
    });
  }
  yield* repair(disk, dirs, found.repairs);
  if (found.end !== undefined) yield* makeDurable(disk, found.end);
  yield* trim(disk, found.padded);
}

/**
 * Adds the skipped snapshots to an error, because one of them might be the cause. If one has an unsupported format,
 * nothing shows that the data is corrupt.
 */
function withSkippedSnapshots(disk: Disk, rejected: readonly RejectedSnapshot[], error: unknown): unknown {
  if (rejected.length === 0 || !isError(error) || error instanceof DiskError || error instanceof Cancelled)
    return error;
  const faults = rejected.map(({ file, fault }) => describeFault(file, fault));
  const message = `${error.message}; unusable snapshots: ${faults.join('; ')}`;
  const isUnsupported = rejected.some(({ file }) => file.compression === 'gzip' && !disk.gunzip);
  return error instanceof DataError && !isUnsupported ? corrupt(message) : new Error(message, { cause: error });
}

/**
 * Without a snapshot the log must start with the very first transaction. An incomplete history must
 * never pass for an empty or complete one (ZOOKEEPER-2325, ZOOKEEPER-3056).
 */
function checkComplete(dirs: StoreDirs, found: Replay, rejected: readonly RejectedSnapshot[]): void {
  const { first, firstFile } = found;
  if (first === undefined || firstFile === undefined) {
    if (rejected.length > 0) throw corrupt(`${dirs.snapshots}: there is no usable snapshot and no log`);
    return;
  }
  if (!beginsHistory(first, firstFile)) {
    throw corrupt(
      `${dirs.logs}: the log starts at ${formatZxid(first)}, and no usable snapshot covers the transactions before it`,
    );
  }
}

/**
 * A store without a log can only have the one snapshot that a leader sent. Further snapshots are written only while a
 * log exists, so in that case the log is missing, with the writes after the newest snapshot. Without a watermark this
 * library has not used the directory before, and a wrong `dataLogDir` is the likely cause.
 */
function* checkLogless(disk: Disk, { snapshots, logs }: StoreDirs, marks: WatermarkValues): Steps<void> {
  const files = (yield* listSnapshots(disk, snapshots)).filter((file) => !zxidEquals(file.zxid, ZXID_NONE));
  if (files.length < 2) return;
  const message =
    `${logs}: the log is missing: there must have been one, because ${snapshots} holds ${files.map((file) => nameOf(file.path)).join(', ')}. ` +
    `Set dataLogDir to the directory with the log.* files, or copy them to ${logs}. If they are lost, keep only the newest snapshot to start from it`;
  throw marks.ends.length > 0 ? corrupt(message) : new Error(message);
}

/**
 * If a corrupt snapshot was skipped, the older snapshot and the log must contain its zxid. Otherwise the log might have
 * a gap that only that snapshot covered, which the zxids do not reveal between epochs. An incomplete snapshot beyond
 * the end of the log is harmless: it was never finished, so nothing depends on it.
 */
function checkSkipped({ file, fault }: RejectedSnapshot, found: Replay, met: boolean): void {
  if (met || zxidEquals(file.zxid, ZXID_NONE)) return;
  if (fault.incomplete && compareZxid(found.last, file.zxid) < 0) return;
  throw corrupt(`${file.path}: the older snapshots and logs cannot replace it`);
}

/** What a truncation deletes. */
export interface Truncation {
  /** Snapshots after the new end. */
  readonly snapshots: readonly SnapshotFile[];
  readonly cut: LogTruncation;
  readonly fresh: boolean;
}

/** Plans to end the history at `zxid`. Throws if `zxid` is not in the history. Changes no file. */
export function* planTruncation(disk: Disk, dirs: StoreDirs, zxid: Long): Steps<Truncation> {
  const all = yield* listSnapshots(disk, dirs.snapshots);
  // A truncation after the newest snapshot does not change what a recovery starts from, so that is not read.
  const isAfterAll = all.length > 0 && compareZxid(all[0].zxid, zxid) < 0;
  const file = isAfterAll ? all[0] : yield* newestIntact(disk, dirs, zxid);
  const snapshots = all.filter((snapshot) => compareZxid(snapshot.zxid, zxid) > 0);
  const base = file?.zxid ?? ZXID_NONE;
  if (file === undefined) {
    // Without a snapshot before the truncation point, the log must be complete to rebuild the state.
    const found = yield* replay(disk, dirs, ZXID_NONE, [], () => true);
    const { first, firstFile } = found;
    if (first !== undefined && firstFile !== undefined && !beginsHistory(first, firstFile)) {
      throw new Error(`truncate: there is no snapshot before ${formatZxid(zxid)}`);
    }
  }
  const cut = yield* findTruncation(disk, dirs, base, zxid);
  if (cut === undefined) throw new Error(`truncate: ${formatZxid(zxid)} is not in the log`);
  return { snapshots, cut, fresh: file === undefined && cut.empty };
}

/**
 * Ends the history at the planned point. A crash at any point leaves a shorter but complete history: first the later
 * snapshots are deleted, newest first, then the later log files, newest first, and then the file with the last record
 * is truncated (ZOOKEEPER-1156).
 */
export function* truncateHistory(disk: Disk, dirs: StoreDirs, plan: Truncation): Steps<void> {
  for (const snapshot of plan.snapshots) yield* disk.unlink(snapshot.path);
  if (plan.snapshots.length > 0) yield* disk.syncDir(dirs.snapshots);
  yield* repair(disk, dirs, plan.cut.repairs);
}

/**
 * Keeps the newest `keep` intact snapshots and deletes all older ones. Deletes the log files that
 * only those needed: all before the last file that begins at or before the oldest kept snapshot
 * (docs/internals/protocol/files.md#snapshots). Snapshots are deleted first, durably, so that no snapshot
 * ever lacks its logs. `current` is never deleted. Returns how many intact snapshots remain.
 */
export function* purgeHistory(disk: Disk, dirs: StoreDirs, keep: number, current: () => string | null): Steps<number> {
  // Make the names of new snapshots durable before older ones are deleted in their favour.
  yield* disk.syncDir(dirs.snapshots);
  const snapshots = yield* listSnapshots(disk, dirs.snapshots);
  let intact = 0;
  let oldest: SnapshotFile | undefined;
  const unneeded: SnapshotFile[] = [];
  for (const file of snapshots) {
    if (intact >= keep) unneeded.push(file);
    else if ((yield* findFault(disk, file)) === null) {
      intact++;
      oldest = file;
    }
  }
  if (oldest === undefined) return 0;
  for (const file of unneeded.reverse()) yield* disk.unlink(file.path);
  if (unneeded.length > 0) yield* disk.syncDir(dirs.snapshots);
  const logs = yield* listLogs(disk, dirs.logs);
  let removed = 0;
  for (const file of logs.slice(0, firstLogFor(logs, oldest.zxid))) {
    if (file.path === current()) continue;
    yield* disk.unlink(file.path);
    removed++;
  }
  if (removed > 0) yield* disk.syncDir(dirs.logs);
  return intact;
}
