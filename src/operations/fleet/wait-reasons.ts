import { formatAddress } from '../../server/membership/instance-address.ts';
import { synchronising } from '../../server/replica/start-steps.ts';
import { FIRST_VERSION, foundingStep, obstacleOf } from './bootstrap.ts';
import type { Start } from './founding.ts';
import { leaderlessReason, noDataAdvice } from './outage.ts';
import type { InstanceNode } from './presence.ts';

/** What an instance waits for after the state `claiming`, and what the user can do. */
export function waitReason(start: Start): string {
  const { host, life, directory, presence } = start;
  const { member, backups, view } = presence;
  if (directory.isBusy) return `its data directory ${host.dataDir} is slow or does not respond. Check the disk`;
  // A restore that is repeated reports why the last attempt has failed.
  if (life.state === 'restoring' && backups?.failure === undefined)
    return `it is restoring the newest backup (${view.backup}), which takes longer for a large tree. If this lasts, check the store and the disk`;
  if (life.state === 'abandoning')
    return 'it is stopping its replica, to leave an ensemble whose data is lost. If this lasts, check the disk';
  if (member === null)
    return presence.peers.incompatible[0]?.problem ?? backups?.failure ?? obstacleOf(view) ?? foundingStep(view);
  return hindranceOf(start, member) ?? outageReason(start, member);
}

/** What holds back the start even if the node serves. */
export function hindranceOf(
  { fleet, directory, rotation, presence }: Start,
  { node }: InstanceNode,
): string | undefined {
  // A rollout with a wrong secret must stop at its first instance.
  const mismatch = rotation.mismatchWith(presence.peers.round.peers);
  if (mismatch !== undefined) return mismatch;
  // The first writes of an instance that has founded the ensemble from its data would be on one disk.
  const isAlone =
    directory.record.ensemble?.seed !== undefined && fleet.voters > 1 && node.members.version.equals(FIRST_VERSION);
  return isAlone && node.serving
    ? 'no other voter has its data yet. Keep the other instances running: their logs say what they wait for'
    : undefined;
}

/** Why the node does not serve as a member. */
export function outageReason({ presence }: Start, { node, membership }: InstanceNode): string {
  if (node.serving)
    return 'the leader has not added this instance yet. If this lasts, see the lines `autopilot:` in its log';
  if (node.role === 'stopped') return node.startStep;
  const { round } = presence.peers;
  const leader = round.peers.find(({ status }) => status.leader !== undefined);
  if (leader !== undefined) return synchronising(`at ${formatAddress(leader.address)}`);
  // The advice for missing voters would destroy the data of those that are only refused.
  const [refused] = presence.peers.incompatible;
  if (refused !== undefined) return refused.problem;
  const advice = presence.seemsLost ? (presence.backups?.failure ?? noDataAdvice(presence.view)) : undefined;
  return leaderlessReason(presence.state, membership.latestMembers, round, advice);
}
