import type { EnsembleNodeOptions } from '../../api/ensemble-node-options.ts';
import type { FleetOptions } from '../../api/fleet-options.ts';
import type { ServerSpec } from '../../api/members.ts';
import type { PortableNodeOptions } from '../../api/node-options.ts';
import { ZabError } from '../../base/model/errors.ts';
import { type Warn, warnIneffective } from '../../base/validation/rules.ts';
import { badOption } from '../../base/validation/values.ts';
import { HOW_TO_MAKE_SECRET, secretsOf } from '../../io/auth/secrets.ts';
import { PORTS_PER_INSTANCE } from '../membership/instance-address.ts';
import type { ResolvedFleet } from './fleet.ts';
import { openClientPorts } from './open-ports.ts';
import { DEFAULTS } from './settings.ts';
import type { AnyOptions } from './ways-to-start.ts';

/* The rules that concern several options together. Each option already has the right type. */

export const QUORUM_TLS = ['quorumTls', 'sslQuorum', 'portUnification'] as const;

/** Warns of options that have no effect, or leave a port open. `given` still has the keys whose value is undefined. */
export function warnOfCombinations(options: AnyOptions, given: AnyOptions, warn: Warn): void {
  const { transport, standalone, join, reconfigEnabled } = options;
  const security = [...QUORUM_TLS, 'quorumSasl'] as const;
  if (transport)
    warnIneffective(options, [...security, 'listenHost'], 'with the option transport: pass it to tcpTransport', warn);
  else if (standalone === true)
    warnIneffective(options, security, 'on a standalone server, which has no port for other servers', warn);
  if (options.dataDir === undefined) warnIfFileModeIsUnused(options, warn);
  if (options.leaderTimeout && options.election === 'basic' && !reconfigEnabled && join === undefined)
    warn("option leaderTimeout has no effect with election: 'basic'");
  if (join !== undefined && reconfigEnabled === false)
    warn('option reconfigEnabled has no effect with join, which always enables it');
  // The module of a thread can export the port.
  const hasModule = typeof options.thread === 'object' && options.thread.module !== undefined;
  if (options.admin === undefined && !hasModule) warnIfSecretHasNoPort(options, warn);
  // A fleet warns of open ports in any case.
  const open = 'clientSecret' in given && options.discover === undefined ? openClientPorts(options) : [];
  if (open.length > 0)
    warn(
      `option clientSecret is undefined, so anyone who reaches ${open.join(' or ')} can use the tree. Set its variable`,
    );
}

/** For a node that writes no files of its own. One that joins or discovers keeps its id in `dataDir`. */
export function warnIfFileModeIsUnused(options: AnyOptions, warn: Warn): void {
  if (options.storage) warnIneffective(options, ['fileMode'], 'with the option storage: pass it to fileStorage', warn);
}

/** A client proves its secret on `clientPort`. The secure port has only certificates. */
export function warnIfSecretHasNoPort(
  { clientSecret, clientPort }: Pick<PortableNodeOptions, 'clientSecret' | 'clientPort'>,
  warn: Warn,
): void {
  if (clientSecret !== undefined && clientPort === undefined)
    warn('option clientSecret cannot be used by any client without clientPort');
}

/** Rejects options under which a port would be less secure than they suggest. */
export function checkClientTls(options: Partial<EnsembleNodeOptions>): void {
  const { clientTls, clientPort, secureClientPort, clientPortUnification, sockets } = options;
  const bad = (option: string, rule: string): ZabError => new ZabError('BAD_OPTIONS', `option ${option}: ${rule}`);
  if (clientPortUnification && clientPort === undefined) throw bad('clientPortUnification', 'requires clientPort');
  if (clientTls === undefined) {
    if (secureClientPort !== undefined) throw bad('secureClientPort', 'requires clientTls');
    if (clientPortUnification) throw bad('clientPortUnification', 'requires clientTls');
  } else if (secureClientPort === undefined && !clientPortUnification) {
    throw bad('clientTls', 'requires secureClientPort or clientPortUnification');
  }
  if (clientPortUnification && sockets !== undefined)
    throw bad('clientPortUnification', 'has no effect with the option sockets');
}

/** Rejects options from which no storage follows. */
export function checkDirectories({ storage, dataDir, dataLogDir = dataDir }: AnyOptions): void {
  if (storage !== undefined) return;
  for (const [name, directory] of Object.entries({ dataDir, dataLogDir })) {
    if (!directory)
      throw new ZabError('BAD_OPTIONS', `option ${name}: must be the path of a directory, unless storage is given`);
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

export function checkClientAccess(options: FleetOptions, { secrets }: ResolvedFleet, warn: Warn): void {
  const clientSecrets = options.clientSecret === undefined ? [] : secretsOf('clientSecret', options.clientSecret);
  if (clientSecrets.some((client) => secrets.some((member) => member.trim() === client.trim())))
    throw new ZabError('BAD_OPTIONS', 'option clientSecret: must differ from secret, or every client could join');
  const open = openClientPorts(options);
  if (open.length === 0) return;
  const risk = `anyone who reaches ${open.join(' or ')} can use the tree without authentication`;
  warn(`${risk}, which the option secret does not prevent: set clientSecret. ${HOW_TO_MAKE_SECRET}`);
}
