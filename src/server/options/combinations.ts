import type { EnsembleNodeOptions } from '../../api/ensemble-node-options.ts';
import type { FleetOptions } from '../../api/fleet-options.ts';
import type { ServerSpec } from '../../api/members.ts';
import { refuseIneffective } from '../../base/validation/rules.ts';
import { badOption, optionError } from '../../base/validation/values.ts';
import { loggerOf } from '../../client/session/logging.ts';
import { placeholderIn, secretsOf, warnIfWeak } from '../../io/auth/secrets.ts';
import { PORTS_PER_INSTANCE } from '../membership/instance-address.ts';
import { secretGap } from './credentials.ts';
import type { ResolvedFleet } from './fleet.ts';
import { DEFAULTS } from './settings.ts';
import { hasModule } from './thread.ts';
import type { AnyOptions } from './ways-to-start.ts';

/* The rules that concern several options together. Each option already has the right type. */

export const QUORUM_TLS = ['quorumTls', 'sslQuorum', 'portUnification'] as const;

/** Refuses the options of a built-in seam that the node does not use. */
export function checkSeamOptions(options: AnyOptions): void {
  const security = [...QUORUM_TLS, 'quorumSasl'] as const;
  if (options.transport)
    refuseIneffective(options, [...security, 'listenHost'], 'with the option transport: pass it to tcpTransport');
  else if (options.standalone === true)
    refuseIneffective(options, security, 'on a standalone server, which has no port for other servers');
  if (options.dataDir === undefined) checkFileMode(options);
}

/** Checks the options of a node that neither joins nor discovers, so it keeps no id in `dataDir`. */
export function checkStaticNode(options: AnyOptions): void {
  checkFileMode(options);
  if (options.leaderTimeout && options.election === 'basic' && !options.reconfigEnabled)
    refuseIneffective(options, ['leaderTimeout'], "with election: 'basic'");
}

function checkFileMode(options: AnyOptions): void {
  if (options.storage) refuseIneffective(options, ['fileMode'], 'with the option storage: pass it to fileStorage');
}

/**
 * Refuses a `clientSecret` that no port asks for, and warns of one that is weak. `given` still has the
 * keys whose value is undefined. A port among those counts, because instances that share their options might not all
 * open it.
 */
export function checkClientSecret(options: AnyOptions, given: AnyOptions): void {
  // The module of a thread can export the port.
  if (!('clientPort' in given || 'admin' in given || hasModule(options)))
    refuseIneffective(options, ['clientSecret'], 'without clientPort or admin, the ports that ask for it');
  if (options.clientSecret !== undefined)
    warnIfWeak('clientSecret', secretsOf('clientSecret', options.clientSecret), loggerOf(options.logger));
}

/** Rejects options under which a port would be less secure than they suggest. */
export function checkClientTls(options: Partial<EnsembleNodeOptions>): void {
  const { clientTls, clientPort, secureClientPort, clientPortUnification, sockets } = options;
  if (clientPortUnification && clientPort === undefined)
    throw optionError('clientPortUnification', 'requires clientPort');
  if (clientTls === undefined) {
    if (secureClientPort !== undefined) throw optionError('secureClientPort', 'requires clientTls');
    if (clientPortUnification) throw optionError('clientPortUnification', 'requires clientTls');
  } else if (secureClientPort === undefined && !clientPortUnification) {
    throw optionError('clientTls', 'requires secureClientPort or clientPortUnification');
  }
  if (clientPortUnification && sockets !== undefined)
    throw optionError('clientPortUnification', 'has no effect with the option sockets');
}

/** Rejects options from which no storage follows. */
export function checkDirectories({ storage, dataDir, dataLogDir = dataDir }: AnyOptions): void {
  if (storage !== undefined) return;
  for (const [name, directory] of Object.entries({ dataDir, dataLogDir })) {
    if (!directory) throw optionError(name, 'must be the path of a directory, unless storage is given');
  }
}

/** Rejects a port within the instance's own range. The start would wait for the instance itself to release it. */
export function checkOtherPorts(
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

/**
 * Rejects two ports on one address. A start that waits for its ports would wait for the node itself. `own` is set if
 * the options name the node's TCP ports for other servers.
 */
export function checkDistinctPorts(options: AnyOptions, own: ServerSpec | undefined): void {
  const { clientHost = DEFAULTS.clientHost, secureClientHost = DEFAULTS.clientHost, admin, prometheus } = options;
  const ownHost = options.listenHost ?? own?.host ?? '';
  const ports = [
    { option: 'quorumPort', host: ownHost, port: own?.quorumPort },
    { option: 'electionPort', host: ownHost, port: own?.electionPort },
    // The application's own sockets need not use the ports of this machine.
    { option: 'clientPort', host: clientHost, port: options.sockets ? undefined : options.clientPort },
    { option: 'secureClientPort', host: secureClientHost, port: options.secureClientPort },
    { option: 'admin.port', host: admin?.host ?? DEFAULTS.http.host, port: admin?.port },
    { option: 'prometheus.port', host: prometheus?.host ?? DEFAULTS.http.host, port: prometheus?.port },
  ].filter(({ port }) => port !== undefined && port !== 0);
  for (const [i, { option, host, port }] of ports.entries()) {
    const other = ports
      .slice(0, i)
      .find((one) => one.port === port && (covers(host, one.host) || covers(one.host, host)));
    if (other !== undefined) throw badOption(option, `must differ from ${other.option}`, port);
  }
}

/** Whether a port that listens on the host `a` also has the host `b`. */
const covers = (a: string, b: string): boolean => a === b || a === '::' || (a === '0.0.0.0' && !b.includes(':'));

/** Rejects a fleet that other applications or its own clients could join. */
export function checkFleetSecret(options: FleetOptions, fleet: ResolvedFleet): void {
  // A short secret still tells two applications apart.
  const isCommon = fleet.secrets.some((secret) => placeholderIn(secret, [fleet.name]) !== undefined);
  if (options.name === undefined && isCommon)
    throw optionError(
      'name',
      `required, because ${secretGap(options, fleet)}, so two applications could merge their data. Choose a name. A fleet that already has data keeps it with name: '${fleet.name}'`,
    );
  const clientSecrets = options.clientSecret === undefined ? [] : secretsOf('clientSecret', options.clientSecret);
  if (clientSecrets.some((client) => fleet.secrets.some((member) => member.trim() === client.trim())))
    throw optionError('clientSecret', 'must differ from secret, or every client could join');
}
