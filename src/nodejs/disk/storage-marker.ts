import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Logger } from '../../seams/logger.ts';
import { PRIVATE_FILE } from './file-modes.ts';

/*
 * The marker records that a node kept its data in a custom storage instead of this directory. No node removes it,
 * because none can tell whether its leader has the data of that storage, or stale files too.
 */

/** With the ending `.cfg`, the `restore` of earlier releases also counts the directory as empty. */
const markerIn = (dataDir: string): string => join(dataDir, 'zab-ensemble.storage.cfg');

const TEXT = '# A node kept its data in a custom storage. The files in version-2 can be stale or empty.\n';

export function writeStorageMarker(dataDir: string, mode: number = PRIVATE_FILE): void {
  try {
    writeFileSync(markerIn(dataDir), TEXT, { mode, flag: 'wx' });
  } catch {
    // The marker exists, or the directory is missing or read-only, which a custom storage allows.
  }
}

export function removeStorageMarker(dataDir: string): void {
  try {
    rmSync(markerIn(dataDir));
  } catch {
    // A marker that stays only causes a warning.
  }
}

/** Warns if the directory has the marker. A value that is no path is left to the caller's validation. */
export function warnOfStorageMarker(dataDir: unknown, advice: string, logger: Logger): void {
  if (typeof dataDir !== 'string' || !existsSync(markerIn(dataDir))) return;
  logger(
    'warn',
    `the files in ${dataDir} can be stale or empty, because its node has kept the data in a custom storage. ${advice}. If the data has moved back to the files, delete ${markerIn(dataDir)}`,
  );
}
