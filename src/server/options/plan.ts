import type { EnsembleNodeOptions } from '../../api/ensemble-node-options.ts';
import type { FleetOptions, SingleServerOptions } from '../../api/fleet-options.ts';
import type { JoinOptions } from '../../api/join-options.ts';
import type { ServerSpec } from '../../api/members.ts';
import type { PortableNodeOptions } from '../../api/node-options.ts';
import type { HostMemory } from '../../base/util/memory-account.ts';
import { checkedCopy } from '../../base/validation/rules.ts';
import { badOption, optionError } from '../../base/validation/values.ts';
import { type ClientAddress, parseConnectString } from '../../client/remote/address.ts';
import { loggerOf } from '../../client/session/logging.ts';
import type { Sockets } from '../../seams/sockets.ts';
import type { Hash } from '../../tree/digest-id.ts';
import { MIN_RANDOM_ID, resolveServer } from '../membership/resolve-servers.ts';
import { type ResolvedBackups, resolveBackups } from './backups.ts';
import {
  checkClientSecret,
  checkClientTls,
  checkDirectories,
  checkDistinctPorts,
  checkFleetSecret,
  checkOtherPorts,
  checkSeamOptions,
  checkStaticNode,
} from './combinations.ts';
import { type ResolvedFleet, resolveFleet } from './fleet.ts';
import { FORMS, type Form, withFleetDefaults, withThreadDefaults } from './forms.ts';
import { type ResolvedAdmin, type ResolvedPrometheus, resolveAdmin, resolvePrometheus } from './http.ts';
import { checkOpenPorts, instancePorts, memberPorts, withLoopbackPorts } from './open-ports.ts';
import { type ResolvedOptions, resolveOptions } from './resolve.ts';
import { ENSEMBLE_NODE_RULES, NODE_RULES } from './tables.ts';
import { type ResolvedThread, resolveThread, type UrlOf, withoutModuleParts } from './thread.ts';
import { type AnyOptions, checkWayToStart, type WayToStart } from './ways-to-start.ts';

/*
 * Where the options of a node are checked and get their defaults. Each way to start has one function here, which turns
 * what the user has passed into a *plan*, from which `assembly/assemble.ts` wires the node. The steps are:
 *
 * 1. `tables.ts` checks names and types, and `seams.ts` puts the application's own seams behind a guard.
 * 2. `ways-to-start.ts` refuses the options of another way to start, and `combinations.ts` checks the options against
 *    each other.
 * 3. `forms.ts` adds the defaults of a fleet, a single server or a thread, and the platform adds the missing seams.
 * 4. `resolve.ts` checks the ranges and fills in all other defaults, which `settings.ts` lists. `auth.ts`, `fleet.ts`,
 *    `backups.ts`, `http.ts` and `thread.ts` do the same for their groups of options.
 * 5. `open-ports.ts` refuses a port that would admit strangers from the network.
 *
 * A plan is made before any file or port is opened, and every function here throws BAD_OPTIONS. A server that first has
 * to find its ensemble gets a *provisional* plan, with a placeholder for the members. Without that, a mistyped option
 * would surface only after an instance had agreed to be a founder, and the others would wait for it.
 *
 * There are two exceptions. The built-in seams check and default their own credentials (TLS and `quorumSasl`) when the
 * platform creates them, because users also create them directly. The exports of `thread.module` are checked when the
 * thread starts, because the application's thread must not load that module.
 */

/** What a plan needs from the runtime. `nodejs/platform.ts` has that of Node.js. */
export interface Platform {
  withAbsolutePaths<T extends AnyOptions>(options: T): T;
  readonly urlOf: UrlOf;
  /** The seams that the options name, and the runtime's own for the others. */
  seamsOf(options: AnyOptions): Seams;
  memory(): HostMemory;
}

export interface Seams
  extends Pick<
    PortableNodeOptions,
    'transport' | 'storage' | 'clock' | 'random' | 'secureSockets' | 'environment' | 'processMeter'
  > {
  readonly sockets: Sockets;
  readonly digestAlg: Hash | undefined;
}

/** All that is needed to build one node. */
export interface NodePlan {
  /** The checked options, with the defaults of their form. */
  readonly options: EnsembleNodeOptions;
  readonly seams: Seams;
  readonly resolved: ResolvedOptions;
  readonly admin: ResolvedAdmin | undefined;
  readonly prometheus: ResolvedPrometheus | undefined;
  /** Null if the replica runs in this thread. */
  readonly thread: ResolvedThread | null;
}

/** The options that a server learns when it finds its ensemble. */
export type FoundOptions = Pick<
  PortableNodeOptions,
  'id' | 'servers' | 'configVersion' | 'reconfigEnabled' | 'ensembleId'
>;

interface SearchPlan {
  readonly provisional: NodePlan;
  final(found: FoundOptions): NodePlan;
}

export type JoiningNodeOptions = Omit<JoinOptions, keyof Seams> & Seams;

export interface JoinPlan extends SearchPlan {
  readonly options: JoiningNodeOptions;
  /** The election addresses in `join`. */
  readonly servers: readonly ClientAddress[];
}

export interface InstancePlan extends SearchPlan {
  /** The checked options, without any default but the addresses of client ports. */
  readonly checked: FleetOptions;
  readonly fleet: ResolvedFleet;
  readonly backups: ResolvedBackups | undefined;
}

/** The membership of a server that opens no port for other servers. */
const SOLE_MEMBER: FoundOptions = {
  id: 1,
  servers: [{ id: 1, host: '127.0.0.1', quorumPort: 2888, electionPort: 3888 }],
};

/** For `createNode`, whose caller supplies the seams. */
export function planPortableNode(given: PortableNodeOptions): ResolvedOptions {
  const checked = withLoopbackPorts(checkedCopy(given, NODE_RULES));
  checkClientSecret(checked, given);
  const resolved = resolveOptions(checked);
  checkOpenPorts(checked, given);
  return resolved;
}

export function planMember(given: EnsembleNodeOptions, platform: Platform): NodePlan {
  const checked = check(given, 'member', platform);
  checkStaticNode(checked);
  return closed(planNode(checked, 'member', platform), given);
}

export function planSingleServer(given: SingleServerOptions, platform: Platform): NodePlan {
  const checked = check({ ...given, standalone: true }, 'single', platform);
  checkStaticNode(checked);
  return closed(planNode({ ...FORMS.single.defaults, ...checked, ...SOLE_MEMBER }, 'single', platform), given);
}

export function planJoin(given: JoinOptions, platform: Platform): JoinPlan {
  const checked = check(given, 'join', platform);
  const { join, self, signal, id, ...own } = checked;
  const { servers, chroot } = parseConnectString(join, 'join');
  if (chroot !== '') throw badOption('join', 'must be a list of host:electionPort', join);
  if ('standalone' in own && own.standalone === true) throw badOption('standalone', 'must be false with join', true);
  const placeholder: ServerSpec = {
    ...resolveServer({ ...self, id: MIN_RANDOM_ID }, 'self'),
    role: 'participant',
    weight: undefined,
    id: id ?? MIN_RANDOM_ID,
  };
  const final = (found: FoundOptions): NodePlan => planNode({ ...own, ...found }, 'member', platform);
  const provisional = closed(final({ id: placeholder.id, servers: [placeholder] }), given);
  return { options: { ...checked, ...provisional.seams }, servers, provisional, final };
}

export function planInstance(given: FleetOptions, platform: Platform): InstancePlan {
  const checked = check(given, 'fleet', platform);
  const { discover, name, voters, secret, host, port, replaceAfter, zone, backups, signal, ...own } = checked;
  if (!own.dataDir) throw optionError('dataDir', 'required with discover, to store the id of this instance');
  const fleet = resolveFleet(checked, loggerOf(checked.logger));
  const options = withFleetDefaults(own, hasThread(own));
  const final = (found: FoundOptions): NodePlan => planNode({ ...options, ...found }, 'fleet', platform);
  const provisional = final(SOLE_MEMBER);
  checkOtherPorts(checked, fleet);
  checkFleetSecret(checked, fleet);
  checkOpenPorts(checked, given, instancePorts(checked, fleet));
  return { checked, fleet, backups: backups && resolveBackups(backups, checked), provisional, final };
}

/** For a replica thread. `given` has the exports of `thread.module`, which the application's thread could not check. */
export function planReplicaThread(given: EnsembleNodeOptions, form: Form, platform: Platform): NodePlan {
  const options = checkedCopy<AnyOptions>(given, ENSEMBLE_NODE_RULES) as EnsembleNodeOptions;
  checkSeamOptions(options);
  // The application's thread has already warned of open ports.
  const own = withLoopbackPorts({ ...platform.withAbsolutePaths(options), insecure: Boolean(options.insecure) });
  return closed(planNode(withThreadDefaults(own), form, platform), given);
}

/** Steps 1 and 2. Returns a copy without the options that are undefined. */
function check<T extends AnyOptions>(given: T, way: WayToStart, platform: Platform): T {
  const options = checkedCopy<AnyOptions>(given, ENSEMBLE_NODE_RULES, way === 'join' ? ['self'] : []);
  checkWayToStart(given, way);
  checkSeamOptions(options);
  checkClientSecret(options, given);
  return withLoopbackPorts(platform.withAbsolutePaths(options as T));
}

/** Adds the seams, and runs step 4. */
function planNode(options: EnsembleNodeOptions, form: Form, platform: Platform): NodePlan {
  const thread = hasThread(options) ? resolveThread(options, form, platform.urlOf) : null;
  const local = thread?.module ? withoutModuleParts(options) : options;
  checkClientTls(local);
  checkDirectories(local);
  const seams = platform.seamsOf(local);
  const admin = options.admin && resolveAdmin(options.admin);
  const prometheus = options.prometheus && resolvePrometheus(options.prometheus);
  const resolved = resolveOptions({ ...local, ...seams }, form, platform.memory());
  const plan = { options, seams, thread, admin, prometheus, resolved };
  // Without a `releaseTimeout`, a member serves and logs that one of its HTTP ports is unavailable.
  if (resolved.releaseTimeout > 0) checkDistinctPorts(local, ownPortsOf(plan));
  return plan;
}

/** The node's entry in `servers`, if that names the TCP ports which it opens for other servers. */
const ownPortsOf = ({ options, resolved, thread }: NodePlan): ServerSpec | undefined =>
  resolved.form === 'member' && !resolved.standalone && !options.transport && !thread?.module
    ? resolved.self
    : undefined;

/** Step 5, except for the ports of a fleet. */
function closed(plan: NodePlan, given: AnyOptions): NodePlan {
  const { options } = plan;
  const own = ownPortsOf(plan);
  checkOpenPorts(options, given, own && memberPorts(options.listenHost ?? own.host, options));
  return plan;
}

const hasThread = ({ thread = false }: AnyOptions): boolean => thread !== false;
