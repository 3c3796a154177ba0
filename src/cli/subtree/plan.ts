import { type Acl, ZabError } from '../../index.ts';
import { hideDigests } from '../../tree/acl.ts';
import type { Ensemble } from './ensemble.ts';
import {
  ancestorsOf,
  isUnfinished,
  modeOfCopy,
  parentPath,
  type StoredZnode,
  type Subtree,
  SYSTEM_PATH,
  sequenceCounter,
  sortedByPath,
  type Znode,
} from './subtree.ts';

/** One difference between a subtree and the target. */
export type Change = { readonly path: string } & (
  | { readonly type: 'create'; readonly to: Znode }
  | { readonly type: 'data' | 'acl'; readonly from: StoredZnode; readonly to: Znode }
  | { readonly type: 'sequence'; readonly from: number; readonly to: number }
  | { readonly type: 'delete'; readonly from: StoredZnode }
  | { readonly type: 'skip'; readonly reason: SkipReason }
);

/**
 * Why a difference remains: an ephemeral znode belongs to a session, the mode of a znode cannot change, and the user
 * can ask to keep what exists. That can be another znode which has received the same sequence number.
 */
export type SkipReason = 'ephemeral' | 'mode' | 'data' | 'acl' | 'number';

/** Whether a change would replace something that the target has. */
export const isConflict = (change: Change): boolean =>
  change.type === 'data' || (change.type === 'acl' && !isUnfinished(change.from));

export interface PlanOptions {
  readonly keepsExisting: boolean;
  /** Whether to delete what the subtree does not have. */
  readonly deletes: boolean;
  readonly onProgress: (count: number) => void;
}

/**
 * Compares a subtree with the target. The changes are in the order of their execution: parents are created first and
 * deleted last.
 */
export async function planChanges(subtree: Subtree, target: Ensemble, options: PlanOptions): Promise<Change[]> {
  const system = subtree.znodes.find(({ path }) => target.isSystemPath(path));
  if (system !== undefined)
    throw new ZabError('BAD_ARGUMENTS', `cannot write ${system.path}: ${SYSTEM_PATH} is maintained by the servers`);
  if (!(await target.exists('/'))) throw new ZabError('NO_NODE', 'the chroot of the target does not exist');
  const wanted = new Set(subtree.znodes.map(({ path }) => path));
  const includes = (path: string): boolean => options.deletes || wanted.has(path);
  const found = await target.walk(subtree.path, { includes, onProgress: options.onProgress });
  const existing = new Map(found.map((znode) => [znode.path, znode]));
  const needsParents = found.length === 0 && subtree.znodes[0].mode !== 'ephemeral';
  const changes = [
    ...(needsParents ? await missingParents(subtree.path, target) : []),
    ...subtree.znodes.flatMap((znode) => compare(existing.get(znode.path), znode, options, target.hidesModes)),
  ];
  return [
    ...changes,
    ...sequenceChanges(subtree, existing, changes),
    ...deletions(found.filter(({ path }) => !wanted.has(path))),
  ];
}

async function missingParents(root: string, target: Ensemble): Promise<Change[]> {
  const changes: Change[] = [];
  for (const path of ancestorsOf(root)) {
    if (await target.exists(path)) break;
    changes.unshift({ type: 'create', path, to: { path, data: null, mode: 'persistent' } });
  }
  return changes;
}

function compare(from: StoredZnode | undefined, to: Znode, options: PlanOptions, hidesModes: boolean): Change[] {
  const { path } = to;
  if (to.mode === 'ephemeral' || from?.mode === 'ephemeral') return [{ type: 'skip', path, reason: 'ephemeral' }];
  if (from === undefined) return [{ type: 'create', path, to }];
  const changes: Change[] = [];
  if (!isSameAcl(from.acl ?? [], to.acl)) changes.push({ type: 'acl', path, from, to });
  if (!isSameData(from.data, to.data)) changes.push({ type: 'data', path, from, to });
  if (options.keepsExisting && changes.some(isConflict)) {
    const differsInAcl = changes.some((change) => change.type === 'acl' && isConflict(change));
    const reason = /\d{10}$/.test(path) ? 'number' : differsInAcl ? 'acl' : 'data';
    return [...changes.filter((change) => !isConflict(change)), { type: 'skip', path, reason }];
  }
  if (!hidesModes && ((from.mode !== to.mode && modeOfCopy(from) !== to.mode) || from.ttl !== to.ttl))
    changes.push({ type: 'skip', path, reason: 'mode' });
  return changes;
}

const isSameData = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
  a === null || b === null ? a === b : Buffer.compare(a, b) === 0;

/** Neither order nor duplicates matter. Hashes that the server hides from this session cannot be compared. */
function isSameAcl(shown: readonly Acl[], wanted: readonly Acl[] | undefined): boolean {
  const keyOf = (acl: readonly Acl[]): string =>
    [...new Set(acl.map(({ perms, scheme, id }) => JSON.stringify([perms, scheme, id])))].sort().join();
  return wanted === undefined || keyOf(shown) === keyOf(wanted) || keyOf(shown) === keyOf(hideDigests(wanted));
}

/** Without these, the next sequential child would sort before the imported ones, or have the name of one. */
function sequenceChanges(
  { znodes }: Subtree,
  existing: ReadonlyMap<string, StoredZnode>,
  changes: readonly Change[],
): Change[] {
  const created = new Map<string, number>();
  for (const { type, path } of changes)
    if (type === 'create') created.set(parentPath(path), (created.get(parentPath(path)) ?? 0) + 1);
  const parents = new Set(znodes.filter(({ mode }) => mode !== 'ephemeral').map(({ path }) => parentPath(path)));
  return znodes.flatMap(({ path, mode, nextSequence: to }): Change[] => {
    // The servers would delete any other znode without children while its counter is advanced.
    if (to === undefined || (mode !== 'persistent' && !parents.has(path))) return [];
    const stat = existing.get(path)?.stat;
    const from = (stat === undefined ? 0 : sequenceCounter(stat)) + (created.get(path) ?? 0);
    return from < to ? [{ type: 'sequence', path, from, to }] : [];
  });
}

/** Ephemeral znodes are kept, and with them their ancestors. */
function deletions(extra: StoredZnode[]): Change[] {
  const needed = new Set(extra.flatMap(({ path, mode }) => (mode === 'ephemeral' ? ancestorsOf(path) : [])));
  return sortedByPath(extra)
    .reverse()
    .flatMap((from): Change[] => {
      const { path, mode } = from;
      if (needed.has(path)) return [];
      return [mode === 'ephemeral' ? { type: 'skip', path, reason: 'ephemeral' } : { type: 'delete', path, from }];
    });
}
