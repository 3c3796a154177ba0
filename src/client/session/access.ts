import { Perms } from '../../base/model/codes.ts';
import type { Acl, Id } from '../../base/model/records.ts';
import { checkAcl, hideDigests, worldPerms } from '../../tree/acl.ts';
import type { AclRules } from '../../tree/acl-schemes.ts';
import { CONFIG_PATH, inner } from '../../tree/paths.ts';
import { ACL_KEY } from '../../tree/store/znode-table.ts';
import type { ZnodeTree } from '../../tree/tree.ts';

/**
 * Checks the permissions of reads on the local tree (docs/internals/protocol/access.md). The leader checks
 * writes.
 */
export class Access {
  readonly #tree: () => ZnodeTree;
  readonly #skipAcl: boolean;
  readonly #rules: AclRules;

  constructor(tree: () => ZnodeTree, skipAcl: boolean, rules: AclRules) {
    this.#tree = tree;
    this.#skipAcl = skipAcl;
    this.#rules = rules;
  }

  /**
   * Whether the identities `ids` have a permission of `perm` on the znode; undefined if it does not
   * exist.
   */
  permits(path: string, perm: number, ids: readonly Id[]): boolean | undefined {
    const slot = this.#tree().table.find(inner(path));
    return slot === 0 ? undefined : this.permitsSlot(slot, perm, ids);
  }

  /** Like {@link permits}, for a row of the znode table. */
  permitsSlot(slot: number, perm: number, ids: readonly Id[]): boolean {
    const tree = this.#tree();
    // Permissions of world:anyone need no check of identities.
    if (this.#skipAcl || (tree.acls.worldPerms(tree.table.get(slot, ACL_KEY)) & perm) !== 0) return true;
    return checkAcl(tree.aclOf(slot), perm, ids, this.#rules);
  }

  /** Like {@link permits}, for a given ACL. */
  permitsBy(acl: readonly Acl[], perm: number, ids: readonly Id[]): boolean {
    return this.#skipAcl || checkAcl(acl, perm, ids, this.#rules);
  }

  /** Whether the ACL of every znode passes `test`, ignoring the built-in read-only ACL of /zookeeper/config. */
  everyAcl(test: (acl: readonly Acl[]) => boolean): boolean {
    const { acls, table } = this.#tree();
    const configKey = table.get(table.find(CONFIG_PATH), ACL_KEY);
    const isConfigOnly = (key: number, acl: readonly Acl[]): boolean =>
      key === configKey && acls.uses(key) === 1 && (worldPerms(acl) & Perms.READ) !== 0 && acl.length === 1;
    return acls.entries().every(({ key, acl }) => isConfigOnly(key, acl) || test(acl));
  }

  /**
   * The ACL of a row as shown to `ids`: without ADMIN permission, digest hashes are hidden
   * (docs/internals/protocol/znodes.md#checks-of-a-request).
   */
  shownAcl(slot: number, ids: readonly Id[]): readonly Acl[] {
    const acl = this.#tree().aclOf(slot);
    return this.permitsSlot(slot, Perms.ADMIN, ids) ? acl : hideDigests(acl);
  }
}
