import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import { epochOf, zxidEquals } from '../../base/model/zxid.ts';
import { CONFIG_PATH } from '../../tree/paths.ts';
import { PZXID } from '../../tree/store/row.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { restorePoint } from '../../tree/tree-diff.ts';
import { MAX_EPOCH, MAX_EPOCH_JUMP } from '../../zab/messages.ts';

/*
 * Logic shared by offline and live restores (docs/internals/protocol/backups.md#epochs-after-a-restore). A backup
 * cannot know which zxids were issued after it, by its ensemble or by an earlier restore. Only time orders those
 * ensembles, so the first epoch after a restore comes from the wall clock.
 */

const CLOCK_ORIGIN = Date.UTC(2019, 0);
/** The clock epoch advances by one in this time, in ms. */
export const EPOCH_TIME = 1000;
/** No restore goes beyond this epoch, so that enough are left for elections. */
export const MAX_RESTORED_EPOCH = MAX_EPOCH - 2 * MAX_EPOCH_JUMP;
/** Epochs from here on come from the clock: elections do not get that far. */
const FIRST_CLOCK_EPOCH = 0x1000000;
/** What a restore adds to an epoch that does not come from the clock. */
export const SKIPPED_EPOCHS = 0x10000;

/** The epoch of a wall clock time; 0 if the clock is obviously wrong. */
export function clockEpoch(wall: number): number {
  const epoch = Math.floor((wall - CLOCK_ORIGIN) / EPOCH_TIME);
  return epoch < FIRST_CLOCK_EPOCH || epoch > MAX_RESTORED_EPOCH ? 0 : epoch;
}

/** The inverse of {@link clockEpoch}. Undefined for an epoch that does not come from the clock. */
export const timeOfEpoch = (epoch: number): number | undefined =>
  epoch < FIRST_CLOCK_EPOCH ? undefined : CLOCK_ORIGIN + epoch * EPOCH_TIME;

/**
 * The epoch that a state restored from `zxid` reaches without the clock, as under a leader of Apache
 * ZooKeeper. An epoch that came from the clock skips none, or it would run ahead of later restores.
 */
export function epochAfterBackup(zxid: Long): number {
  const epoch = epochOf(zxid);
  return epoch + (epoch < FIRST_CLOCK_EPOCH ? SKIPPED_EPOCHS : 1);
}

/**
 * Turns the tree of a backup into the state after the restore `zxid`. Its sessions end: their clients
 * have seen a history that no longer exists.
 */
export function markRestored(tree: ZnodeTree, zxid: Long): void {
  for (const clientId of [...[...tree.sessions.values()].map(({ id }) => id), ...tree.orphanedSessions()]) {
    const header = { clientId, cxid: 0, zxid, time: 0, type: Op.closeSession };
    tree.apply({ header, body: { type: Op.closeSession, paths: null }, digest: null }, false);
  }
  const config = tree.table.find(CONFIG_PATH);
  tree.table.set(config, PZXID, zxid.high);
  tree.table.set(config, PZXID + 1, zxid.low);
  tree.lastZxid = zxid;
}

/** Whether a restore is the last change of a tree. */
export const endsInRestore = ({ table, lastZxid }: ZnodeTree): boolean =>
  !lastZxid.isZero() && zxidEquals(restorePoint(table), lastZxid);
