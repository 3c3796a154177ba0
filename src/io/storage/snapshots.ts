import type Long from 'long';
import type { SnapshotSink, SnapshotSource } from '../../base/model/records.ts';
import { formatZxid } from '../../base/model/zxid.ts';
import { allocBytes } from '../../base/util/bytes.ts';
import { type Gunzip, GunzipError, type NewGunzip } from '../../seams/gunzip.ts';
import type { Logger } from '../../seams/logger.ts';
import { adler32 } from '../wire/adler32.ts';
import {
  checkSnapshotHeader,
  isSeal,
  SEAL_BYTES,
  SNAPSHOT_HEADER_BYTES,
  SnapshotError,
  SnapshotFileReader,
  SnapshotFileWriter,
} from '../wire/snapshot.ts';
import type { Disk } from './disk.ts';
import { installPath, listInstalls, listSnapshots, parentDirOf, type SnapshotFile, type StoreDirs } from './layout.ts';
import {
  beginQuarantine,
  endQuarantine,
  hasHistory,
  moveHistory,
  pendingQuarantines,
  quarantineDirOf,
} from './quarantine.ts';
import { SnappyDecoder } from './snappy.ts';
import { type Steps, step } from './steps.ts';
import { lacksSpace } from './storage-error.ts';

/** Compressed bytes per turn of the event loop. They expand to several times as much. */
const COMPRESSED_BYTES = 0x4000;

/**
 * Writes and syncs a snapshot file, but not its directory entry. The event loop is free between pieces. A piece that
 * does not fit is written again after `makeRoom`.
 */
export function* writeSnapshot(
  disk: Disk,
  path: string,
  source: SnapshotSource,
  makeRoom?: () => Steps<void>,
): Steps<void> {
  if ((yield* disk.size(path)) >= 0) yield* disk.unlink(path);
  const file = yield* disk.open(path, 'create');
  try {
    const writer = new SnapshotFileWriter(source);
    let at = 0;
    for (let piece = writer.next(); piece !== null; piece = writer.next()) {
      try {
        yield* file.write(piece, piece.length, at);
      } catch (error) {
        if (makeRoom === undefined || !lacksSpace(error)) throw error;
        yield* makeRoom();
        yield* file.write(piece, piece.length, at);
      }
      at += piece.length;
    }
    yield* file.sync();
  } finally {
    yield* file.close();
  }
}

/** Deletes an unfinished file. If that fails, the next start deletes it. */
export function* discard(disk: Disk, path: string): Steps<void> {
  try {
    if ((yield* disk.size(path)) >= 0) yield* disk.unlink(path);
  } catch {
    // The caller reports the error that made the file useless.
  }
}

/**
 * Replaces the entire history with the snapshot at `temporary`. After the first rename the old history is obsolete: if
 * the server crashes, {@link finishInstall} completes the installation at the next start, before anything is read. The
 * old files are moved away before the snapshot gets its final name. Otherwise a log or snapshot beyond its zxid would
 * be mistaken for its continuation.
 */
export function* install(disk: Disk, dirs: StoreDirs, temporary: string, zxid: Long, logger: Logger): Steps<void> {
  yield* disk.rename(temporary, installPath(dirs, zxid));
  yield* disk.syncDir(dirs.snapshots);
  yield* finishInstall(disk, dirs, logger);
}

/** Completes an installation that has started. The old history is quarantined. */
export function* finishInstall(disk: Disk, dirs: StoreDirs, logger: Logger): Steps<void> {
  const own = new Set([dirs.snapshots, dirs.logs]);
  const pending: SnapshotFile[] = [];
  for (const directory of own) pending.push(...(yield* listInstalls(disk, directory)));
  if (pending.length === 0) return;
  if (pending.length > 1)
    throw new Error(
      `${pending.map((file) => file.path).join(' and ')}: only one of these can be the snapshot to install`,
    );
  const [file] = pending;
  const begun = (yield* pendingQuarantines(disk, dirs)).find(({ reason }) => reason === 'replaced');
  if (begun !== undefined || (yield* hasHistory(disk, dirs))) {
    const quarantine = begun ?? (yield* beginQuarantine(disk, dirs, 'replaced'));
    yield* moveHistory(disk, dirs, quarantine);
    yield* endQuarantine(disk, dirs, quarantine);
    const place = quarantineDirOf(dirs.snapshots, quarantine);
    logger('info', 'replacing the history with a snapshot: the old files are quarantined', {
      zxid: formatZxid(file.zxid),
      place,
    });
  } else {
    for (const directory of own)
      for (const empty of yield* listSnapshots(disk, directory)) yield* disk.remove(empty.path);
  }
  yield* disk.rename(file.path, file.path.replace(/install(\.[0-9a-f]+)$/, 'snapshot$1'));
  yield* disk.syncDir(parentDirOf(file.path));
}

/** Reads a snapshot into `sink`. Throws {@link SnapshotError} if it cannot be used. */
export function* loadSnapshot(disk: Disk, file: SnapshotFile, sink: SnapshotSink): Steps<void> {
  const size = yield* disk.size(file.path);
  const reader = new SnapshotFileReader(file.zxid, sink, file.compression === 'none' ? size : 0);
  if (file.compression === 'gzip') {
    if (disk.gunzip === undefined)
      throw new SnapshotError('it is compressed with gzip, and this storage has no `gunzip` to decompress it', false);
    yield* readGzip(disk, disk.gunzip, file.path, size, reader);
  } else if (file.compression === 'snappy') {
    const decoder = new SnappyDecoder((chunk) => reader.push(chunk));
    yield* readCompressed(disk, file.path, size, (chunk) => void decoder.push(chunk));
    decoder.end();
  } else {
    yield* disk.readChunks(file.path, size, (chunk) => {
      reader.push(chunk);
      return true;
    });
  }
  reader.end();
}

/** Passes a file to `take` in small chunks, and runs the steps that it returns before reading on. */
function* readCompressed(
  disk: Disk,
  path: string,
  size: number,
  take: (chunk: Uint8Array) => Steps<void> | undefined,
): Steps<void> {
  const file = yield* disk.open(path, 'read');
  try {
    for (let at = 0; at < size; at += COMPRESSED_BYTES) {
      const chunk = allocBytes(Math.min(COMPRESSED_BYTES, size - at));
      const count = yield* file.read(chunk, 0, chunk.length, at);
      yield* take(chunk.subarray(0, count)) ?? [];
    }
  } finally {
    yield* file.close();
  }
}

function* readGzip(disk: Disk, gunzip: NewGunzip, path: string, size: number, reader: SnapshotFileReader): Steps<void> {
  const decompressor: Gunzip = gunzip((chunk) => reader.push(chunk));
  try {
    yield* readCompressed(disk, path, size, (chunk) => step((done) => decompressor.push(chunk, done)));
    yield* step((done) => decompressor.end(done));
  } catch (error) {
    if (error instanceof GunzipError) throw new SnapshotError(`invalid gzip data: ${error.message}`, error.incomplete);
    throw error;
  } finally {
    decompressor.close();
  }
}

const NOOP_SINK: SnapshotSink = { begin() {}, nodes() {}, end() {} };

/** Why a snapshot file cannot be used; null if it is intact. Reads the whole file. */
export function* findFault(disk: Disk, file: SnapshotFile): Steps<SnapshotError | null> {
  try {
    if (file.compression === 'none' && (yield* hasValidSeal(disk, file.path))) return null;
    // The quick check does not apply or has failed: decode the file to find out whether and where it is corrupt.
    yield* loadSnapshot(disk, file, NOOP_SINK);
    return null;
  } catch (error) {
    if (error instanceof SnapshotError) return error;
    throw error;
  }
}

/** Every snapshot ends with a checksum over everything before it, so most need no decoding. */
function* hasValidSeal(disk: Disk, path: string): Steps<boolean> {
  const size = yield* disk.size(path);
  if (size < SNAPSHOT_HEADER_BYTES + SEAL_BYTES) return false;
  const sealAt = size - SEAL_BYTES;
  let at = 0;
  let sum = 1;
  let sealed = false;
  const seal = allocBytes(SEAL_BYTES);
  yield* disk.readChunks(path, size, (chunk) => {
    if (at === 0 && chunk.length >= SNAPSHOT_HEADER_BYTES) checkSnapshotHeader(chunk);
    const covered = Math.max(0, Math.min(chunk.length, sealAt - at));
    sum = adler32(chunk, 0, covered, sum);
    if (covered < chunk.length) seal.set(chunk.subarray(covered), at + covered - sealAt);
    at += chunk.length;
    sealed = at === size;
    return true;
  });
  return sealed && isSeal(seal, 0, sum);
}

/** Names an unusable snapshot in messages. */
export const describeFault = (file: SnapshotFile, fault: SnapshotError): string =>
  `${file.path} (${formatZxid(file.zxid)}): ${fault.message}`;
