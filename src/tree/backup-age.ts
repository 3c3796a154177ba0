import type { ZnodeTree } from './tree.ts';

/** The schedule of a fleet's backups, and the znode that has the name of the last good one. */
export const BACKUPS_PATH = '/zookeeper/backups';
export const LAST_BACKUP_PATH = '/zookeeper/last-backup';

/** The metric: the ms since the last good backup, or since the schedule began. Absent if the fleet takes none. */
export function backupAge(tree: ZnodeTree, wall: number): { readonly backupAge?: number } {
  const schedule = tree.exists(BACKUPS_PATH);
  if (schedule === undefined) return {};
  return { backupAge: Math.max(0, wall - (tree.exists(LAST_BACKUP_PATH)?.mtime ?? schedule.ctime)) };
}
