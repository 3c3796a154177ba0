import type { ServiceHost } from '../../server/node/service.ts';
import { fleetOf } from '../fleet/autopilot-service.ts';

export type Readiness = 'serving' | 'not serving' | 'shutting down' | 'cut off' | 'not admitted';

/** `serving` if the server is ready, and otherwise why it is not (docs/operations/monitoring.md#readiness). */
export function readiness(host: ServiceHost): Readiness {
  const { node, report } = host;
  const fleet = fleetOf(host);
  if (host.isStopping()) return 'shutting down';
  if (node.serving && host.isCutOff()) return 'cut off';
  // Read-only clients must reach a static server that has no quorum.
  if (fleet === undefined) return report.mode === null ? 'not serving' : 'serving';
  if (!node.serving) return 'not serving';
  const isMember = node.members.servers.some(({ id }) => id === node.id);
  return isMember && !fleet.guidance.isHeldBack ? 'serving' : 'not admitted';
}
