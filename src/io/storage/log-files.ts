import type Long from 'long';
import { compareZxid, epochOf, followsInHistory, formatZxid, ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { allocBytes } from '../../base/util/bytes.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import {
  LOG_HEADER_BYTES,
  type LogEnd,
  LogReader,
  MAX_TORN_BYTES,
  RECORD_OVERHEAD,
  type RecordSink,
} from '../wire/txnlog.ts';
import { corrupt } from './checksums.ts';
import type { Disk } from './disk.ts';
import { firstLogFor, type LogFile, listLogs, type StoreDirs } from './layout.ts';
import type { Steps } from './steps.ts';

/** Reads one file up to byte `limit`, from its start or from the record at offset `from`. Errors name the file. */
export function* readLogFile(
  disk: Disk,
  file: LogFile,
  limit: number,
  sink: RecordSink,
  from = 0,
): Steps<{ end: LogEnd; records: number }> {
  const reader = new LogReader(sink, from);
  const size = Math.min(limit, yield* disk.size(file.path));
  const take = (chunk: Uint8Array): boolean => {
    reader.push(chunk);
    return reader.wantsMore;
  };
  yield* disk.readChunks(file.path, size, take, from);
  return { end: reader.end(), records: reader.records };
}

export const corruptionError = (file: LogFile, end: LogEnd): Error =>
  corrupt(`${file.path}: corrupt at offset ${end.offset}: ${end.reason}`);

/** A record found in a log. */
export interface FoundRecord {
  readonly zxid: Long;
  readonly payload: Uint8Array;
}

/** The first record of a file; undefined if it holds none. */
export function* firstRecord(disk: Disk, file: LogFile): Steps<FoundRecord | undefined> {
  let found: FoundRecord | undefined;
  yield* readLogFile(disk, file, Number.MAX_SAFE_INTEGER, (zxid, payload) => {
    found = { zxid, payload };
    return false;
  });
  return found;
}

/** The last record in these files, oldest first; undefined if they hold none. */
export function* lastRecord(disk: Disk, logs: readonly LogFile[]): Steps<FoundRecord | undefined> {
  for (const file of logs.toReversed()) {
    const found: FoundRecord[] = [];
    const { end } = yield* readLogFile(disk, file, Number.MAX_SAFE_INTEGER, (zxid, payload) => {
      found[0] = { zxid, payload };
      return true;
    });
    if (end.kind === 'corrupt') throw corruptionError(file, end);
    if (found.length > 0) return found[0];
  }
  return undefined;
}

/** The zxid of the last record before any corruption, or the one in the file's name. */
export function* lastIntactZxid(disk: Disk, file: LogFile): Steps<Long> {
  let last = file.zxid;
  yield* readLogFile(disk, file, Number.MAX_SAFE_INTEGER, (zxid) => {
    last = zxid;
    return true;
  });
  return last;
}

/**
 * Whether the same record, byte for byte, is in these files. If so, everything before it is the
 * same too.
 */
export function* holdsRecord(disk: Disk, logs: readonly LogFile[], record: FoundRecord): Steps<boolean> {
  let isHeld = false;
  let isPast = false;
  for (const file of logs.slice(firstLogFor(logs, record.zxid))) {
    yield* readLogFile(disk, file, Number.MAX_SAFE_INTEGER, (zxid, payload) => {
      const order = compareZxid(zxid, record.zxid);
      isPast = order >= 0;
      isHeld = order === 0 && equalBytes(payload, record.payload);
      return !isPast;
    });
    if (isPast) break;
  }
  return isHeld;
}

const equalBytes = (a: Uint8Array, b: Uint8Array): boolean =>
  a.length === b.length && a.every((byte, i) => byte === b[i]);

/** What a replay found. */
export interface Replay {
  readonly last: Long;
  /** The last zxid of each epoch from the base on, ascending. */
  readonly ends: readonly Long[];
  /** The torn write after the last record, if there is one. */
  readonly torn: { readonly file: LogFile; readonly end: LogEnd } | undefined;
  /** Bytes of the records passed to the sink. */
  readonly bytes: number;
  /** Number of files with records. */
  readonly files: number;
  /** zxid of the first record in all the logs read; undefined if there is none. */
  readonly first: Long | undefined;
  /** zxid in the name of the first file that was read; undefined if no file was read. */
  readonly firstFile: Long | undefined;
  /** For each zxid of `meet`: whether the logs hold it. */
  readonly met: readonly boolean[];
  /** The truncations that make the newest file end with its last record. */
  readonly repairs: readonly LogPosition[];
  /** Files with zeros after their last record, which a killed process had preallocated. */
  readonly padded: readonly LogPosition[];
  /** Where the last record ends; undefined if there is no record. */
  readonly end: LogPosition | undefined;
}

/** A position in a log file. Truncating a file at offset 0 means deleting it. */
interface LogPosition {
  readonly file: LogFile;
  readonly offset: number;
}

/**
 * Passes every record after `base` to `sink`, in order. Records whose zxid does not increase are skipped, because
 * ZooKeeper 3.8 can write the same ones twice (docs/internals/protocol/versions.md). A missing transaction is an error.
 * So is corruption, except a torn write at the end of the newest file with records. The result reports which zxids of
 * `meet` are in the logs. Stops early when `sink` returns false. Changes no file.
 */
export function* replay(
  disk: Disk,
  dirs: StoreDirs,
  base: Long,
  meet: readonly Long[],
  sink: (zxid: Long, payload: Uint8Array) => boolean,
): Steps<Replay> {
  const logs = yield* listLogs(disk, dirs.logs);
  const start = firstLogFor(logs, base);
  const met = meet.map(() => false);
  const ends: Long[] = [];
  let last = base;
  let first: Long | undefined;
  let bytes = 0;
  let count = 0;
  let repairs: LogPosition[] = [];
  let torn: { file: LogFile; end: LogEnd } | undefined;
  let ending: LogPosition | undefined;
  const padded: LogPosition[] = [];
  for (const file of logs.slice(start)) {
    let error: Error | undefined;
    const { end, records } = yield* readLogFile(disk, file, Number.MAX_SAFE_INTEGER, (zxid, payload, offset) => {
      first ??= zxid;
      for (let i = 0; i < meet.length; i++) if (zxidEquals(zxid, meet[i])) met[i] = true;
      if (compareZxid(zxid, last) <= 0) return true;
      // If the history continues with the next zxid, the torn record was never acknowledged.
      const follows = followsInHistory(last, zxid);
      if (torn !== undefined && !(follows && zxid.high === last.high)) error = corruptionError(torn.file, torn.end);
      else if (!follows) error = gap(file, offset, last, zxid);
      if (error !== undefined) return false;
      torn = undefined;
      if (zxid.high !== last.high) ends.push(last);
      last = zxid;
      bytes += payload.length + RECORD_OVERHEAD;
      return sink(zxid, payload);
    });
    if (error !== undefined) throw error;
    if (end.kind === 'corrupt') throw corruptionError(file, end);
    if (end.kind === 'stopped') break;
    if (records > 0) {
      count++;
      repairs = [];
      ending = { file, offset: end.offset };
      if (end.kind === 'padding') padded.push(ending);
    }
    if (end.kind === 'torn') torn = { file, end };
    if (end.kind === 'torn' || records === 0) {
      repairs.push({ file, offset: records === 0 || end.offset < LOG_HEADER_BYTES ? 0 : end.offset });
    }
  }
  return {
    last,
    ends: [...ends, last],
    torn,
    bytes,
    files: count,
    first,
    firstFile: logs[start]?.zxid,
    met,
    repairs,
    padded,
    end: ending,
  };
}

export function gap(file: LogFile, offset: number, last: Long, next: Long): Error {
  const where = zxidEquals(last, ZXID_NONE) ? 'there is no snapshot and' : `after ${formatZxid(last)}`;
  return corrupt(`${file.path}: ${where} transactions are missing before ${formatZxid(next)} at offset ${offset}`);
}

/**
 * Whether a log that begins with `first` in a file named `firstFile` is complete from the very
 * first transaction. Epoch 0 is a standalone server, and epoch 1 is the first of every ensemble. In
 * a later epoch only the name of the file proves it: see LogWriter.
 */
export const beginsHistory = (first: Long, firstFile: Long): boolean =>
  followsInHistory(ZXID_NONE, first) && (epochOf(first) <= 1 || (firstFile.high === 0 && firstFile.low >>> 0 <= 1));

/** Truncates a torn write, newest file first. Nothing must be appended until this is durable. */
export function* repair(disk: Disk, dirs: StoreDirs, repairs: readonly LogPosition[]): Steps<void> {
  for (const { file, offset } of repairs.toReversed()) yield* truncateFile(disk, dirs, file, offset);
}

/**
 * Truncates the preallocated zeros, so that no later start reads them. This need not be durable, because the zeros are
 * harmless.
 */
export function* trim(disk: Disk, padded: readonly LogPosition[]): Steps<void> {
  for (const { file, offset } of padded) {
    const open = yield* disk.open(file.path, 'modify');
    try {
      yield* open.truncate(offset);
    } finally {
      yield* open.close();
    }
  }
}

/**
 * Makes the end of the log durable, up to `end`. An earlier process might have been killed during a write or stopped
 * after a failed sync, so the records might exist only in the page cache.
 *
 * The last part is rewritten, because Linux marks pages as clean after a failed sync, and another sync alone would do
 * nothing. Everything before the last write is already durable.
 */
export function* makeDurable(disk: Disk, end: LogPosition): Steps<void> {
  if (!disk.fsync) return;
  const open = yield* disk.open(end.file.path, 'modify');
  try {
    const bytes = allocBytes(Math.min(THRESHOLDS.fileReadBytes, end.offset));
    for (let at = Math.max(0, end.offset - MAX_TORN_BYTES); at < end.offset;) {
      const count = yield* open.read(bytes, 0, Math.min(bytes.length, end.offset - at), at);
      if (count === 0) break;
      yield* open.write(bytes, count, at);
      at += count;
    }
    yield* open.sync();
  } finally {
    yield* open.close();
  }
}

function* truncateFile(disk: Disk, dirs: StoreDirs, file: LogFile, offset: number): Steps<void> {
  if (offset === 0) {
    yield* disk.unlink(file.path);
    // Sync after each file: a later file that outlived an earlier one would leave a gap.
    yield* disk.syncDir(dirs.logs);
    return;
  }
  const open = yield* disk.open(file.path, 'modify');
  try {
    yield* open.truncate(offset);
    yield* open.sync();
  } finally {
    yield* open.close();
  }
}

/** How to truncate the log so that it ends at `zxid`. */
export interface LogTruncation {
  /** The file to truncate, then the files after it. Empty if nothing has to be truncated. */
  readonly repairs: readonly LogPosition[];
  /** Whether the truncation leaves no record in the files that were read. */
  readonly empty: boolean;
}

/**
 * Finds where to truncate after `zxid` in a history that starts at `base`: a snapshot no newer than `zxid`, or nothing.
 * Changes no file. The position is the first record beyond `zxid`, so that duplicate records after it are removed too
 * (ZOOKEEPER-1156). Undefined if `zxid` is neither `base` nor in the log.
 */
export function* findTruncation(disk: Disk, dirs: StoreDirs, base: Long, zxid: Long): Steps<LogTruncation | undefined> {
  const logs = yield* listLogs(disk, dirs.logs);
  let met = zxidEquals(base, zxid);
  let truncateAt: LogPosition | undefined;
  let empty = true;
  const files = logs.slice(firstLogFor(logs, base));
  for (const [index, file] of files.entries()) {
    const { end, records } = yield* readLogFile(disk, file, Number.MAX_SAFE_INTEGER, (found, _payload, offset) => {
      if (compareZxid(found, zxid) > 0) {
        truncateAt = { file, offset: offset === LOG_HEADER_BYTES ? 0 : offset };
        return false;
      }
      met ||= zxidEquals(found, zxid);
      empty = false;
      return true;
    });
    if (end.kind === 'corrupt' || end.kind === 'torn') throw corruptionError(file, end);
    if (records === 0) continue;
    if (truncateAt !== undefined) {
      const later = files.slice(index + 1).map((laterFile) => ({ file: laterFile, offset: 0 }));
      return met ? { repairs: [truncateAt, ...later], empty } : undefined;
    }
  }
  return met ? { repairs: [], empty } : undefined;
}
