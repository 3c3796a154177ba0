// biome-ignore-all lint/suspicious/noExplicitAny: only `any` converts to and from every set of procedures

import type { EnsembleNode } from '../api/node.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import { ZabError } from '../base/model/errors.ts';
import { detached } from '../base/util/detached.ts';
import { loggerOf } from '../client/session/logging.ts';
import { type Warn, warnerOf, warnIneffective } from '../client/session/option-rules.ts';
import { badOption } from '../client/session/options.ts';
import { type DiscoveredOptions, type JoinSettings, joinEnsemble } from '../server/node/joining/join.ts';
import { type FoundEnsemble, MemberSearch, type SearchTarget } from '../server/node/joining/member-search.ts';
import { buildNode } from './build-node.ts';
import { createInstance, createSingleServer, FLEET_ONLY } from './create-instance.ts';
import { type AnyOptions, checkedNodeOptions, servicesOf, withDefaults, withoutModuleParts } from './defaults.ts';
import type { FleetOptions, SingleServerOptions } from './fleet-options.ts';
import type { EnsembleNodeOptions } from './options.ts';
import { threadStart } from './thread/replica-thread.ts';
import { searchInThread } from './thread/search-thread.ts';
import { membershipStore } from './zoo-cfg/stored-members.ts';

/** Options of {@link createEnsembleNode} for a server that joins a running ensemble. */
export interface JoinOptions extends Omit<EnsembleNodeOptions, DiscoveredOptions>, JoinSettings {}

/**
 * Creates one of a fixed list of members in this process. Most applications want the next form, a fleet. This one does
 * nothing until `start()` is called. Throws a ZabError with code BAD_OPTIONS for an invalid option, and emits a warning
 * for an unknown one.
 */
export function createEnsembleNode<Procedures = any>(options: EnsembleNodeOptions): EnsembleNode<Procedures>;
/**
 * Starts one of several identical instances of an application, and resolves once it serves as a member of their
 * ensemble. The instances find each other through `discover`, form one ensemble, and replace members that fail. The
 * options are the same on every start. It keeps waiting while there are too few instances or there is no quorum, and
 * logs why. Without `discover`, it starts a single server that opens no port for other servers.
 *
 * Rejects with BAD_OPTIONS, with ABORTED if the signal aborts, with DIRECTORY_LOCKED or PORT_UNAVAILABLE after
 * `releaseTimeout`, and with a {@link DataError} if the data directory belongs to another server or ensemble. Unless
 * `releaseTimeout` is set, DIRECTORY_LOCKED comes after a second if a node of this process keeps running there.
 */
export function createEnsembleNode<Procedures = any>(
  options: FleetOptions | SingleServerOptions,
): Promise<EnsembleNode<Procedures>>;
/**
 * Starts a replica that joins a running ensemble, and resolves once it is a member. Calling it again with the same
 * options restarts that member. While no member responds it keeps waiting, and it never bootstraps an ensemble of its
 * own. Every server needs `reconfigEnabled`.
 *
 * Rejects with BAD_OPTIONS, with RECONFIG_DISABLED, with ABORTED if the signal aborts, with AUTH_FAILED or a
 * {@link TlsError} if SASL or TLS fails on every member that it contacts, and with a {@link DataError} if the data
 * directory belongs to another ensemble.
 */
export function createEnsembleNode<Procedures = any>(options: JoinOptions): Promise<EnsembleNode<Procedures>>;
export function createEnsembleNode(options: AnyOptions): Promise<EnsembleNode> | EnsembleNode {
  return detached(() => createFrom(options));
}

function createFrom(options: AnyOptions): Promise<EnsembleNode> | EnsembleNode {
  const warn = warnerOf(options);
  if (options?.discover !== undefined) return createInstance(options as FleetOptions, warn);
  const fleetOnly = FLEET_ONLY.filter((name) => options?.[name] !== undefined);
  if (isSingleServer(options)) {
    const unset = NAMING_AN_ENSEMBLE.find((name) => name in options);
    if (unset !== undefined) throw badOption(unset, 'must have a value, or be omitted for a single server', undefined);
    if (fleetOnly.length === 0 && 'discover' in options) warn(UNSET_DISCOVER);
    if (fleetOnly.length === 0) return createSingleServer(options as SingleServerOptions, warn);
    // Most likely an unset variable. Every instance would serve a tree of its own.
    return Promise.reject(new ZabError('BAD_OPTIONS', `option discover: required with ${fleetOnly.join(', ')}`));
  }
  const own: AnyOptions = fleetOnly.length === 0 ? options : withoutFleetOptions(options, warn);
  if (own?.join !== undefined) return join(own as JoinOptions, warn);
  return buildNode(checkedNodeOptions(own as EnsembleNodeOptions, warn), warn).node;
}

const UNSET_DISCOVER =
  'option discover is undefined, so this process starts a single server that shares no data or locks with any other. Set its variable, or omit the option if that is intended';

/** If one of these is present but undefined, a variable is probably unset, and a single server would split the data. */
const NAMING_AN_ENSEMBLE = ['join', 'servers', 'id', 'self', 'transport'] as const;

const isSingleServer = (options: AnyOptions): boolean =>
  (options?.dataDir ?? options?.storage) !== undefined &&
  NAMING_AN_ENSEMBLE.every((name) => options[name] === undefined);

function withoutFleetOptions(options: AnyOptions, warn: Warn): AnyOptions {
  warnIneffective(options, FLEET_ONLY, 'without discover', warn);
  return { ...options, ...Object.fromEntries(FLEET_ONLY.map((name) => [name, undefined])) };
}

async function join(given: JoinOptions, warn: Warn): Promise<EnsembleNode> {
  const options = checkedNodeOptions(given, warn);
  const { join: _join, self: _self, signal: _signal, ...own } = options;
  const { dataDir, thread = false } = own;
  const start = thread === false ? null : threadStart(own);
  // Reports invalid options of the HTTP ports before the search.
  servicesOf(options);
  const parts = withDefaults(start?.module ? withoutModuleParts(options) : options, false);
  const searchParts = { ...parts, logger: loggerOf(parts.logger) };
  const search = (target: SearchTarget): Promise<FoundEnsemble> =>
    start?.module ? searchInThread(start, target, searchParts, warn) : new MemberSearch(target, searchParts).found;
  const create = ({ id, servers, configVersion, reconfigEnabled, ensembleId }: PortableNodeOptions): EnsembleNode =>
    buildNode({ ...own, id, servers, configVersion, reconfigEnabled, ensembleId }, warn).node;
  const memory = dataDir === undefined ? null : membershipStore(dataDir, own.fileMode);
  return joinEnsemble(parts, { memory, hasStorage: start === null, search, create });
}
