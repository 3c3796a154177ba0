import type { ServerSpec } from '../api/members.ts';
import { mntrValues } from '../metrics/mntr.ts';
import { formatZxid } from '../model/zxid.ts';
import type { ServiceHost } from '../node/service.ts';
import type { Caller } from './caller.ts';
import { operators } from './policy.ts';
import { visibleEphemerals, visibleWatches } from './visible-paths.ts';

/* The page's API for the ensemble and its clients. */

/** The maximum number of sessions, of watches, and of ephemeral znodes per session in one response. */
const MAX_ROWS = 1000;

/** Metrics that the page draws. */
const CHARTED_METRICS =
  `znode_count global_sessions num_alive_connections watch_count outstanding_requests commit_count learner_commit_received_count
  cnt_readlatency cnt_updatelatency p50_readlatency p99_readlatency p50_updatelatency p99_updatelatency avg_fsynctime max_fsynctime uptime
  approximate_data_size`.split(/\s+/);

/** `metrics` is null and `learners` is empty if the caller cannot use the command `monitor`. */
export async function overview(
  host: ServiceHost,
  caller: Caller,
  hasPast: boolean,
  queryMember: (server: ServerSpec) => Promise<unknown>,
): Promise<unknown> {
  const { node, report } = host;
  const canMonitor = operators('mntr')(caller, host) === undefined;
  const measures = new Map(canMonitor ? mntrValues(report.families()) : []);
  const member = async (server: ServerSpec): Promise<unknown> => {
    const { id, host, role = 'participant' } = server;
    return { id, host, role, isAsked: server.client !== undefined, state: await queryMember(server) };
  };
  const learners = canMonitor ? report.learners : [];
  return {
    id: node.id,
    role: node.role,
    mode: report.mode,
    leader: node.leaderId ?? null,
    epoch: node.epoch,
    zxid: formatZxid(report.lastZxid),
    version: report.version,
    time: Date.now(),
    hasPast,
    learners: learners.map(({ id, isActive, lastZxid, waiting }) => ({
      id,
      isActive,
      waiting,
      zxid: formatZxid(lastZxid),
    })),
    metrics: canMonitor ? Object.fromEntries(CHARTED_METRICS.map((name) => [name, measures.get(name) ?? 0])) : null,
    members: await Promise.all(node.members.servers.map(member)),
  };
}

export function sessions(host: ServiceHost, caller: Caller): unknown {
  const { node, report } = host;
  const connections = operators('cons')(caller, host) === undefined ? report.connections() : [];
  const clients = new Map(connections.map((connection) => [connection.sessionId.toString(), connection]));
  const owned = new Map(visibleEphemerals(report, caller).map(([id, paths]) => [id.toString(), paths]));
  const all = report.allSessions();
  return {
    total: all.length,
    server: node.id,
    sessions: all.slice(0, MAX_ROWS).map(({ id, timeout }) => {
      const client = clients.get(id.toString());
      const ephemerals = owned.get(id.toString()) ?? [];
      return {
        id: formatZxid(id),
        timeout,
        ephemerals: ephemerals.slice(0, MAX_ROWS),
        client: client && {
          remote: client.remote,
          isSecure: client.isSecure,
          latency: client.latency,
          requests: client.received,
        },
      };
    }),
  };
}

export function watches({ report }: ServiceHost, caller: Caller): unknown {
  const all = visibleWatches(report, caller, 'wchp');
  return {
    total: all.length,
    watches: all.slice(0, MAX_ROWS).map(([path, ids]) => ({ path, sessions: ids.map(formatZxid) })),
  };
}
