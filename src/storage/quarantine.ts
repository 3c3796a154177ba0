import type { Disk } from './disk.ts';
import { type Folders, listLogs, listSnapshots, nameOf, removeLeftovers } from './layout.ts';
import { writeRecord } from './log-dir-marker.ts';
import type { Steps } from './steps.ts';

/*
 * Histories that are quarantined instead of deleted (docs/internals/protocol/files.md#quarantine). Each is a separate
 * data directory, `quarantine/<reason>-<number>` below the directory that its files come from, so a rename is enough. A
 * marker file names it while the files move.
 */

export type Reason = 'corrupt' | 'diverged' | 'replaced';

/** How many are retained. A history is replaced whenever a follower lags far behind, which is routine. */
const KEPT: Readonly<Record<Reason, number>> = { corrupt: 2, diverged: 2, replaced: 1 };
const MARKER = 'zab-ensemble.moving.';
const NAME = /^(corrupt|diverged|replaced)-(0|[1-9]\d{0,14})$/;
const OWN_FILE = /^(?:(?:log|snapshot)\.[0-9a-f]+(?:\.gz|\.snappy)?|(?:accepted|current)Epoch|zab-ensemble\..*)$/;

export interface Quarantine {
  readonly reason: Reason;
  /** Counts from 1. Number 0 receives the files of a store without a history, and evicts nothing. */
  readonly number: number;
}

const rootOf = (folder: string): string => `${folder}/quarantine`;
const both = ({ snapshots, logs }: Folders): string[] => [...new Set([snapshots, logs])];
const markerOf = (folders: Folders, { reason, number }: Quarantine): string =>
  `${folders.snapshots}/${MARKER}${reason}-${number}`;

/** The data directory that receives the files of `directory`. */
export const placeOf = (folder: string, { reason, number }: Quarantine): string =>
  `${rootOf(folder)}/${reason}-${number}`;

export const isMarker = (name: string): boolean => name.startsWith(MARKER);

function parse(name: string): Quarantine[] {
  const [, reason, number] = NAME.exec(name) ?? [];
  return reason === undefined ? [] : [{ reason: reason as Reason, number: Number(number) }];
}

function* list(disk: Disk, folder: string, reason: Reason): Steps<Quarantine[]> {
  return (yield* disk.namesIn(rootOf(folder))).flatMap(parse).filter((found) => found.reason === reason);
}

/** The quarantines that have started but not completed. */
export function* pendingQuarantines(disk: Disk, folders: Folders): Steps<Quarantine[]> {
  return (yield* disk.readdir(folders.snapshots)).filter(isMarker).flatMap((name) => parse(name.slice(MARKER.length)));
}

export function* hasHistory(disk: Disk, folders: Folders): Steps<boolean> {
  for (const folder of both(folders)) {
    if (
      (yield* listLogs(disk, folder)).length > 0 ||
      (yield* listSnapshots(disk, folder)).some(({ zxid }) => !zxid.isZero())
    )
      return true;
  }
  return false;
}

/** Chooses the location and writes the marker. From here on, a start after a crash completes the move. */
export function* beginQuarantine(disk: Disk, folders: Folders, reason: Reason): Steps<Quarantine> {
  let newest = 0;
  for (const folder of both(folders))
    for (const { number } of yield* list(disk, folder, reason)) newest = Math.max(newest, number);
  const quarantine: Quarantine = { reason, number: (yield* hasHistory(disk, folders)) ? newest + 1 : 0 };
  yield* disk.touch(markerOf(folders, quarantine));
  return quarantine;
}

/** Durably moves those of `paths` that exist from `directory` to its quarantine. */
export function* moveFiles(disk: Disk, folder: string, quarantine: Quarantine, paths: readonly string[]): Steps<void> {
  const target = `${placeOf(folder, quarantine)}/version-2`;
  yield* disk.mkdir(target);
  if (paths.length === 0) return;
  for (const path of paths) if ((yield* disk.size(path)) >= 0) yield* disk.rename(path, `${target}/${nameOf(path)}`);
  yield* disk.syncDir(target);
  yield* disk.syncDir(folder);
}

/** Moves all snapshots and logs, and evicts the oldest quarantines. Idempotent. */
export function* moveHistory(disk: Disk, folders: Folders, quarantine: Quarantine): Steps<void> {
  // Snapshots first: every reader refuses a log without its snapshot, so after a crash the rest of
  // the old history cannot pass for a complete one.
  for (const listFiles of [listSnapshots, listLogs]) {
    for (const folder of both(folders)) {
      const paths = (yield* listFiles(disk, folder)).map(({ path }) => path);
      yield* moveFiles(disk, folder, quarantine, paths);
    }
  }
  const { reason, number } = quarantine;
  if (folders.logs !== folders.snapshots) {
    const [target, dataLogDir] = [
      `${placeOf(folders.snapshots, quarantine)}/version-2`,
      placeOf(folders.logs, quarantine),
    ];
    for (const folder of [target, `${dataLogDir}/version-2`]) yield* removeLeftovers(disk, folder);
    yield* writeRecord(disk, target, { id: nameOf(dataLogDir), dataLogDir });
    // An interrupted attempt might have written the id without making its directory entry durable.
    yield* disk.syncDir(dataLogDir);
  }
  for (const folder of both(folders)) {
    for (const old of yield* list(disk, folder, reason))
      if (old.number <= number - KEPT[reason]) yield* evict(disk, placeOf(folder, old));
  }
}

/** Deletes a quarantine. Files that an operator has added remain, and so does their directory. */
function* evict(disk: Disk, place: string): Steps<void> {
  for (const folder of [`${place}/version-2`, place]) {
    for (const name of yield* disk.namesIn(folder)) if (OWN_FILE.test(name)) yield* disk.unlink(`${folder}/${name}`);
    yield* disk.removeIfEmpty(folder);
  }
}

export const endQuarantine = (disk: Disk, folders: Folders, quarantine: Quarantine): Steps<void> =>
  disk.remove(markerOf(folders, quarantine));
