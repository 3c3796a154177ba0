/**
 * Keys of ZooKeeper 3.8 to 3.10 that have no effect here, grouped by reason. A trailing `*` is a wildcard. It must not
 * cover a key that restricts access, because it would hide a misspelling of that key.
 */
const KEYS_BY_REASON: Readonly<Record<string, string>> = {
  "one event loop does the work of ZooKeeper's threads": `nio.* commitProcessor.* quorum.cnxn.threads.size jvm.pause.* learner.asyncSending
    learner.closeSocketAsync leader.closeSocketAsync forward_learner_requests_to_commit_processor_disabled
    follower.skipLearnerRequestToNextProcessor request_throttler.shutdownTimeout intBufferStartingSizeBytes`,
  'writes that arrive while the disk is busy are written together (group commit)':
    'flushDelay maxWriteQueuePollTime maxBatchSize',
  'there is one kind of watch table': 'watchManagerName watcherClean* maxInProcessingDeadWatchers bitHashCacheSize',
  'responses are not cached': 'maxResponseCacheSize maxGetChildrenResponseCacheSize',
  'requests are throttled only by globalOutstandingLimit': `requestThrottle* request_throttle_* requestStale* request_stale_* throttledOpWaitTime
    throttled_op_wait_time largeRequest*`,
  'connections are limited only by maxClientCnxns and maxCnxns':
    'connectionMaxTokens connectionToken* connectionFreezeTime connectionD* connection_throttle_*',
  'Node.js handles the connections': `serverCnxnFactory clientPortListenBacklog tcpKeepAlive clientTcpKeepAlive netty.* advancedFlowControlEnabled
    outstandingHandshake.limit leader.nodelay follower.nodelay admin.httpVersion`,
  'tickTime, initLimit and syncLimit determine these timeouts': `cnxTimeout quorumCnxnTimeoutMs connectToLearnerMasterLimit maxTimeToWaitForEpoch
    leader.maxTimeToWaitForEpoch fastleader.* observer.reconnectDelayMs observer.election.DelayMs
    leaderConnectDelayDuringRetryMs`,
  'observers are served by the leader': 'observerMasterPort observerMaster.*',
  'the number of learners that synchronise from the log is not limited':
    'maxConcurrentDiffSyncs leader.maxConcurrentDiffSyncs',
  'a learner receives the missing part of the log if the leader can read it, otherwise a snapshot':
    'snapshotSizeFactor forceSnapshotSync',
  'the transaction that closes a session always lists its ephemeral znodes': 'closeSessionTxn.enabled',
  'snapshots have the format of ZooKeeper 3.8': 'serializeLastProcessedZxid.enabled',
  'a new log file starts at each snapshot and after 64 MiB': 'txnLogSizeLimitInKb',
  'these statistics are not collected': 'pathStats.* leader.ackLoggingFrequency',
  'metrics are served on demand over HTTP': `metricsProvider.numWorkerThreads metricsProvider.maxQueueSize
    metricsProvider.workerShutdownTimeoutMs metricsProvider.httpVersion metricsProvider.httpsPort metricsProvider.ssl.*`,
  '--audit-log or the option audit sets the destination of the audit log': 'audit.*',
  'JMX is not supported': 'jmx.*',
  'there is no message tracker': 'messageTracker.*',
  'Kerberos is not supported': 'kerberos.* security.auth_to_local server.principal server.realm kinit',
  'this authentication provider is not supported':
    'ensembleAuthName letAnySaslUserDoX IPAuthenticationProvider.usexforwardedfor',
  'servers authenticate to each other with passwords, not Kerberos': 'quorum.auth.kerberos.servicePrincipal',
  'the key that names the section ends in saslLoginContext':
    'quorum.auth.learner.loginContext quorum.auth.server.loginContext',
  'ZooKeeper has no such key either': 'requireClientAuthScheme',
  'the reply to a multiRead has a fixed limit': 'multiRead.*',
  'the TLS handshake timeout is 10 s': 'ssl.handshakeDetectionTimeoutMillis ssl.quorum.handshakeDetectionTimeoutMillis',
  'Node.js decides which algorithms are allowed': 'fips-mode',
  'a server has one address': 'multiAddress.*',
  'at most 10,000 containers are deleted at a time, and those that never had a child are not deleted':
    'znode.container.maxPerMinute znode.container.maxNeverUsedIntervalMs',
  'only the size of the request limits a transaction': 'jute.maxbuffer.extrasize',
  'the configuration version is the suffix of the dynamic file name': 'version',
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
