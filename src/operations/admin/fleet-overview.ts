import type { ServerSpec } from '../../api/members.ts';
import { Wakeup } from '../../io/async/wakeup.ts';
import { formatAddress } from '../../server/membership/instance-address.ts';
import type { ServiceHost } from '../../server/node/service.ts';
import type { FleetHealth } from '../fleet/fleet-health.ts';
import { addressOf } from '../fleet/status.ts';
import type { Surveyed } from '../fleet/survey.ts';
import type { FleetView, InstanceView } from './page-views.ts';

/** How often an inquiry looks for its answer, in ms. */
const PERIOD = 10;

/** What a caller that may not monitor the fleet learns of a split. */
const SPLIT = 'two ensembles have the name of this fleet. Follow docs/operations/recovery.md#a-split';

/** Why the health is unknown. */
type Obstacle = 'no quorum' | 'no answer' | 'not permitted';

/** The fleet as its leader sees it now, or else the members that this instance last knew, without their health. */
export async function fleetOverview(host: ServiceHost, fleet: Surveyed, canMonitor: boolean): Promise<FleetView> {
  const { node } = host;
  const health = canMonitor ? await askLeader(host, fleet) : 'not permitted';
  const leaderId = node.serving ? (node.leaderId ?? null) : null;
  const decisions = canMonitor ? fleet.reports.decisions : null;
  const split = fleet.guidance.split && (canMonitor ? fleet.guidance.split : SPLIT);
  if (typeof health !== 'string') return { state: 'current', leaderId, ...health, decisions, split };
  const { version, servers } = node.members;
  // Leave this instance out of a membership of version 0: until it has synchronised, its entry is only a placeholder.
  const instances = servers.filter(({ id }) => id !== node.id || !version.isZero()).map(undiagnosed);
  return { state: health, leaderId, targetVoters: null, failuresTolerated: null, instances, decisions, split };
}

async function askLeader({ node, clock, isCutOff }: ServiceHost, fleet: Surveyed): Promise<FleetHealth | Obstacle> {
  if (!node.serving) return 'no quorum';
  const answer = fleet.reports.inquire();
  // The inquiry and its answer each travel with a ping. A sync causes one, which saves the wait for a heartbeat.
  const ping = (): Promise<unknown> => node.sync().catch(() => {});
  if (node.role !== 'leading') void ping().then(ping);
  const deadline = clock.now() + fleet.patience;
  for (const pause = new Wakeup(clock); node.serving; await pause.wait(PERIOD)) {
    if (clock.now() > deadline) return 'no answer';
    const health = isCutOff() ? undefined : answer();
    if (health !== undefined) return health;
  }
  return 'no quorum';
}

const undiagnosed = (server: ServerSpec): InstanceView => ({
  id: server.id,
  address: formatAddress(addressOf(server)),
  role: server.role === 'observer' ? 'observer' : 'voter',
  isSpare: null,
  problems: null,
  cutOffFrom: null,
});
