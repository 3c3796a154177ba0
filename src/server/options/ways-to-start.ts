import type { EnsembleNodeOptions } from '../../api/ensemble-node-options.ts';
import type { FleetOptions } from '../../api/fleet-options.ts';
import type { JoinSettings } from '../../api/join-options.ts';
import { ZabError } from '../../base/model/errors.ts';
import { type Warn, warnIneffective } from '../../base/validation/rules.ts';
import { badOption } from '../../base/validation/values.ts';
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

const UNSET_DISCOVER =
  'option discover is undefined, so this process starts a single server that shares no data or locks with any other. Set its variable, or omit the option if that is intended';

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

/** Refuses the options that belong to another way to start. A member only warns of them, and drops them. */
export function ownOptions<T extends AnyOptions>(options: T, way: WayToStart, warn: Warn): T {
  if (way === 'fleet') {
    for (const [option, advice] of Object.entries(NOT_WITH_DISCOVER)) {
      if (options[option as keyof AnyOptions] !== undefined)
        throw new ZabError('BAD_OPTIONS', `option ${option}: not available with discover: ${advice}`);
    }
    return options;
  }
  const fleetOnly = FLEET_ONLY.filter((name) => options?.[name] !== undefined);
  if (way === 'single') {
    // The variable behind `discover` is most likely unset. Every instance would serve a tree of its own.
    if (fleetOnly.length > 0)
      throw new ZabError('BAD_OPTIONS', `option discover: required with ${fleetOnly.join(', ')}`);
    if ('discover' in options) warn(UNSET_DISCOVER);
    return { ...options, standalone: true };
  }
  if (fleetOnly.length === 0) return options;
  warnIneffective<AnyOptions>(options, fleetOnly, 'without discover', warn);
  return { ...options, ...Object.fromEntries(fleetOnly.map((name) => [name, undefined])) };
}
