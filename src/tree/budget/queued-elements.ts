import type { ZnodeTree } from '../tree.ts';

/** How many elements wait in the long queues of a tree. */
export const queuedElements = ({ table }: ZnodeTree): number =>
  [...table.largeParents]
    .filter((slot) => /\/(?:entries|delayed)$/.test(table.path(slot)))
    .reduce((sum, slot) => sum + table.countBelow(slot), 0);
