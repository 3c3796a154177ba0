import type { ServerSpec } from '../../api/members.ts';
import { formatAddress } from '../../server/membership/instance-address.ts';
import { type QueryRound, withGaps } from './peers.ts';
import { addressOf, type InstanceState } from './status.ts';

const MANUAL = 'docs/operations/recovery.md#a-lost-majority';
const REFUSED = `If those belong to another fleet, the voters of this one are missing (${MANUAL})`;

/** The ways out if no instance has data. `backup` is that of {@link InstanceState}, and `ensembleId` the option. */
export function noDataAdvice({ backup, ensembleId }: Pick<InstanceState, 'backup'> & { ensembleId?: string }): string {
  const byHand = 'start one instance on a directory from `npx zab-ensemble restore`';
  const empty = 'To start without data, stop all instances and empty their directories';
  if (ensembleId !== undefined)
    return `If the data is lost, remove the option ensembleId, so that the option backups can restore it, or ${byHand}`;
  if (backup === undefined)
    return `If the data is lost, set the option backups without restore: false, or ${byHand}. ${empty}`;
  if (backup === '') return `The store has no backup: if the data is lost, put one there, or ${byHand}. ${empty}`;
  return 'The newest backup is restored once the store allows it and every address responds';
}

/**
 * Why the instance `own` finds no leader. If too few voters respond, it names their hosts and the way out, which is
 * `lostAdvice` if no instance that responds has data.
 */
export function leaderlessReason(
  own: InstanceState,
  members: readonly ServerSpec[],
  round: QueryRound,
  lostAdvice?: string,
): string {
  const voters = members.filter(({ role }) => role !== 'observer').sort((a, b) => a.id - b.id);
  const found = [own, ...round.peers.map(({ status }) => status)];
  const missing = voters.filter((voter) => !found.some(({ id }) => id === voter.id));
  const needed = Math.floor(voters.length / 2) + 1 - (voters.length - missing.length);
  const names = (servers: readonly ServerSpec[]): string => servers.map((one) => describe(one, found)).join(', ');
  // Voters that refuse this instance are not lost, and the advice for that case would destroy data.
  if (needed > 0 && missing.filter((voter) => isRefusing(voter, round)).length >= needed)
    return withGaps('no leader, as the instances at the addresses of the voters refuse this one', round, REFUSED);
  if (lostAdvice !== undefined) {
    const start = `Start its voters on their data directories: ${names(voters)}`;
    return withGaps(
      `no instance that responds has the data of ensemble ${own.ensemble?.id}. ${start}. ${lostAdvice}`,
      round,
    );
  }
  const check = 'If this lasts, check their logs, and that they reach all three ports of each other';
  if (needed <= 0) return withGaps(`no leader among the voters ${names(voters)}`, round, check);
  // The log repeats a reason at once only if its beginning has changed, so the count comes early.
  const text = `no leader, as ${missing.length} of ${voters.length} voters are missing: ${names(missing)}`;
  const restart = `Start at least ${needed} of them on their data directories, even if they shut down cleanly`;
  const scale = 'If you have scaled down, return to the earlier size, and scale down once the fleet is ready';
  const command = '`npx zab-ensemble members DATA_DIR --force`';
  const force = `If their data is lost, stop all instances, run ${command} on the one with the latest transaction, start that one first, and then the others with empty directories. If none has a transaction, empty them all (${MANUAL})`;
  return withGaps(`${text}. ${restart}. ${scale}. ${force}`, round);
}

const isRefusing = (voter: ServerSpec, { gaps }: QueryRound): boolean =>
  gaps.some(
    (gap) =>
      gap.startsWith(`${formatAddress(addressOf(voter))} `) && /authentication failed|does not encrypt/.test(gap),
  );

/** The id and the address remain, because several instances can run on one host. */
function describe(voter: ServerSpec, found: readonly InstanceState[]): string {
  const isVoter = ({ id }: { readonly id: number }): boolean => id === voter.id;
  const name = found.find(isVoter)?.hostName ?? found.flatMap(({ hosts = [] }) => hosts).find(isVoter)?.name;
  const address = `last at ${formatAddress(addressOf(voter))}`;
  return name === undefined ? `server ${voter.id} (${address})` : `${name} (server ${voter.id}, ${address})`;
}
