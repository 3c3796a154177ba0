import { bytesOf } from './checksums.ts';
import type { Disk } from './disk.ts';
import type { Steps } from './steps.ts';

/*
 * If the log is in another folder than the snapshots, the data directory remembers that folder,
 * because `dataLogDir` can change between two starts. `zab-ensemble.log-dir` beside the snapshots
 * holds an id and the path. `zab-ensemble.log-id` in the log's folder holds the same id, which
 * identifies the folder under another path. ZooKeeper ignores both files.
 */

const ID = 'zab-ensemble.log-id';
const RECORD = 'zab-ensemble.log-dir';

export interface LogRecord {
  readonly id: string;
  /** The `dataLogDir` of the last start. */
  readonly dataLogDir: string;
}

export const recordPath = (snapshots: string): string => `${snapshots}/${RECORD}`;
export const logIdPath = (dataLogDir: string): string => `${dataLogDir}/${ID}`;

/**
 * The folder of the log at the last start; undefined if that was the data directory itself or is
 * unknown.
 */
export function* readRecord(disk: Disk, snapshots: string): Steps<LogRecord | undefined> {
  const path = recordPath(snapshots);
  const text = yield* disk.readText(path);
  if (text === undefined) return undefined;
  const space = text.indexOf(' ');
  if (space < 1 || space === text.length - 1) throw new Error(`${path}: ${JSON.stringify(text)} does not name a folder`);
  return { id: text.slice(0, space), dataLogDir: text.slice(space + 1) };
}

/** The id of a log's folder; undefined if the folder has none or does not exist. */
export const readLogId = (disk: Disk, dataLogDir: string): Steps<string | undefined> => disk.readText(logIdPath(dataLogDir));

/**
 * Remembers the folder of the log; undefined stands for the data directory itself. The id is
 * written first, so that a record always names a folder that has the id.
 */
export function* writeRecord(disk: Disk, snapshots: string, record: LogRecord | undefined): Steps<void> {
  if (record === undefined) {
    yield* disk.unlink(recordPath(snapshots));
    yield* disk.syncDir(snapshots);
    return;
  }
  const { id, dataLogDir } = record;
  if ((yield* readLogId(disk, dataLogDir)) !== id) yield* disk.replace(dataLogDir, ID, bytesOf(id));
  yield* disk.replace(snapshots, RECORD, bytesOf(`${id} ${dataLogDir}`));
}
