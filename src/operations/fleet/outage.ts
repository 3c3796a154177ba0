import type { ServerSpec } from '../../api/members.ts';
import { formatAddress } from '../../server/membership/instance-address.ts';
import { type Round, withGaps } from './peers.ts';
import { addressOf, type InstanceState } from './status.ts';

const MANUAL = 'docs/operations/fleet.md#when-a-majority-is-lost';

/** Why the instance `own` finds no leader. If too few voters respond, it names their hosts and the way out. */
export function leaderlessReason(own: InstanceState, members: readonly ServerSpec[], round: Round): string {
  const voters = members.filter(({ role }) => role !== 'observer').sort((a, b) => a.id - b.id);
  const found = [own, ...round.peers.map(({ status }) => status)];
  const missing = voters.filter((voter) => !found.some(({ id }) => id === voter.id));
  const needed = Math.floor(voters.length / 2) + 1 - (voters.length - missing.length);
  const names = (servers: readonly ServerSpec[]): string => servers.map((one) => describe(one, found)).join(', ');
  if (needed <= 0) return withGaps(`no leader among the voters ${names(voters)}`, round);
  // The log repeats a reason at once only if its beginning has changed, so the count comes early.
  const text = `no leader, as ${missing.length} of ${voters.length} voters are missing: ${names(missing)}`;
  const restart = `Start at least ${needed} of them on their data directories, even if they shut down cleanly`;
  const scale = 'If you have scaled down, return to the earlier size, and scale down once the fleet is ready';
  const command = '`npx zab-ensemble members DATA_DIR --force`';
  const force = `If their data is lost, stop all instances, run ${command} on the one with the latest transaction, and empty the others (${MANUAL})`;
  return withGaps(`${text}. ${restart}. ${scale}. ${force}`, round);
}

/** The id and the address remain, because several instances can run on one host. */
function describe(voter: ServerSpec, found: readonly InstanceState[]): string {
  const isVoter = ({ id }: { readonly id: number }): boolean => id === voter.id;
  const name = found.find(isVoter)?.hostName ?? found.flatMap(({ hosts = [] }) => hosts).find(isVoter)?.name;
  const address = `last at ${formatAddress(addressOf(voter))}`;
  return name === undefined ? `server ${voter.id} (${address})` : `${name} (server ${voter.id}, ${address})`;
}
