import { expect, test } from 'vitest';
import { digestId } from '../../../../src/index.ts';
import { parseZooCfg } from '../../../../src/operations/zoo-cfg/zoo-cfg.ts';

/*
 * Every key of the administrator's guides of ZooKeeper 3.8 to 3.10, by what becomes of a value that asks for something.
 * A key that the guide calls otherwise than the property stands under both names.
 */

/** Accepted silently. */
const TAKEN = `admin.enableServer=true admin.serverAddress=127.0.0.1 admin.serverPort=8081
  admin.idleTimeout=100 admin.commandURL=/c metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
  metricsProvider.httpHost=0.0.0.0 metricsProvider.httpPort=7000 metricsProvider.exportJvmInfo=true
  admin.portUnification=true admin.needClientAuth=true admin.snapshot.enabled=false admin.allowedHosts=a,b
  admin.forceHttps=false admin.restore.enabled=true admin.page.changes.enabled=true admin.rateLimiterIntervalInMS=1000
  fsync.warningthresholdms=20 electionPortBindRetry=9 clientPort=2182 dataDir=/e tickTime=1000 dataLogDir=/f globalOutstandingLimit=500 preAllocSize=1024 snapCount=500
  commitLogCount=600 maxClientCnxns=10 maxCnxns=100 clientPortAddress=127.0.0.1 minSessionTimeout=100 maxSessionTimeout=900000
  autopurge.snapRetainCount=5 autopurge.purgeInterval=2 syncEnabled=true extendedTypesEnabled=true enforceQuota=true
  maxConcurrentSnapSyncs=3 leader.maxConcurrentSnapSyncs=3 digest.enabled=false electionAlg=3 initLimit=20 leaderServes=yes
  syncLimit=9 standaloneEnabled=true reconfigEnabled=true 4lw.commands.whitelist=ruok DigestAuthenticationProvider.enabled=true
  DigestAuthenticationProvider.superDigest=${digestId('super:x')} DigestAuthenticationProvider.digestAlg=SHA3-256
  sslQuorum=false
  readonlymode.enabled=true forceSync=yes jute.maxbuffer=2000000 skipACL=yes quorumListenOnAllIPs=true datadir.autocreate=true
  db.autocreate=true znode.container.checkIntervalMs=500 admin.enableServer=false multiAddress.enabled=false
  peerType=participant ssl.keyStore.location=/x ssl.quorum.keyStore.location=/x ssl.keyStore.passwordPath=/x ssl.keyStore.type=JKS
  ssl.trustStore.location=/x ssl.trustStore.passwordPath=/x ssl.trustStore.type=pkcs12 ssl.protocol=TLSv1.2
  ssl.quorum.protocol=TLSv1.2 ssl.enabledProtocols=TLSv1.3,TLSv1.2 ssl.ciphersuites=TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
  ssl.hostnameVerification=true ssl.clientHostnameVerification=true ssl.clientAuth=WANT ssl.keyStore.password=x
  ssl.quorum.keyStore.password=x ssl.trustStore.password=x sslQuorum=true portUnification=true sslQuorumReloadCertFiles=true
  client.certReload=true secureClientPort=2281 client.portUnification=true
  java.security.auth.login.config=/x quorum.auth.learner.saslLoginContext=QuorumLearner
  quorum.auth.server.saslLoginContext=QuorumServer audit.enable=true
  X509AuthenticationProvider.superUser=CN=x superUser=x superUser.1=y enforce.auth.schemes=sasl sasl.serverconfig=Server
  authProvider.2=org.apache.zookeeper.server.auth.SASLAuthenticationProvider SASLAuthenticationProvider.superPassword=x
  allowSaslFailedClients=true ssl.authProvider=x509 ssl.sslProvider=JDK ssl.quorum.allowReverseDnsLookup=false`;

/** These behave differently than in ZooKeeper, or have no effect, and cause a warning. */
const WARNED = `observerMasterPort=2191 txnLogSizeLimitInKb=1000 maxResponseCacheSize=100
  maxGetChildrenResponseCacheSize=100 syncEnabled=false observer.syncEnabled=false
  watchManagerName=org.apache.zookeeper.server.watch.WatchManagerOptimized watcherCleanThreadsNum=3 watcherCleanThreshold=100
  watcherCleanIntervalInSeconds=10 maxInProcessingDeadWatchers=100 bitHashCacheSize=20 fastleader.minNotificationInterval=100
  fastleader.maxNotificationInterval=100 connectionMaxTokens=10 connectionTokenFillTime=10 connectionTokenFillCount=10
  connectionFreezeTime=10 connectionDropIncrease=0.1 connectionDropDecrease=0.1 connectionDecreaseRatio=0.1
  connection_throttle_weight_enabled=true connection_throttle_global_session_weight=3 connection_throttle_local_session_weight=1
  connection_throttle_renew_session_weight=2 clientPortListenBacklog=100
  serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory flushDelay=10 maxWriteQueuePollTime=5 maxBatchSize=500
  requestThrottleLimit=100 request_throttle_max_requests=100 requestThrottleStallTime=50 request_throttle_stall_time=50
  requestThrottleDropStale=true request_throttle_drop_stale=true requestStaleLatencyCheck=true request_stale_latency_check=true
  requestStaleConnectionCheck=true request_stale_connection_check=true request_throttler.shutdownTimeout=5000
  advancedFlowControlEnabled=true netty.advancedFlowControl.enabled=true enableEagerACLCheck=true maxConcurrentDiffSyncs=50
  leader.maxConcurrentDiffSyncs=50 snapshot.compression.method=gz snapshot.trust.empty=true
  audit.impl.class=org.example.Logger largeRequestMaxBytes=1000 largeRequestThreshold=1000 outstandingHandshake.limit=250
  netty.server.outstandingHandshake.limit=250 netty.server.earlyDropSecureConnectionHandshakes=true throttledOpWaitTime=100
  throttled_op_wait_time=100 learner.closeSocketAsync=true leader.closeSocketAsync=true learner.asyncSending=true
  forward_learner_requests_to_commit_processor_disabled=true maxTimeToWaitForEpoch=2000 leader.maxTimeToWaitForEpoch=2000
  connectToLearnerMasterLimit=5 leaderServes=no cnxTimeout=3 quorumCnxnTimeoutMs=100 tcpKeepAlive=true
  clientTcpKeepAlive=true observer.reconnectDelayMs=100 observer.election.DelayMs=100
  localSessionsEnabled=true localSessionsUpgradingEnabled=true
  ensembleAuthName=x multiRead.maxOps=10 multiRead.maxResponseBytes=1000 admin.httpVersion=11 metricsProvider.httpVersion=11
  ssl.sslProvider=OPENSSL ssl.allowReverseDnsLookup=true ssl.quorum.client.keyStore.location=/x ssl.server.trustStore.type=PEM
  kerberos.removeHostFromPrincipal=true
  kerberos.removeRealmFromPrincipal=true kerberos.canonicalizeHostNames=true multiAddress.enabled=true
  multiAddress.reachabilityCheckTimeoutMs=100 multiAddress.reachabilityCheckEnabled=true
  follower.skipLearnerRequestToNextProcessor=true forceSync=no jute.maxbuffer.extrasize=2000000 nio.numSelectorThreads=2
  nio.numWorkerThreads=2 commitProcessor.numWorkerThreads=2 commitProcessor.maxReadBatchSize=2
  commitProcessor.maxCommitBatchSize=2 znode.container.maxPerMinute=100 znode.container.maxNeverUsedIntervalMs=100
  messageTracker.BufferSize=20 messageTracker.Enabled=true
      metricsProvider.numWorkerThreads=2
  metricsProvider.maxQueueSize=10 metricsProvider.workerShutdownTimeoutMs=10 quorum.cnxn.threads.size=20
  quorum.auth.kerberos.servicePrincipal=x jvm.pause.warn-threshold.ms=100 peerType=observer
  fips-mode=true ssl.authProvider=x ssl.handshakeDetectionTimeoutMillis=5000 ssl.quorum.enabledProtocols=TLSv1.1,TLSv1.2 IPAuthenticationProvider.usexforwardedfor=true
  serializeLastProcessedZxid.enabled=true
  metricsProvider.httpsPort=7001 kerberos.minReLoginTimeMs=60000 snapshotSizeFactor=0.5
  pathStats.enabled=true`;

/** These cause a warning too, but their values are secret. */
const SECRET = `metricsProvider.ssl.keyStore.password=x`;

/** The server would be weaker than the file says. */
const REFUSED = `secureClientPortAddress=127.0.0.1 emulate353TTLNodes=true electionAlg=1 electionAlg=2
  DigestAuthenticationProvider.digestAlg=CRC32 sessionRequireClientSASLAuth=true enforce.auth.enabled=true
  ssl.ciphersuites=x ssl.context.supplier.class=x ssl.crl=true ssl.ocsp=true ssl.clientAuth=yes
  ssl.keyStore.type=BCFKS ssl.trustStore.type=crt ssl.protocol=TLSv1.1 oraclePath=/x quorum.auth.enableSasl=true
  quorum.auth.learnerRequireSasl=true quorum.auth.serverRequireSasl=true dynamicConfigFile=/x
  DigestAuthenticationProvider.enabled=false authProvider.1=org.example.Provider authProvider.sasl=org.example.Provider`;

const words = (text: string): string[] => text.split(/\s+/);
const SERVERS = 'server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n';

/** A valid file that causes no warnings except those for `line`. */
const file = (line: string): string => {
  const key = line.slice(0, line.indexOf('='));
  const others = ['dataDir=/d', 'clientPort=2181', 'autopurge.purgeInterval=1'].filter(
    (other) => !other.startsWith(`${key}=`),
  );
  return [...others, line, SERVERS].join('\n');
};
const warningsOf = (line: string): string[] => parseZooCfg(file(line), { myid: '1' }).warnings;

test.each(words(TAKEN))('%s is accepted', (line) => {
  expect(warningsOf(line)).toEqual([]);
});

test.each(words(WARNED))('%s causes a warning', (line) => {
  const warnings = warningsOf(line);
  expect(warnings).toHaveLength(1);
  expect(warnings[0]).toContain(line);
  expect(warnings[0]).not.toContain('unknown');
});

test.each(words(SECRET))('%s causes a warning that omits its value', (line) => {
  const [warning, ...more] = warningsOf(line);
  expect(more).toEqual([]);
  expect(warning).toContain(`${line.slice(0, line.indexOf('='))}=(not shown) has no effect: `);
});

test.each(words(REFUSED))('%s is refused', (line) => {
  expect(() => parseZooCfg(file(line), { myid: '1' })).toThrow();
});

test.each([
  'connectionMaxTokens=0',
  'flushDelay=0',
  'audit.enable=false',
  'snapshot.compression.method=',
  'largeRequestThreshold=-1',
  'secureClientPort=0',
])('%s enables nothing, so it causes no warning', (line) => {
  expect(warningsOf(line)).toEqual([]);
});
