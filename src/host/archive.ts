import type { PageArchive } from '../admin/page-archive.ts';
import {
  type Backup,
  type BackupOptions as PortableBackupOptions,
  backup as portableBackup,
} from '../archive/backup.ts';
import { type HistoryOptions as PortableHistoryOptions, history as portableHistory } from '../archive/changes.ts';
import type { ArchiveOptions as PortableArchiveOptions } from '../archive/data-files.ts';
import { type Moment, type PastTree, openAt as portableOpenAt } from '../archive/past-tree.ts';
import type { ZnodeChange } from '../archive/path-search.ts';
import { restore as portableRestore } from '../archive/restore.ts';
import { beginningOf } from '../archive/span.ts';
import { systemClock } from '../seams/system-clock.ts';
import { nodeFileSystem } from './disk/file-system.ts';
import { nodeGunzip } from './disk/gunzip.ts';

/** Options of {@link openAt}. */
export interface ArchiveOptions extends Omit<PortableArchiveOptions, HostParts> {}

/**
 * Reads a data directory as it was after the transaction `zxid`, or at `time`, which is before the
 * first transaction with a later time. A moment after the end of the log gives the latest tree. The
 * files are only read, so a server may be using them, Apache ZooKeeper's too.
 *
 * Rejects with BAD_ARGUMENTS if the files begin later, or are those of no server.
 */
export function openAt(dataDir: string, moment: Moment, options: ArchiveOptions = {}): Promise<PastTree> {
  return portableOpenAt(dataDir, moment, { ...options, ...hostParts() });
}

/** Options of {@link history}. */
export interface HistoryOptions extends Omit<PortableHistoryOptions, HostParts> {}

/**
 * Every change of a znode since the oldest log in a data directory, in order. The files are only
 * read, one piece after the other, so a server may be using them, and the history may be longer than
 * the memory.
 *
 * Throws BAD_ARGUMENTS for a path that no znode can have and for files of no server. Where the log is
 * damaged it throws after the last change before that.
 */
export function history(
  dataDir: string,
  path: string,
  options: HistoryOptions = {},
): AsyncGenerator<ZnodeChange, void, undefined> {
  return portableHistory(dataDir, path, { ...options, ...hostParts() });
}

/** Options of {@link backup}. */
export interface BackupOptions extends Omit<PortableBackupOptions, HostParts> {}

/**
 * Writes the state in a data directory to the folder `target`, as `snapshot.<zxid>`, and reads it
 * again. The data directory is only read, so a server may be using it, Apache ZooKeeper's too. It
 * takes as much memory as the tree of a server.
 *
 * Rejects with BAD_ARGUMENTS for files of no server, and with a DataError if data is corrupt or missing.
 */
export function backup(dataDir: string, target: string, options: BackupOptions = {}): Promise<Backup> {
  return portableBackup(dataDir, target, { ...options, ...hostParts() });
}

/**
 * Puts a backup into the empty data directory of a new server. `source` is a file of any name, a
 * directory whose newest backup is taken, or a data directory with its log. Every server of a new
 * ensemble needs it before any of them starts. Old sessions end, and zxids continue beyond those of
 * the lost ensemble. The result describes the backup, and its `file` is the new snapshot.
 *
 * Rejects with BAD_ARGUMENTS if the directory is not empty or `source` is no backup, and with an
 * error that names the process if the directory is in use.
 */
export function restore(source: string, dataDir: string, options: ArchiveOptions = {}): Promise<Backup> {
  return portableRestore(source, dataDir, { ...options, ...hostParts() });
}

/** What the archive needs of the host. */
type HostParts = 'fs' | 'gunzip' | 'clock';
const hostParts = (): Pick<PortableArchiveOptions, HostParts> => ({
  fs: nodeFileSystem(),
  gunzip: nodeGunzip,
  clock: systemClock(),
});

/** The past of a server, from its own files. */
export const pageArchive = (dataDir: string, dataLogDir: string | undefined): PageArchive => ({
  openAt: (moment) => portableOpenAt(dataDir, moment, { dataLogDir, ...hostParts() }),
  history: (path, { onFirstAcl, ...query }) =>
    portableHistory(dataDir, path, { dataLogDir, ...query, ...hostParts() }, onFirstAcl),
  beginning: () => beginningOf(dataDir, { dataLogDir, ...hostParts() }),
});
