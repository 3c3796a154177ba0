import { type Acl, type Id, OPEN_ACL, Perms } from '../../index.ts';
import { checkAcl, worldPerms } from '../../tree/acl.ts';
import type { Change } from './differences.ts';
import type { Ensemble } from './ensemble.ts';
import { parentPath, UNFINISHED_MARK, type Znode } from './subtree.ts';

/** The ACL that a znode has during an import, and the one that it must have afterwards. */
export interface WorkingAcl {
  readonly during: readonly Acl[];
  readonly after: readonly Acl[];
}

const PERMISSIONS = [Perms.CREATE, Perms.DELETE, Perms.WRITE];

/**
 * An ACL can forbid the rest of the import, as that of a read-only parent does. Such a znode temporarily gets more
 * entries: for this session's identities or else its address, never for everybody, and {@link UNFINISHED_MARK}.
 */
export async function workingAcls(changes: readonly Change[], target: Ensemble): Promise<Map<string, WorkingAcl>> {
  const needs = neededPermissions(changes);
  const working = new Map<string, WorkingAcl>();
  let ids: Id[] | undefined;
  for (const change of changes) {
    const after = change.type === 'create' || change.type === 'acl' ? change.to.acl : undefined;
    const needed = (needs.get(change.path) ?? 0) & ~worldPerms(after ?? []);
    if (after === undefined || needed === 0) continue;
    ids ??= await target.identities();
    const own = ids;
    if (PERMISSIONS.every((bit) => (needed & bit) === 0 || checkAcl(after, bit, own))) continue;
    const grantees = own.every(({ scheme }) => scheme === 'ip') ? own : [{ scheme: 'auth', id: '' }];
    const perms = needed | Perms.READ | Perms.ADMIN;
    working.set(change.path, {
      during: [...after, ...grantees.map((id) => ({ ...id, perms })), UNFINISHED_MARK],
      after,
    });
  }
  return working;
}

/** The ACL that the import gives to a znode before it changes its data or children. */
export const firstAcl = ({ path, acl = OPEN_ACL }: Znode, working: ReadonlyMap<string, WorkingAcl>): readonly Acl[] =>
  working.get(path)?.during ?? acl;

function neededPermissions(changes: readonly Change[]): Map<string, number> {
  const needs = new Map<string, number>();
  const need = (path: string, perms: number): unknown => needs.set(path, (needs.get(path) ?? 0) | perms);
  for (const change of changes) {
    const { type, path } = change;
    if (type === 'data' || (type === 'create' && change.to.attempts)) need(path, Perms.WRITE);
    if (type === 'create') need(parentPath(path), Perms.CREATE);
    else if (type === 'delete') need(parentPath(path), Perms.DELETE);
    else if (type === 'sequence') need(path, Perms.CREATE | Perms.DELETE);
  }
  return needs;
}
