import type { Disk } from './disk.ts';
import { listLogs, listSnapshots, nameOf, removeLeftovers, type StoreDirs } from './layout.ts';
import { writeMarker } from './log-dir-marker.ts';
import type { Steps } from './steps.ts';

/*
 * Histories that are quarantined instead of deleted (docs/internals/protocol/files.md#quarantine). Each is a separate
 * data directory, `quarantine/<reason>-<number>` below the directory that its files come from, so a rename is enough. A
 * marker file names it while the files move.
 */

export type QuarantineReason = 'corrupt' | 'diverged' | 'replaced';

/** How many are retained. A history is replaced whenever a follower lags far behind, which is routine. */
const RETAINED: Readonly<Record<QuarantineReason, number>> = { corrupt: 2, diverged: 2, replaced: 1 };
const MARKER = 'zab-ensemble.moving.';
const NAME = /^(corrupt|diverged|replaced)-(0|[1-9]\d{0,14})$/;
const OWN_FILE = /^(?:(?:log|snapshot)\.[0-9a-f]+(?:\.gz|\.snappy)?|(?:accepted|current)Epoch|zab-ensemble\..*)$/;

export interface Quarantine {
  readonly reason: QuarantineReason;
  /** Counts from 1. Number 0 receives the files of a store without a history, and evicts nothing. */
  readonly number: number;
}

const rootOf = (directory: string): string => `${directory}/quarantine`;
const both = ({ snapshots, logs }: StoreDirs): string[] => [...new Set([snapshots, logs])];
const markerOf = (dirs: StoreDirs, { reason, number }: Quarantine): string =>
  `${dirs.snapshots}/${MARKER}${reason}-${number}`;

/** The data directory that receives the files of `directory`. */
export const quarantineDirOf = (directory: string, { reason, number }: Quarantine): string =>
  `${rootOf(directory)}/${reason}-${number}`;

export const isMarker = (name: string): boolean => name.startsWith(MARKER);

function parse(name: string): Quarantine[] {
  const [, reason, number] = NAME.exec(name) ?? [];
  return reason === undefined ? [] : [{ reason: reason as QuarantineReason, number: Number(number) }];
}

function* list(disk: Disk, directory: string, reason: QuarantineReason): Steps<Quarantine[]> {
  return (yield* disk.namesIn(rootOf(directory))).flatMap(parse).filter((found) => found.reason === reason);
}

/** The quarantines that have started but not completed. */
export function* pendingQuarantines(disk: Disk, dirs: StoreDirs): Steps<Quarantine[]> {
  return (yield* disk.readdir(dirs.snapshots)).filter(isMarker).flatMap((name) => parse(name.slice(MARKER.length)));
}

export function* hasHistory(disk: Disk, dirs: StoreDirs): Steps<boolean> {
  for (const directory of both(dirs)) {
    if (
      (yield* listLogs(disk, directory)).length > 0 ||
      (yield* listSnapshots(disk, directory)).some(({ zxid }) => !zxid.isZero())
    )
      return true;
  }
  return false;
}

/** Chooses the location and writes the marker. From here on, a start after a crash completes the move. */
export function* beginQuarantine(disk: Disk, dirs: StoreDirs, reason: QuarantineReason): Steps<Quarantine> {
  let newest = 0;
  for (const directory of both(dirs))
    for (const { number } of yield* list(disk, directory, reason)) newest = Math.max(newest, number);
  const quarantine: Quarantine = { reason, number: (yield* hasHistory(disk, dirs)) ? newest + 1 : 0 };
  yield* disk.touch(markerOf(dirs, quarantine));
  return quarantine;
}

/** Durably moves those of `paths` that exist from `directory` to its quarantine. */
export function* moveFiles(
  disk: Disk,
  directory: string,
  quarantine: Quarantine,
  paths: readonly string[],
): Steps<void> {
  const target = `${quarantineDirOf(directory, quarantine)}/version-2`;
  yield* disk.mkdir(target);
  if (paths.length === 0) return;
  for (const path of paths) if ((yield* disk.size(path)) >= 0) yield* disk.rename(path, `${target}/${nameOf(path)}`);
  yield* disk.syncDir(target);
  yield* disk.syncDir(directory);
}

/** Moves all snapshots and logs, and evicts the oldest quarantines. Idempotent. */
export function* moveHistory(disk: Disk, dirs: StoreDirs, quarantine: Quarantine): Steps<void> {
  // Snapshots first: every reader refuses a log without its snapshot, so after a crash the rest of
  // the old history cannot pass for a complete one.
  for (const listFiles of [listSnapshots, listLogs]) {
    for (const directory of both(dirs)) {
      const paths = (yield* listFiles(disk, directory)).map(({ path }) => path);
      yield* moveFiles(disk, directory, quarantine, paths);
    }
  }
  const { reason, number } = quarantine;
  if (dirs.logs !== dirs.snapshots) {
    const [target, dataLogDir] = [
      `${quarantineDirOf(dirs.snapshots, quarantine)}/version-2`,
      quarantineDirOf(dirs.logs, quarantine),
    ];
    for (const directory of [target, `${dataLogDir}/version-2`]) yield* removeLeftovers(disk, directory);
    yield* writeMarker(disk, target, { id: nameOf(dataLogDir), dataLogDir });
    // An interrupted attempt might have written the id without making its directory entry durable.
    yield* disk.syncDir(dataLogDir);
  }
  for (const directory of both(dirs)) {
    for (const old of yield* list(disk, directory, reason))
      if (old.number <= number - RETAINED[reason]) yield* evict(disk, quarantineDirOf(directory, old));
  }
}

/** The directories with the files that {@link evictReplaced} would delete below `directory`. */
export function* replacedDirs(disk: Disk, directory: string): Steps<string[]> {
  return (yield* list(disk, directory, 'replaced')).map((old) => `${quarantineDirOf(directory, old)}/version-2`);
}

/** Deletes the histories that snapshots have replaced. Those of a self-repair might hold the only copy of a write. */
export function* evictReplaced(disk: Disk, dirs: StoreDirs): Steps<void> {
  for (const directory of both(dirs))
    for (const old of yield* list(disk, directory, 'replaced')) yield* evict(disk, quarantineDirOf(directory, old));
}

/** Deletes a quarantine. Files that an operator has added remain, and so does their directory. */
function* evict(disk: Disk, place: string): Steps<void> {
  for (const directory of [`${place}/version-2`, place]) {
    for (const name of yield* disk.namesIn(directory))
      if (OWN_FILE.test(name)) yield* disk.unlink(`${directory}/${name}`);
    yield* disk.removeIfEmpty(directory);
  }
}

export const endQuarantine = (disk: Disk, dirs: StoreDirs, quarantine: Quarantine): Steps<void> =>
  disk.remove(markerOf(dirs, quarantine));
