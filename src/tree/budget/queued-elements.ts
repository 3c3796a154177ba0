import { QUEUE } from '../../base/model/recipe-names.ts';
import type { ZnodeTree } from '../tree.ts';

/** How many elements wait in the long queues of a tree. */
export const queuedElements = ({ table }: ZnodeTree): number =>
  [...table.largeParents]
    .filter((slot) => [QUEUE.entries, QUEUE.delayed].some((name) => table.path(slot).endsWith(`/${name}`)))
    .reduce((sum, slot) => sum + table.countBelow(slot), 0);
