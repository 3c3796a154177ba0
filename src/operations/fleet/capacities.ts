import { type Budget, lesserBudget, NO_BUDGET } from '../../server/replica/budget.ts';
import type { QuorumRules } from '../../zab/quorum.ts';

/** An instance is short of space once the tree takes this part of what its disk can hold. */
const NEARLY_FULL = 1 / 2;
/** Its disk must also hold less than this part of what the others can, so that similar volumes cause no change. */
const NOTABLY_LESS = 3 / 4;

/** What one instance can hold. */
export interface Capacity {
  readonly id: number;
  readonly budget: Budget;
}

const isOfDisk = ({ limiter }: Budget): boolean => limiter?.by === 'disk';

/**
 * The largest tree that the disks of a quorum can hold, or those of all `voters` if they are no quorum. Other programs
 * can fill a volume, and that must not let one voter stop the fleet.
 */
export function diskBudget(voters: readonly Capacity[], quorum: QuorumRules): Budget {
  const disks = voters.map(({ id, budget }) => ({ id, budget: isOfDisk(budget) ? budget : NO_BUDGET }));
  let [set, least] = [0, NO_BUDGET];
  // Two unlimited disks differ by NaN.
  for (const { id, budget } of disks.sort((a, b) => b.budget.bytes - a.budget.bytes || 0)) {
    least = budget;
    set |= quorum.bit(id);
    if (quorum.isQuorum(set)) break;
  }
  return least;
}

/** The largest tree that the memory and the options of every one of `voters` allow. */
export const memoryBudget = (voters: readonly Capacity[]): Budget =>
  voters
    .map(({ budget }) => budget)
    .filter((budget) => !isOfDisk(budget))
    .reduce(lesserBudget, NO_BUDGET);

/**
 * The instances whose disks will soon be too small for a tree of `treeBytes`, while enough others for a majority of
 * `voterCount` have clearly more room. With fewer such others, the budget protects the instance.
 */
export function shortOfSpace(instances: readonly Capacity[], treeBytes: number, voterCount: number): number[] {
  const largestFirst = instances.map(({ budget }) => budget.bytes).sort((a, b) => b - a || 0);
  const most = largestFirst[Math.floor(voterCount / 2)] ?? 0;
  const needed = Math.min(treeBytes / NEARLY_FULL, most * NOTABLY_LESS);
  return instances.filter(({ budget }) => isOfDisk(budget) && budget.bytes < needed).map(({ id }) => id);
}
