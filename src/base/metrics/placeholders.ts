/*
 * Metrics of ZooKeeper components that this server does not have: inter-thread queues, the response cache, throttling
 * and watch cleaners. They are always 0, and exist so that dashboards and agents find them.
 */

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

export const UNUSED_COUNTERS: readonly string[] = words(`
  add_dead_watcher_stall_time cnxn_closed_without_zk_server_running dead_watchers_cleared dead_watchers_queued
  ensemble_auth_fail ensemble_auth_skip ensemble_auth_success insecure_admin_count large_requests_rejected
  outstanding_changes_queued outstanding_changes_removed prep_processor_request_queued
  quit_leading_due_to_disloyal_voter request_commit_queued request_throttle_wait_count
  requests_not_forwarded_to_commit_processor response_packet_cache_hits response_packet_cache_misses
  response_packet_get_children_cache_hits response_packet_get_children_cache_misses
  skip_learner_request_to_next_processor_count stale_replies stale_requests stale_requests_dropped
  sync_processor_request_queued throttled_ops tls_handshake_exceeded unrecoverable_error_count
  unsuccessful_handshake`);

export const UNUSED_SUMMARIES: readonly string[] = words(`
  commit_commit_proc_req_queued commit_process_time concurrent_request_processing_in_commit_processor
  connection_token_deficit inflight_diff_count inflight_snap_count learner_request_processor_queue_size
  netty_queued_buffer_capacity pending_session_queue_size prep_process_time prep_processor_queue_size
  proposal_process_time read_commit_proc_issued read_commit_proc_req_queued reads_after_write_in_session_queue
  reads_issued_from_session_queue requests_in_session_queue session_queues_drained socket_closing_time
  sync_process_time sync_processor_queue_size time_waiting_empty_pool_in_commit_processor_read_ms
  write_batch_time_in_commit_processor write_commit_proc_issued write_commit_proc_req_queued`);

export const UNUSED_DISTRIBUTIONS: readonly string[] = words(`
  close_session_prep_time dead_watchers_cleaner_latency local_write_committed_time_ms om_commit_process_time_ms
  om_proposal_process_time_ms prep_processor_queue_time_ms read_commitproc_time_ms read_final_proc_time_ms
  request_throttle_queue_time_ms server_write_committed_time_ms sync_processor_queue_time_ms
  write_commitproc_time_ms write_final_proc_time_ms`);
