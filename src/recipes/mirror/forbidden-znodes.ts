import { inner, parentOf } from '../../tree/paths.ts';

/** The key of the tree's root, which has no parent. */
const NO_PARENT = '/';

const keyOf = (path: string): string => (path === '' ? NO_PARENT : parentOf(path));

/** The znodes that exist, but that the session may not read. A path of the tree's root can be '' or '/'. */
export class ForbiddenZnodes {
  /** The inner paths, by that of their parent. */
  readonly #byParent = new Map<string, Set<string>>();

  has(path: string): boolean {
    return this.#byParent.size > 0 && this.#byParent.get(keyOf(inner(path)))?.has(inner(path)) === true;
  }

  add(path: string): void {
    this.#byParent.getOrInsertComputed(keyOf(inner(path)), () => new Set()).add(inner(path));
  }

  /** Returns whether the znode was forbidden. */
  delete(path: string): boolean {
    if (!this.has(path)) return false;
    const key = keyOf(inner(path));
    const siblings = this.#byParent.get(key)!;
    siblings.delete(inner(path));
    if (siblings.size === 0) this.#byParent.delete(key);
    return true;
  }

  /** The paths of the forbidden children. */
  childrenOf(path: string): Iterable<string> {
    return this.#byParent.get(inner(path)) ?? [];
  }

  /** The forbidden znode that is `path` or one of its ancestors, if any. */
  around(path: string): string | undefined {
    if (this.#byParent.size === 0) return undefined;
    for (let at = inner(path); ; at = parentOf(at)) {
      if (this.has(at)) return at || '/';
      if (at === '') return undefined;
    }
  }

  /** A forbidden descendant of `path`, if any. */
  below(path: string): string | undefined {
    const prefix = `${inner(path)}/`;
    for (const [first] of this.#byParent.values()) if (first.startsWith(prefix)) return first;
    return undefined;
  }
}
