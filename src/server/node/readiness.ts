import type { ReadinessState } from '../../api/node.ts';
import type { Guided } from './guidance.ts';
import type { ServiceHost } from './service.ts';

/** Decides for `/readyz` and for `node.readiness()`. `fleet` is undefined for a single server and a static member. */
export function readinessOf(host: ServiceHost, fleet: Guided | undefined, isReadOnly: boolean): ReadinessState {
  const { node } = host;
  if (host.isStopping()) return 'shutting down';
  if (node.serving && host.isCutOff()) return 'cut off';
  // Read-only clients must reach a static server that has no quorum.
  if (fleet === undefined) return node.serving || isReadOnly ? 'serving' : 'not serving';
  if (!node.serving) return 'not serving';
  const isMember = node.members.servers.some(({ id }) => id === node.id);
  return isMember && !fleet.guidance?.isHeldBack ? 'serving' : 'not admitted';
}
