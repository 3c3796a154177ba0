import { epochOf } from '../model/zxid.ts';
import type { Recovered } from '../seams/storage.ts';
import { unlessCorrupt } from './checksums.ts';
import type { Disk } from './disk.ts';
import { readConfig, readIdentity } from './ensemble-files.ts';
import { EPOCH_NAMES, readEpoch, writeEpoch } from './epochs.ts';
import { CONFIG_FILE, type Folders, folderOf, IDENTITY_FILE, listLogs, listSnapshots, WAIT_FILE } from './layout.ts';
import { lastIntactZxid } from './log-files.ts';
import { copyFile } from './placement.ts';
import { endQuarantine, moveFiles, moveHistory, placeOf, type Quarantine } from './quarantine.ts';
import type { Steps } from './steps.ts';
import { type Marks, NO_MARKS } from './watermark.ts';
import type { WatermarkWriter } from './watermark-writer.ts';

/* Resets a data directory to an empty history, and tracks whether the server is allowed to vote with one. */

/** ZooKeeper's file by which an operator allows a server without data to vote. */
export const initializePath = (folders: Folders): string => `${folderOf(folders.snapshots)}/initialize`;
export const waitPath = (folders: Folders): string => `${folders.snapshots}/${WAIT_FILE}`;

/** Executes a quarantine that has started: see Storage.quarantine. Every step is idempotent. */
export function* reset(disk: Disk, folders: Folders, watermark: WatermarkWriter, quarantine: Quarantine): Steps<void> {
  const { snapshots } = folders;
  const { marks } = watermark;
  const dataDir = folderOf(snapshots);
  const target = `${placeOf(snapshots, quarantine)}/version-2`;
  yield* disk.mkdir(target);
  // Persist the accepted epoch first, while the files that bound it are still in place.
  const acceptedEpoch = yield* highestEpoch(disk, folders, marks);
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
    ...NO_MARKS,
    acceptedEpoch,
    hasIdentity,
    config: config === null ? undefined : marks.config,
  });
  yield* writeEpoch(disk, snapshots, 'acceptedEpoch', acceptedEpoch);
  yield* moveFiles(disk, snapshots, quarantine, [
    `${snapshots}/currentEpoch`,
    ...(hasIdentity ? [] : [`${snapshots}/${IDENTITY_FILE}`]),
  ]);
  yield* moveHistory(disk, folders, quarantine);
  yield* disk.touch(waitPath(folders));
  yield* endQuarantine(disk, folders, quarantine);
}

/** The highest epoch that any intact file shows. */
function* highestEpoch(disk: Disk, folders: Folders, marks: Marks): Steps<number> {
  const logs = yield* listLogs(disk, folders.logs);
  const zxids = [...logs.slice(-1), ...(yield* listSnapshots(disk, folders.snapshots)).slice(0, 1)].map(
    ({ zxid }) => zxid,
  );
  if (logs.length > 0) zxids.push(yield* lastIntactZxid(disk, logs[logs.length - 1]));
  const epochs = [marks.acceptedEpoch, ...[...zxids, ...marks.ends].map(epochOf)];
  for (const name of EPOCH_NAMES)
    epochs.push((yield* unlessCorrupt(readEpoch(disk, folders.snapshots, name)))?.epoch ?? 0);
  return Math.max(...epochs);
}

/**
 * Determines {@link Recovered.whenEmpty}, and deletes the files that no longer apply. `isSynchronised` means that a
 * current epoch is stored, which ZooKeeper or an earlier release might have done.
 */
export function* findWhenEmpty(
  disk: Disk,
  folders: Folders,
  hasHistory: boolean,
  isSynchronised: boolean,
): Steps<Recovered['whenEmpty']> {
  if (isSynchronised) yield* disk.remove(waitPath(folders));
  const waits = (yield* disk.size(waitPath(folders))) >= 0;
  // A waiting server might hold part of a history, and the operator must be able to release it.
  if (hasHistory && !waits) yield* disk.remove(initializePath(folders));
  if ((yield* disk.size(initializePath(folders))) >= 0) return 'vote';
  return waits ? 'wait' : undefined;
}
