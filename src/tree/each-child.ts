import { inner } from './paths.ts';
import { CHILDREN, NEXT } from './store/znode-table.ts';
import type { ZnodeTree } from './tree.ts';

/** The children of a znode, newest first, each with its number of children. The tree can change between two steps. */
export function* eachChild({ table }: ZnodeTree, path: string): Generator<[name: string, children: number]> {
  const parent = table.find(inner(path));
  if (parent === 0) return;
  const skip = table.path(parent).length + 1;
  const walk = table.walk(parent);
  try {
    for (table.step(walk); walk.slot !== 0; ) {
      const child = walk.slot;
      walk.slot = table.get(child, NEXT);
      yield [table.path(child).slice(skip), table.get(child, CHILDREN)];
    }
  } finally {
    table.close(walk);
  }
}
