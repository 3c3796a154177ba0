import type { Acl, Stat } from '../base/model/records.ts';
import { copyOfAcl } from './acl.ts';
import { modeOf, type ZnodeMode } from './create-mode.ts';
import type { Outstanding, PendingZnode } from './outstanding.ts';
import { inner } from './paths.ts';
import { statOf } from './store/row.ts';
import type { ZnodeTree } from './tree.ts';
import { ZnodeData } from './znode-data.ts';

/**
 * Reads the tree as it will be once everything proposed has been applied. Paths and results are
 * those of {@link ZnodeTree}.
 */
export class PendingTree {
  readonly #tree: ZnodeTree;
  readonly #out: Outstanding;

  constructor(tree: ZnodeTree, out: Outstanding) {
    this.#tree = tree;
    this.#out = out;
  }

  /** The tree without the outstanding proposals. */
  get applied(): ZnodeTree {
    return this.#tree;
  }

  /** A znode's ACL, shared with other znodes: for permission checks. */
  aclOf(path: string): readonly Acl[] | undefined {
    const change = this.#out.changeOf(inner(path));
    if (change !== undefined) return change.exists ? this.#out.acl(change) : undefined;
    const slot = this.#tree.table.find(inner(path));
    return slot === 0 ? undefined : this.#tree.aclOf(slot);
  }

  /** The mode of a znode that exists. */
  modeOf(path: string): ZnodeMode {
    const { table } = this.#tree;
    return modeOf(this.#out.changeOf(inner(path))?.words ?? table.words(table.find(inner(path))));
  }

  getData(path: string): ZnodeData | undefined {
    const change = this.#out.changeOf(inner(path));
    if (change === undefined) return this.#tree.getData(path);
    return change.exists ? new ZnodeData(change.data, change.words, 0, change.children) : undefined;
  }

  exists(path: string): Stat | undefined {
    const change = this.#out.changeOf(inner(path));
    if (change === undefined) return this.#tree.exists(path);
    return change.exists ? statIn(change) : undefined;
  }

  getAcl(path: string): { acl: readonly Acl[]; stat: Stat } | undefined {
    const change = this.#out.changeOf(inner(path));
    if (change === undefined) return this.#tree.getAcl(path);
    return change.exists ? { acl: copyOfAcl(this.#out.acl(change)), stat: statIn(change) } : undefined;
  }

  /** Names of the children: those in the tree, and then the new ones. */
  getChildren(path: string): string[] | undefined {
    const parent = inner(path);
    const change = this.#out.changeOf(parent);
    // Creating or deleting a child changes its parent.
    if (change === undefined) return this.#tree.getChildren(path);
    if (!change.exists) return undefined;
    const names = new Set(this.#tree.getChildren(path));
    for (const child of this.#out.changesBelow(parent)) {
      const name = child.path.slice(parent.length + 1);
      if (child.exists) names.add(name);
      else names.delete(name);
    }
    return [...names];
  }
}

const statIn = ({ words, data, children }: PendingZnode): Stat =>
  statOf(words, 0, data === null ? 0 : data.length, children);
