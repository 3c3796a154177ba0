import type { ServerSpec } from '../../api/members.ts';

/**
 * How many of the servers that are up can fail, whichever they are, without the loss of the quorum. -1 if they do not
 * form a quorum. A plain majority is treated as a hierarchical quorum with one group.
 */
export function failuresTolerated(servers: readonly ServerSpec[], isUp: (id: number) => boolean): number {
  const voters = servers.filter(({ role, weight }) => role !== 'observer' && weight !== 0);
  const groups = [...new Set(voters.map(({ group }) => group))];
  const costs = groups
    .map((group) => voters.filter((voter) => voter.group === group))
    .map((members) => failuresToLose(members, isUp))
    .sort((a, b) => a - b);
  // The quorum is lost when no more than half of the groups are left.
  return sum(costs.slice(0, Math.ceil(groups.length / 2))) - 1;
}

/** The fewest failures after which a group has no more than half of its weight. */
function failuresToLose(members: readonly ServerSpec[], isUp: (id: number) => boolean): number {
  const weightsOf = (some: readonly ServerSpec[]): number[] => some.map(({ weight = 1 }) => weight);
  const total = sum(weightsOf(members));
  const left = weightsOf(members.filter(({ id }) => isUp(id))).sort((a, b) => a - b);
  let failures = 0;
  for (; 2 * sum(left) > total; failures++) left.pop();
  return failures;
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
