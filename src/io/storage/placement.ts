import type Long from 'long';
import { DataError, ZabError } from '../../base/model/errors.ts';
import { compareZxid, formatZxid } from '../../base/model/zxid.ts';
import { allocBytes } from '../../base/util/bytes.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { Logger } from '../../seams/logger.ts';
import { bytesOf, corrupt } from './checksums.ts';
import type { Disk } from './disk.ts';
import { markOfConfig } from './ensemble-files.ts';
import { EPOCH_NAMES, readEpoch } from './epochs.ts';
import {
  CONFIG_FILE,
  IDENTITY_FILE,
  type LogFile,
  listInstalls,
  listLogs,
  listSnapshots,
  nameOf,
  parentDirOf,
  type StoreDirs,
  WAIT_FILE,
  WATERMARK_FILE,
} from './layout.ts';
import {
  endOfCopy,
  type LogDirMarker,
  logIdPath,
  markerPath,
  noteCopy,
  ownsRecordedLog,
  readLogId,
  readMarker,
  writeMarker,
  writeOwner,
} from './log-dir-marker.ts';
import { holdsRecord, lastRecord } from './log-files.ts';
import { isMarker } from './quarantine.ts';
import { finishInstall } from './snapshots.ts';
import type { Steps } from './steps.ts';
import { RESYNC_ADVICE } from './watermark.ts';

/*
 * Moves a store's files to the directories that the options name. `dataLogDir` might have been added, changed, removed
 * or swapped with `dataDir` since the last start. A start that read only the new directories would begin with an old
 * snapshot and lose acknowledged writes.
 *
 * Files are first copied durably. Then the log directory is recorded, and only then are files deleted from the wrong
 * one of the two directories. So a crash at any point leaves a complete history for both the old and the new options. A
 * directory that the options do not name is only read, because another store might use it.
 */

/** The two configured directories. They are equal if both paths lead to the same directory. */
export interface ConfiguredDirs {
  readonly dataDir: string;
  readonly dataLogDir: string;
}

const versionDirOf = (directory: string): string => `${directory}/version-2`;

export const storeDirsOf = ({ dataDir, dataLogDir }: ConfiguredDirs): StoreDirs => ({
  snapshots: versionDirOf(dataDir),
  logs: versionDirOf(dataLogDir),
});

/** Creates and locks both directories. */
export function* openDirs(
  disk: Disk,
  { dataDir, dataLogDir }: ConfiguredDirs,
  lock: (directory: string) => Steps<void>,
): Steps<ConfiguredDirs> {
  const { snapshots, logs } = storeDirsOf({ dataDir, dataLogDir });
  yield* rejectVersionDir(disk, 'dataDir', dataDir);
  yield* rejectVersionDir(disk, 'dataLogDir', dataLogDir);
  yield* disk.mkdir(snapshots);
  yield* lock(dataDir);
  if (dataLogDir === dataDir) return { dataDir, dataLogDir };
  yield* disk.mkdir(logs);
  if (yield* isSameDirectory(disk, snapshots, logs)) return { dataDir, dataLogDir: dataDir };
  yield* lock(dataLogDir);
  return { dataDir, dataLogDir };
}

/** Throws if an option names the `version-2` of a data directory. The server would start with an empty tree in it. */
function* rejectVersionDir(disk: Disk, option: keyof ConfiguredDirs, directory: string): Steps<void> {
  const path = directory.replace(/[\\/]+$/, '');
  if (!/[\\/]version-2$/.test(path) || (yield* disk.size(path)) < 0) return;
  if ((yield* disk.size(versionDirOf(path))) >= 0) return;
  if ((yield* listSnapshots(disk, path)).length + (yield* listLogs(disk, path)).length === 0) return;
  throw new ZabError(
    'BAD_OPTIONS',
    `option ${option}: ${path} holds a server's snapshots or logs. Specify its parent directory. Nothing was changed`,
  );
}

/**
 * Whether both paths lead to the same directory, through links or mounts: a file created in one appears in the other.
 */
function* isSameDirectory(disk: Disk, directory: string, other: string): Steps<boolean> {
  const name = 'tmp.folder';
  for (const path of new Set([`${directory}/${name}`, `${other}/${name}`]))
    if ((yield* disk.size(path)) >= 0) yield* disk.unlink(path);
  const file = yield* disk.open(`${directory}/${name}`, 'create');
  yield* file.close();
  const isSeen = (yield* disk.size(`${other}/${name}`)) >= 0;
  yield* disk.unlink(`${directory}/${name}`);
  return isSeen;
}

/**
 * Gathers a store's files in the given directories. Throws, without losing any file, if files are missing or do not
 * form one history. `newId` identifies a directory that holds a log for the first time.
 */
export function* placeFiles(disk: Disk, configured: ConfiguredDirs, newId: string, logger: Logger): Steps<void> {
  const report = (from: string, to: string): void =>
    logger('info', 'dataDir or dataLogDir has changed: copied the files of the server', { from, to });
  const dirs = storeDirsOf(configured);
  const { snapshots, logs } = dirs;
  const own = [...new Set([snapshots, logs])];
  // A killed process might have left directory entries only in the page cache.
  for (const directory of own) yield* disk.syncDir(directory);
  // This is reported by the recovery, so that the store is open for a quarantine.
  if (yield* isLogOrphaned(disk, configured)) return;
  const record = yield* readMarker(disk, snapshots);
  const installs: unknown[] = [];
  for (const directory of own) installs.push(...(yield* listInstalls(disk, directory)));
  const sources = own.filter((directory) => directory !== logs);
  if (installs.length > 0) {
    // A snapshot whose installation was interrupted replaces the whole history, so the former log
    // is not needed.
    yield* recordLogDir(disk, configured, record, newId);
    yield* finishInstall(disk, dirs, logger);
  } else if (record !== undefined) {
    const former = yield* formerLogs(disk, configured, record);
    if (former !== undefined) {
      sources.push(former);
      const last = yield* lastRecord(disk, yield* listLogs(disk, former));
      if (last !== undefined) yield* noteCopy(disk, snapshots, record.dataLogDir, last.zxid);
    }
  }
  const misplaced: string[] = [];
  const copyEnd =
    record?.dataLogDir === configured.dataLogDir ? undefined : yield* endOfCopy(disk, snapshots, configured.dataLogDir);
  for (const directory of sources) {
    const found = yield* gatherLogs(disk, directory, logs, snapshots, copyEnd);
    if (found.length > 0) report(directory, logs);
    if (directory === snapshots) misplaced.push(...found);
  }
  if (logs !== snapshots) {
    const found = yield* gatherState(disk, logs, snapshots);
    if (found.length > 0) report(logs, snapshots);
    misplaced.push(...found);
  }
  yield* recordLogDir(disk, configured, record, newId);
  for (const path of misplaced) yield* disk.unlink(path);
  for (const directory of new Set(misplaced.map(parentDirOf))) yield* disk.syncDir(directory);
}

/** Whether `dataLogDir` holds the log of some data directory, while `dataDir` is a different, empty one. */
function* isLogOrphaned(disk: Disk, configured: ConfiguredDirs): Steps<boolean> {
  const { snapshots, logs } = storeDirsOf(configured);
  if (logs === snapshots || (yield* readMarker(disk, snapshots)) !== undefined) return false;
  for (const directory of [snapshots, logs]) if ((yield* listSnapshots(disk, directory)).length > 0) return false;
  if ((yield* listLogs(disk, snapshots)).length > 0) return false;
  return (yield* readLogId(disk, configured.dataLogDir)) !== undefined && (yield* listLogs(disk, logs)).length > 0;
}

/**
 * Binds `dataLogDir` to `dataDir`, where {@link placeFiles} could not. Throws if its log has lost its data
 * directory: nothing shows that such a log is this server's, or that it is complete.
 */
export function* claimLog(disk: Disk, configured: ConfiguredDirs, newId: string): Steps<void> {
  const { dataDir, dataLogDir } = configured;
  if (dataLogDir === dataDir) return;
  if (yield* isLogOrphaned(disk, configured)) {
    const problem = `${dataDir} is empty, but ${dataLogDir} holds the log of a data directory. Mount the correct volumes`;
    throw corrupt(`${problem}. ${RESYNC_ADVICE} delete ${logIdPath(dataLogDir)} to start from this log`);
  }
  yield* recordLogDir(disk, configured, yield* readMarker(disk, versionDirOf(dataDir)), newId);
}

function* recordLogDir(
  disk: Disk,
  { dataDir, dataLogDir }: ConfiguredDirs,
  record: LogDirMarker | undefined,
  newId: string,
): Steps<void> {
  const snapshots = versionDirOf(dataDir);
  if (dataLogDir === dataDir) {
    if (record !== undefined && (yield* disk.size(markerPath(snapshots))) >= 0)
      yield* writeMarker(disk, snapshots, undefined);
    return;
  }
  const id = (yield* readLogId(disk, dataLogDir)) ?? (record?.dataLogDir === dataLogDir ? record.id : newId);
  if (record?.id !== id || record.dataLogDir !== dataLogDir) yield* writeMarker(disk, snapshots, { id, dataLogDir });
  yield* writeOwner(disk, dataLogDir, dataDir);
}

/**
 * The directory that held the log at the last start, if the options name a different one and it still exists. Throws if
 * the log cannot be found. Only a directory that holds log files, or the id of the recorded log, is accepted.
 */
function* formerLogs(disk: Disk, configured: ConfiguredDirs, record: LogDirMarker): Steps<string | undefined> {
  const dirs = storeDirsOf(configured);
  const former = versionDirOf(record.dataLogDir);
  if (former !== dirs.logs && (yield* readLogId(disk, record.dataLogDir)) === record.id) {
    if (!(yield* ownsRecordedLog(disk, configured.dataDir, configured.dataLogDir, record))) return undefined;
    if (!(yield* isSameDirectory(disk, dirs.logs, former))) return former === dirs.snapshots ? undefined : former;
  }
  const id = yield* readLogId(disk, configured.dataLogDir);
  if (former === dirs.logs && id !== undefined && id !== record.id) {
    const ids = `its zab-ensemble.log-id is ${id}, and the log of ${configured.dataDir} has ${record.id}`;
    throw new DataError(
      'FOREIGN',
      `${configured.dataLogDir} holds the log of another server: ${ids}. Nothing was changed: mount the correct volume`,
    );
  }
  if (id === record.id || (yield* listLogs(disk, dirs.logs)).length > 0) return undefined;
  throw new Error(
    `${former}: this directory held the log of ${configured.dataDir}. The log is neither here nor in ${dirs.logs}, and acknowledged writes would be lost without it. ` +
      `Set dataLogDir to the directory with the log, or copy its log.* files to ${dirs.logs}. ` +
      `${RESYNC_ADVICE} \`rm -f ${quote(markerPath(dirs.snapshots))} ${quote(`${dirs.snapshots}/${WATERMARK_FILE}`)}\` lets the server start from its newest snapshot`,
  );
}

/**
 * Merges the log files of `from` into `to`. If the log in `to` continues that in `from`, only older files are copied.
 * Otherwise the files in `to` are replaced. Both logs must be parts of one history: the last record of one must also be
 * in the other. The zxids alone do not prove this, because a log that was started from an older snapshot can continue
 * with the same ones. `copyEnd` is where the log ended when it moved away from `to`: up to there, `to` holds only an
 * old copy. Returns the log files in `from`.
 */
function* gatherLogs(
  disk: Disk,
  from: string,
  to: string,
  snapshots: string,
  copyEnd: Long | undefined,
): Steps<string[]> {
  const found = yield* listLogs(disk, from);
  const present = yield* listLogs(disk, to);
  const last = found.length === 0 ? undefined : yield* lastRecord(disk, found);
  if (last !== undefined) {
    const end = yield* lastRecord(disk, present);
    const isOldCopy = end !== undefined && copyEnd !== undefined && compareZxid(end.zxid, copyEnd) <= 0;
    if (yield* holdsRecord(disk, present, last)) {
      if (isOldCopy && compareZxid(end.zxid, last.zxid) > 0) yield* repeatTruncation(disk, found, present, last.zxid);
      // Newest first, so that a crash leaves no gap in `to`.
      const older = found.filter((file) => compareZxid(file.zxid, present[0].zxid) < 0);
      for (const file of older.reverse()) yield* copyFile(disk, file.path, to);
    } else {
      if (end !== undefined && !isOldCopy && !(yield* holdsRecord(disk, found, end)))
        throw yield* divergedLogsError(disk, found, present, last.zxid, snapshots);
      // Oldest first and one by one: after a crash the rest still ends with a record that `from`
      // holds.
      for (const file of present) {
        yield* disk.unlink(file.path);
        yield* disk.syncDir(to);
      }
      for (const file of found) yield* copyFile(disk, file.path, to);
    }
  }
  return found.map((file) => file.path);
}

/** The log was truncated to `last` after it left the copy, and the discarded transactions must not come back. */
function* repeatTruncation(disk: Disk, log: readonly LogFile[], copy: readonly LogFile[], last: Long): Steps<void> {
  const directory = parentDirOf(copy[0].path);
  for (const file of copy.filter(({ zxid }) => compareZxid(zxid, last) > 0).reverse()) {
    yield* disk.unlink(file.path);
    yield* disk.syncDir(directory);
  }
  yield* copyFile(disk, log.findLast(({ zxid }) => compareZxid(zxid, last) <= 0)!.path, directory);
}

/** The error for two logs with different histories. It explains to the operator how to choose one. */
function* divergedLogsError(
  disk: Disk,
  found: readonly LogFile[],
  present: readonly LogFile[],
  last: Long,
  snapshots: string,
): Steps<Error> {
  const [from, to] = [parentDirOf(found[0].path), parentDirOf(present[0].path)];
  const end = yield* lastRecord(disk, present);
  const here = yield* listSnapshots(disk, snapshots);
  const there = to === snapshots ? [] : yield* listSnapshots(disk, to);
  // If `to` has snapshots, they belong to the older log and all others to the newer one. Otherwise
  // the newer log has those beyond the end of the older one.
  const newer = there.length > 0 ? here : here.filter((file) => compareZxid(file.zxid, last) > 0);
  return new Error(
    `${from} and ${to} hold logs that do not continue each other: ${nameOf(found[0].path)} and the files after it end at ${formatZxid(last)}, ` +
      `${nameOf(present[0].path)} and the files after it at ${end === undefined ? 'nothing' : formatZxid(end.zxid)}. Both may hold acknowledged writes, and the server can continue with only one. ` +
      `To keep the log in ${to}: \`${moveAwayCommand(snapshots, [...found, ...there])}\`. ` +
      `To keep the log in ${from}: \`${moveAwayCommand(snapshots, [...present, ...newer])}\``,
  );
}

const moveAwayCommand = (snapshots: string, files: readonly { readonly path: string }[]): string => {
  const directory = quote(`${snapshots}/unused`);
  return `mkdir -p ${directory} && mv ${files.map((file) => quote(file.path)).join(' ')} ${directory}/ && rm -f ${quote(`${snapshots}/${WATERMARK_FILE}`)}`;
};

/** Quotes a path for a shell. */
const quote = (path: string): string => (/^[\w./:@%+-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`);

/**
 * Copies the snapshots and this library's own files from `from` to `to`, and raises the epochs and the configuration in
 * `to` to those in `from`. Returns the files found in `from`.
 */
function* gatherState(disk: Disk, from: string, to: string): Steps<string[]> {
  const found: string[] = [];
  const present = new Set((yield* listSnapshots(disk, to)).map((file) => nameOf(file.path)));
  for (const { path } of yield* listSnapshots(disk, from)) {
    if (!present.has(nameOf(path))) yield* copyFile(disk, path, to);
    found.push(path);
  }
  for (const name of EPOCH_NAMES) {
    const file = yield* readEpoch(disk, from, name);
    if (file === undefined) continue;
    if (file.epoch > ((yield* readEpoch(disk, to, name))?.epoch ?? -1)) yield* copyFile(disk, `${from}/${name}`, to);
    found.push(`${from}/${name}`);
  }
  for (const name of yield* disk.readdir(from)) {
    if (![IDENTITY_FILE, WATERMARK_FILE, WAIT_FILE].includes(name) && !isMarker(name)) continue;
    if ((yield* disk.size(`${to}/${name}`)) < 0) yield* copyFile(disk, `${from}/${name}`, to);
    found.push(`${from}/${name}`);
  }
  const config = yield* disk.readUtf8(`${parentDirOf(from)}/${CONFIG_FILE}`);
  if (config !== undefined) {
    const other = yield* disk.readUtf8(`${parentDirOf(to)}/${CONFIG_FILE}`);
    if (other === undefined || compareZxid(markOfConfig(config).version, markOfConfig(other).version) > 0) {
      yield* disk.replace(parentDirOf(to), CONFIG_FILE, bytesOf(config));
    }
    found.push(`${parentDirOf(from)}/${CONFIG_FILE}`);
  }
  // Left over from when `from` held the snapshots.
  if ((yield* disk.size(markerPath(from))) >= 0) found.push(markerPath(from));
  return found;
}

/** Copies a file to another directory, durably and atomically. Holes in sparse files are preserved. */
export function* copyFile(disk: Disk, path: string, directory: string): Steps<void> {
  const name = nameOf(path);
  const temporary = `${directory}/tmp.${name}`;
  if ((yield* disk.size(temporary)) >= 0) yield* disk.unlink(temporary);
  const source = yield* disk.open(path, 'read');
  try {
    const target = yield* disk.open(temporary, 'create');
    try {
      const size = yield* disk.size(path);
      const bytes = allocBytes(THRESHOLDS.fileReadBytes);
      for (let at = 0; at < size;) {
        const count = yield* source.read(bytes, 0, Math.min(bytes.length, size - at), at);
        if (count === 0) break;
        if (!isZero(bytes, count)) yield* target.write(bytes, count, at);
        at += count;
      }
      yield* target.truncate(size);
      yield* target.sync();
    } finally {
      yield* target.close();
    }
  } finally {
    yield* source.close();
  }
  yield* disk.rename(temporary, `${directory}/${name}`);
  yield* disk.syncDir(directory);
}

function isZero(bytes: Uint8Array, length: number): boolean {
  for (let at = 0; at < length; at++) if (bytes[at] !== 0) return false;
  return true;
}
