import type { FleetOptions } from '../../api/fleet-options.ts';
import type { ServerSpec } from '../../api/members.ts';
import type { PortableNodeOptions } from '../../api/node-options.ts';
import { ZabError } from '../../base/model/errors.ts';
import { isLoopback } from '../../base/util/ip-address.ts';
import { optionError } from '../../base/validation/values.ts';
import { loggerOf } from '../../client/session/logging.ts';
import { HOW_TO_MAKE_SECRET } from '../../io/auth/secrets.ts';
import type { QuorumSecurity } from '../../seams/quorum-security.ts';
import {
  adminGap,
  clientGap,
  instanceGap,
  memberGap,
  NO_CLIENT_SECRET,
  secureClientGap,
  trustsPublicCas,
} from './credentials.ts';
import { type ResolvedFleet, widestHostOf } from './fleet.ts';
import { DEFAULTS } from './settings.ts';
import { hasModule } from './thread.ts';
import type { AnyOptions } from './ways-to-start.ts';

/* No port listens beyond loopback without credentials, unless the option `insecure` is set. */

const LOOPBACK = '127.0.0.1';

/** One or more ports that share their address and their credentials. */
export interface Ports {
  readonly name: string;
  readonly host: string;
  /** Why they admit strangers, if they do. */
  readonly gap: string | undefined;
  /** How to close them, as an imperative. */
  readonly remedy: string;
}

export const memberPorts = (host: string, security: QuorumSecurity): Ports => ({
  name: 'the quorum and election ports',
  host,
  gap: memberGap(security),
  remedy: 'set quorumTls with its ca, or quorumSasl with a random password',
});

export const instancePorts = (options: FleetOptions, fleet: ResolvedFleet): Ports => ({
  name: "the fleet's ports",
  host: widestHostOf(options, fleet.slots),
  gap: instanceGap(options, fleet),
  remedy: `set host: '${LOOPBACK}' if all instances share a machine, or else give each the same random secret (a fleet that already runs with none or a weak one must first deploy insecure: true, see docs/operations/security.md#rotate-the-secret)`,
});

/** The client ports, by the option for their address. */
const CLIENT_PORTS = [
  { name: 'clientPort', address: 'clientHost', gapOf: clientGap },
  { name: 'secureClientPort', address: 'secureClientHost', gapOf: secureClientGap },
] as const;

function portsForClients(options: AnyOptions): Ports[] {
  const remedy = 'set a random clientSecret';
  const ports = CLIENT_PORTS.filter(({ name }) => options[name] !== undefined).map(({ name, address, gapOf }) => ({
    name,
    host: options[address] ?? DEFAULTS.clientHost,
    gap: gapOf(options),
    remedy,
  }));
  if (options.admin === undefined) return ports;
  const host = options.admin.host ?? DEFAULTS.http.host;
  const probes = 'serve probes and metrics with the option prometheus instead';
  return [...ports, { name: 'admin.port', host, gap: adminGap(options), remedy: `${probes}, or ${remedy}` }];
}

export const areOpen = ({ host, gap }: Ports): boolean => gap !== undefined && !isLoopback(host);

const riskOf = ({ name, host, gap }: Ports): string =>
  `${name} on ${/^[0.:]+$/.test(host) ? 'all addresses' : host}, because ${gap}`;

export const refusalOf = (ports: Ports): ZabError =>
  new ZabError(
    'BAD_OPTIONS',
    `anyone on the network could use ${riskOf(ports)}. To prevent that, ${ports.remedy}. ${HOW_TO_MAKE_SECRET}. To open the ports on purpose, on a trusted network, set insecure: true`,
  );

/**
 * Puts each client port that has neither credentials nor an address on loopback. The module of a thread can export
 * either, so that thread decides.
 */
export function withLoopbackPorts<T extends AnyOptions>(options: T): T {
  if (options.insecure || hasModule(options)) return options;
  const local = CLIENT_PORTS.filter(
    ({ name, address, gapOf }) => options[name] !== undefined && options[address] === undefined && gapOf(options),
  );
  return { ...options, ...Object.fromEntries(local.map(({ address }) => [address, LOOPBACK])) };
}

/**
 * Throws BAD_OPTIONS for a port that would be open. `options` come from {@link withLoopbackPorts} of `given`, and
 * `forServers` are the node's ports for other servers, if the options describe those.
 */
export function checkOpenPorts(options: AnyOptions, given: AnyOptions, forServers?: Ports): void {
  const logger = loggerOf(options.logger);
  const open = [forServers ?? [], hasModule(options) ? [] : portsForClients(options)].flat().filter(areOpen);
  if (options.insecure === 'warn' && open.length > 0)
    logger('warn', `anyone on the network can use ${open.map(riskOf).join(', and ')} (docs/zookeeper/security.md)`);
  if (options.insecure) return;
  if (trustsPublicCas(options))
    throw optionError('quorumTls.ca', 'is required, or any server that a public CA has certified would be trusted');
  if (open.length > 0) throw refusalOf(open[0]);
  for (const { name, address, gapOf } of CLIENT_PORTS) {
    if (options[address] === given[address]) continue;
    // A node that other machines reach, or one that was meant to have credentials, probably has remote clients.
    const gap = gapOf(options);
    const [hasCredentials, isReached] = [gap !== NO_CLIENT_SECRET, !isLoopback(forServers?.host ?? LOOPBACK)];
    // If both hold, a rolling deployment must stop at its first node, and not take the port from all those clients.
    if (hasCredentials && isReached) {
      const remedy = `replace it with a random one, or set ${address}: '${LOOPBACK}'`;
      throw refusalOf({ name, host: DEFAULTS.clientHost, gap, remedy });
    }
    if (hasCredentials || isReached)
      logger('warn', `${name} listens only on ${LOOPBACK}, because ${gap}. If that is intended, set ${address}`);
  }
}

/** The address of the client port, as it is published. Port 0 is not published, because it changes at each start. */
export const clientOf = ({
  clientPort: port,
  clientHost = DEFAULTS.clientHost,
}: Pick<PortableNodeOptions, 'clientPort' | 'clientHost'>): ServerSpec['client'] =>
  port === undefined || port === 0 ? undefined : { host: clientHost === '::' ? '0.0.0.0' : clientHost, port };
