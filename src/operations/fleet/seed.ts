import type Long from 'long';
import { DataError } from '../../base/model/errors.ts';
import { checksumOf } from '../../io/storage/checksums.ts';
import type { Disk } from '../../io/storage/disk.ts';
import { identityIn } from '../../io/storage/ensemble-files.ts';
import { IDENTITY_FILE, nameOf, readServerId, snapshotAt, WATERMARK_FILE } from '../../io/storage/layout.ts';
import type { Steps } from '../../io/storage/steps.ts';
import { refuseUnfinishedRestore } from '../../io/storage/unfinished-restore.ts';
import { parseIdentity } from '../../zab/identity.ts';

/** The data in the directory of an instance that has no ensemble yet, from which a fleet can be founded. */
export interface Seed {
  /** Equal only for restores of one backup. */
  readonly name: string;
  /** The id that the directory already has. */
  readonly serverId: number | undefined;
  /** The zxid of the restore, if the data is a restored backup. */
  readonly zxid?: Long;
}

/** Where a snapshot has its digest and its checksums. */
const TAIL_BYTES = 64;
/** What an interrupted automatic restore or a file system leaves in an empty directory. */
const NO_HISTORY = /^(?:lost\+found|tmp\..*|.*\.tmp)$/;

export function* hasHistory(disk: Disk, dataDir: string): Steps<boolean> {
  return (yield* namesOf(disk, dataDir)).length > 0;
}

export function* namesOf(disk: Disk, dataDir: string): Steps<string[]> {
  return (yield* disk.namesIn(`${dataDir}/version-2`)).filter((name) => !NO_HISTORY.test(name));
}

export function* storedIdentity(disk: Disk, dataDir: string): Steps<ReturnType<typeof parseIdentity>> {
  const text = yield* disk.readUtf8(`${dataDir}/version-2/${IDENTITY_FILE}`);
  return parseIdentity(text === undefined ? undefined : identityIn(text));
}

/**
 * Accepts the history of a single server and the result of a restore. Throws FOREIGN for any other: that of a member
 * might be outdated or uncommitted, and its ensemble might still run.
 */
export function* readSeed(disk: Disk, dataDir: string): Steps<Seed> {
  yield* refuseUnfinishedRestore(disk, `${dataDir}/version-2`);
  const serverId = readServerId((yield* disk.readText(`${dataDir}/myid`)) ?? '');
  const identity = yield* storedIdentity(disk, dataDir);
  if (identity?.isAlone) return { name: `single server ${identity.id}`, serverId };
  const [name, ...others] = (yield* namesOf(disk, dataDir)).filter((file) => file !== WATERMARK_FILE);
  const path = `${dataDir}/version-2/${name}`;
  const snapshot = snapshotAt(path);
  if (others.length > 0 || snapshot === undefined) {
    const problem = `${dataDir} has the data of a server that did not use discover, and is not known to have run alone`;
    const advice = 'use an empty directory, or found a fleet from this data with `zab-ensemble restore`';
    throw new DataError('FOREIGN', `${problem}. Nothing was changed: ${advice} (docs/operations/backups.md)`);
  }
  return { name: yield* restoredName(disk, path), serverId, zxid: snapshot.zxid };
}

/** The name of the seed that consists of the snapshot at `path`. */
export function* restoredName(disk: Disk, path: string): Steps<string> {
  const size = yield* disk.size(path);
  const tail: number[] = [];
  yield* disk.readChunks(path, size, (chunk) => tail.push(...chunk) > 0, Math.max(0, size - TAIL_BYTES));
  return `restored ${nameOf(path)} ${checksumOf(tail.join()).toString(16)}`;
}
