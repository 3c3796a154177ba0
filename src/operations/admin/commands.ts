import type Long from 'long';
import type { ServerSpec } from '../../api/members.ts';
import { mntrValues } from '../../base/metrics/mntr.ts';
import { counterOf, epochOf, formatZxid, zxidHex } from '../../base/model/zxid.ts';
import type { DiskUsage } from '../../seams/storage.ts';
import { fullVersion, stateTexts } from '../../server/client-port/four-letter.ts';
import { countWatches, type Stepwise, watchesBySession } from '../../server/client-port/long-reports.ts';
import type { ConnectionView, PortView } from '../../server/client-port/port-view.ts';
import type { ServiceHost } from '../../server/node/service.ts';
import type { Caller } from './caller.ts';
import type { Json } from './json.ts';
import { inSlices } from './pacing.ts';
import { visibleEphemerals, visibleWatches } from './visible-paths.ts';

/* The commands of ZooKeeper's admin server (docs/internals/protocol/configuration.md#admin-server). */

type Fields = Readonly<Record<string, Json>>;

export interface AdminCommand {
  /** The name in the response, followed by its aliases. */
  readonly names: readonly string[];
  /** The equivalent or closest four-letter word. Null if the command reveals no more than `/readyz`. */
  readonly word: string | null;
  /** Set for a command that names no znode and no session, and changes nothing. */
  readonly isMonitoring?: boolean;
  /** Whether the command also works while the server is not serving. */
  readonly always?: boolean;
  /** Set for a command whose response grows with the watches or the ephemeral znodes. */
  readonly isLong?: boolean;
  answer(host: ServiceHost, caller: Caller): Fields | Promise<Fields>;
}

export const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests';

const MONITORING: readonly AdminCommand[] = [
  { names: ['configuration', 'conf', 'config'], word: 'conf', answer: configuration },
  {
    names: ['dirs'],
    word: 'dirs',
    answer: async ({ report }) => sizes(await usageOf(report), 'datadir_size', 'logdir_size'),
  },
  { names: ['environment', 'env', 'envi'], word: 'envi', always: true, answer: environment },
  { names: ['hash'], word: 'hash', answer: ({ report }) => ({ digests: digests(report) }) },
  { names: ['initial_configuration', 'icfg'], word: 'conf', answer: () => ({ initial_configuration: null }) },
  {
    names: ['is_read_only', 'isro'],
    word: 'srvr',
    answer: ({ report }) => ({ read_only: report.mode === 'read-only' }),
  },
  { names: ['last_snapshot', 'lsnp'], word: 'mntr', answer: ({ report }) => lastSnapshot(report) },
  { names: ['leader', 'lead'], word: 'mntr', answer: leader },
  { names: ['monitor', 'mntr'], word: 'mntr', answer: ({ report }, caller) => monitor(report, caller) },
  { names: ['observers', 'obsr'], word: 'mntr', answer: ({ report }) => observers(report) },
  { names: ['ruok'], word: null, answer: () => ({}) },
  { names: ['server_stats', 'srvr'], word: 'srvr', answer: ({ report }) => serverStats(report) },
  {
    names: ['stats', 'stat'],
    word: 'stat',
    answer: async ({ report }) => ({ ...(await serverStats(report)), ...connections(report, briefConnection) }),
  },
  { names: ['voting_view'], word: 'conf', answer: votingView },
  { names: ['watch_summary', 'wchs'], word: 'wchs', answer: sliced(watchSummary) },
  { names: ['zabstate'], word: 'mntr', always: true, answer: zabState },
];

export const COMMANDS: readonly AdminCommand[] = [
  ...MONITORING.map((command) => ({ ...command, isMonitoring: true })),
  { names: ['connection_stat_reset', 'crst'], word: 'crst', answer: reset(({ report }) => report.resetConnections()) },
  { names: ['connections', 'cons'], word: 'cons', answer: ({ report }) => connections(report, fullConnection) },
  { names: ['dump'], word: 'dump', isLong: true, answer: sliced(dump) },
  { names: ['observer_connection_stat_reset', 'orst'], word: 'crst', answer: reset(resetObservers) },
  { names: ['stat_reset', 'srst'], word: 'srst', answer: reset(({ report }) => report.resetServer()) },
  { names: ['watches', 'wchc'], word: 'wchc', isLong: true, answer: sliced(pathsOfSessions) },
  { names: ['watches_by_path', 'wchp'], word: 'wchp', isLong: true, answer: sliced(sessionsOfPaths) },
];

export async function runCommand(command: AdminCommand, host: ServiceHost, caller: Caller): Promise<Fields> {
  const [shown] = command.names;
  if (command.always !== true && host.report.mode === null) return { command: shown, error: NOT_SERVING };
  return { ...(await command.answer(host, caller)), command: shown, error: null };
}

function sliced(steps: (report: PortView, caller: Caller) => Stepwise<Fields>): AdminCommand['answer'] {
  return ({ report }, caller) => inSlices(report, steps(report, caller));
}

function reset(act: (host: ServiceHost) => void): AdminCommand['answer'] {
  return (host) => {
    act(host);
    return {};
  };
}

// ---- the server ----

const usageOf = (report: PortView): Promise<DiskUsage | null> => new Promise((resolve) => report.usage(resolve));

const sizes = (usage: DiskUsage | null, data: string, log: string): Fields => ({
  [data]: usage?.dataBytes ?? 0,
  [log]: usage?.logBytes ?? 0,
});

async function configuration({ report }: ServiceHost): Promise<Fields> {
  const { settings } = report;
  const usage = await usageOf(report);
  return {
    client_port: settings.clientPort,
    data_dir: usage?.dataDir ?? '',
    data_log_dir: usage?.logDir ?? '',
    tick_time: settings.tickTime,
    max_client_cnxns: settings.maxClientCnxns,
    min_session_timeout: settings.minSessionTimeout,
    max_session_timeout: settings.maxSessionTimeout,
    server_id: settings.id,
    client_port_listen_backlog: -1,
  };
}

function environment({ report }: ServiceHost): Fields {
  return { 'zookeeper.version': fullVersion(report), ...Object.fromEntries(report.environment()) };
}

const digests = (report: PortView): readonly Json[] => {
  const digest = report.digest();
  return digest === null ? [] : [{ zxid: digest.zxid, digest: digest.value, digest_version: 2 }];
};

function lastSnapshot(report: PortView): Fields {
  const last = report.lastSnapshot;
  return {
    zxid: last === null ? '-1' : zxidHex(last.zxid),
    timestamp: last?.time === undefined ? -1 : Math.floor(last.time / 1000),
  };
}

/** As in `mntr`, but as numbers. */
function monitor(report: PortView, caller: Caller): Fields {
  const measures = mntrValues(caller.visibleMetrics(report.families()));
  return { ...Object.fromEntries(stateTexts(report)), ...Object.fromEntries(measures) };
}

async function serverStats(report: PortView): Promise<Fields> {
  const { latency, proposals, mode } = report;
  const measures = new Map(mntrValues(report.families()));
  const of = (name: string): number => measures.get(name) ?? 0;
  const answers = {
    last_buffer_size: of('last_client_response_size'),
    min_buffer_size: of('min_client_response_size'),
    max_buffer_size: of('max_client_response_size'),
  };
  const isReadOnly = mode === 'read-only';
  return {
    version: fullVersion(report),
    read_only: isReadOnly,
    server_stats: {
      packets_sent: report.sent,
      packets_received: report.received,
      fsync_threshold_exceed_count: report.slowFsyncs,
      client_response_stats: answers,
      provider_null: false,
      uptime: of('uptime'),
      server_state: mode,
      outstanding_requests: report.outstanding,
      min_latency: latency.min,
      avg_latency: Math.round(latency.average * 10_000) / 10_000,
      max_latency: latency.max,
      ...sizes(await usageOf(report), 'data_dir_size', 'log_dir_size'),
      last_processed_zxid: report.lastZxid,
      num_alive_client_connections: report.connectionCount,
      auth_failed_count: of('auth_failed_count'),
      non_mtlsremote_conn_count: of('non_mtls_remote_conn_count'),
      non_mtlslocal_conn_count: of('non_mtls_local_conn_count'),
    },
    client_response: answers,
    ...(mode === 'leader' && {
      proposal_stats: {
        last_buffer_size: proposals.last,
        min_buffer_size: proposals.min,
        max_buffer_size: proposals.max,
      },
    }),
    node_count: report.nodeCount,
  };
}

// ---- the ensemble ----

function leader({ node, report }: ServiceHost): Fields {
  if (report.mode === 'standalone') return { error: 'server is not initialized' };
  const { leaderId = -1 } = node;
  const host = node.members.servers.find(({ id }) => id === leaderId)?.host ?? '';
  return { is_leader: leaderId === node.id, leader_id: leaderId, leader_ip: host };
}

function observers(report: PortView): Fields {
  const observing = report.learners.filter(({ isParticipant, isActive }) => isActive && !isParticipant);
  return {
    synced_observers: observing.length,
    observers: observing.map((observer) => ({
      remote_socket_address: `/${observer.remote}`,
      sid: observer.id,
      established: observer.established,
      queued_packets: observer.waitingPackets,
      queued_packets_size: observer.waiting,
      packets_received: observer.received,
      packets_sent: observer.sent,
      requests: observer.requests,
      last_zxid: observer.lastZxid,
    })),
  };
}

function resetObservers({ report }: ServiceHost): void {
  for (const learner of report.learners) if (!learner.isParticipant) learner.resetCounters();
}

const addressText = (host: string, port: number): string => `${host.includes(':') ? `[${host}]` : host}:${port}`;

const clientAddress = ({ client }: ServerSpec): string =>
  client === undefined ? '' : addressText(client.host, client.port);

function votingView({ node, report }: ServiceHost): Fields {
  const voters = report.mode === 'standalone' ? [] : node.members.servers.filter(({ role }) => role !== 'observer');
  const views = voters.map((server) => [
    server.id,
    {
      server_addresses: [addressText(server.host, server.quorumPort)],
      election_addresses: [addressText(server.host, server.electionPort)],
      client_address: clientAddress(server),
      learner_type: 'participant',
    },
  ]);
  return { current_config: Object.fromEntries(views) };
}

const addressView = (host: string, port: number): Fields => ({
  all_addresses: [addressText(host, port)],
  one: addressText(host, port),
  all_ports: [port],
  all_host_strings: [host],
});

const ZAB_STATES: Readonly<Record<string, string>> = {
  looking: 'election',
  leading: 'broadcast',
  following: 'broadcast',
  observing: 'broadcast',
};

function zabState({ node, report }: ServiceHost): Fields {
  const self = node.members.servers.find(({ id }) => id === node.id);
  const isStandalone = report.mode === 'standalone';
  const { lastZxid } = report;
  return {
    myid: node.id,
    is_leader: node.role === 'leading',
    quorum_address: self === undefined ? null : addressView(self.host, self.quorumPort),
    election_address: self === undefined ? null : addressView(self.host, self.electionPort),
    client_address: self === undefined ? '' : clientAddress(self),
    voting: !isStandalone && self !== undefined && self.role !== 'observer',
    last_zxid: formatZxid(lastZxid),
    zab_epoch: epochOf(lastZxid),
    zab_counter: counterOf(lastZxid),
    zabstate: isStandalone ? '' : (ZAB_STATES[node.role] ?? ''),
  };
}

// ---- clients ----

const briefConnection = (connection: ConnectionView): Fields => ({
  remote_socket_address: connection.remote,
  interest_ops: connection.interest,
  outstanding_requests: connection.queued,
  packets_received: connection.received,
  packets_sent: connection.sent,
});

const fullConnection = (connection: ConnectionView): Fields => ({
  ...briefConnection(connection),
  session_id: connection.sessionId,
  last_operation: connection.lastOp,
  established: connection.established,
  session_timeout: connection.timeout,
  last_cxid: connection.lastXid,
  last_zxid: connection.lastZxid,
  last_response_time: connection.lastResponse,
  last_latency: connection.lastLatency,
  min_latency: connection.latency.min,
  avg_latency: Math.floor(connection.latency.average),
  max_latency: connection.latency.max,
});

function connections(report: PortView, form: (connection: ConnectionView) => Fields): Fields {
  const all = report.connections();
  return {
    connections: all.filter(({ isSecure }) => !isSecure).map(form),
    secure_connections: all.filter(({ isSecure }) => isSecure).map(form),
  };
}

const bySession = (lists: readonly (readonly [Long, string[]])[]): Json =>
  new Map(lists.map(([id, paths]) => [id.toSigned().toString(), paths]));

function* dump(report: PortView, caller: Caller): Stepwise<Fields> {
  const sessions = report.sessions();
  const buckets = sessions.kind === 'expiring' ? sessions.buckets : [];
  return {
    expiry_time_to_session_ids: Object.fromEntries(buckets.map(({ at, ids }) => [at, ids])),
    session_id_to_ephemeral_paths: bySession(yield* visibleEphemerals(report, caller)),
  };
}

function* pathsOfSessions(report: PortView, caller: Caller): Stepwise<Fields> {
  const watches = yield* visibleWatches(report, caller, 'wchc');
  return { session_id_to_watched_paths: bySession(yield* watchesBySession(watches)) };
}

function* sessionsOfPaths(report: PortView, caller: Caller): Stepwise<Fields> {
  return { path_to_session_ids: new Map(yield* visibleWatches(report, caller, 'wchp')) };
}

function* watchSummary(report: PortView): Stepwise<Fields> {
  const { sessions, paths, total } = yield* countWatches(report.watches());
  return { num_connections: sessions, num_paths: paths, num_total_watches: total };
}
