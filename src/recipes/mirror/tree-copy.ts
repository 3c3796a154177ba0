import type Long from 'long';
import { zxidEquals } from '../../model/zxid.ts';
import { inner, outer, parentOf } from '../../tree/paths.ts';
import { ZnodeTree } from '../../tree/tree.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';

/** A difference between two states of a subtree. */
export interface MirrorChange {
  /** `dataChanged` is a write of the data, also one with the same data. */
  readonly type: 'created' | 'dataChanged' | 'deleted';
  readonly path: string;
}

/** So much is read before it is put into the tree when nothing has been shown yet. */
const FIRST_PARTS = 1000;

/**
 * A copy of a subtree, in the compact form in which a replica keeps its tree. What is read stays in a
 * draft until `apply`, so the copy can move from one state of the subtree to a later one at once.
 */
export class TreeCopy {
  readonly #root: string;
  /** The subtree only, without the znodes above it. */
  readonly #tree = new ZnodeTree({ blank: true });
  /** Empty until the whole subtree has been read. */
  #shown = new ZnodeTree({ blank: true });
  /** Znodes that were read since the last `apply`. Null stands for one that does not exist. */
  #draft = new Map<string, ZnodeData | null>();

  constructor(root: string) {
    this.#root = inner(root);
  }

  /** What is shown. */
  get tree(): ZnodeTree {
    return this.#shown;
  }

  /** Whether there is a znode as far as is known, shown or not. */
  has(path: string): boolean {
    const draft = this.#draft.get(inner(path));
    return draft === undefined ? this.#tree.has(path) : draft !== null;
  }

  /** Names of the children that had been read before the last `apply`. */
  childrenOf(path: string): readonly string[] {
    return this.#tree.getChildren(path) ?? [];
  }

  found(path: string, znode: ZnodeData): void {
    this.#draft.set(inner(path), znode);
    if (this.#shown !== this.#tree && this.#draft.size >= FIRST_PARTS) this.apply();
  }

  /** There is no such znode, and so none below it. */
  missing(path: string): void {
    if (this.#tree.has(path)) this.#draft.set(inner(path), null);
    else this.#draft.delete(inner(path));
  }

  /** Drops what was read since the last `apply`. */
  forget(): void {
    this.#draft.clear();
  }

  /**
   * Shows what was read, and returns the differences from what was shown: deletions with children
   * first, then the others with parents first. With a `zxid` this is the state of that moment. Without
   * one, a znode whose parent has not been read yet stays in the draft.
   */
  apply(zxid?: Long): readonly MirrorChange[] {
    const changes: MirrorChange[] = [];
    const draft = this.#draft;
    this.#draft = new Map();
    for (const [path, znode] of draft) {
      const slot = this.#tree.table.find(path);
      if (slot !== 0 && (znode === null || !zxidEquals(this.#tree.stat(slot).czxid, znode.stat.czxid)))
        this.#remove(slot, changes);
    }
    for (const path of draft.keys()) this.#enter(path, draft, changes);
    const isFirst = this.#shown !== this.#tree;
    if (zxid === undefined) this.#draft = draft;
    else {
      this.#tree.lastZxid = zxid;
      this.#shown = this.#tree;
    }
    return isFirst ? [] : changes;
  }

  #remove(top: number, changes: MirrorChange[]): void {
    const { table } = this.#tree;
    const slots: number[] = [];
    for (let slot = top; slot !== 0; slot = table.following(slot, top)) slots.push(slot);
    for (const slot of slots.reverse()) {
      changes.push({ type: 'deleted', path: outer(table.path(slot)) });
      table.remove(slot);
    }
  }

  /** Takes a znode out of the draft into the tree, behind its parent. Returns its slot, 0 if it has none. */
  #enter(path: string, draft: Map<string, ZnodeData | null>, changes: MirrorChange[]): number {
    const { table } = this.#tree;
    const znode = draft.get(path);
    let slot = table.find(path);
    if (znode === undefined) return slot;
    if (znode === null) {
      draft.delete(path);
      return 0;
    }
    if (slot === 0) {
      const parent = path === this.#root ? 0 : this.#enter(parentOf(path), draft, changes);
      if (parent === 0 && path !== this.#root) return 0;
      slot = table.insert(path, parent, znode.octets);
      changes.push({ type: 'created', path: outer(path) });
    } else if (!zxidEquals(this.#tree.stat(slot).mzxid, znode.stat.mzxid)) {
      table.setData(slot, znode.octets);
      changes.push({ type: 'dataChanged', path: outer(path) });
    }
    draft.delete(path);
    this.#setStat(slot, znode);
    return slot;
  }

  #setStat(slot: number, { stat }: ZnodeData): void {
    // A row counts creations of children, a Stat deletions too.
    this.#tree.table.setStat(slot, { ...stat, cversion: (stat.cversion + stat.numChildren) / 2 });
  }
}
