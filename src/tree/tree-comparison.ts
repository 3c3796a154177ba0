import { EventType, type EventTypeCode } from '../base/model/codes.ts';
import { BUILT_IN, inner, outer, parentOf } from './paths.ts';
import type { ZnodeTable } from './store/znode-table.ts';
import { hasSameData, isSame } from './tree-diff.ts';

/**
 * Compares a tree with its replacement, one znode at a time while the replacement is loaded and catches up, so that
 * nothing waits for the comparison when the new tree becomes visible. The old tree must not change in the meantime.
 * @internal
 */
export class TreeComparison {
  readonly #before: ZnodeTable;
  readonly #after: ZnodeTable;
  /** By slot: 1 for an old znode that is still there. */
  readonly #kept: Uint8Array;
  #keptCount = 0;
  /** What is new or has changed, by inner path. A new parent precedes its children. */
  readonly #changes = new Map<string, EventTypeCode>();
  /** Znodes whose data changed after they were loaded, and so might come after their children. */
  readonly #late = new Set<string>();

  constructor(before: ZnodeTable, after: ZnodeTable) {
    this.#before = before;
    this.#after = after;
    this.#kept = new Uint8Array(before.end);
  }

  /** Compares all znodes in one pass, if the new tree was not compared while it was loaded. */
  static of(before: ZnodeTable, after: ZnodeTable): TreeComparison {
    const comparison = new TreeComparison(before, after);
    const top = after.find('');
    for (let slot = top; slot !== 0; slot = after.following(slot, top)) comparison.look(after.path(slot));
    return comparison;
  }

  /** Records a change at `path`, an inner path of the new tree. */
  look(path: string): void {
    const [before, after] = [this.#before, this.#after];
    const old = before.find(path);
    const now = after.find(path);
    const isKept = isSame(before, old, after, now);
    if (old !== 0 && isKept !== (this.#kept[old] === 1)) {
      this.#kept[old] = isKept ? 1 : 0;
      this.#keptCount += isKept ? 1 : -1;
    }
    if (now === 0 || (isKept && hasSameData(before, old, after, now))) this.#changes.delete(path);
    else this.#changes.set(path, isKept ? EventType.nodeDataChanged : EventType.nodeCreated);
  }

  /**
   * Calls `emit` for each event that a recursive watch on the root would have received: deletions, children first, then
   * creations and changes, parents first. A znode that was deleted and recreated counts as both. After a truncation,
   * the new tree can also be the older one.
   */
  tell(emit: (type: EventTypeCode, path: string) => void): void {
    // Always compare the root and the built-in znodes, which can change without a transaction.
    for (const path of ['', ...BUILT_IN]) this.look(path);
    for (const path of this.#gone()) emit(EventType.nodeDeleted, outer(path));
    const first = this.#lateWithAncestors();
    for (const path of [...first].sort((a, b) => a.length - b.length))
      emit(this.#changes.get(path) as EventTypeCode, outer(path));
    for (const [path, type] of this.#changes) if (!first.has(path)) emit(type, outer(path));
  }

  #lateWithAncestors(): Set<string> {
    const paths = new Set<string>();
    for (const late of this.#late) {
      for (let path = late; ; path = parentOf(path)) {
        if (this.#changes.has(path)) paths.add(path);
        if (path === '') break;
      }
    }
    return paths;
  }

  #gone(): string[] {
    const gone: string[] = [];
    if (this.#keptCount === this.#before.size) return gone;
    for (let slot = this.#kept.indexOf(0, 1); slot !== -1; slot = this.#kept.indexOf(0, slot + 1))
      if (this.#before.isUsed(slot)) gone.push(this.#before.path(slot));
    // The path of a child is longer than that of its parent.
    return gone.sort((a, b) => b.length - a.length);
  }

  /** The listener for transactions of the new tree. */
  readonly onEvent = (type: EventTypeCode, path: string): void => {
    if (type === EventType.nodeDataChanged && !this.#changes.has(inner(path))) this.#late.add(inner(path));
    if (type !== EventType.nodeChildrenChanged) this.look(inner(path));
  };
}
