import type Long from 'long';
import { compareZxid, parseZxidHex, zxidHex } from '../../base/model/zxid.ts';
import type { Disk } from './disk.ts';
import type { Steps } from './steps.ts';

/*
 * File names in a ZooKeeper data directory (docs/internals/protocol/files.md#transaction-log,
 * docs/internals/protocol/files.md#snapshots). Two kinds are specific to this library, and ZooKeeper ignores them:
 * `tmp.*` is a file that is being written, and `install.<zxid>` is a complete snapshot that is about to replace the
 * entire history.
 */

const SNAPSHOT = /^snapshot\.([0-9a-f]{1,16})(\.gz|\.snappy)?$/;
const LOG = /^log\.([0-9a-f]{1,16})$/;
const INSTALL = /^install\.([0-9a-f]{1,16})$/;
/** Leftovers of interrupted writes in `version-2`: this library's, and ZooKeeper's for its epoch files. */
const LEFTOVER =
  /^tmp\.(?:folder|(?:log\.|snapshot\.)?[0-9a-f]{1,16}(?:\.gz|\.snappy)?|(?:accepted|current)Epoch|zab-ensemble\..+)$|^(?:(?:accepted|current)Epoch|zab-ensemble\.(?:log-dir|log-copies|identity))\.tmp$/;
/** Leftovers in the parent of `version-2`, which the application might use too. */
const PARENT_LEFTOVER = /^(?:myid|zab-ensemble\.(?:config|log-id|log-owner))\.tmp$/;

/** The prefix of the lock files in `dataDir` and `dataLogDir`. */
export const LOCK_FILE = 'zab-ensemble.lock';
/** In `dataDir`: the configuration text that the ensemble has agreed on. */
export const CONFIG_FILE = 'zab-ensemble.config';
/** In `dataDir`: the id under which the server rejoins. It becomes `myid` once the join is committed. */
export const PROPOSED_ID_FILE = 'zab-ensemble.proposed-id';
/** In `dataDir`: the state of a server that was started with `discover`. */
export const INSTANCE_FILE = 'zab-ensemble.copy';
/** In `dataDir`: the id of `node.session`, which the next process closes. */
export const SESSION_FILE = 'zab-ensemble.session';
/** Next to the snapshots: the ensemble's identity. */
export const IDENTITY_FILE = 'zab-ensemble.identity';
/** Next to the snapshots: a lower bound on what the directory holds. */
export const WATERMARK_FILE = 'zab-ensemble.watermark';
/** Next to the snapshots, from a quarantine until the next synchronisation. */
export const WAIT_FILE = 'zab-ensemble.wait';
/** Next to the snapshots, while an operator's restore is in progress. */
export const RESTORING_FILE = 'zab-ensemble.restoring';

export interface SnapshotFile {
  readonly path: string;
  readonly zxid: Long;
  readonly compression: 'none' | 'gzip' | 'snappy';
}

/** `zxid` is the one in the file's name, which is that of the first record. */
export interface LogFile {
  readonly path: string;
  readonly zxid: Long;
}

/** The number in the first line of `myid`; undefined if that line is not a number. */
export function readServerId(text: string): number | undefined {
  const [, digits] = /^[ \t]*(\d{1,15})[ \t]*(?:[\r\n]|$)/.exec(text) ?? [];
  return digits === undefined ? undefined : Number(digits);
}

/** The directories of one store. Both can be the same directory. */
export interface StoreDirs {
  /** `<dataDir>/version-2` */
  readonly snapshots: string;
  /** `<dataLogDir>/version-2` */
  readonly logs: string;
}

export const snapshotPath = (dirs: StoreDirs, zxid: Long): string => `${dirs.snapshots}/snapshot.${zxidHex(zxid)}`;
export const installPath = (dirs: StoreDirs, zxid: Long): string => `${dirs.snapshots}/install.${zxidHex(zxid)}`;
export const temporaryPath = (dirs: StoreDirs, zxid: Long): string => `${dirs.snapshots}/tmp.${zxidHex(zxid)}`;
export const logPath = (dirs: StoreDirs, zxid: Long): string => `${dirs.logs}/log.${zxidHex(zxid)}`;

export const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
export const parentDirOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));

/** The snapshot at a path; undefined if the name is not a snapshot name. */
export function snapshotAt(path: string): SnapshotFile | undefined {
  const [, hex, suffix] = SNAPSHOT.exec(nameOf(path)) ?? [];
  const zxid = parseZxidHex(hex ?? '');
  if (zxid === undefined) return undefined;
  return { path, zxid, compression: suffix === '.gz' ? 'gzip' : suffix === '.snappy' ? 'snappy' : 'none' };
}

/** All snapshots in a directory, newest first. */
export function* listSnapshots(disk: Disk, directory: string): Steps<SnapshotFile[]> {
  const found: SnapshotFile[] = [];
  for (const name of yield* disk.readdir(directory)) {
    const file = snapshotAt(`${directory}/${name}`);
    if (file !== undefined) found.push(file);
  }
  return found.sort((a, b) => compareZxid(b.zxid, a.zxid));
}

/** All log files in a directory, oldest first. */
export function* listLogs(disk: Disk, directory: string): Steps<LogFile[]> {
  const found: LogFile[] = [];
  for (const name of yield* disk.readdir(directory)) {
    const zxid = parseZxidHex(LOG.exec(name)?.[1] ?? '');
    if (zxid !== undefined) found.push({ path: `${directory}/${name}`, zxid });
  }
  return found.sort((a, b) => compareZxid(a.zxid, b.zxid));
}

/**
 * The snapshots whose installation was interrupted. There is at most one, unless files were copied
 * by hand.
 */
export function* listInstalls(disk: Disk, directory: string): Steps<SnapshotFile[]> {
  const found: SnapshotFile[] = [];
  for (const name of yield* disk.readdir(directory)) {
    const zxid = parseZxidHex(INSTALL.exec(name)?.[1] ?? '');
    if (zxid !== undefined) found.push({ path: `${directory}/${name}`, zxid, compression: 'none' });
  }
  return found;
}

/**
 * Index of the first file to read for the records after `zxid`: the last file whose name is not
 * above `zxid`, or 0.
 */
export function firstLogFor(logs: readonly LogFile[], zxid: Long): number {
  let index = 0;
  for (let i = 1; i < logs.length; i++) if (compareZxid(logs[i].zxid, zxid) <= 0) index = i;
  return index;
}

/** The total size of all files in a directory, in bytes. */
export function* bytesIn(disk: Disk, directory: string): Steps<number> {
  let bytes = 0;
  // A file that was deleted since `readdir` has the size -1.
  for (const name of yield* disk.readdir(directory)) bytes += Math.max(0, yield* disk.size(`${directory}/${name}`));
  return bytes;
}

/** Removes the leftovers of interrupted writes from a `version-2` directory and from its parent. */
export function* removeLeftovers(disk: Disk, directory: string): Steps<void> {
  for (const [where, pattern] of [
    [parentDirOf(directory), PARENT_LEFTOVER],
    [directory, LEFTOVER],
  ] as const) {
    for (const name of yield* disk.readdir(where)) if (pattern.test(name)) yield* disk.unlink(`${where}/${name}`);
  }
}
