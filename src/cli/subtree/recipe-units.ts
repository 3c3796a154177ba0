import { MAP_INTERNALS, QUEUE, QUEUE_MARKS } from '../../base/model/recipe-names.ts';
import { MapLayout } from '../../recipes/map/layout.ts';
import { taggedElement } from '../../recipes/queues/ids.ts';
import {
  entryOf,
  failuresOf,
  idsOf,
  isRetry,
  parentOfPostponed,
  parentsOf,
  tagsOf,
} from '../../recipes/queues/layout.ts';
import { split } from '../../recipes/runtime/znodes/own-znode.ts';
import { fieldsIn } from '../../recipes/values/records.ts';
import { childPath, parentPath, textOf, type Znode } from './subtree.ts';

/*
 * A *unit* is a key of a map or an element of a queue, with the znodes that describe it. The entry or the element is its
 * *head*, and the others are its *companions*. They count only if one transaction has written them all
 * (docs/internals/protocol/exports.md#recipes).
 */

/** What a znode is in its unit. */
export interface Role {
  readonly kind: 'expiry' | 'element' | 'index' | 'tag' | 'failure';
  /** The path of the unit's head, which need not exist. */
  readonly head: string;
  /** The path of the map or the queue. */
  readonly recipe: string;
}

const ELEMENT_PARENTS: readonly string[] = [QUEUE.entries, QUEUE.delayed, QUEUE.deadLetters];

/** Undefined for any other znode, and for the entry of a map, whose name tells nothing. */
export function roleOf({ path, data, mode }: Znode): Role | undefined {
  if (mode !== 'persistent') return undefined;
  const [parent, name] = split(path);
  const [above, parentName] = split(parent);
  if (parentName === MAP_INTERNALS) {
    const layout = new MapLayout(above);
    const key = layout.expiryAt(path);
    return key === undefined ? undefined : { kind: 'expiry', head: layout.entryOf(key), recipe: above };
  }
  if (ELEMENT_PARENTS.includes(parentName)) return entryOf(name) && { kind: 'element', head: path, recipe: above };
  const [recipe, aboveName] = split(above);
  if (aboveName !== QUEUE.marks) return undefined;
  const parents = parentsOf(recipe);
  if (parent === failuresOf(parents)) {
    const entry = entryOf(name);
    const directory = entry && isRetry(name) ? parentOfPostponed(parents, entry) : parents.deadLetters;
    return entry && { kind: 'failure', head: childPath(directory, name), recipe };
  }
  const isTag = parent === tagsOf(parents);
  const tag = isTag ? name : parent === idsOf(parents) && fieldsIn(textOf(data)).tag;
  const head = typeof tag === 'string' ? taggedElement(parents, tag) : undefined;
  return head === undefined ? undefined : { kind: isTag ? 'tag' : 'index', head, recipe };
}

const OWN_PARENTS: readonly string[] = [MAP_INTERNALS, ...Object.values(QUEUE), ...Object.values(QUEUE_MARKS)];

/**
 * Whether the data of a znode says nothing about its recipe. Maps and queues write null to their own parents, for
 * example to read the time, and the parent of the tags has the count at which they are next swept.
 */
export const isScratch = ({ path, data }: Znode): boolean =>
  data?.length ? path.endsWith(`/${QUEUE.marks}/${QUEUE_MARKS.tags}`) : OWN_PARENTS.includes(split(path)[1]);

/** The path that the expiry of this znode has if its parent is a map. Undefined if its name is no key. */
export function expiryPathOf(path: string): string | undefined {
  const layout = new MapLayout(parentPath(path));
  const key = layout.entryAt(path);
  return key === undefined ? undefined : layout.expiryOf(key);
}

export interface Unit<Z extends Znode = Znode> {
  readonly isKey: boolean;
  readonly recipe: string;
  readonly path: string;
  /** Undefined if only companions are left, such as those of an id that is kept after its job. */
  readonly head: Z | undefined;
  readonly companions: (Z & { readonly kind: Role['kind'] })[];
}

export const membersOf = <Z extends Znode>({ head, companions }: Unit<Z>): Z[] =>
  head === undefined ? companions : [head, ...companions];

/** The units among these znodes, by the paths of their heads. A key without an expiry is none. */
export function unitsIn<Z extends Znode>(znodes: ReadonlyMap<string, Z>): Map<string, Unit<Z>> {
  const units = new Map<string, Unit<Z>>();
  for (const znode of znodes.values()) {
    const role = roleOf(znode);
    if (role === undefined) continue;
    const { kind, head: path, recipe } = role;
    const unit = units.getOrInsertComputed(path, (): Unit<Z> => {
      const head = znodes.get(path);
      return { isKey: kind === 'expiry', recipe, path, head, companions: [] };
    });
    if (kind !== 'element') unit.companions.push({ ...znode, kind });
  }
  return units;
}

/** The subqueue of an element or a dead letter that follows those that were stored before it with its ordering key. */
export function subqueueOf(path: string): string | undefined {
  const [parent, name] = split(path);
  const directory = split(parent)[1];
  const entry = directory === QUEUE.entries || directory === QUEUE.deadLetters ? entryOf(name) : undefined;
  return entry?.keyPrefix && entry.due === 0 ? childPath(parent, `${entry.keyPrefix}entry`) : undefined;
}

/** Sorts znodes by path, except that the elements of each subqueue keep their order. */
export const inImportOrder = <Z extends Znode>(znodes: readonly Z[]): Z[] =>
  znodes
    .map((znode) => ({ znode, key: subqueueOf(znode.path) ?? znode.path }))
    .sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0))
    .map(({ znode }) => znode);
