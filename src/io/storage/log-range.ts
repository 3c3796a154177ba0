import type Long from 'long';
import { compareZxid, followsInHistory, formatZxid, nextZxid, zxidEquals } from '../../base/model/zxid.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { LogEntry } from '../../zab/entry.ts';
import type { RecordSink } from '../wire/txnlog.ts';
import type { Disk } from './disk.ts';
import { firstLogFor, type LogFile, listLogs, listSnapshots, type StoreDirs } from './layout.ts';
import { corruptionError, gap, readLogFile } from './log-files.ts';
import type { LogWriter } from './log-writer.ts';
import type { WantedRange } from './openable-storage.ts';
import type { Steps } from './steps.ts';

const MAX_BOOKMARKS = 256;

/**
 * Known positions in the log, so that a read need not search its file from the start. They are where recent reads have
 * ended, and at intervals in what was recently written.
 */
export class Bookmarks {
  readonly #marks: { readonly zxid: Long; readonly path: string; readonly offset: number }[] = [];
  #nextAt = THRESHOLDS.logBookmarkBytes;

  /** No record before `offset` has `zxid` or a later one. */
  add(zxid: Long, path: string, offset: number): void {
    if (this.#marks.push({ zxid, path, offset }) > MAX_BOOKMARKS) this.#marks.shift();
  }

  /** Must be called after each batch of the log. */
  logged({ bytesWritten, durable, path, position }: LogWriter): void {
    if (bytesWritten < this.#nextAt || path === null) return;
    this.#nextAt = bytesWritten + THRESHOLDS.logBookmarkBytes;
    this.add(nextZxid(durable), path, position);
  }

  /** The offset of the last known record in the file that is not after `zxid`, or 0. */
  find(zxid: Long, { path }: LogFile): number {
    const before = this.#marks.filter((mark) => mark.path === path && compareZxid(mark.zxid, zxid) <= 0);
    return Math.max(0, ...before.map(({ offset }) => offset));
  }

  clear(): void {
    this.#marks.length = 0;
  }
}

/** The current log file and the size of its durable part. */
export interface DurablePart {
  readonly path: string | null;
  readonly position: number;
  /** The last zxid of each recent epoch. */
  readonly ends: readonly Long[];
}

/**
 * Passes the entries after `after` up to `upTo` to `sink`: see Storage.readLog. ZooKeeper keeps its log when a leader
 * sends it a snapshot, which leaves a gap in the log before that snapshot. Between epochs, the zxids do not reveal such
 * a gap. So the log must contain the zxid of every snapshot in the range (ZOOKEEPER-2846), and the end of every epoch:
 * a file that recovery no longer reads might have been truncated or deleted.
 */
export function* readRange(
  disk: Disk,
  dirs: StoreDirs,
  durable: DurablePart,
  bookmarks: Bookmarks,
  { after, upTo, maxBytes, orSnapshot }: WantedRange,
  sink: (entry: LogEntry) => boolean,
): Steps<void> {
  const logs = yield* listLogs(disk, dirs.logs);
  const snapshots = yield* listSnapshots(disk, dirs.snapshots);
  const known = [...snapshots.map(({ zxid }) => zxid), ...durable.ends];
  /** Whether the history is known to have a zxid between `from` and `to`. */
  const passesOver = (from: Long, to: Long): boolean =>
    known.some((zxid) => compareZxid(zxid, from) > 0 && compareZxid(zxid, to) < 0);
  let last = orSnapshot && snapshots.some(({ zxid }) => zxidEquals(zxid, after)) ? after : undefined;
  let bytes = 0;
  let isEnough = false;
  let error: Error | undefined;
  /** A torn write at the end of a file. As in a recovery, it is harmless if the next zxid of the epoch follows. */
  let torn: Error | undefined;
  for (const file of logs.slice(firstLogFor(logs, after))) {
    const limit = file.path === durable.path ? durable.position : Number.MAX_SAFE_INTEGER;
    const take: RecordSink = (zxid, payload, offset) => {
      if (last === undefined) {
        if (zxidEquals(zxid, after)) last = after;
        return compareZxid(zxid, after) <= 0;
      }
      if (compareZxid(zxid, last) <= 0) return true;
      if (compareZxid(zxid, upTo) > 0) return false;
      if (!followsInHistory(last, zxid) || (zxid.high !== last.high && passesOver(last, zxid)))
        error = gap(file, offset, last, zxid);
      if (zxid.high !== last.high) error ??= torn;
      torn = undefined;
      bytes += payload.length;
      if (bytes > maxBytes) error = new Error(`readLog: more than ${maxBytes} bytes after ${formatZxid(after)}`);
      if (error !== undefined) return false;
      last = zxid;
      isEnough = !sink(new LogEntry(zxid, payload)) || zxidEquals(zxid, upTo);
      if (isEnough) bookmarks.add(zxid, file.path, offset);
      return !isEnough;
    };
    const { end } = yield* readLogFile(disk, file, limit, take, bookmarks.find(after, file));
    if (error !== undefined) throw error;
    if (end.kind === 'corrupt') throw corruptionError(file, end);
    if (end.kind === 'torn') torn = corruptionError(file, end);
    if (end.kind === 'stopped' || file.path === durable.path) break;
  }
  if (torn !== undefined) throw torn;
  if (last === undefined) throw new Error(`readLog: ${formatZxid(after)} is not in the log`);
  if (!isEnough && passesOver(last, nextZxid(upTo)))
    throw new Error(`readLog: transactions are missing after ${formatZxid(last)}`);
}
