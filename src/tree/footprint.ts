import { outer } from './paths.ts';
import { FIRST_CHILD, NEXT, type ZnodeTable } from './store/znode-table.ts';
import type { ZnodeTree } from './tree.ts';

/** The memory that a znode takes besides its path and data, in bytes. */
export const ZNODE_BYTES = 128;

/** Of a parent with more children, only this many are examined. */
const MAX_EXAMINED = 20_000;
/** A subtree is named instead of its parent only if it has this part of the tree. */
const NOTABLE = 1 / 20;

/** The size of a tree that counts against the memory budget, in bytes. */
export const footprintOf = ({ table, acls }: ZnodeTree): number => table.bytes + ZNODE_BYTES * table.size + acls.bytes;

export interface Subtree {
  readonly path: string;
  /** An estimate of its footprint: every path is taken to be as long as that of its root. */
  readonly bytes: number;
  readonly znodes: number;
}

/** Where most of a tree's footprint is, largest first. No subtree contains another. */
export function largestSubtrees(tree: ZnodeTree, count: number): Subtree[] {
  const { table } = tree;
  const notable = NOTABLE * footprintOf(tree);
  const found: Subtree[] = [];
  const open = childrenOf(table, table.find('')).slice(0, 1 / NOTABLE);
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const parts = next.bytes < notable ? [] : childrenOf(table, table.find(next.path));
    const large = parts.filter(({ bytes, znodes }) => bytes >= notable && znodes > 1);
    if (2 * large.reduce((sum, { bytes }) => sum + bytes, 0) > next.bytes) open.push(...large);
    else found.push(next);
  }
  return found.sort(largestFirst).slice(0, count);
}

function childrenOf(table: ZnodeTable, parent: number): Subtree[] {
  const children: Subtree[] = [];
  let slot = table.get(parent, FIRST_CHILD);
  for (; slot !== 0 && children.length < MAX_EXAMINED; slot = table.get(slot, NEXT)) {
    const path = outer(table.path(slot));
    const znodes = table.countBelow(slot) + 1;
    const bytes = table.bytesBelow(slot) + table.dataLength(slot) + znodes * (ZNODE_BYTES + path.length);
    children.push({ path, bytes, znodes });
  }
  return children.sort(largestFirst);
}

const largestFirst = (a: Subtree, b: Subtree): number => b.bytes - a.bytes;
