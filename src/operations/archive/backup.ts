import Long from 'long';
import { formatZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { octetsFromText } from '../../base/util/bytes.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { corrupt } from '../../io/storage/checksums.ts';
import { Disk, DiskError } from '../../io/storage/disk.ts';
import { nameOf, type SnapshotFile, snapshotPath, temporaryPath } from '../../io/storage/layout.ts';
import { discard, loadSnapshot, writeSnapshot } from '../../io/storage/snapshots.ts';
import type { Steps } from '../../io/storage/steps.ts';
import { SnapshotError } from '../../io/wire/snapshot.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { type ArchiveOptions, checkPaths, type DataFiles, findFiles } from './data-files.ts';
import { copyOfMoment, type Moment, type PastState, readPast } from './past-tree.ts';
import { READ_ATTEMPTS, runToCompletion } from './run-steps.ts';
import { StateSink } from './state-sink.ts';
import { labelOf } from './store/label.ts';

/*
 * A backup is a ZooKeeper snapshot file that holds exactly one state. A running server's snapshots are fuzzy: they need
 * the log. The last block of a snapshot has the zxid and the digest of the tree at its end, so a backup is recognised
 * by znodes that match this digest.
 */

/** A backup that has been read back and verified. */
export interface Backup {
  readonly file: string;
  /** The last transaction in it. */
  readonly zxid: Long;
  /** ZooKeeper's digest of all znodes: equal trees have equal digests. */
  readonly digest: Long;
  readonly znodes: number;
  readonly sessions: number;
  /**
   * Set if the state was read from a data directory that does not show that the transactions after this zxid were
   * committed. They are included, because they might have been acknowledged. A backup file does not record this.
   */
  readonly unconfirmedAfter?: Long;
  /** When the last transaction was made. Set if the state was read from a data directory whose log has it. */
  readonly time?: Date;
}

/** A state to write, from a data directory or a backup file. */
export type ReadState = Pick<PastState, 'tree'> &
  Partial<Pick<PastState, 'unconfirmedAfter' | 'time'>> & { readonly label?: string };

export interface BackupOptions extends ArchiveOptions {
  /**
   * The point in time to back up.
   * @default the latest
   */
  readonly moment?: Moment | undefined;
}

/**
 * Writes the state in a data directory to the directory `target`, as `snapshot.<zxid>`. The files are only read, so a
 * server can be using them. Digests in the log are verified during the replay, and the backup is read back at the end.
 *
 * Rejects with BAD_ARGUMENTS if `dataDir` is not a data directory, and with a DataError that names any corrupt file.
 */
export async function backup(dataDir: string, target: string, options: BackupOptions): Promise<Backup> {
  const moment = options.moment && copyOfMoment(options.moment);
  return runToCompletion(options.clock, save(dataDir, target, { ...options, moment }), options.signal);
}

const SERVER_FILE = /^(?:log\.[\da-f]+|(?:accepted|current)Epoch|zab-ensemble\.(?:log-dir|watermark|restoring))$/;

/** Whether the snapshots in a directory with these entries belong to a log. */
export const isServerDirectory = (directory: string, names: readonly string[]): boolean =>
  nameOf(directory) === 'version-2' || names.some((name) => SERVER_FILE.test(name));

function* save(dataDir: string, target: string, options: BackupOptions): Steps<Backup> {
  checkPaths({ dataDir, target }, options);
  const disk = new Disk(options.fs, true, options.gunzip);
  yield* disk.mkdir(target);
  if (isServerDirectory(target, yield* disk.readdir(target)))
    throw badArgument(`${target} is a server's data directory`);
  function* reading(): Steps<ReadState> {
    const state = yield* readWithRetry(() => findFiles(dataDir, options), options);
    const wall = state.time?.getTime() ?? options.clock.wall();
    return { ...state, label: yield* labelOf(disk, dataDir, state.tree.lastZxid, wall) };
  }
  return yield* store(disk, target, reading());
}

/** Writes a state to a directory and reads it back. The file gets its final name once it is verified. */
export function* store(disk: Disk, directory: string, reading: Steps<ReadState>): Steps<Backup> {
  const { temporary, zxid, digest, unconfirmedAfter, time } = yield* write(disk, directory, reading);
  try {
    const written = yield* check(disk, { path: temporary, zxid, compression: 'none' });
    if (!written.digest.equals(digest))
      throw new Error(`${temporary}: its digest does not match the state that was written`);
    const file = snapshotPath({ snapshots: directory, logs: directory }, zxid);
    yield* rejectForeignBackup(disk, { path: file, zxid, compression: 'none' }, digest);
    yield* disk.rename(temporary, file);
    yield* disk.syncDir(directory);
    const made = { ...written, file, ...(unconfirmedAfter && { unconfirmedAfter }) };
    // Not enumerable, so that the result still equals that of a restore of the file, which has no time.
    return Object.defineProperty(made, 'time', { value: time });
  } catch (error) {
    yield* discard(disk, temporary);
    throw error;
  }
}

/** The tree is no longer referenced when this returns, so its memory can be reclaimed. */
function* write(
  disk: Disk,
  directory: string,
  reading: Steps<ReadState>,
): Steps<{ temporary: string; zxid: Long; digest: Long } & Omit<ReadState, 'tree'>> {
  const { tree, label = '', ...facts } = yield* reading;
  // The membership is the old ensemble's. A new ensemble would adopt it as its own.
  tree.setConfig(octetsFromText(label), ZXID_NONE, 0);
  const source = tree.openSnapshot();
  const temporary = temporaryPath({ snapshots: directory, logs: directory }, source.zxid);
  try {
    yield* writeSnapshot(disk, temporary, source);
  } catch (error) {
    yield* discard(disk, temporary);
    throw error;
  } finally {
    source.close();
  }
  return { temporary, zxid: tree.lastZxid, digest: tree.digest(), ...facts };
}

/** Reads the entire state and verifies its digests, retrying if a running server changes the files. */
export function* readWithRetry(find: () => Steps<DataFiles>, options: BackupOptions): Steps<ReadState> {
  for (let attempt = 1; ; attempt++) {
    try {
      const files = yield* find();
      const {
        tree,
        damage: corruption,
        ...facts
      } = yield* readPast(files, options.moment ?? { zxid: Long.MAX_UNSIGNED_VALUE }, true);
      if (corruption !== undefined) {
        throw corrupt(
          `${corruption}. Nothing was written. The readable state ends at ${formatZxid(tree.lastZxid)}: \`backup --to\` saves it`,
        );
      }
      if (tree.digestMismatches > 0)
        throw corrupt(`${files.dirs.snapshots}: the digests in its files do not match its znodes`);
      return { tree, ...facts };
    } catch (error) {
      const isTransient = !(error instanceof DiskError) || error.code === 'ENOENT';
      if (!isTransient || attempt === READ_ATTEMPTS || options.signal?.aborted) throw error;
    }
  }
}

/** Two ensembles can have the same zxids. */
function* rejectForeignBackup(disk: Disk, file: SnapshotFile, digest: Long): Steps<void> {
  if ((yield* disk.size(file.path)) < 0) return;
  const other = yield* check(disk, file);
  if (!other.digest.equals(digest)) throw badArgument(`${file.path} is the backup of another ensemble`);
}

function* check(disk: Disk, file: SnapshotFile): Steps<Backup> {
  return summaryOf(file.path, yield* loadBackup(disk, file));
}

export const summaryOf = (file: string, tree: ZnodeTree): Backup => ({
  file,
  zxid: tree.lastZxid,
  digest: tree.digest(),
  znodes: tree.nodeCount,
  sessions: tree.sessions.size,
});

/** Reads a backup, and verifies its checksums and its digest. The file name does not matter. */
export function* loadBackup(disk: Disk, file: SnapshotFile): Steps<ZnodeTree> {
  const sink = new StateSink(true);
  try {
    yield* loadSnapshot(disk, file, sink);
  } catch (error) {
    if (error instanceof SnapshotError) throw corrupt(`${file.path}: ${error.message}`);
    throw error;
  }
  return backupIn(sink, file.path);
}

/** The tree of a backup that was loaded with digests. Throws BAD_ARGUMENTS unless it is one exact state. */
export function backupIn(sink: StateSink, path: string): ZnodeTree {
  const { tree, highest, isExact, withoutAcl } = sink.state();
  if (isExact !== true || withoutAcl !== undefined) {
    const reason =
      isExact === undefined ? 'it has no digest that proves it complete' : 'its tree changed while it was written';
    throw badArgument(`${path} is not a valid backup: ${reason}. Restore a directory that also has the subsequent log`);
  }
  tree.lastZxid = highest;
  return tree;
}
