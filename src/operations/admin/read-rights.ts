import type { TreeReader } from '../../api/tree.ts';
import { Perms } from '../../base/model/codes.ts';
import type { Acl, Stat } from '../../base/model/records.ts';
import { compareZxid, zxidEquals } from '../../base/model/zxid.ts';
import type { Caller } from './caller.ts';
import type { PageArchive } from './page-archive.ts';

export type Tree = Omit<TreeReader, 'reached'>;

/** A znode's ACL and Stat, in the tree that is shown. */
export interface ZnodeAcl {
  readonly acl: readonly Acl[];
  readonly stat: Stat;
}

/** Which of READ and ADMIN a caller has on a znode, as a mask. */
export type ReadRights = (path: string, znode: ZnodeAcl) => Promise<number> | number;

const ALL = Perms.READ | Perms.ADMIN;

const rightsUnder = (acl: readonly Acl[], caller: Caller): number =>
  (caller.permits(acl, Perms.READ) ? Perms.READ : 0) | (caller.permits(acl, Perms.ADMIN) ? Perms.ADMIN : 0);

export const currentRights =
  (caller: Caller): ReadRights =>
  (_path, { acl }) =>
    rightsUnder(acl, caller);

export interface PastView {
  readonly past: Tree;
  readonly current: Tree;
  readonly archive: PageArchive;
  /** The rights are queried only for this znode and its descendants. */
  readonly root: string;
  readonly signal: AbortSignal;
}

/**
 * The rights in a past tree: those that every ACL of the znode has granted from then until now. So neither an ACL that
 * was relaxed later nor the deletion of a protected znode reveals anything.
 */
export function pastRights(caller: Caller, view: PastView): ReadRights {
  if (caller.bypassesAcls) return () => ALL;
  let later: Promise<ReadonlyMap<string, number>> | undefined;
  return async (path, { acl, stat }) => {
    const now = view.current.getAcl(path);
    const rights = rightsUnder(acl, caller) & (now === undefined ? ALL : rightsUnder(now.acl, caller));
    const hasSameAcl =
      now !== undefined && zxidEquals(now.stat.czxid, stat.czxid) && now.stat.aversion === stat.aversion;
    if (rights === 0 || hasSameAcl) return rights;
    later ??= laterRights(caller, view);
    return rights & ((await later).get(path) ?? ALL);
  };
}

/** The znodes of the past tree on which a later ACL has restricted the caller, with the rights that are left. */
async function laterRights(
  caller: Caller,
  { past, archive, root, signal }: PastView,
): Promise<ReadonlyMap<string, number>> {
  const left = new Map<string, number>();
  for await (const { path, zxid, acl } of archive.history(root, { signal, recursive: true })) {
    if (acl === undefined || compareZxid(zxid, past.lastZxid) <= 0) continue;
    const rights = rightsUnder(acl, caller);
    if (rights !== ALL && past.exists(path) !== undefined) left.set(path, rights & (left.get(path) ?? ALL));
  }
  return left;
}
