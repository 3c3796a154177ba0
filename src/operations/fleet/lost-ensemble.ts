import { type Address, formatAddress } from '../../server/membership/instance-address.ts';
import { serversIn } from '../../zab/ensemble-config.ts';
import type { EnsembleInfo } from './ballots.ts';
import type { InstanceRecord } from './instance-file.ts';
import type { PeerInstance } from './peers.ts';
import { voterIds } from './policy.ts';
import type { InstanceState } from './status.ts';

/*
 * An ensemble is *lost* if only empty instances are left of it, and too few of its first voters to elect a leader.
 * Those instances *abandon* it for other data (docs/internals/protocol/discovery.md#a-lost-ensemble).
 */

/** Whether `ensemble` is lost, if the instances in `states` are all that exist. */
export function isLost(ensemble: EnsembleInfo, states: readonly InstanceState[]): boolean {
  if (states.some((state) => state.ensemble?.id === ensemble.id && !state.isEmpty)) return false;
  // A forced survivor keeps its server id, but votes in another ensemble.
  const present = states.filter((state) => (state.ensemble ?? ensemble).id === ensemble.id).map(({ id }) => id);
  const voters = voterIds(serversIn(ensemble.config) ?? []);
  return 2 * voters.filter((id) => present.includes(id)).length <= voters.length;
}

/**
 * The record of an instance that has given up the ensemble `lost`, or the plan for it. It promises a new ballot,
 * because no ballot may have two plans.
 */
export function abandoned({ name, id, promised }: InstanceRecord, lost: string): InstanceRecord {
  return { name, id, lost, promised: { round: Math.min((promised?.round ?? 0) + 1, Number.MAX_SAFE_INTEGER), by: id } };
}

/** Omits the instances whose address another one has taken since, such as this one at `own`. */
export function withoutReplaced(peers: readonly PeerInstance[], own: Address | undefined): PeerInstance[] {
  const inOrder = [...peers].sort((a, b) => a.heardAt - b.heardAt);
  const latest = new Map(inOrder.map((peer) => [formatAddress(peer.address), peer]));
  if (own !== undefined) latest.delete(formatAddress(own));
  return [...latest.values()];
}
