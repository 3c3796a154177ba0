/**
 * Keys of ZooKeeper 3.8 to 3.10 that have no effect here, by the reason. A key that ends in `*`
 * stands for all with that beginning.
 */
const KEYS_BY_REASON: Readonly<Record<string, string>> = {
  "one event loop does the work of ZooKeeper's threads": `nio.* commitProcessor.* quorum.cnxn.threads.size jvm.pause.* learner.asyncSending
    learner.closeSocketAsync leader.closeSocketAsync forward_learner_requests_to_commit_processor_disabled
    follower.skipLearnerRequestToNextProcessor request_throttler.shutdownTimeout intBufferStartingSizeBytes`,
  'writes that arrive while the disk is busy are written together': 'flushDelay maxWriteQueuePollTime maxBatchSize',
  'there is one kind of watch table': 'watchManagerName watcherClean* maxInProcessingDeadWatchers bitHashCacheSize',
  'answers are not cached': 'maxResponseCacheSize maxGetChildrenResponseCacheSize',
  'requests are throttled by globalOutstandingLimit alone': `requestThrottle* request_throttle_* requestStale* request_stale_* throttledOpWaitTime
    throttled_op_wait_time largeRequest*`,
  'connections are limited by maxClientCnxns and maxCnxns alone':
    'connectionMaxTokens connectionToken* connectionFreezeTime connectionD* connection_throttle_*',
  'Node handles the connections': `serverCnxnFactory clientPortListenBacklog tcpKeepAlive clientTcpKeepAlive netty.* advancedFlowControlEnabled
    outstandingHandshake.limit leader.nodelay follower.nodelay`,
  'tickTime, initLimit and syncLimit set these times': `cnxTimeout quorumCnxnTimeoutMs connectToLearnerMasterLimit maxTimeToWaitForEpoch
    leader.maxTimeToWaitForEpoch fastleader.* observer.reconnectDelayMs observer.election.DelayMs
    leaderConnectDelayDuringRetryMs`,
  'observers are served by the leader': 'observerMasterPort observerMaster.*',
  'the number of learners that get the log is not limited': 'maxConcurrentDiffSyncs leader.maxConcurrentDiffSyncs',
  'a learner gets the part of the log that it lacks if the leader can read it, otherwise a snapshot':
    'snapshotSizeFactor forceSnapshotSync',
  'the transaction that closes a session always names its znodes': 'closeSessionTxn.enabled',
  'snapshots have the format of ZooKeeper 3.8': 'serializeLastProcessedZxid.enabled',
  'a new log file begins at each snapshot and after 64 MiB': 'txnLogSizeLimitInKb',
  'there are no such statistics': 'pathStats.* leader.ackLoggingFrequency',
  'metrics are written when they are asked for, over HTTP': 'metricsProvider.*',
  'the audit log goes where --audit-log or the option audit says': 'audit.*',
  'there is no JMX': 'jmx.*',
  'there is no message tracker': 'messageTracker.*',
  'Kerberos is not supported': 'kerberos.* security.auth_to_local server.principal server.realm kinit',
  'there is no such identity': 'ensembleAuthName letAnySaslUserDoX IPAuthenticationProvider.*',
  'servers log in at each other by password, not by Kerberos': 'quorum.auth.*',
  'a TLS handshake may take 10 s': 'ssl.handshakeDetectionTimeoutMillis ssl.quorum.handshakeDetectionTimeoutMillis',
  'a client with a certificate is known by its subject': 'ssl.authProvider',
  'Node decides which algorithms are allowed': 'fips-mode',
  'a server has one address': 'multiAddress.*',
  'at most 10,000 containers are deleted at a time, and those that never had a child stay':
    'znode.container.maxPerMinute znode.container.maxNeverUsedIntervalMs',
  'a transaction has no size limit besides that of its request': 'jute.maxbuffer.extrasize',
  'the version of a configuration is at the end of the name of its dynamic file': 'version',
};

const REASONS: readonly (readonly [pattern: string, reason: string])[] = Object.entries(KEYS_BY_REASON).flatMap(
  ([reason, keys]) => keys.split(/\s+/).map((pattern) => [pattern, reason] as const),
);

/** Why a key has no effect here; undefined for a key that is not listed. */
export function reasonWithoutEffect(key: string): string | undefined {
  const matches = (pattern: string): boolean =>
    pattern.endsWith('*') ? key.startsWith(pattern.slice(0, -1)) : key === pattern;
  return REASONS.find(([pattern]) => matches(pattern))?.[1];
}
