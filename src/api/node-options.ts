import type { Id } from '../base/model/records.ts';
import type { LongInput } from '../base/model/zxid.ts';
import type { Clock } from '../seams/clock.ts';
import type { Logger, ObjectLogger } from '../seams/logger.ts';
import type { ProcessMeter } from '../seams/process-meter.ts';
import type { Random } from '../seams/random.ts';
import type { Sockets } from '../seams/sockets.ts';
import type { Storage } from '../seams/storage.ts';
import type { Transport } from '../seams/transport.ts';
import type { AuditLog } from './audit.ts';
import type { AuthProvider } from './auth-provider.ts';
import type { ServerSpec } from './members.ts';
import type { Procedure } from './procedures.ts';

/**
 * Options of `createNode`, whose caller supplies transport, storage, clock and random numbers. Every server of an
 * ensemble needs the same `servers`, `election` and timing options.
 */
export interface PortableNodeOptions {
  /**
   * The id of this server, from 0 to 4294967295. It must appear in `servers`. Apache ZooKeeper servers support TTL
   * znodes only with ids up to 254.
   */
  readonly id: number;
  /** The members of the ensemble: 1 to 31 participants, and any number of observers. */
  readonly servers: readonly ServerSpec[];
  /**
   * The configuration version of `servers`, as reported by the `config` event: a `Long`, its JSON form, a `bigint` or
   * decimal text. If the data directory holds a newer version with different members, the replica requires a quorum of
   * both the old and the new members until another server confirms the current membership.
   *
   * @default 0
   */
  readonly configVersion?: LongInput | undefined;
  /**
   * Enables dynamic reconfiguration: as leader this server accepts reconfigurations, it lets unknown servers join, and
   * it adopts a newer configuration from any server in an election. A membership that a leader has committed is adopted
   * regardless of this option.
   *
   * @default true if `configVersion` is set, otherwise false
   */
  readonly reconfigEnabled?: boolean | undefined;
  /**
   * Runs a single server that no other server will join, like a standalone ZooKeeper server. Over TCP it opens neither
   * a quorum port nor an election port, and the four-letter words report it as `standalone`.
   *
   * @default false
   */
  readonly standalone?: boolean | undefined;
  /**
   * ZooKeeper's setting of the same name, under which the only server of a configuration starts standalone. If it is
   * true, a reconfiguration must leave at least two participants.
   *
   * @default false
   */
  readonly standaloneEnabled?: boolean | undefined;
  /** Connects this server to the other members. */
  readonly transport: Transport;
  /** Stores the transaction log, the snapshots and the epochs. */
  readonly storage: Storage;
  /** The source of time and timers. */
  readonly clock: Clock;
  /** The source of random numbers. */
  readonly random: Random;
  /** Receives the log lines of this server. @default warnings and errors go to standard error */
  readonly logger?: Logger | ObjectLogger | undefined;
  /** The length of a tick, in ms: the unit of `initLimit`, `syncLimit` and session expiry. @default 2000 */
  readonly tickTime?: number | undefined;
  /**
   * How long a follower or observer can take to connect to the leader, or synchronise without progress, in ticks.
   *
   * @default 10
   */
  readonly initLimit?: number | undefined;
  /** How long a follower or observer can be silent, and a leader can be without a quorum, in ticks. @default 5 */
  readonly syncLimit?: number | undefined;
  /**
   * How long the leader can be silent before its followers elect a new one, in ms. Lower values speed up failover, and
   * do not affect session timeouts. Must be at least 50, or 0 to rely on `syncLimit` alone.
   *
   * @default 0; 1000 in a fleet; 600 with `thread`, unless a static member sets `tickTime` or `syncLimit`
   */
  readonly leaderTimeout?: number | undefined;
  /**
   * The leader election algorithm. ZooKeeper 3.6 and later support only `'fast'`. With `reconfigEnabled`, and so in a
   * fleet, the election is always fast, because only its votes carry the current members. @default 'fast'
   */
  readonly election?: 'fast' | 'basic' | undefined;
  /**
   * How long a fast election that has reached a quorum waits for a better vote from a connected server that has not
   * voted yet, in ms.
   *
   * @default 200
   */
  readonly finalizeWait?: number | undefined;
  /**
   * The timeout of `node.session`, in ms: how long a dead process keeps its locks, items and jobs. It must be at least
   * one tick, and `minSessionTimeout` and `maxSessionTimeout` limit only its default.
   *
   * @default 10 ticks
   */
  readonly sessionTimeout?: number | undefined;
  /** The shortest session timeout that the server grants, in ms. @default 2 ticks */
  readonly minSessionTimeout?: number | undefined;
  /** The longest session timeout that the server grants, in ms. @default 20 ticks */
  readonly maxSessionTimeout?: number | undefined;
  /**
   * The number of transactions between snapshots. Each server picks a random threshold between half of this value and
   * the full value.
   *
   * @default 100000
   */
  readonly snapCount?: number | undefined;
  /**
   * The size of the transactions between snapshots, in KiB. A small volume lowers it. With 0, only `snapCount` applies.
   *
   * @default 262144
   */
  readonly snapSizeLimitInKb?: number | undefined;
  /** How many snapshots to retain, along with the logs that they need. Infinity keeps all. @default 3 */
  readonly snapRetainCount?: number | undefined;
  /**
   * How many committed transactions to cache in memory for followers and observers that lag slightly, up to 8 MiB.
   * @default 500
   */
  readonly commitLogCount?: number | undefined;
  /**
   * The maximum size of a request, and therefore of a znode's data, in bytes (ZooKeeper's `jute.maxbuffer`).
   *
   * @default 1048575
   */
  readonly maxRequestBytes?: number | undefined;
  /**
   * Backpressure for in-process sessions: the maximum number of calls in flight. Further calls reject with OVERLOADED.
   *
   * @default 100000; fewer if memory is short
   */
  readonly maxOutstanding?: number | undefined;
  /**
   * The maximum total size of the in-flight writes of in-process sessions, in bytes. Further writes reject with
   * OVERLOADED. A session with nothing in flight can exceed this limit and `maxOutstanding`, up to twice their value.
   *
   * @default 536870912; less if memory is short
   */
  readonly maxOutstandingBytes?: number | undefined;
  /**
   * The maximum backlog for one follower or observer before it is disconnected, in bytes. It also limits the backlog
   * for the server's own disk.
   *
   * @default 268435456; less if memory is short
   */
  readonly maxLearnerBacklog?: number | undefined;
  /** Logs a warning if a write to the transaction log takes at least this long, in ms. @default 1000 */
  readonly fsyncWarningThreshold?: number | undefined;
  /** How many followers and observers can receive a snapshot concurrently. @default 2 */
  readonly snapshotConcurrency?: number | undefined;
  /**
   * Lets a follower that forms a quorum with the leader commit what both have on disk, without waiting for COMMIT. A
   * write on this server then takes one round trip to the leader instead of two, and can resolve before it is visible
   * in the leader's tree.
   *
   * @default true
   */
  readonly earlyCommit?: boolean | undefined;
  /**
   * If this server's files are corrupt or its tree digest differs, quarantine them and resynchronise
   * from a healthy quorum, instead of stopping with a `DataError`.
   *
   * @default false; true in a fleet
   */
  readonly selfRepair?: boolean | undefined;
  /**
   * When a server without data helps to found a new ensemble: with `'unanimous'` once every voter has answered, with
   * true once a quorum has, as in ZooKeeper, and with false never. A file named `initialize` in its `dataDir` allows
   * it in any case.
   *
   * @default 'unanimous'; true in a `zoo.cfg`
   */
  readonly autocreate?: boolean | 'unanimous' | undefined;
  /**
   * The `EnsembleNode.ensembleId` of an existing ensemble. The server refuses to join any other ensemble, even if
   * its disk is empty.
   *
   * @default the id in its storage, or else that of its first leader
   */
  readonly ensembleId?: string | undefined;
  /** The digest identity that bypasses all ACLs, as `user:base64(hash(user:password))`. See `digestId`. */
  readonly superDigest?: string | undefined;
  /** The hash function for ids of the scheme `digest`. Must be the same on every server. @default SHA-1 */
  readonly digestAlg?: ((bytes: Uint8Array) => Uint8Array) | undefined;
  /** Disables all ACL checks, like ZooKeeper's `skipACL`. @default false */
  readonly skipAcl?: boolean | undefined;
  /**
   * The users that can authenticate on the client port with SASL (DIGEST-MD5), as passwords by user name.
   *
   * @default none, which disables SASL
   */
  readonly saslUsers?: Readonly<Record<string, string>> | undefined;
  /** Lets a client continue without a SASL identity after its SASL authentication has failed. @default false */
  readonly allowSaslFailedClients?: boolean | undefined;
  /**
   * Identities of the scheme `sasl` or `x509` that bypass all ACLs, such as `[{ scheme: 'x509', id: 'CN=admin' }]`.
   * @default none
   */
  readonly superUsers?: readonly Id[] | undefined;
  /**
   * Requires clients to authenticate with one of these schemes, such as `sasl`, before they make requests.
   *
   * @default none
   */
  readonly enforceAuthSchemes?: readonly string[] | undefined;
  /**
   * Closes the client ports and the admin port to strangers. A client gets in if it passes one of these secrets to
   * `connect`, which also encrypts its connection to `clientPort`, or if it has a SASL login, a client certificate or
   * another credential that this server verifies. `enforceAuthSchemes` limits those other ways. Use a long random
   * string. In a list, entries after the first can be undefined, and their use is logged.
   *
   * @default none, which keeps those ports on loopback unless clients must authenticate in another way
   */
  readonly clientSecret?: string | readonly (string | undefined)[] | undefined;
  /**
   * Lets ports listen beyond loopback without credentials, on a trusted network. Anyone who reaches them can then read
   * and change all data. `'warn'`, which `configFromZooCfg` sets, also logs once which ports are open.
   *
   * @default false
   */
  readonly insecure?: boolean | 'warn' | undefined;
  /** Custom authentication schemes, by name. Every participant needs the same ones. @default none */
  readonly authProviders?: Readonly<Record<string, AuthProvider>> | undefined;
  /**
   * Enables the audit log, which records every change and every rejected change made through this server. `true` writes
   * the records to `logger`. A function receives them instead.
   *
   * @default false
   */
  readonly audit?: boolean | AuditLog | undefined;
  /**
   * Enables TTL znodes. If false, creating one fails with UNIMPLEMENTED. Must be the same on every server.
   *
   * @default true
   */
  readonly extendedTypes?: boolean | undefined;
  /**
   * Keeps an empty container that was given data or an ACL after its creation. ZooKeeper deletes it. Must be the same
   * on every server.
   *
   * @default true; false with a `zoo.cfg`
   */
  readonly keepWrittenContainers?: boolean | undefined;
  /** Rejects writes that exceed a hard quota with QUOTA_EXCEEDED. @default true */
  readonly enforceQuota?: boolean | undefined;
  /**
   * The size of the tree, in bytes, beyond which writes that add data fail with QUOTA_EXCEEDED. `Infinity` turns the
   * budget off.
   *
   * @default none; in a fleet and a single server, what the voters' memory and disks can hold
   */
  readonly memoryBudget?: number | undefined;
  /**
   * Lets a replica under load force garbage collections and limit V8's young generation when memory is short.
   * Without that, its garbage can exhaust a small container.
   *
   * @default true
   */
  readonly manageGc?: boolean | undefined;
  /** Stores ZooKeeper's tree digest in the transaction log and in snapshots. @default false */
  readonly digest?: boolean | undefined;
  /** How often the leader deletes empty containers and expired TTL znodes, in ms. @default 60000 */
  readonly containerCheckInterval?: number | undefined;
  /**
   * Functions that the leader runs for `Session.call`, by name. Every participant needs the same ones.
   *
   * @default none
   */
  readonly procedures?: Readonly<Record<string, Procedure>> | undefined;
  /**
   * Whether procedures can read only the znodes that their caller can read, or all. Must be the same on every
   * participant.
   *
   * @default 'caller'
   */
  readonly procedureReads?: 'all' | 'caller' | undefined;
  /**
   * The port on which to serve ZooKeeper's client protocol, for clients in any language. 0 selects a free port, which
   * `EnsembleNode.ports` reports.
   *
   * @default no port
   */
  readonly clientPort?: number | undefined;
  /**
   * The address of the client port: '::' for all IPv4 and IPv6 addresses, '0.0.0.0' for all IPv4 addresses.
   *
   * @default '::' with credentials or `insecure`, and otherwise '127.0.0.1'
   */
  readonly clientHost?: string | undefined;
  /**
   * How many attempts to make, one second apart, to open the quorum and election ports while they are in use or this
   * server's host name does not resolve to this machine. 0 means no limit. An unresolved name is retried for at least 5
   * s.
   *
   * @default 3
   */
  readonly electionPortBindRetry?: number | undefined;
  /**
   * How long `start()` waits for the previous process to release the data directory and the ports, in ms. It then
   * rejects with DIRECTORY_LOCKED or PORT_UNAVAILABLE, also for an admin or Prometheus port.
   *
   * @default 0; 60000 in a fleet or a single server
   */
  readonly releaseTimeout?: number | undefined;
  /** The sockets for the client port. Required with `clientPort`. */
  readonly sockets?: Sockets | undefined;
  /** The port on which to serve clients over TLS. 0 selects a free port. @default no port */
  readonly secureClientPort?: number | undefined;
  /** The address of the secure client port. @default as for `clientHost`, with mutual TLS as a credential */
  readonly secureClientHost?: string | undefined;
  /** The TLS sockets for the secure client port. Required with `secureClientPort`. */
  readonly secureSockets?: Sockets | undefined;
  /**
   * The maximum number of concurrent client connections from one IP address to both ports, or 0 for no limit. @default
   * 60
   */
  readonly maxClientCnxns?: number | undefined;
  /** The maximum total number of concurrent client connections, or 0 for no limit. @default 0 */
  readonly maxCnxns?: number | undefined;
  /**
   * Backpressure for the client port: the maximum number of outstanding requests, counting writes and the requests
   * queued after them. At the limit, a connection's next request waits while it has another one outstanding, so each
   * connection can exceed the limit by one.
   *
   * @default 10000
   */
  readonly globalOutstandingLimit?: number | undefined;
  /**
   * The four-letter words to enable on the client port, or ['*'] for all: ruok srvr stat mntr conf cons crst srst dump
   * envi isro wchs wchc wchp dirs hash. The response to any other word says that it is not in the whitelist. As in
   * ZooKeeper, `srvr` is always enabled, and so is `isro` with `readOnlyMode`.
   *
   * @default ['srvr']
   */
  readonly fourLetterWords?: readonly string[] | undefined;
  /**
   * Returns the host properties that the four-letter word `envi` reports in addition to the version.
   *
   * @default none; with `createEnsembleNode`, properties of Node.js, the machine and the user
   */
  readonly environment?: (() => Iterable<readonly [name: string, value: string]>) | undefined;
  /** Provides process metrics for monitoring. @default none; `createEnsembleNode` measures the Node.js process */
  readonly processMeter?: ProcessMeter | undefined;
  /**
   * Serves reads while there is no quorum, to clients that request read-only mode (ZooKeeper's `readonlymode.enabled`).
   * They see committed data, which can be stale and does not change.
   *
   * @default false
   */
  readonly readOnlyMode?: boolean | undefined;
}
