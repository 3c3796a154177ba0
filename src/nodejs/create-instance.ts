import { resolve } from 'node:path';
import type { EnsembleNode } from '../api/node.ts';
import type { AssembledNode } from '../assembly/assemble.ts';
import { type BackupSettings, type FleetBackups, fleetBackups } from '../assembly/backups.ts';
import { ZabError } from '../base/model/errors.ts';
import { loggerOf } from '../client/session/logging.ts';
import type { Warn } from '../client/session/option-rules.ts';
import { badOption } from '../client/session/options.ts';
import { HOW_TO_MAKE_SECRET, secretsOf } from '../io/auth/secrets.ts';
import { type InstanceHost, startInstance } from '../operations/fleet/instance.ts';
import { type ResolvedFleet, resolveFleet } from '../operations/fleet/options.ts';
import { PORTS_PER_INSTANCE } from '../operations/fleet/status.ts';
import { systemClock, systemRandom } from '../seams/system-clock.ts';
import type { LocalNode } from '../server/node/ensemble-node.ts';
import { clientOf } from '../server/node/joining/join.ts';
import { FORMS, withFleetDefaults } from '../server/options/forms.ts';
import { buildNode } from './build-node.ts';
import { startInDirectory } from './claimed-directories.ts';
import { type AnyOptions, checkedNodeOptions } from './defaults.ts';
import { nodeFileSystem } from './disk/file-system.ts';
import { ownBoot } from './disk/process-lock.ts';
import type { FleetOptions, SingleServerOptions } from './fleet-options.ts';
import { quorumSockets } from './net/quorum-sockets.ts';
import { openClientPorts } from './open-ports.ts';

/** The options that only a fleet has. */
export const FLEET_ONLY = [
  'name',
  'voters',
  'secret',
  'allowPlaintext',
  'host',
  'port',
  'replaceAfter',
  'zone',
  'backups',
] as const;

/** The options that a fleet determines, with what to use instead. */
const NOT_WITH_DISCOVER: Readonly<Partial<Record<keyof AnyOptions, string>>> = {
  id: 'each instance generates its id',
  servers: 'the autopilot determines the members',
  configVersion: 'the autopilot determines the members',
  join: 'list those servers in discover',
  self: 'use host and port',
  standalone: 'omit discover for a single server',
  standaloneEnabled: 'omit discover for a single server',
  transport: 'the instances connect over TCP',
  quorumSasl: 'use secret',
  autocreate: 'set ensembleId to prevent a new ensemble',
};

/** The entry of a server that opens no port for other servers. */
const SOLE_SERVER = { id: 1, host: '127.0.0.1', quorumPort: 2888, electionPort: 3888 };

export async function createInstance(given: FleetOptions, warn: Warn): Promise<EnsembleNode> {
  for (const [option, advice] of Object.entries(NOT_WITH_DISCOVER)) {
    if ((given as AnyOptions)[option as keyof AnyOptions] !== undefined)
      throw new ZabError('BAD_OPTIONS', `option ${option}: not available with discover: ${advice}`);
  }
  const checked = checkedNodeOptions(given, warn);
  const { discover, name, voters, secret, allowPlaintext, host, port, replaceAfter, zone, backups, signal, ...rest } =
    checked;
  const { dataDir, thread = false } = rest;
  if (!dataDir)
    throw new ZabError('BAD_OPTIONS', 'option dataDir: required with discover, to store the id of this instance');
  const fleet = resolveFleet(checked, warn);
  const options = withFleetDefaults(rest, thread !== false);
  // Reports invalid options before the discovery.
  buildNode({ ...options, id: SOLE_SERVER.id, servers: [SOLE_SERVER] }, warn);
  checkOtherPorts(checked, fleet);
  checkClientAccess(checked, fleet, warn);
  let assembled: AssembledNode;
  const create: InstanceHost['create'] = (own, service) =>
    (assembled = buildNode({ ...options, ...own }, warn, 'fleet', [service]));
  const parts: InstanceHost = {
    ...options,
    fs: nodeFileSystem({ roots: [dataDir], fileMode: rest.fileMode }),
    sockets: quorumSockets(options, {}).sockets,
    clock: options.clock ?? systemClock(),
    random: options.random ?? systemRandom(),
    logger: loggerOf(options.logger),
    client: clientOf(options),
    machine: ownBoot(),
    warn,
    signal,
    create,
  };
  const job = backups && backupsOf(backups, fleet.name, checked, parts);
  const node = await startInDirectory(checked, warn, () => startInstance(fleet, { ...parts, backups: job?.source }));
  job?.start(assembled!);
  return node;
}

function backupsOf(
  settings: BackupSettings,
  fleet: string,
  { storage, fileMode }: FleetOptions,
  host: InstanceHost,
): FleetBackups {
  if (settings.restore && storage !== undefined)
    throw new ZabError(
      'BAD_OPTIONS',
      'option backups.restore: not available with storage, because it writes to dataDir',
    );
  const to = typeof settings.to === 'string' ? resolve(settings.to) : settings.to;
  return fleetBackups({ ...settings, to }, fleet, nodeFileSystem({ fileMode }), host);
}

/** The start would otherwise wait for the instance itself to release the port. */
function checkOtherPorts(
  { clientPort, secureClientPort, admin, prometheus }: FleetOptions,
  fleet: ResolvedFleet,
): void {
  const ports = { clientPort, secureClientPort, 'admin.port': admin?.port, 'prometheus.port': prometheus?.port };
  for (const [option, other = 0] of Object.entries(ports)) {
    const slot = fleet.slots.find(({ port }) => other >= port && other < port + PORTS_PER_INSTANCE);
    if (slot !== undefined)
      throw badOption(
        option,
        `must be outside an instance's ports ${slot.port} to ${slot.port + PORTS_PER_INSTANCE - 1}`,
        other,
      );
  }
}

function checkClientAccess(options: FleetOptions, { secrets }: ResolvedFleet, warn: Warn): void {
  const clientSecrets = options.clientSecret === undefined ? [] : secretsOf('clientSecret', options.clientSecret);
  if (clientSecrets.some((client) => secrets.some((member) => member.trim() === client.trim())))
    throw new ZabError('BAD_OPTIONS', 'option clientSecret: must differ from secret, or every client could join');
  const open = openClientPorts(options);
  if (open.length === 0) return;
  const risk = `anyone who reaches ${open.join(' or ')} can use the tree without authentication`;
  warn(`${risk}, which the option secret does not prevent: set clientSecret. ${HOW_TO_MAKE_SECRET}`);
}

export async function createSingleServer(given: SingleServerOptions, warn: Warn): Promise<EnsembleNode> {
  const checked = checkedNodeOptions({ ...given, standalone: true }, warn);
  const options = { ...FORMS.single.defaults, ...checked, id: SOLE_SERVER.id, servers: [SOLE_SERVER] };
  const { node } = buildNode(options, warn, 'single');
  const { dataDir, storage } = checked;
  if (dataDir === undefined || storage !== undefined) return startOrStop(node);
  return startInDirectory({ ...checked, dataDir }, warn, () => startOrStop(node));
}

async function startOrStop(node: LocalNode): Promise<LocalNode> {
  try {
    await node.start();
    return node;
  } catch (error) {
    await node.stop();
    throw error;
  }
}
