import type Long from 'long';
import { counterOf, epochOf, makeZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { corrupt } from '../../io/storage/checksums.ts';
import { Disk, DiskError } from '../../io/storage/disk.ts';
import {
  type LogFile,
  listLogs,
  listSnapshots,
  parentDirOf,
  type SnapshotFile,
  type StoreDirs,
  WAIT_FILE,
} from '../../io/storage/layout.ts';
import { ownsRecordedLog, readLogId, readMarker } from '../../io/storage/log-dir-marker.ts';
import { isMarker } from '../../io/storage/quarantine.ts';
import { isSnappy } from '../../io/storage/snappy.ts';
import type { Steps } from '../../io/storage/steps.ts';
import { refuseUnfinishedRestore } from '../../io/storage/unfinished-restore.ts';
import { readWatermark, type Watermark } from '../../io/storage/watermark.ts';
import type { Clock } from '../../seams/clock.ts';
import type { FileSystem } from '../../seams/file-system.ts';
import type { NewGunzip } from '../../seams/gunzip.ts';

/** Where a server's files are, and how to read them. */
export interface ArchiveOptions {
  /**
   * The directory of the transaction log, if it is not in the data directory.
   * @default the one that the data directory was last used with
   */
  readonly dataLogDir?: string | undefined;
  /** Aborts the operation with ABORTED. */
  readonly signal?: AbortSignal | undefined;
  readonly fs: FileSystem;
  readonly gunzip?: NewGunzip | undefined;
  readonly clock: Clock;
  /** The last transaction of the server that uses the files, taken while it was serving and before this call. */
  readonly applied?: Long | undefined;
}

/** The files of a data directory. They are only read, so a server can be using them. */
export interface DataFiles {
  readonly disk: Disk;
  readonly dirs: StoreDirs;
  /** Newest first. */
  readonly snapshots: readonly SnapshotFile[];
  /** Oldest first. */
  readonly logs: readonly LogFile[];
  readonly watermark: Watermark;
  /** See {@link ArchiveOptions.applied}. */
  readonly applied: Long | undefined;
}

/**
 * The `dataLogDir` that holds the log. As at startup, a log that is not yet in the `given` directory is looked for in
 * its previous location.
 */
export function* locateLog(disk: Disk, dataDir: string, given: string | undefined): Steps<string> {
  const record = yield* readMarker(disk, `${dataDir}/version-2`);
  const hasLogs = function* (directory: string): Steps<boolean> {
    return (
      (yield* disk.size(`${directory}/version-2`)) >= 0 && (yield* listLogs(disk, `${directory}/version-2`)).length > 0
    );
  };
  for (const directory of [given, dataDir])
    if (directory !== undefined && (yield* hasLogs(directory))) return directory;
  if (record === undefined) return given ?? dataDir;
  const isRecorded = (yield* readLogId(disk, record.dataLogDir)) === record.id && (yield* hasLogs(record.dataLogDir));
  if (isRecorded && (yield* ownsRecordedLog(disk, dataDir, given ?? dataDir, record))) return record.dataLogDir;
  return given ?? record.dataLogDir;
}

/** Throws BAD_ARGUMENTS unless each of the named arguments, and `dataLogDir` if it is set, is a file system path. */
export function checkPaths(paths: Readonly<Record<string, unknown>>, { dataLogDir }: ArchiveOptions): void {
  for (const [name, path] of Object.entries(dataLogDir === undefined ? paths : { ...paths, dataLogDir })) {
    if (typeof path !== 'string' || path === '' || path.includes('\0'))
      throw badArgument(`${name} must be a file system path, not ${show(path)}`);
  }
}

/** The entries of a directory; undefined if the path does not exist or is not a directory. */
export function* namesIfDirectory(disk: Disk, path: string): Steps<readonly string[] | undefined> {
  try {
    return yield* disk.readdir(path);
  } catch (error) {
    if (error instanceof DiskError && (error.code === 'ENOTDIR' || error.code === 'ENOENT')) return undefined;
    throw error;
  }
}

/** How a backup is compressed, whatever its name. */
export function* compressionOf(disk: Disk, path: string): Steps<SnapshotFile['compression']> {
  const start = (yield* disk.readStart(path, 2)) ?? [];
  if (start[0] === 0x1f && start[1] === 0x8b) return 'gzip';
  return isSnappy(start) ? 'snappy' : 'none';
}

/** Whether a file next to the snapshots shows that the history there is obsolete. */
export const marksReplacement = (name: string): boolean =>
  name === WAIT_FILE || isMarker(name) || name.startsWith('install.');

/**
 * Finds the files. `snapshots` is the data directory's `version-2`, or a copy of it under any name. Throws
 * BAD_ARGUMENTS if it does not exist, and a DataError if the files do not form one history.
 */
export function* findFiles(
  dataDir: string,
  options: ArchiveOptions,
  snapshots = `${dataDir}/version-2`,
): Steps<DataFiles> {
  checkPaths({ dataDir }, options);
  const disk = new Disk(options.fs, false, options.gunzip);
  if ((yield* namesIfDirectory(disk, snapshots)) === undefined)
    throw badArgument(`${dataDir} is not a ZooKeeper data directory: ${snapshots} does not exist`);
  yield* refuseUnfinishedRestore(disk, snapshots);
  // Read before listing the files, which a running server keeps extending.
  const watermark = yield* readWatermark(disk, snapshots);
  const marker = (yield* disk.readdir(snapshots)).find(marksReplacement);
  if (marker !== undefined) throw corrupt(`${snapshots}/${marker}: the server has not finished replacing its history`);
  const dirs: StoreDirs = { snapshots, logs: yield* logDirOf(disk, snapshots, options.dataLogDir) };
  return {
    disk,
    dirs,
    watermark,
    applied: options.applied,
    snapshots: yield* listSnapshots(disk, snapshots),
    logs: yield* listLogs(disk, dirs.logs),
  };
}

function* logDirOf(disk: Disk, snapshots: string, given: string | undefined): Steps<string> {
  if (!snapshots.endsWith('/version-2')) return snapshots;
  const dataLogDir = yield* locateLog(disk, parentDirOf(snapshots), given);
  const logs = `${dataLogDir}/version-2`;
  const [record, id] = [yield* readMarker(disk, snapshots), yield* readLogId(disk, dataLogDir)];
  if (record !== undefined && id !== undefined && id !== record.id)
    throw corrupt(`${logs} holds a log that does not belong to ${snapshots}`);
  if ((yield* disk.size(logs)) >= 0) return logs;
  if (record !== undefined)
    throw badArgument(`${logs} does not exist, and the log of ${snapshots} is not in ${record.dataLogDir}`);
  return snapshots;
}

/** The zxid that precedes `zxid`: none if it is the very first transaction (see `beginsHistory`). */
export function precedingZxid(zxid: Long): Long {
  const [epoch, counter] = [epochOf(zxid), counterOf(zxid)];
  return epoch <= 1 && counter <= 1 ? ZXID_NONE : makeZxid(epoch, counter - 1);
}
