import type { ServerSpec } from '../../api/members.ts';
import { formatAddress } from '../../server/membership/instance-address.ts';
import { type Round, withGaps } from './peers.ts';
import { addressOf } from './status.ts';

const MANUAL = 'docs/operations/fleet.md#when-a-majority-is-lost';

/** Why the instance `ownId` finds no leader. If too few voters respond, it names them and the way out. */
export function leaderlessReason(ownId: number, members: readonly ServerSpec[], round: Round): string {
  const voters = members.filter(({ role }) => role !== 'observer').sort((a, b) => a.id - b.id);
  const found = [ownId, ...round.peers.map(({ status }) => status.id)];
  const missing = voters.filter(({ id }) => !found.includes(id));
  const text = `no leader among the voters ${voters.map(({ id }) => id).join(', ')}`;
  if (missing.length < voters.length / 2) return withGaps(text, round);
  const names = missing.map((voter) => `${voter.id} (last at ${formatAddress(addressOf(voter))})`).join(', ');
  const restart = `The fleet waits for ${names}, even after a clean shutdown: start them on their data directories`;
  const command = '`npx zab-ensemble members DATA_DIR --force`';
  const force = `If those are lost, stop all instances, run ${command} on the one with the latest transaction, and empty the others (${MANUAL})`;
  return withGaps(`${text}. ${restart}. ${force}`, round);
}
