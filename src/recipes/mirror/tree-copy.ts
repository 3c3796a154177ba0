import type Long from 'long';
import type { Stat } from '../../base/model/records.ts';
import { zxidEquals } from '../../base/model/zxid.ts';
import { inner, outer, parentOf } from '../../tree/paths.ts';
import { ZnodeTree } from '../../tree/tree.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { ForbiddenZnodes } from './forbidden-znodes.ts';

/** A difference between two states of a subtree. */
export interface MirrorChange {
  /** `dataChanged` reports any write, even of identical data. */
  readonly type: 'created' | 'dataChanged' | 'deleted';
  readonly path: string;
}

/** What a read has found. Null stands for a znode that does not exist. */
type Finding = ZnodeData | null | 'forbidden';

/** During the initial load, the draft is moved into the tree in batches of this many znodes. */
const INITIAL_BATCH = 1000;

/** The time distinguishes the equal zxids of a history that a restore has replaced. */
const isSameLeaf = (a: Stat, b: Stat): boolean =>
  a.numChildren + b.numChildren === 0 &&
  zxidEquals(a.mzxid, b.mzxid) &&
  zxidEquals(a.pzxid, b.pzxid) &&
  a.mtime === b.mtime &&
  a.aversion === b.aversion;

/**
 * A copy of a subtree, in a replica's compact representation. Reads accumulate in a draft until `apply`, so the copy
 * moves atomically from one state of the subtree to a later one.
 */
export class TreeCopy {
  readonly #root: string;
  /** The subtree only, without its ancestors. */
  readonly tree = new ZnodeTree({ blank: true });
  /** They and their descendants are not in the tree. */
  readonly forbidden = new ForbiddenZnodes();
  /** Whether the whole subtree has been read. Until then the tree has only a part of it. */
  isLoaded = false;
  /** Znodes that were read since the last `apply`. */
  #draft = new Map<string, Finding>();
  /** The size of the draft at which the initial load next applies it. Znodes that lack their parent stay in it. */
  #batchEnd = INITIAL_BATCH;

  constructor(root: string) {
    this.#root = inner(root);
  }

  /** Whether a znode has been read, in the visible state or the draft. */
  has(path: string): boolean {
    const draft = this.#draft.get(inner(path));
    return draft === undefined ? this.tree.has(path) : draft !== null && draft !== 'forbidden';
  }

  /** A znode as it was last read. */
  get(path: string): ZnodeData | undefined {
    const draft = this.#draft.get(inner(path));
    if (draft === undefined) return this.tree.getData(path);
    return draft === null || draft === 'forbidden' ? undefined : draft;
  }

  /** Names of the children that were known at the last `apply`, including the forbidden ones. */
  namesIn(path: string): string[] | undefined {
    const names = this.tree.getChildren(path);
    for (const child of this.forbidden.childrenOf(path)) names?.push(child.slice(inner(path).length + 1));
    return names;
  }

  found(path: string, znode: ZnodeData): void {
    const known = this.tree.exists(path);
    // A scan finds most znodes unchanged, and `apply` would have to pass them all without yielding.
    if (known !== undefined && isSameLeaf(known, znode.stat)) this.#draft.delete(inner(path));
    else this.#draft.set(inner(path), znode);
    if (this.isLoaded || this.#draft.size < this.#batchEnd) return;
    this.apply();
    this.#batchEnd = INITIAL_BATCH + 2 * this.#draft.size;
  }

  /** Records that a znode and its descendants do not exist. */
  missing(path: string): void {
    if (this.tree.has(path) || this.forbidden.has(path)) this.#draft.set(inner(path), null);
    else this.#draft.delete(inner(path));
  }

  /** Records that a znode exists, but may not be read. */
  refused(path: string): void {
    this.#draft.set(inner(path), 'forbidden');
  }

  /** Drops what was read since the last `apply`. */
  forget(): void {
    this.#draft.clear();
  }

  /**
   * Makes the draft visible and returns the changes: deletions with children first, then the others with parents first.
   * With a `zxid`, the result is the state at that zxid. Without one, a znode whose parent has not been read yet stays
   * in the draft.
   */
  apply(zxid?: Long): readonly MirrorChange[] {
    const changes: MirrorChange[] = [];
    const draft = this.#draft;
    this.#draft = new Map();
    for (const [path, znode] of draft) {
      const slot = this.tree.table.find(path);
      if (this.forbidden.delete(path) && znode === null) changes.push({ type: 'deleted', path: outer(path) });
      // A znode that has become forbidden is not reported as deleted.
      if (slot !== 0 && znode === 'forbidden') this.#remove(slot, []);
      else if (
        slot !== 0 &&
        znode !== 'forbidden' &&
        (znode === null || !zxidEquals(this.tree.stat(slot).czxid, znode.stat.czxid))
      )
        this.#remove(slot, changes);
    }
    for (const path of draft.keys()) this.#enter(path, draft, changes);
    const isFirst = !this.isLoaded;
    if (zxid === undefined) this.#draft = draft;
    else {
      this.tree.lastZxid = zxid;
      this.isLoaded = true;
    }
    return isFirst ? [] : changes;
  }

  #remove(top: number, changes: MirrorChange[]): void {
    const { table } = this.tree;
    const slots: number[] = [];
    for (let slot = top; slot !== 0; slot = table.following(slot, top)) slots.push(slot);
    for (const slot of slots.reverse()) {
      const path = table.path(slot);
      for (const child of [...this.forbidden.childrenOf(path)]) {
        this.forbidden.delete(child);
        changes.push({ type: 'deleted', path: child });
      }
      changes.push({ type: 'deleted', path: outer(path) });
      table.remove(slot);
    }
  }

  /** Moves a znode from the draft into the tree, after its parent. Returns its slot, or 0 if it has none. */
  #enter(path: string, draft: Map<string, Finding>, changes: MirrorChange[]): number {
    const { table } = this.tree;
    const znode = draft.get(path);
    let slot = table.find(path);
    if (znode === undefined) return slot;
    if (znode === 'forbidden') {
      if (path !== this.#root && this.#enter(parentOf(path), draft, changes) === 0) return 0;
      this.forbidden.add(path);
    }
    if (znode === null || znode === 'forbidden') {
      draft.delete(path);
      return 0;
    }
    if (slot === 0) {
      const parent = path === this.#root ? 0 : this.#enter(parentOf(path), draft, changes);
      if (parent === 0 && path !== this.#root) return 0;
      slot = table.insert(path, parent, znode.octets);
      changes.push({ type: 'created', path: outer(path) });
    } else if (!zxidEquals(this.tree.stat(slot).mzxid, znode.stat.mzxid)) {
      table.setData(slot, znode.octets);
      changes.push({ type: 'dataChanged', path: outer(path) });
    }
    draft.delete(path);
    this.#setStat(slot, znode);
    return slot;
  }

  #setStat(slot: number, { stat }: ZnodeData): void {
    // A row counts only creations of children, whereas a Stat also counts deletions.
    this.tree.table.setStat(slot, { ...stat, cversion: (stat.cversion + stat.numChildren) / 2 });
  }
}
