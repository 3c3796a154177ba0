// biome-ignore-all lint/suspicious/noExplicitAny: only `any` converts to and from every set of procedures

import { resolve } from 'node:path';
import type { EnsembleNodeOptions } from '../api/ensemble-node-options.ts';
import type { FleetOptions, SingleServerOptions } from '../api/fleet-options.ts';
import type { DiscoveredOptions, JoinOptions } from '../api/join-options.ts';
import type { EnsembleNode } from '../api/node.ts';
import { type AssembledNode, assembleApplication, assembleNode } from '../assembly/assemble.ts';
import { fleetBackups } from '../assembly/backups.ts';
import { detached } from '../base/util/detached.ts';
import { hostName } from '../base/util/host-process.ts';
import { loggerOf } from '../client/session/logging.ts';
import { startInstance } from '../operations/fleet/instance.ts';
import type { InstanceHost } from '../operations/fleet/instance-host.ts';
import type { LocalNode, NodeExtras } from '../server/node/ensemble-node.ts';
import { joinEnsemble } from '../server/node/joining/join.ts';
import { MemberSearch } from '../server/node/joining/member-search.ts';
import type { OwnFleet } from '../server/node/service.ts';
import { StartReport } from '../server/node/start-report.ts';
import type { ResolvedBackups } from '../server/options/backups.ts';
import { clientOf } from '../server/options/open-ports.ts';
import { type NodePlan, planInstance, planJoin, planMember, planSingleServer } from '../server/options/plan.ts';
import { type AnyOptions, wayToStart } from '../server/options/ways-to-start.ts';
import { startInDirectory } from './claimed-directories.ts';
import { nodeFileSystem } from './disk/file-system.ts';
import { ownBoot } from './disk/process-lock.ts';
import { sessionFile } from './disk/session-file.ts';
import { servicesOf } from './http/services.ts';
import { quorumSockets } from './net/quorum-sockets.ts';
import { NODE_JS } from './platform.ts';
import { startThread } from './thread/replica-thread.ts';
import { searchInThread } from './thread/search-thread.ts';
import { runInThread, type ThreadCaller } from './thread/temporary-thread.ts';
import { surviveRejections } from './unhandled-rejections.ts';
import { areBlank, checkBeforeFounding, checkedOpen } from './unused-directories.ts';
import { membershipStore } from './zoo-cfg/stored-members.ts';

/**
 * Creates one of a fixed list of members in this process. Most applications want the next form, a fleet. This one
 * does nothing until `start()` is called. Throws a ZabError with code BAD_OPTIONS for an option that is invalid,
 * unknown or without effect.
 *
 * In every form, the type of the `procedures` object as the type argument makes {@link Session.call} check names,
 * arguments and results.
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
/**
 * Accepts options whose form is known only at run time. The compiler also reports a wrong option against this
 * signature, because it is the last.
 */
export function createEnsembleNode<Procedures = any>(
  // The keys that are `undefined` tell the compiler which form is meant. If several forms fit, it reports the last.
  options:
    | (JoinOptions & { discover?: undefined; servers?: undefined })
    | (FleetOptions & { join?: undefined; self?: undefined; servers?: undefined })
    | (EnsembleNodeOptions & { discover?: undefined; self?: undefined })
    | (SingleServerOptions & Partial<Record<DiscoveredOptions | 'join' | 'self' | 'transport', undefined>>),
): EnsembleNode<Procedures> | Promise<EnsembleNode<Procedures>>;
export function createEnsembleNode(options: AnyOptions): Promise<EnsembleNode> | EnsembleNode {
  // Each way to start makes a plan from the options, finds its ensemble if it has to, and ends in `buildNode`.
  return detached(() => {
    switch (wayToStart(options)) {
      case 'member':
        return buildStaticNode(planMember(options as EnsembleNodeOptions, NODE_JS));
      case 'single':
        return startSingleServer(options as SingleServerOptions);
      case 'join':
        return join(options as JoinOptions);
      case 'fleet':
        return startInFleet(options as FleetOptions);
    }
  });
}

/**
 * Has `assembly/assemble.ts` wire the node. With `thread`, its replica runs in a worker thread, created on start.
 * `services` run in the application's thread.
 */
function buildNode(
  plan: NodePlan,
  { services = [], startReport, fleet }: Pick<NodeExtras, 'services' | 'startReport' | 'fleet'> = {},
): AssembledNode {
  const { resolved, thread } = plan;
  const { audit, dataDir, storage, fileMode } = plan.options;
  // A thread creates its own HTTP services. Invalid certificates must still be reported now instead of on start.
  const ports = servicesOf(plan);
  const sessionRecord = dataDir === undefined || storage !== undefined ? undefined : sessionFile(dataDir, fileMode);
  const parts = { sessionRecord, startReport, fleet, surviveRejections };
  if (thread === null)
    return assembleNode(resolved, { ...parts, services: [...ports, ...services], openStorage: checkedOpen(plan) });
  return assembleApplication(resolved, {
    ...parts,
    services,
    open: () => startThread(`replica ${resolved.id}`, { ...thread, fleet }),
    audit: typeof audit === 'function' ? audit : undefined,
  });
}

/** A node that needs no search for its ensemble, so that its own start is all there is to report. */
function buildStaticNode(plan: NodePlan): LocalNode {
  const { id, clock, logger } = plan.resolved;
  return buildNode(plan, { startReport: new StartReport(`server ${id}`, clock, logger) }).node;
}

async function startSingleServer(given: SingleServerOptions): Promise<EnsembleNode> {
  const plan = planSingleServer(given, NODE_JS);
  const node = buildStaticNode(plan);
  const { dataDir, storage } = plan.options;
  if (dataDir === undefined || storage !== undefined) return startOrStop(node);
  // Only a `releaseTimeout` that the application has set makes it wait for a node of its own process.
  const claim = { ...plan.options, dataDir, releaseTimeout: given.releaseTimeout };
  return startInDirectory(claim, () => startOrStop(node));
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

async function join(given: JoinOptions): Promise<EnsembleNode> {
  const plan = planJoin(given, NODE_JS);
  const { options, provisional } = plan;
  const { thread } = provisional;
  checkCertificates(provisional);
  const parts = { ...options, logger: loggerOf(options.logger) };
  return joinEnsemble(plan, {
    memory: options.dataDir === undefined ? null : membershipStore(options.dataDir, options.fileMode),
    hasStorage: thread === null,
    search: (target) =>
      thread?.module ? searchInThread(thread, target, parts) : new MemberSearch(target, parts).found,
    create: (found) => buildNode(plan.final(found)).node,
  });
}

async function startInFleet(given: FleetOptions): Promise<EnsembleNode> {
  const { checked, fleet, backups, provisional, final } = planInstance(given, NODE_JS);
  const { dataDir, fileMode, signal } = checked;
  const { clock, random, releaseTimeout } = provisional.resolved;
  checkCertificates(provisional);
  const own: OwnFleet = { name: fleet.name, isRehearsal: backups?.readOnly === true };
  let assembled: AssembledNode;
  const host: InstanceHost = {
    ...provisional.options,
    dataDir,
    signal,
    fs: nodeFileSystem({ roots: [dataDir], fileMode }),
    sockets: quorumSockets(checked, {}).sockets,
    logger: loggerOf(checked.logger),
    client: clientOf(checked),
    machine: ownBoot(),
    hostName: hostName(),
    clock,
    random,
    releaseTimeout,
    checkDirectory: () => checkFounder(provisional, host),
    create: (found, service) => (assembled = buildNode(final(found), { services: [service], fleet: own })),
  };
  const job = backups && fleetBackups(withAbsoluteStore(backups), fleet.name, nodeFileSystem({ fileMode }), host);
  const node = await startInDirectory(checked, () => startInstance(fleet, { ...host, backups: job?.source }));
  job?.start(assembled!);
  return node;
}

/** Only a thread can tell whether `thread.module` exports a storage. */
async function checkFounder({ options, thread }: NodePlan, caller: ThreadCaller): Promise<void> {
  if (areBlank(options)) return;
  if (thread?.module) await runInThread('directory check', { ...thread, checksDirectories: true }, caller);
  else checkBeforeFounding(options);
}

const withAbsoluteStore = (backups: ResolvedBackups): ResolvedBackups =>
  typeof backups.to === 'string' ? { ...backups, to: resolve(backups.to) } : backups;

/** Reports invalid certificates of the HTTP ports before the search. Creating a service opens nothing. */
const checkCertificates = (plan: NodePlan): void => void servicesOf(plan);
