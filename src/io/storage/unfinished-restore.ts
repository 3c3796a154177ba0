import { corrupt } from './checksums.ts';
import type { Disk } from './disk.ts';
import { RESTORING_FILE } from './layout.ts';
import type { Steps } from './steps.ts';

/** Throws if a restore into this `version-2` has begun and not ended. The directory would otherwise pass for a new one. */
export function* refuseUnfinishedRestore(disk: Disk, directory: string): Steps<void> {
  if ((yield* disk.size(`${directory}/${RESTORING_FILE}`)) < 0) return;
  throw corrupt(
    `${directory}: a restore into this directory has not finished. Repeat the restore, or empty the directory to start without that data`,
  );
}
