import { asError } from '../../base/util/exceptions.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { type Address, formatAddress, placeholderHost } from '../../server/membership/instance-address.ts';
import type { Service } from '../../server/node/service.ts';
import { serversIn, versionOf } from '../../zab/ensemble-config.ts';
import type { EnsembleInfo } from './ballots.ts';
import { shouldAbandon } from './bootstrap.ts';
import type { Start } from './founding.ts';
import type { InstanceOptions } from './instance-host.ts';
import { FleetMembership } from './membership.ts';
import { voterIds } from './policy.ts';
import type { InstanceNode } from './presence.ts';
import { specOf } from './status.ts';
import { hindranceOf, outageReason } from './wait-reasons.ts';

/* The states in which an instance has a node that is not ready: `joining` and `abandoning`. */

const MANUAL_CHANGE =
  'the autopilot of a fleet undoes reconfigure() and leave(): use the option voters, and shutdown()';

/** Creates the node, which calls `ended` when it stops. */
export function createMember(start: Start, ensemble: EnsembleInfo, ended: () => Promise<void>): InstanceNode {
  const { fleet, host, logger, directory, slot, presence } = start;
  const { id, hasServed, forgotten } = directory.record;
  const { peers, place } = presence;
  const address = (): Address => peers.ownAddress ?? { host: '127.0.0.1', port: slot.port };
  const { node, guided } = host.create(optionsOf(start, ensemble, address()), serviceOf(start, ended));
  internalsOf(node).address = () => formatAddress(address());
  const isNew = !hasServed && !forgotten?.includes(ensemble.id) && voterIds(node.members.servers).includes(id);
  const membership = new FleetMembership({
    fleet,
    peers,
    logger,
    clock: host.clock,
    client: host.client,
    address,
    isEmpty: () => presence.isEmpty,
    place,
    backupRota: host.backups?.rota,
    node,
    replica: guided!,
    ensemble,
    isNew,
  });
  presence.member = { node, membership };
  logger('info', `starting as an instance of ensemble ${ensemble.id}`, { server: id });
  // The founders tell the others. If every instance did, the number of messages would be quadratic.
  if (isNew) peers.announce();
  return presence.member;
}

/** A server must be in its own options. A non-member is listed as an observer in version 0, which nobody adopts. */
function optionsOf({ host, directory, listenHost }: Start, ensemble: EnsembleInfo, address: Address): InstanceOptions {
  const { id } = directory.record;
  const members = serversIn(ensemble.config) ?? [];
  const common = { id, reconfigEnabled: true, listenHost, ensembleId: host.ensembleId ?? ensemble.id };
  if (members.some((server) => server.id === id))
    return { ...common, servers: members, configVersion: versionOf(ensemble.config) };
  // The entry of a dead member might still have this instance's address. The guidance supplies the real one.
  const own = { ...specOf(id, { ...address, host: placeholderHost(members) }), role: 'observer' } as const;
  return { ...common, servers: [...members, own] };
}

/** How the node calls its instance. */
function serviceOf(start: Start, ended: () => Promise<void>): Service {
  const { host, presence } = start;
  return {
    open: () => {},
    changed: () => host.clock.defer(() => presence.update()),
    reconfiguring: () => host.logger('warn', MANUAL_CHANGE),
    explainOutage: () => `Cause: ${outageReason(start, presence.member!)}`,
    shutdownBegun: () => presence.member?.membership.leave(),
    beforeStop: (signal, due) => presence.member?.membership.handOver(signal, due),
    close: async () => void (await Promise.all([presence.member?.membership.signOff(), ended()])),
  };
}

/** Starts the node, and resolves to the next state. `failed` must make `start.next` return. */
export async function join(start: Start, member: InstanceNode, failed: () => void): Promise<'serving' | 'abandoning'> {
  const { directory, presence } = start;
  const { node, membership } = member;
  let failure: Error | undefined;
  const fail = (error: unknown): void => {
    failure = asError(error);
    failed();
  };
  // Until the application has the node, a failure only rejects the start.
  node.on('fatal', fail).start().catch(fail);
  for (;;) {
    if (failure !== undefined) throw failure;
    if (node.serving) presence.backups?.stop();
    const { record } = directory;
    // A forced membership changes the identity.
    const isRecorded = record.hasServed && record.ensemble?.id === membership.ensembleId;
    const hindrance = hindranceOf(start, member);
    membership.holdBack(hindrance !== undefined);
    if (node.serving && !isRecorded)
      await directory.store({ ...record, hasServed: true, ensemble: membership.state.ensemble });
    else if (membership.isActive && hindrance === undefined) break;
    else if (presence.seemsLost && (await mustAbandon(start, member)) && failure === undefined) return 'abandoning';
    else await start.next();
  }
  node.off('fatal', fail);
  return 'serving';
}

async function mustAbandon({ directory, presence }: Start, { node }: InstanceNode): Promise<boolean> {
  if (node.role !== 'looking') return false;
  await directory.inspect();
  return presence.isEmpty && shouldAbandon(presence.view, presence.state.ensemble!);
}

/** Stops the node, and gives up its ensemble unless data has arrived in the meantime. */
export async function abandon(
  { logger, directory, presence }: Start,
  { node, membership }: InstanceNode,
): Promise<void> {
  const { id } = directory.record.ensemble!;
  const keepsSeed = directory.content === 'seed' && !presence.view.backup;
  membership.stop();
  await node.stop();
  presence.member = null;
  if (await directory.abandon(id, keepsSeed))
    logger('warn', `no instance has the data of ensemble ${id}, so this one, which never got it, has left it`);
}
