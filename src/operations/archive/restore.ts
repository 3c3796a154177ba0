import type Long from 'long';
import { counterOf, formatZxid, makeZxid, ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { Disk } from '../../io/storage/disk.ts';
import { parentDirOf, RESTORING_FILE, type SnapshotFile, snapshotAt, WATERMARK_FILE } from '../../io/storage/layout.ts';
import { openDirs, storeDirsOf } from '../../io/storage/placement.ts';
import { type Steps, step } from '../../io/storage/steps.ts';
import { EMPTY_WATERMARK, encodeSlot, SLOT_BYTES } from '../../io/storage/watermark.ts';
import { JuteWriter } from '../../io/wire/jute.ts';
import { EPOCH_TIME, epochAfterBackup, MAX_RESTORED_EPOCH, markRestored } from '../../server/replica/restored-state.ts';
import {
  type Backup,
  isServerDirectory,
  loadBackup,
  type ReadState,
  readWithRetry,
  store,
  summaryOf,
} from './backup.ts';
import { type ArchiveOptions, checkPaths, compressionOf, findFiles, namesIfDirectory } from './data-files.ts';
import { onlyBackupIn } from './only-backup.ts';
import { runToCompletion } from './run-steps.ts';

/**
 * Restores a backup into a new server's empty data directory. The output depends only on the backup, so the directories
 * of all servers agree, whenever each is restored.
 */
export function restore(source: string, dataDir: string, options: ArchiveOptions): Promise<Backup> {
  return runToCompletion(options.clock, put(source, dataDir, options), options.signal);
}

/** What the data directory of a server that has never run can contain. */
const NO_DATA = /^(?:myid|initialize|lost\+found|version-2|zab-ensemble\.(?:lock.*|session)|.*\.cfg(?:\..*)?)$/;
/** What the `version-2` of such a server can contain, including a snapshot that was being written. */
const NO_HISTORY = /^(?:lost\+found|tmp\.[\da-f]+)$/;
/** The same beside the marker of an unfinished restore. A server that has run there has left other files too. */
const UNFINISHED = /^(?:lost\+found|(?:tmp|snapshot)\.[\da-f]+|zab-ensemble\.(?:restoring|watermark(?:\.tmp)?))$/;

function* put(source: string, dataDir: string, options: ArchiveOptions): Steps<Backup> {
  checkPaths({ source, dataDir }, options);
  const { dataLogDir = dataDir } = options;
  const disk = new Disk(options.fs, true, options.gunzip);
  const reading = yield* findSource(disk, source, { ...options, dataLogDir: undefined });
  for (const directory of new Set([dataDir, dataLogDir])) yield* requireEmpty(disk, directory, NO_DATA);
  return yield* putState(source, reading, dataDir, options, 'manual');
}

/**
 * Writes the state that `reading` returns into a data directory without a history. `source` names it. A manual restore
 * marks the directory until it has succeeded, so that no server starts there. An automatic one must not: the next start
 * repeats it.
 */
export function* putState(
  source: string,
  reading: Steps<ReadState>,
  dataDir: string,
  options: ArchiveOptions,
  kind: 'manual' | 'automatic',
): Steps<Backup> {
  const { dataLogDir = dataDir, clock } = options;
  const disk = new Disk(options.fs, true, options.gunzip);
  const unlocks: Steps<void>[] = [];
  try {
    const configured = yield* openDirs(disk, { dataDir, dataLogDir }, function* (directory) {
      unlocks.push(yield* disk.lock(`${directory}/zab-ensemble.lock`, { waiting() {}, lost() {} }));
    });
    const { snapshots, logs } = storeDirsOf(configured);
    const marker = `${snapshots}/${RESTORING_FILE}`;
    const isRepeated = kind === 'manual' && (yield* disk.size(marker)) >= 0;
    yield* requireEmpty(disk, snapshots, isRepeated ? UNFINISHED : NO_HISTORY);
    if (logs !== snapshots) yield* requireEmpty(disk, logs, NO_HISTORY);
    // The marker precedes the reading, which takes most of the time and the memory.
    if (kind === 'manual') yield* disk.touch(marker);
    for (const name of yield* disk.readdir(snapshots))
      if (name !== RESTORING_FILE && name !== 'lost+found') yield* disk.remove(`${snapshots}/${name}`);
    // The new ensemble must not derive the same epoch from the clock as one that has just stopped.
    yield* step((done) => clock.setTimer(EPOCH_TIME - (clock.wall() % EPOCH_TIME), () => done(null)));
    let restored!: Backup;
    function* restoring(): Steps<ReadState> {
      const { tree, unconfirmedAfter } = yield* reading;
      restored = { ...summaryOf(source, tree), ...(unconfirmedAfter && { unconfirmedAfter }) };
      markRestored(tree, zxidAfter(tree.lastZxid));
      return { tree };
    }
    const { file, zxid } = yield* store(disk, snapshots, restoring());
    yield* writeWatermark(disk, snapshots, zxid);
    yield* disk.remove(marker);
    return { ...restored, file };
  } finally {
    for (const unlock of unlocks) yield* unlock;
  }
}

/** The counter is kept, so that different backups never result in the same zxid. */
export const restoredZxid = (zxid: Long): Long => makeZxid(epochAfterBackup(zxid), counterOf(zxid));

function zxidAfter(zxid: Long): Long {
  if (epochAfterBackup(zxid) > MAX_RESTORED_EPOCH)
    throw badArgument(`too few epochs are left after ${formatZxid(zxid)}: nothing was restored`);
  return restoredZxid(zxid);
}

/** Records that the snapshot is the entire history, although it has no log. */
function* writeWatermark(disk: Disk, directory: string, zxid: Long): Steps<void> {
  const slot = new JuteWriter(SLOT_BYTES);
  encodeSlot(slot, 0, { ...EMPTY_WATERMARK, ends: [zxid] });
  const bytes = new Uint8Array(2 * SLOT_BYTES);
  for (const at of [0, SLOT_BYTES]) bytes.set(slot.view(), at);
  yield* disk.replace(directory, WATERMARK_FILE, bytes);
}

/** Determines what kind of source `source` is. Returns the steps that read its state. */
function* findSource(disk: Disk, source: string, options: ArchiveOptions): Steps<Steps<ReadState>> {
  if ((yield* disk.size(source)) < 0) throw badArgument(`${source} does not exist`);
  const names = yield* namesIfDirectory(disk, source);
  if (names === undefined) return readFile(disk, source, options);
  if (isServerDirectory(source, names)) return readWithRetry(() => findFiles(source, options, source), options);
  if (names.includes('version-2')) return readWithRetry(() => findFiles(source, options), options);
  const only = yield* onlyBackupIn(disk, source, names);
  if (only === undefined)
    throw badArgument(`${source} holds no backup named snapshot.<zxid> or backup.…: specify the file itself`);
  const path = `${source}/${only.name}`;
  return readBackup(disk, { path, zxid: only.zxid, compression: yield* compressionOf(disk, path) });
}

function* readBackup(disk: Disk, file: SnapshotFile): Steps<ReadState> {
  return { tree: yield* loadBackup(disk, file) };
}

function* readFile(disk: Disk, path: string, options: ArchiveOptions): Steps<ReadState> {
  const named = snapshotAt(path);
  // A root keeps its slash: on Windows, `C:` alone is the current directory of that drive.
  const directory = path.includes('/') ? parentDirOf(path).replace(/^(?:[a-z]:)?$/i, '$&/') : '.';
  if (named === undefined || !isServerDirectory(directory, yield* disk.readdir(directory))) {
    return yield* readBackup(disk, { path, zxid: ZXID_NONE, compression: yield* compressionOf(disk, path) });
  }
  const state = yield* readWithRetry(() => findFiles(directory, options, directory), options);
  const { tree } = state;
  if (zxidEquals(tree.lastZxid, named.zxid)) return state;
  throw badArgument(
    `${path} is not a valid backup: the files next to it continue to ${formatZxid(tree.lastZxid)}. Restore ${directory} to include them`,
  );
}

function* requireEmpty(disk: Disk, directory: string, allowed: RegExp): Steps<void> {
  const found = (yield* disk.namesIn(directory)).filter((name) => !allowed.test(name)).sort();
  if (found.length === 0) return;
  const more = found.length > 3 ? ` and ${found.length - 3} more` : '';
  throw badArgument(`${directory} is not empty: it holds ${found.slice(0, 3).join(', ')}${more}`);
}
