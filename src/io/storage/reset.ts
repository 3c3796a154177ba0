import { epochOf } from '../../base/model/zxid.ts';
import type { Recovered } from '../../seams/storage.ts';
import { unlessCorrupt } from './checksums.ts';
import type { Disk } from './disk.ts';
import { readConfig, readIdentity } from './ensemble-files.ts';
import { EPOCH_NAMES, readEpoch, writeEpoch } from './epochs.ts';
import {
  CONFIG_FILE,
  IDENTITY_FILE,
  listLogs,
  listSnapshots,
  parentDirOf,
  type StoreDirs,
  WAIT_FILE,
} from './layout.ts';
import { lastIntactZxid } from './log-files.ts';
import { copyFile } from './placement.ts';
import { endQuarantine, moveFiles, moveHistory, type Quarantine, quarantineDirOf } from './quarantine.ts';
import type { Steps } from './steps.ts';
import { EMPTY_WATERMARK, type WatermarkValues } from './watermark.ts';
import type { WatermarkWriter } from './watermark-writer.ts';

/* Resets a data directory to an empty history, and tracks whether the server is allowed to vote with one. */

/** ZooKeeper's file by which an operator allows a server without data to vote. */
export const initializePath = (dirs: StoreDirs): string => `${parentDirOf(dirs.snapshots)}/initialize`;
export const waitPath = (dirs: StoreDirs): string => `${dirs.snapshots}/${WAIT_FILE}`;

/** Executes a quarantine that has started: see Storage.quarantine. Every step is idempotent. */
export function* reset(disk: Disk, dirs: StoreDirs, watermark: WatermarkWriter, quarantine: Quarantine): Steps<void> {
  const { snapshots } = dirs;
  const { marks } = watermark;
  const dataDir = parentDirOf(snapshots);
  const target = `${quarantineDirOf(snapshots, quarantine)}/version-2`;
  yield* disk.mkdir(target);
  // Persist the accepted epoch first, while the files that bound it are still in place.
  const acceptedEpoch = yield* highestEpoch(disk, dirs, marks);
  const accepted = `${snapshots}/acceptedEpoch`;
  if ((yield* disk.size(accepted)) >= 0) yield* copyFile(disk, accepted, target);
  const identity = yield* unlessCorrupt(readIdentity(disk, snapshots, marks));
  const config = yield* unlessCorrupt(readConfig(disk, dataDir, marks));
  if (config === null && (yield* disk.size(`${dataDir}/${CONFIG_FILE}`)) >= 0) {
    // Copied, because version-2 may be a mount point.
    yield* copyFile(disk, `${dataDir}/${CONFIG_FILE}`, target);
    yield* disk.remove(`${dataDir}/${CONFIG_FILE}`);
  }
  const hasIdentity = typeof identity === 'string';
  yield* watermark.store({
    ...EMPTY_WATERMARK,
    acceptedEpoch,
    hasIdentity,
    config: config === null ? undefined : marks.config,
  });
  yield* writeEpoch(disk, snapshots, 'acceptedEpoch', acceptedEpoch);
  yield* moveFiles(disk, snapshots, quarantine, [
    `${snapshots}/currentEpoch`,
    ...(hasIdentity ? [] : [`${snapshots}/${IDENTITY_FILE}`]),
  ]);
  yield* moveHistory(disk, dirs, quarantine);
  yield* disk.touch(waitPath(dirs));
  yield* endQuarantine(disk, dirs, quarantine);
}

/** The highest epoch that any intact file shows. */
function* highestEpoch(disk: Disk, dirs: StoreDirs, marks: WatermarkValues): Steps<number> {
  const logs = yield* listLogs(disk, dirs.logs);
  const zxids = [...logs.slice(-1), ...(yield* listSnapshots(disk, dirs.snapshots)).slice(0, 1)].map(
    ({ zxid }) => zxid,
  );
  if (logs.length > 0) zxids.push(yield* lastIntactZxid(disk, logs[logs.length - 1]));
  const epochs = [marks.acceptedEpoch, ...[...zxids, ...marks.ends].map(epochOf)];
  for (const name of EPOCH_NAMES)
    epochs.push((yield* unlessCorrupt(readEpoch(disk, dirs.snapshots, name)))?.epoch ?? 0);
  return Math.max(...epochs);
}

/**
 * Determines {@link Recovered.whenEmpty}, and deletes the files that no longer apply. `isSynchronised` means that a
 * current epoch is stored, which ZooKeeper or an earlier release might have done.
 */
export function* findWhenEmpty(
  disk: Disk,
  dirs: StoreDirs,
  hasHistory: boolean,
  isSynchronised: boolean,
): Steps<Recovered['whenEmpty']> {
  if (isSynchronised) yield* disk.remove(waitPath(dirs));
  const waits = (yield* disk.size(waitPath(dirs))) >= 0;
  // A waiting server might hold part of a history, and the operator must be able to release it.
  if (hasHistory && !waits) yield* disk.remove(initializePath(dirs));
  if ((yield* disk.size(initializePath(dirs))) >= 0) return 'vote';
  return waits ? 'wait' : undefined;
}
