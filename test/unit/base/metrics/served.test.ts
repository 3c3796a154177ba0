import { afterEach, beforeEach, expect, it } from 'vitest';
import { temporaryDirectory } from '../../../support/directories.ts';
import { ask } from '../../server/client-port/ask.ts';
import { ok, PortRig } from '../../server/client-port/rig.ts';

/* What dashboards, alarms and agents read of a ZooKeeper server, by the names of mntr. */

const READ =
  `approximate_data_size avg_latency max_latency min_latency ephemerals_count global_sessions num_alive_connections
  outstanding_requests packets_received packets_sent watch_count znode_count uptime
  quorum_size connection_drop_probability local_sessions last_client_response_size max_client_response_size min_client_response_size
  bytes_received_count commit_count proposal_count connection_drop_count connection_rejected connection_request_count
  connection_revalidate_count revalidate_count stale_sessions_expired sessionless_connections_expired diff_count snap_count looking_count
  learner_commit_received_count digest_mismatches_count unrecoverable_error_count response_packet_cache_hits
  response_packet_get_children_cache_hits outstanding_changes_queued dead_watchers_queued ensemble_auth_success outstanding_tls_handshake
  avg_readlatency avg_updatelatency avg_fsynctime sum_fsynctime avg_snapshottime sum_snapshottime cnt_election_time avg_election_time
  avg_dbinittime avg_follower_sync_time avg_quorum_ack_latency avg_proposal_latency avg_proposal_ack_creation_latency
  avg_commit_propagation_latency avg_propagation_latency avg_om_proposal_process_time_ms avg_app_read_per_namespace
  avg_app_write_per_namespace avg_node_created_watch_count avg_sync_processor_batch_size avg_jvm_pause_time_ms`.split(
    /\s+/,
  );
const READ_OF_LEADERS =
  `leader_uptime learners synced_followers synced_non_voting_followers synced_observers pending_syncs last_proposal_size
  max_proposal_size min_proposal_size`.split(/\s+/);

const OPEN = [{ perms: 31, scheme: 'world', id: 'anyone' }];
const create = (path: string) => ({ op: 1, path, data: 'data', acl: OPEN, flags: 0, ttl: 0 }) as const;

let rig: PortRig;
let folder: string;
beforeEach(() => {
  folder = temporaryDirectory('metrics');
});
afterEach(async () => {
  await rig.end();
});

const measuresOf = async (id: number): Promise<Map<string, number>> =>
  new Map(
    [...(await ask(rig.port(id), 'mntr')).matchAll(/^zk_(\w+)\t([\d.-]+)$/gm)].map(([, name, value]) => [
      name,
      Number(value),
    ]),
  );

it('a leader and a follower expose every expected metric, and record activity', async () => {
  rig = await PortRig.start({ voters: 3, tickTime: 100, fourLetterWords: ['*'] }, folder);
  const { leader: leading, others } = await rig.roles();
  const [leader, follower] = [leading.id, others[0].id];
  for (const id of [leader, follower]) {
    const client = await rig.client(id);
    ok(await client.call(create(id === leader ? '/app' : '/app/x')));
    ok(await client.call({ op: 4, path: '/app', watch: false }));
  }
  const [ofLeader, ofFollower] = await Promise.all([leader, follower].map(measuresOf));
  expect([...READ, ...READ_OF_LEADERS].filter((name) => !ofLeader.has(name))).toEqual([]);
  expect(READ.filter((name) => !ofFollower.has(name))).toEqual([]);
  for (const name of ['commit_count', 'cnt_quorum_ack_latency', 'cnt_fsynctime', 'cnt_election_time'])
    expect(ofLeader.get(name)).toBeGreaterThan(0);
  for (const name of [
    'cnt_readlatency',
    'cnt_updatelatency',
    'cnt_propagation_latency',
    'learner_proposal_received_count',
  ])
    expect(ofFollower.get(name)).toBeGreaterThan(0);
  expect(ofFollower.get('commit_count')).toBe(0);
  expect(ofLeader.get('cnt_app_read_per_namespace')).toBe(1);
  expect(ofLeader.get('diff_count')! + ofLeader.get('snap_count')!).toBe(2);
});
