import type Long from 'long';
import { DataError } from '../../base/model/errors.ts';
import { compareZxid, formatZxid, parseZxidHex, ZXID_NONE } from '../../base/model/zxid.ts';
import { bytesOf } from './checksums.ts';
import type { Disk } from './disk.ts';
import type { Steps } from './steps.ts';
import { readWatermark } from './watermark.ts';

/*
 * If the log is in a different directory from the snapshots, the data directory records that directory, because
 * `dataLogDir` can change between starts. `zab-ensemble.log-dir`, next to the snapshots, holds an id and the path.
 * `zab-ensemble.log-id` in the log directory holds the same id, which identifies that directory even under another
 * path. `zab-ensemble.log-owner` next to it names the data directory, which distinguishes the original from its copies.
 * ZooKeeper ignores these files.
 */

const ID = 'zab-ensemble.log-id';
const OWNER = 'zab-ensemble.log-owner';
const MARKER = 'zab-ensemble.log-dir';
/** Next to the marker: one line for each former log directory, with the last zxid of the copy there and the path. */
const COPIES = 'zab-ensemble.log-copies';

export interface LogDirMarker {
  readonly id: string;
  /** The `dataLogDir` of the last start. */
  readonly dataLogDir: string;
}

export const markerPath = (snapshots: string): string => `${snapshots}/${MARKER}`;
export const logIdPath = (dataLogDir: string): string => `${dataLogDir}/${ID}`;

/** The log directory at the last start; undefined if that was the data directory itself or is unknown. */
export function* readMarker(disk: Disk, snapshots: string): Steps<LogDirMarker | undefined> {
  const path = markerPath(snapshots);
  const text = yield* disk.readText(path);
  if (text === undefined) return undefined;
  const space = text.indexOf(' ');
  if (space < 1 || space === text.length - 1)
    throw new Error(`${path}: ${JSON.stringify(text)} does not name a directory`);
  return { id: text.slice(0, space), dataLogDir: text.slice(space + 1) };
}

/** The id of a log directory; undefined if the directory has none or does not exist. */
export const readLogId = (disk: Disk, dataLogDir: string): Steps<string | undefined> =>
  disk.readText(logIdPath(dataLogDir));

/**
 * Records the log directory; undefined means the data directory itself. The id is written first, so that a marker
 * always names a directory that has the id.
 */
export function* writeMarker(disk: Disk, snapshots: string, marker: LogDirMarker | undefined): Steps<void> {
  if (marker === undefined) {
    yield* disk.unlink(markerPath(snapshots));
    yield* disk.syncDir(snapshots);
    return;
  }
  const { id, dataLogDir } = marker;
  if ((yield* readLogId(disk, dataLogDir)) !== id) yield* disk.replace(dataLogDir, ID, bytesOf(id));
  yield* disk.replace(snapshots, MARKER, bytesOf(`${id} ${dataLogDir}`));
}

/** Records which data directory writes to the log in `dataLogDir`. */
export function* writeOwner(disk: Disk, dataLogDir: string, dataDir: string): Steps<void> {
  if ((yield* disk.readText(`${dataLogDir}/${OWNER}`)) !== dataDir)
    yield* disk.replace(dataLogDir, OWNER, bytesOf(dataDir));
}

/**
 * Whether the recorded log continues the history of `dataDir`. It does not if `dataDir` is a copy and the original has
 * written since. The copy then needs its own copy of the log in `dataLogDir`, or this throws.
 */
export function* ownsRecordedLog(
  disk: Disk,
  dataDir: string,
  dataLogDir: string,
  marker: LogDirMarker,
): Steps<boolean> {
  const owner = yield* disk.readText(`${marker.dataLogDir}/${OWNER}`);
  if (owner === undefined || owner === dataDir || (yield* readMarker(disk, `${owner}/version-2`))?.id !== marker.id)
    return true;
  // Read the owner first: it might be this directory under another name, with a running server.
  const [original, own] = [
    yield* readWatermark(disk, `${owner}/version-2`),
    yield* readWatermark(disk, `${dataDir}/version-2`),
  ];
  if (compareZxid(original.marks.ends.at(-1) ?? ZXID_NONE, own.marks.ends.at(-1) ?? ZXID_NONE) <= 0) return true;
  if ((yield* readLogId(disk, dataLogDir)) === marker.id) return false;
  throw new DataError(
    'FOREIGN',
    `${dataDir} is a copy of ${owner}, which has written to ${marker.dataLogDir} since. Set dataLogDir to the copy of that directory`,
  );
}

function* readCopies(disk: Disk, snapshots: string): Steps<Map<string, string>> {
  const lines = (yield* disk.readUtf8(`${snapshots}/${COPIES}`))?.split('\n') ?? [];
  return new Map(
    lines.filter((line) => line.includes(' ')).map((line) => [line.slice(line.indexOf(' ') + 1), line.split(' ')[0]]),
  );
}

/** Records that the log has moved away from `dataLogDir`, where a copy that ends at `last` remains. */
export function* noteCopy(disk: Disk, snapshots: string, dataLogDir: string, last: Long): Steps<void> {
  const copies = (yield* readCopies(disk, snapshots)).set(dataLogDir, formatZxid(last));
  yield* disk.replace(snapshots, COPIES, bytesOf([...copies].map(([path, zxid]) => `${zxid} ${path}`).join('\n')));
}

/** The last zxid of the copy that the log left in `dataLogDir`; undefined if the log has never been there. */
export function* endOfCopy(disk: Disk, snapshots: string, dataLogDir: string): Steps<Long | undefined> {
  return parseZxidHex((yield* readCopies(disk, snapshots)).get(dataLogDir)?.slice(2) ?? '') ?? undefined;
}
