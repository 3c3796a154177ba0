import type { EnsembleNodeOptions } from '../../api/ensemble-node-options.ts';
import type { FleetOptions } from '../../api/fleet-options.ts';
import type { JoinSettings } from '../../api/join-options.ts';
import { refuseIneffective } from '../../base/validation/rules.ts';
import { badOption, optionError } from '../../base/validation/values.ts';
import type { Form } from './forms.ts';

/** The options of every form of `createEnsembleNode`. */
export type AnyOptions = Partial<EnsembleNodeOptions & JoinSettings & FleetOptions>;

/** The overloads of `createEnsembleNode`. A server that joins has the form `member` once it knows the others. */
export type WayToStart = Form | 'join';

/** The options that only a fleet has. */
export const FLEET_ONLY = ['name', 'voters', 'secret', 'host', 'port', 'replaceAfter', 'zone', 'backups'] as const;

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

/**
 * If one of these options is present but undefined, a variable is probably unset, and a single server would split the
 * data.
 */
const NAMING_AN_ENSEMBLE = ['join', 'servers', 'id', 'self', 'transport'] as const;

/** Tells from the options which overload the caller means. Throws BAD_OPTIONS if that is unclear. */
export function wayToStart(options: AnyOptions): WayToStart {
  if (options?.discover !== undefined) return 'fleet';
  if (options?.join !== undefined) return 'join';
  const hasStore = (options?.dataDir ?? options?.storage) !== undefined;
  if (!hasStore || NAMING_AN_ENSEMBLE.some((name) => options[name] !== undefined)) return 'member';
  const unset = NAMING_AN_ENSEMBLE.find((name) => name in options);
  if (unset !== undefined) throw badOption(unset, 'must have a value, or be omitted for a single server', undefined);
  return 'single';
}

/** Refuses the options that belong to another way to start. */
export function checkWayToStart(options: AnyOptions, way: WayToStart): void {
  if (options.reconfigEnabled === false && (way === 'fleet' || way === 'join'))
    throw badOption('reconfigEnabled', 'must be true with discover or join', false);
  if (way === 'fleet') {
    for (const [option, advice] of Object.entries(NOT_WITH_DISCOVER)) {
      if (options[option as keyof AnyOptions] !== undefined)
        throw optionError(option, `not available with discover: ${advice}`);
    }
    return;
  }
  // The variable behind `discover` is most likely unset. Every instance would serve a tree of its own.
  if ('discover' in options)
    throw optionError(
      'discover',
      'is undefined. Set its variable. For a single server, which shares no data or locks with any other, write ...(env.DISCOVER && { discover: env.DISCOVER, name, secret })',
    );
  const fleetOnly = FLEET_ONLY.filter((name) => options[name] !== undefined);
  if (fleetOnly.length > 0) throw optionError('discover', `required with ${fleetOnly.join(', ')}`);
  if (way === 'join') refuseIneffective(options, ['servers', 'configVersion'], 'with join, which finds the members');
  else if (way === 'member') refuseIneffective(options, ['self', 'signal'], 'without join or discover');
}
