import { asError } from '../../base/util/exceptions.ts';
import { isLoopback } from '../../base/util/ip-address.ts';
import { badOption, integerOption, optionError } from '../../base/validation/values.ts';
import { canBeHost } from '../../client/remote/host-syntax.ts';
import { type SecretOption, secretsOf, warnIfWeak } from '../../io/auth/secrets.ts';
import type { Logger } from '../../seams/logger.ts';
import {
  type Address,
  type DiscoverySource,
  formatAddress,
  isHost,
  MAX_PORT,
  PORTS_PER_INSTANCE,
  parseList,
} from '../membership/instance-address.ts';
import { valuesOf } from './setting.ts';
import { DEFAULTS, FLEET_SETTINGS } from './settings.ts';

const MAX_STABLE_AFTER = 1000;

/** Whether a value can be the name of a failure domain. */
export const isLabel = (value: unknown): boolean => typeof value === 'string' && /^[!-~]{1,100}$/.test(value);

/** The options of `FleetOptions` that concern discovery and the autopilot. */
export interface FleetSettings {
  readonly discover: DiscoverySource;
  readonly name?: string;
  readonly voters?: number;
  readonly secret?: SecretOption;
  readonly host?: string;
  readonly listenHost?: string;
  readonly port?: number;
  readonly replaceAfter?: number;
  readonly zone?: string;
}

/** Where an instance can listen. Without `host` it listens on all addresses, and finds out which one the others use. */
export interface Slot {
  readonly host: string | undefined;
  readonly port: number;
}

/** {@link FleetSettings} after validation, with every default filled in. Times are in ms. */
export interface ResolvedFleet {
  readonly discover: DiscoverySource;
  readonly name: string;
  /** The first is used, and all are accepted. Without the option, the name is the secret. */
  readonly secrets: readonly string[];
  readonly voters: number;
  /** The instance takes the first that is free. */
  readonly slots: readonly Slot[];
  /** The port of discovered addresses that have none. */
  readonly defaultPort: number;
  readonly replaceAfter: number;
  readonly stableAfter: number;
  readonly zone: string | undefined;
}

/** Validates the options of a fleet. Throws BAD_OPTIONS. */
export function resolveFleet(settings: FleetSettings, logger: Logger): ResolvedFleet {
  const { discover, name = DEFAULTS.fleet.name, secret, host } = settings;
  if (!/^[\w.-]{1,100}$/.test(name)) throw badOption('name', 'must have 1 to 100 letters, digits, _, - or .', name);
  const secrets = secretsOf('secret', secret ?? name);
  if (host !== undefined && (!isHost(host) || /^[0.:]+$/.test(host) || !canBeHost(host)))
    throw badOption('host', 'must be a name or an address, without a port, at which others reach this instance', host);
  // Kubernetes passes a label that is missing as an empty variable.
  const zone = settings.zone || undefined;
  if (zone !== undefined && !isLabel(zone))
    throw badOption('zone', 'must have up to 100 ASCII characters, without spaces', zone);
  const defaultPort = integerOption('port', settings.port ?? DEFAULTS.fleet.port, 1, MAX_PORT);
  const { voters, replaceAfter } = valuesOf(FLEET_SETTINGS, settings);
  const slots = slotsOf(settings, typeof discover === 'function' ? [] : listed(discover, defaultPort), defaultPort);
  if (secret !== undefined && !isLoopback(widestHostOf(settings, slots))) warnIfWeak('secret', secrets, logger, [name]);
  return {
    discover,
    name,
    secrets,
    voters,
    slots,
    defaultPort,
    zone,
    replaceAfter,
    stableAfter: Math.min(replaceAfter, MAX_STABLE_AFTER),
  };
}

/** An address beyond loopback on which the instance might listen, or else one on loopback. */
export const widestHostOf = ({ listenHost }: FleetSettings, slots: readonly Slot[]): string =>
  listenHost ?? slots.map(({ host = '::' }) => host).find((host) => !isLoopback(host)) ?? '127.0.0.1';

function listed(list: string | readonly string[], port: number): readonly Address[] {
  try {
    const addresses = parseList(list, port);
    if (addresses.length === 0) throw new RangeError('must name at least one host');
    for (const a of addresses) {
      const b = addresses.find(
        ({ host, port }) => host === a.host && port > a.port && port < a.port + PORTS_PER_INSTANCE,
      );
      if (b === undefined) continue;
      const both = `${formatAddress(a)} and ${formatAddress(b)}`;
      throw new RangeError(`${both} overlap, because each instance uses ${PORTS_PER_INSTANCE} consecutive ports`);
    }
    return addresses;
  } catch (error) {
    throw optionError('discover', asError(error).message);
  }
}

/** Instances that share a machine need different addresses or ports, so each takes one entry of the list. */
function slotsOf({ host, port }: FleetSettings, addresses: readonly Address[], defaultPort: number): readonly Slot[] {
  const isOneMachine = addresses.length > 0 && addresses.every((address) => isLoopback(address.host));
  const isOnePort = addresses.every((address) => address.port === addresses[0].port);
  const own = addresses.filter((a) => (host ?? a.host) === a.host && (port ?? a.port) === a.port);
  if (own.length > 0 && (isOneMachine || !isOnePort))
    return own.map((a) => ({ host: a.host === 'localhost' ? '127.0.0.1' : a.host, port: a.port }));
  return [{ host, port: port ?? (isOnePort ? addresses[0]?.port : undefined) ?? defaultPort }];
}
