import type { ServerSpec } from '../../api/members.ts';
import { mntrValues } from '../../base/metrics/mntr.ts';
import { formatZxid } from '../../base/model/zxid.ts';
import type { ServiceHost } from '../../server/node/service.ts';
import type { LearnerReport } from '../../server/replica/hooks.ts';
import { fleetOf } from '../fleet/autopilot-service.ts';
import type { Caller } from './caller.ts';
import { failuresTolerated } from './fault-tolerance.ts';
import { fleetOverview } from './fleet-overview.ts';
import type { PageArchive } from './page-archive.ts';
import { hasTree } from './page-error.ts';
import type { FleetView, MemberView } from './page-views.ts';
import { operatorsOrInsiders } from './policy.ts';

/* The page's API for the state of the ensemble. Whatever this server does not know is null. */

/**
 * What a member's client port reveals. It is `closed` if it refuses connections, `silent` if it gives no valid response
 * in time, and `unknown` if the configuration has no address at which this server can ask.
 */
export type MemberState =
  | { readonly kind: 'serving'; readonly mode: string; readonly zxid: string; readonly clients: number }
  | { readonly kind: 'not-serving' | 'closed' | 'silent' | 'unknown' };

/** The metrics that the page shows. */
const SHOWN_METRICS = `global_sessions uptime approximate_data_size cnt_readlatency cnt_updatelatency p50_updatelatency
  p99_updatelatency cnt_fsynctime sum_fsynctime`.split(/\s+/);

export function status(host: ServiceHost): Readonly<Record<string, unknown>> {
  const { node, report } = host;
  return { id: node.id, mode: report.mode, epoch: node.serving ? node.epoch : null };
}

/**
 * A caller that has no client secret and cannot use the command `monitor` gets no metrics, and nothing that only the
 * leader knows. With `isBrief`, a fleet does not query the client ports of its members.
 */
export async function overview(
  host: ServiceHost,
  caller: Caller,
  archive: PageArchive | undefined,
  query: (server: ServerSpec) => Promise<MemberState>,
  isBrief = false,
): Promise<unknown> {
  const { node, report } = host;
  const canMonitor = operatorsOrInsiders('mntr')(caller, host) === undefined;
  const fleet = fleetOf(host);
  const [isRepairing, queried, view, watches] = await Promise.all([
    node.serving ? false : (archive?.isRepairing().catch(() => null) ?? null),
    fleet && isBrief ? undefined : queriedMembership(host, canMonitor, query),
    fleet && fleetOverview(host, fleet, canMonitor),
    canMonitor ? host.inProcessWatches() : null,
  ]);
  return {
    ...status(host),
    ensembleId: node.ensembleId ?? null,
    zxid: hasTree(host) ? formatZxid(report.lastZxid) : null,
    version: report.version,
    time: Date.now(),
    ...(view ? fleetMembership(host, view, queried?.members ?? []) : queried),
    isRepairing,
    metrics: canMonitor ? metricsOf(host, watches?.total) : null,
  };
}

interface Membership {
  readonly members: readonly MemberView[];
  readonly tolerated: { readonly least: number; readonly most: number };
  readonly synchronising: readonly number[];
  readonly fleet: FleetView | null;
}

async function queriedMembership(
  host: ServiceHost,
  canMonitor: boolean,
  query: (server: ServerSpec) => Promise<MemberState>,
): Promise<Membership> {
  const { node, report } = host;
  const { servers } = node.members;
  const states = await Promise.all(servers.map((server) => (server.id === node.id ? undefined : query(server))));
  const learners = canMonitor && node.role === 'leading' ? report.learners : undefined;
  const members = servers.map((server, i): MemberView => {
    const state = states[i];
    const facts = state === undefined ? ownFacts(host) : factsOf(server, state, learners, node.leaderId);
    return { id: server.id, host: server.host, ...facts };
  });
  const synchronising = (learners ?? []).flatMap(({ id, isActive }) => (isActive || id === null ? [] : [id]));
  return { members, tolerated: tolerated(servers, members, null), synchronising, fleet: null };
}

/** The page needs only `fleet`. The other fields are derived from it, for programs that read any server's overview. */
function fleetMembership(host: ServiceHost, fleet: FleetView, queried: readonly MemberView[]): Membership {
  const { node } = host;
  const { servers } = node.members;
  const members = servers.map(({ id, host: name, role }): MemberView => {
    if (id === node.id) return { id, host: name, ...ownFacts(host) };
    const problems = fleet.instances.find((instance) => instance.id === id)?.problems;
    const absence = problems?.find((problem) => problem === 'down' || problem === 'synchronising');
    const mode = id === fleet.leaderId ? 'leader' : role === 'observer' ? role : 'follower';
    const isUp = problems || mode === 'leader' ? absence === undefined : null;
    const status = absence === 'down' ? 'not connected' : (absence ?? (isUp ? mode : 'unknown'));
    const known = queried.find((member) => member.id === id);
    if (isUp === null && known !== undefined) return known;
    return { id, host: name, status, isUp, zxid: known?.zxid ?? null, clients: known?.clients ?? null };
  });
  const synchronising = fleet.instances.flatMap(({ id, problems }) => (problems?.includes('synchronising') ? id : []));
  return { members, tolerated: tolerated(servers, members, fleet.failuresTolerated), synchronising, fleet };
}

type MemberFacts = Omit<MemberView, 'id' | 'host'>;

/** Connections without a session, such as those of four-letter words, are not clients. */
const clientCount = ({ report }: ServiceHost): number =>
  report.connections().filter(({ sessionId }) => !sessionId.isZero()).length;

function ownFacts(host: ServiceHost): MemberFacts {
  const { node, report } = host;
  const zxid = report.mode === null ? null : formatZxid(report.lastZxid);
  return { status: report.mode ?? 'no quorum', isUp: node.serving, zxid, clients: clientCount(host) };
}

/** `learners` is set on the leader, whose links show who takes part even if a client port does not. */
function factsOf(
  { id, role }: ServerSpec,
  state: MemberState,
  learners: readonly LearnerReport[] | undefined,
  leaderId: number | undefined,
): MemberFacts {
  const learner = learners?.find((one) => one.id === id);
  const known = (status: string, isUp: boolean | null): MemberFacts => ({ status, isUp, zxid: null, clients: null });
  if (learner?.isActive === false) return known('synchronising', false);
  const isLinked = learners === undefined || learner !== undefined;
  if (state.kind === 'serving') {
    const { mode, zxid, clients } = state;
    if (mode === 'read-only' || mode === 'standalone') return { status: mode, isUp: false, zxid, clients };
    return isLinked ? { status: mode, isUp: true, zxid, clients } : known('not connected', false);
  }
  if (state.kind === 'not-serving') return known('no quorum', false);
  if (id === leaderId) return known('leader', true);
  // An observer acknowledges no transactions.
  if (learner !== undefined && role === 'observer') return known('observer', true);
  if (learner !== undefined) return { ...known('follower', true), zxid: formatZxid(learner.lastZxid) };
  if (state.kind === 'unknown') return isLinked ? known('unknown', null) : known('not connected', false);
  return known('no response', state.kind === 'silent' && isLinked ? null : false);
}

/** The bounds differ if it matters whether a member of unknown state is up. A fleet has its autopilot's figure. */
function tolerated(
  servers: readonly ServerSpec[],
  members: readonly MemberView[],
  ofFleet: number | null,
): Membership['tolerated'] {
  if (ofFleet !== null) return { least: ofFleet, most: ofFleet };
  const assuming = (isUp: boolean): number =>
    failuresTolerated(servers, (id) => members.find((member) => member.id === id)?.isUp ?? isUp);
  return { least: assuming(false), most: assuming(true) };
}

/** The metrics of `mntr` cover only the client port, so these add the application that embeds the server. */
function metricsOf(host: ServiceHost, inProcessWatches: number | undefined): Readonly<Record<string, number | null>> {
  const { node, report } = host;
  const values = new Map(mntrValues(report.families()));
  const clients = clientCount(host);
  const portWatches = values.get('watch_count');
  const commitLatency = node.role === 'leading' ? 'quorum_ack_latency' : 'commit_propagation_latency';
  return {
    ...Object.fromEntries(SHOWN_METRICS.map((name) => [name, values.get(name) ?? null])),
    // `znode_count` counts the root twice, as ZooKeeper does.
    znodes: report.mode === null ? null : node.tree.nodeCount,
    clients,
    sessions_here: clients + report.allSessions().filter(({ id }) => host.isInProcess(id)).length,
    watch_count: portWatches === undefined || inProcessWatches === undefined ? null : portWatches + inProcessWatches,
    // A server counts a transaction under one of these names, depending on its role.
    committed: (values.get('commit_count') ?? 0) + (values.get('learner_commit_received_count') ?? 0),
    p50_commit_latency: values.get(`p50_${commitLatency}`) ?? null,
    p99_commit_latency: values.get(`p99_${commitLatency}`) ?? null,
  };
}
