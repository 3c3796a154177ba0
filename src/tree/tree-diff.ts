import type Long from 'long';
import { EventType, type EventTypeCode } from '../base/model/codes.ts';
import { zxidEquals } from '../base/model/zxid.ts';
import { CONFIG_PATH, inner, outer } from './paths.ts';
import { CZXID, MZXID, PZXID, zxidAt } from './store/row.ts';
import { CHILDREN, type ZnodeTable } from './store/znode-table.ts';

/**
 * The events for a non-recursive watch on `path` when the leader's snapshot replaces the entire tree. A znode that was
 * deleted and recreated counts as both.
 */
export function diffZnode(
  before: ZnodeTable,
  after: ZnodeTable,
  path: string,
  emit: (type: EventTypeCode, path: string) => void,
): void {
  const old = before.find(inner(path));
  const now = after.find(inner(path));
  const isKept = isSame(before, old, after, now);
  if (old !== 0 && !isKept) emit(EventType.nodeDeleted, outer(path));
  if (now === 0) return;
  if (!isKept) {
    const words = after.words(now);
    emit(EventType.nodeCreated, outer(path));
    if (!areEqual(words, PZXID, words, CZXID)) emit(EventType.nodeChildrenChanged, outer(path));
    return;
  }
  if (!hasSameData(before, old, after, now)) emit(EventType.nodeDataChanged, outer(path));
  if (!hasSameChildren(before, old, after, now)) emit(EventType.nodeChildrenChanged, outer(path));
}

/** Whether two slots hold the same incarnation of a znode; slot 0 holds none. */
export const isSame = (before: ZnodeTable, old: number, after: ZnodeTable, now: number): boolean =>
  old !== 0 && now !== 0 && areEqual(before.words(old), CZXID, after.words(now), CZXID);

/** Whether the same znode's data is unchanged. After a restore, equal zxids can belong to different histories. */
export const hasSameData = (before: ZnodeTable, old: number, after: ZnodeTable, now: number): boolean =>
  areEqual(before.words(old), MZXID, after.words(now), MZXID) && before.data(old) === after.data(now);

function hasSameChildren(before: ZnodeTable, old: number, after: ZnodeTable, now: number): boolean {
  if (
    !areEqual(before.words(old), PZXID, after.words(now), PZXID) ||
    before.get(old, CHILDREN) !== after.get(now, CHILDREN)
  )
    return false;
  // A znode can have millions of children, and within one history the zxid is enough.
  if (zxidEquals(restorePoint(before), restorePoint(after))) return true;
  const path = before.path(old);
  return before.childNames(old).every((name) => after.find(`${path}/${name}`) !== 0);
}

/** The zxid of the last restore, or 0. It is stored as the pzxid of /zookeeper/config, which has no children. */
export const restorePoint = (table: ZnodeTable): Long => zxidAt(table.words(table.find(CONFIG_PATH)), PZXID);

/** Whether two rows have the same zxid, each at the given word. */
const areEqual = (a: Int32Array, i: number, b: Int32Array, j: number): boolean =>
  a[i] === b[j] && a[i + 1] === b[j + 1];
