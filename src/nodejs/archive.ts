import { readdir } from 'node:fs/promises';
import { basename, dirname, resolve } from 'node:path';
import type { ZnodeChange } from '../api/changes.ts';
import { FILE_MODE_RULE, isFileMode } from '../base/util/file-mode.ts';
import { checkNames } from '../base/validation/rules.ts';
import { badArgument } from '../client/session/arguments.ts';
import { WAIT_FILE } from '../io/storage/layout.ts';
import { isMarker } from '../io/storage/quarantine.ts';
import type { PageArchive } from '../operations/admin/page-archive.ts';
import {
  type Backup,
  type BackupOptions as PortableBackupOptions,
  backup as portableBackup,
} from '../operations/archive/backup.ts';
import type { ArchiveOptions as PortableArchiveOptions } from '../operations/archive/data-files.ts';
import {
  type HistoryOptions as PortableHistoryOptions,
  history as portableHistory,
} from '../operations/archive/history.ts';
import { historyStartOf } from '../operations/archive/history-start.ts';
import { type Moment, type PastTree, openAt as portableOpenAt } from '../operations/archive/past-tree.ts';
import { restore as portableRestore } from '../operations/archive/restore.ts';
import { systemClock } from '../seams/system-clock.ts';
import { nodeFileSystem } from './disk/file-system.ts';
import { nodeGunzip } from './disk/gunzip.ts';
import { meteredFileSystem } from './disk/metered-file-system.ts';
import { refuseMarked, removeStorageMarker } from './disk/storage-marker.ts';

/* The functions of archive/, bound to the file system, gzip and clock of Node.js. */

/** Options of {@link openAt} and {@link restore}. */
export interface ArchiveOptions extends Omit<PortableArchiveOptions, HostParts> {
  /** Called as the work proceeds, with the numbers of bytes that were read and written so far. */
  readonly onProgress?: ((read: number, written: number) => void) | undefined;
  /**
   * The mode of the files that {@link backup} and {@link restore} create, such as `0o640`. New directories get the
   * matching mode. The umask does not apply. No effect on Windows.
   *
   * @default `0o600`
   */
  readonly fileMode?: number | undefined;
}

const OPTIONS: readonly string[] = ['dataLogDir', 'signal', 'onProgress', 'fileMode'];

/** Refuses a marked data directory, its `version-2`, or a file in that. archive/ reports a value that is no path. */
function refuseStale(source: string): void {
  if (typeof source !== 'string' || source === '') return;
  const path = resolve(source);
  const versionDir = [path, dirname(path)].find((directory) => basename(directory) === 'version-2');
  const advice = 'back up that storage with the option backups or the admin port';
  refuseMarked(versionDir === undefined ? path : dirname(versionDir), advice);
}

/**
 * Reads a data directory at a point in time: after the transaction `zxid`, or at `time`, which means before the first
 * transaction with a later timestamp. A moment after the end of the log returns the latest tree. The files are only
 * read, so a running server can be using them, including Apache ZooKeeper. The result is `unconfirmed` if it includes
 * transactions that are not known to be committed.
 *
 * Rejects with BAD_ARGUMENTS if the moment precedes the oldest files, or if `dataDir` is not a data directory.
 */
export async function openAt(dataDir: string, moment: Moment, options: ArchiveOptions = {}): Promise<PastTree> {
  checkNames(options, OPTIONS);
  return portableOpenAt(dataDir, moment, { ...options, ...hostParts(options) });
}

/** Options of {@link history}. */
export interface HistoryOptions extends Omit<PortableHistoryOptions, HostParts>, ArchiveOptions {}

/**
 * Yields every change of a znode since the oldest log in a data directory, in order. The files are only read, so a
 * running server can be using them. They are streamed, so the history can be larger than memory. A change that is not
 * known to be committed is `unconfirmed`.
 *
 * Throws BAD_ARGUMENTS for an invalid path, or if `dataDir` is not a data directory. If the log is corrupt, it throws
 * after yielding the changes before the corruption.
 */
export function history(
  dataDir: string,
  path: string,
  options: HistoryOptions = {},
): AsyncGenerator<ZnodeChange, void, undefined> {
  checkNames(options, ['recursive', ...OPTIONS]);
  return portableHistory(dataDir, path, { ...options, ...hostParts(options) });
}

/** Options of {@link backup}. */
export interface BackupOptions extends Omit<PortableBackupOptions, HostParts>, ArchiveOptions {}

/**
 * Writes the state in a data directory to `snapshot.<zxid>` in the directory `target`, and verifies the file by reading
 * it back. The data directory is only read, so a running server can be using it, including Apache ZooKeeper. The call
 * needs as much memory as the server's tree.
 *
 * Rejects with BAD_ARGUMENTS if `dataDir` is not a data directory, and with a DataError if data is corrupt or missing,
 * or if the directory's node has kept it in a custom storage.
 */
export async function backup(dataDir: string, target: string, options: BackupOptions = {}): Promise<Backup> {
  checkNames(options, ['moment', ...OPTIONS]);
  refuseStale(dataDir);
  return portableBackup(dataDir, withSlashes(target), { ...options, ...hostParts(options, [target]) });
}

/**
 * Restores a backup into the empty data directory of a new server. `source` is a backup file with any name, a directory
 * with exactly one backup, or a data directory including its log. Restore it on every server of the new ensemble
 * before starting any of them. Old sessions are closed, and zxids continue beyond those of the lost ensemble. The
 * result describes the backup, with the new snapshot as its `file`. After a restore that has begun and not finished, no
 * server starts on the directory until the restore is repeated.
 *
 * Rejects with BAD_ARGUMENTS if `dataDir` is not empty, if `source` is not a backup, or if it holds several, which the
 * message lists. Rejects with DIRECTORY_LOCKED, naming the process, if the directory is in use, and with a DataError if
 * `source` is corrupt, or is the directory of a node that has kept its data in a custom storage.
 */
export async function restore(source: string, dataDir: string, options: ArchiveOptions = {}): Promise<Backup> {
  checkNames(options, OPTIONS);
  refuseStale(source);
  const restored = await portableRestore(withSlashes(source), dataDir, {
    ...options,
    ...hostParts(options, [dataDir, options.dataLogDir]),
  });
  removeStorageMarker(dataDir);
  return restored;
}

/** For a path that archive/ splits into directory and name, which it does at `/`. Invalid values pass unchanged. */
const withSlashes = (path: string): string =>
  process.platform === 'win32' && typeof path === 'string' ? path.replaceAll('\\', '/') : path;

/**
 * The options of the archive functions that the Node.js host supplies.
 *
 * @internal
 */
type HostParts = 'fs' | 'gunzip' | 'clock' | 'applied';

/** `written` are the directories that the call writes to. archive/ reports those that are not paths. */
function hostParts(
  { onProgress, fileMode }: ArchiveOptions = {},
  written: readonly unknown[] = [],
): Pick<PortableArchiveOptions, HostParts> {
  if (written.length > 0 && fileMode !== undefined && !isFileMode(fileMode))
    throw badArgument(`fileMode ${FILE_MODE_RULE}`);
  const fs = nodeFileSystem({ roots: written.filter((path) => typeof path === 'string'), fileMode });
  return {
    fs: onProgress === undefined ? fs : meteredFileSystem(fs, onProgress),
    gunzip: nodeGunzip,
    clock: systemClock(),
  };
}

/** The admin page's access to the history in a server's own files. */
export const pageArchive = (dataDir: string, dataLogDir: string | undefined): PageArchive => ({
  openAt: (moment, signal, applied) => portableOpenAt(dataDir, moment, { dataLogDir, signal, applied, ...hostParts() }),
  history: (path, { onFirstAcl, ...query }) =>
    portableHistory(dataDir, path, { dataLogDir, ...query, ...hostParts() }, onFirstAcl),
  beginning: (signal) => historyStartOf(dataDir, { dataLogDir, signal, ...hostParts() }),
  isRepairing: async () => (await readdir(`${dataDir}/version-2`)).some((name) => name === WAIT_FILE || isMarker(name)),
});
