import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DataError } from '../../base/model/errors.ts';
import { PRIVATE_FILE } from './file-modes.ts';

/*
 * The marker records that a node kept its data in a custom storage instead of this directory. No node removes it,
 * because none can tell whether its leader has the data of that storage, or stale files too.
 */

export const HOW_TO_MOVE = 'docs/guides/seams.md#move-a-fleet-to-another-storage';

/** With the ending `.cfg`, the `restore` of earlier releases also counts the directory as empty. */
const markerIn = (dataDir: string): string => join(dataDir, 'zab-ensemble.storage.cfg');

const TEXT = '# A node kept its data in a custom storage. The files in version-2 can be stale or empty.\n';

export function hasStorageMarker(dataDir: string): boolean {
  // This is the first access of a start. Node.js takes a path that is missing at its own start for that of a file.
  if (process.permission?.has('fs.read', markerIn(dataDir)) === false) {
    const message = `${dataDir} needs --allow-fs-read and --allow-fs-write, and must exist before the process starts`;
    throw Object.assign(new Error(message), { code: 'ERR_ACCESS_DENIED' });
  }
  return existsSync(markerIn(dataDir));
}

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
    // If the marker stays, a start on the directory names it.
  }
}

/** Throws FOREIGN if the directory has the marker. `advice` says how to use the storage instead. */
export function refuseMarked(dataDir: string, advice: string = 'set the option storage as before'): void {
  if (!hasStorageMarker(dataDir)) return;
  const problem = `the files in ${dataDir} can be stale or empty, because its node has kept the data in a custom storage`;
  throw new DataError(
    'FOREIGN',
    `${problem}. Nothing was changed: ${advice}. To use the files, delete ${markerIn(dataDir)} (${HOW_TO_MOVE})`,
  );
}
