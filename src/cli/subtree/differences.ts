import type { Acl } from '../../index.ts';
import { hideDigests } from '../../tree/acl.ts';
import { isUnfinished, modeOfCopy, type StoredZnode, type Znode } from './subtree.ts';

/** One difference between a subtree and the target. */
export type Change = {
  readonly path: string;
  /** Whether it must share the transaction of the previous change, or must not. */
  readonly transaction?: 'same' | 'later';
  /** Set for the writes of a key or a job: whether the target has that unit, and not only void companions. */
  readonly altersUnit?: boolean;
  /** Whether it deletes a job of the target that has only its name in common with the imported one. */
  readonly deletesJob?: boolean;
} & (
  | { readonly type: 'create'; readonly to: Znode }
  | { readonly type: 'data' | 'acl'; readonly from: StoredZnode; readonly to: Znode }
  | { readonly type: 'sequence'; readonly from: number; readonly to: number }
  | { readonly type: 'delete'; readonly from: StoredZnode }
  | { readonly type: 'skip'; readonly reason: SkipReason }
);

/**
 * Why a difference remains: an ephemeral znode belongs to a session, the mode of a znode cannot change, and the user
 * can ask to keep what exists. That can be another znode which has received the same sequence number, or another job
 * with the same id.
 */
export type SkipReason = 'ephemeral' | 'mode' | 'data' | 'acl' | 'number' | 'id';

/** Whether a change would replace something that the target has. */
export const isConflict = (change: Change): boolean =>
  change.altersUnit ?? (change.type === 'data' || (change.type === 'acl' && !isUnfinished(change.from)));

/** The changes that make `from` equal to `to`. */
export function compare(from: StoredZnode | undefined, to: Znode, hidesModes: boolean): Change[] {
  const { path } = to;
  if (to.mode === 'ephemeral' || from?.mode === 'ephemeral') return [{ type: 'skip', path, reason: 'ephemeral' }];
  if (from === undefined) return [{ type: 'create', path, to }];
  const changes: Change[] = [];
  if (!isSameAcl(from.acl ?? [], to.acl)) changes.push({ type: 'acl', path, from, to });
  if (!isSameData(from.data, to.data)) changes.push({ type: 'data', path, from, to });
  if (!hidesModes && ((from.mode !== to.mode && modeOfCopy(from) !== to.mode) || from.ttl !== to.ttl))
    changes.push({ type: 'skip', path, reason: 'mode' });
  return changes;
}

/** What remains of the changes of a znode, or of the unit whose head is at `path`, if existing ones are to be kept. */
export function keepingExisting(path: string, changes: readonly Change[], reason?: SkipReason): readonly Change[] {
  if (!changes.some(isConflict)) return changes;
  const differsInAcl = changes.some((change) => change.type === 'acl' && isConflict(change));
  reason ??= /\d{10}$/.test(path) ? 'number' : differsInAcl ? 'acl' : 'data';
  return [...changes.filter((change) => change.type === 'acl' && !isConflict(change)), { type: 'skip', path, reason }];
}

export const isSameData = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
  a === null || b === null ? a === b : Buffer.compare(a, b) === 0;

/** Neither order nor duplicates matter. Hashes that the server hides from this session cannot be compared. */
function isSameAcl(shown: readonly Acl[], wanted: readonly Acl[] | undefined): boolean {
  const keyOf = (acl: readonly Acl[]): string =>
    [...new Set(acl.map(({ perms, scheme, id }) => JSON.stringify([perms, scheme, id])))].sort().join();
  return wanted === undefined || keyOf(shown) === keyOf(wanted) || keyOf(shown) === keyOf(hideDigests(wanted));
}
