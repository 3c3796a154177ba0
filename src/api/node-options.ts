import type { Id } from '../model/records.ts';
import type { LongInput } from '../model/zxid.ts';
import type { Clock } from '../seams/clock.ts';
import type { Logger } from '../seams/logger.ts';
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
 * Options of `createNode`, which works on any host because transport, storage, clock and random
 * numbers are given. Every server of an ensemble needs the same `servers`, `election` and time
 * limits.
 */
export interface PortableNodeOptions {
  /**
   * This server's id, which must be in `servers`: 0 to 4294967295. ZooKeeper's own servers support
   * TTL znodes only with ids up to 254.
   */
  readonly id: number;
  /** At least one and at most 31 participants, and any number of observers. */
  readonly servers: readonly ServerSpec[];
  /**
   * Version of `servers`, if the ensemble has agreed on them: see the event `config`. If the data
   * directory holds a newer version with other members, the replica needs a quorum of the old and
   * of the new members until another server confirms the current ones.
   *
   * @default 0
   */
  readonly configVersion?: LongInput;
  /**
   * The members of the ensemble may change: this server leads such a change, lets unknown servers
   * join, and adopts the members of a later configuration from any server that looks for a leader.
   * Members that a leader has committed are always adopted.
   *
   * @default true with a `configVersion`, else false
   */
  readonly reconfigEnabled?: boolean;
  /**
   * A single server that no other server will join, like ZooKeeper's standalone server. Over TCP it
   * opens no port for other servers. @default false
   */
  readonly standalone?: boolean;
  /**
   * As in ZooKeeper, a server that is alone in its configuration starts standalone. So changes of
   * the members must leave at least two participants. @default false
   */
  readonly standaloneEnabled?: boolean;
  readonly transport: Transport;
  readonly storage: Storage;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger?: Logger;
  /** The unit of the limits below and of session expiry, ms. @default 2000 */
  readonly tickTime?: number;
  /** Ticks that a learner may take to connect and synchronise. @default 10 */
  readonly initLimit?: number;
  /** Ticks that a learner may be silent, and that a leader may be without a quorum. @default 5 */
  readonly syncLimit?: number;
  /**
   * How long a leader may be silent before its followers elect another one, ms. It does not affect
   * session timeouts. At least 50, or 0: then only `syncLimit` applies.
   *
   * @default 600 with `thread` unless `tickTime` or `syncLimit` is given, otherwise 0
   */
  readonly leaderTimeout?: number;
  /** @default 'fast' */
  readonly election?: 'fast' | 'basic';
  /**
   * How long a fast election with a quorum waits for a better vote from a server that is connected
   * but has not voted, ms. @default 200
   */
  readonly finalizeWait?: number;
  /** Limits of a session's timeout, ms. @default 2 and 20 ticks */
  readonly minSessionTimeout?: number;
  readonly maxSessionTimeout?: number;
  /**
   * Transactions between snapshots. Each server draws its own number between half of this and all
   * of it. @default 100000
   */
  readonly snapCount?: number;
  /** KiB of transactions between snapshots. With 0 only `snapCount` applies. @default 262144 */
  readonly snapSizeLimitInKb?: number;
  /** Snapshots kept, with the logs they need; at least 3. Infinity keeps them all. @default 3 */
  readonly snapRetainCount?: number;
  /** Committed transactions kept in memory for learners that are a little behind. @default 500 */
  readonly commitLogCount?: number;
  /**
   * Largest request, and so the largest data of a znode, bytes (jute.maxbuffer). @default 1048575
   */
  readonly maxRequestBytes?: number;
  /**
   * Requests of this process that may be under way at once. Further calls fail with OVERLOADED.
   *
   * @default 100000
   */
  readonly maxOutstanding?: number;
  /**
   * The total size of the writes among these requests, bytes. Further writes fail with
   * OVERLOADED. A session with nothing in flight may exceed both limits, up to twice their value.
   *
   * @default 536870912
   */
  readonly maxOutstandingBytes?: number;
  /** Bytes that may wait for one learner before it is disconnected, or for a server's own disk. @default 268435456 */
  readonly maxLearnerBacklog?: number;
  /** A write to the log that takes this long is logged as a warning, ms. @default 1000 */
  readonly fsyncWarningThreshold?: number;
  /** Learners that receive a snapshot at the same time. @default 2 */
  readonly snapshotConcurrency?: number;
  /**
   * As a follower whose disk makes a quorum with the leader's, commit what both have without waiting
   * for COMMIT. A write here takes one round trip to the leader instead of two, and may be answered
   * before the leader's tree shows it. @default false
   */
  readonly earlyCommit?: boolean;
  /**
   * If this server's files are corrupt or its history has diverged, quarantine them and resynchronise
   * from a healthy quorum, instead of stopping with a {@link DataError}. @default false
   */
  readonly selfRepair?: boolean;
  /**
   * Whether an empty server may help to found a new ensemble. If false, it does so only with the file
   * `initialize` in its `dataDir`, as with ZooKeeper's `db.autocreate`. @default true
   */
  readonly autocreate?: boolean;
  /**
   * The {@link EnsembleNode.ensembleId} of an existing ensemble. The server refuses any other, even
   * with an empty disk. @default the one in its storage, or that of its first leader
   */
  readonly ensembleId?: string;
  /** `user:base64(hash(user:password))` of the identity that passes every ACL (see `digestId`). */
  readonly superDigest?: string;
  /** The hash function for ids of scheme `digest`. Every server needs the same one. @default SHA-1 */
  readonly digestAlg?: (bytes: Uint8Array) => Uint8Array;
  /** @default false */
  readonly skipAcl?: boolean;
  /**
   * The users that may log in to the client port by SASL (DIGEST-MD5), with their passwords.
   * @default none, and no SASL
   */
  readonly saslUsers?: Readonly<Record<string, string>>;
  /** Clients that could not log in by SASL may go on without that identity. @default false */
  readonly allowSaslFailedClients?: boolean;
  /** Clients that pass every ACL, by their identity of scheme `sasl` or `x509`. @default none */
  readonly superUsers?: readonly Id[];
  /**
   * Schemes of which a client needs one identity before it may make requests, such as `sasl`.
   * @default none
   */
  readonly enforceAuthSchemes?: readonly string[];
  /**
   * Schemes of the application's own, by name. Every participant must be given the same ones.
   * @default none
   */
  readonly authProviders?: Readonly<Record<string, AuthProvider>>;
  /**
   * Tells who changes what through this server: `true` with a line to `logger` for each change and
   * each refused one. A function gets the lines instead. @default false
   */
  readonly audit?: boolean | AuditLog;
  /**
   * Accept znodes with a TTL. Otherwise they are refused with UNIMPLEMENTED. Must be the same on
   * every server. @default true
   */
  readonly extendedTypes?: boolean;
  /** Refuse writes over a hard quota with QUOTA_EXCEEDED. @default false, as ZooKeeper's */
  readonly enforceQuota?: boolean;
  /** Keep ZooKeeper's tree digest in log and snapshots. @default false */
  readonly digest?: boolean;
  /** How often the leader looks for empty containers and expired TTL znodes, ms. @default 60000 */
  readonly containerCheckInterval?: number;
  /**
   * Functions that the leader runs for `session.call`, by name. Every participant must be given the
   * same ones. @default none
   */
  readonly procedures?: Readonly<Record<string, Procedure>>;
  /**
   * What procedures may read: every znode, or only what their caller may. Every participant needs the
   * same value. @default 'all'
   */
  readonly procedureReads?: 'all' | 'caller';
  /**
   * Serves ZooKeeper's client protocol on this port, to clients in any language. @default no port
   */
  readonly clientPort?: number;
  /**
   * Address to listen on for clients: '::' for all of both families, '0.0.0.0' for all of IPv4.
   * @default '::'
   */
  readonly clientHost?: string;
  /**
   * How often to try to open the ports for other servers, a second apart, while they are in use or
   * this server's host name does not resolve to this machine. 0 for no limit.
   *
   * @default 3
   */
  readonly electionPortBindRetry?: number;
  /** Network sockets for the client port; required with `clientPort`. */
  readonly sockets?: Sockets;
  /** Serves clients that connect over TLS on this port. @default no port */
  readonly secureClientPort?: number;
  /** Address to listen on for clients that connect over TLS. @default '::' */
  readonly secureClientHost?: string;
  /** Network sockets that speak TLS; required with `secureClientPort`. */
  readonly secureSockets?: Sockets;
  /** Clients that may be connected from one address at a time; 0 for no limit. @default 60 */
  readonly maxClientCnxns?: number;
  /** Clients that may be connected at a time, from all addresses; 0 for no limit. @default 0 */
  readonly maxCnxns?: number;
  /**
   * Client requests that may be under way at once: writes, and the requests queued behind them.
   * Beyond the limit the next request of a connection waits until some are answered. Pings, and
   * reads that need not wait, are still answered.
   *
   * @default 10000
   */
  readonly globalOutstandingLimit?: number;
  /**
   * Four-letter words that the client port answers; '*' for all of them: ruok srvr stat mntr conf
   * cons crst srst dump envi isro wchs wchc wchp dirs hash. The answer to any other word says that
   * it is not on the list. As with ZooKeeper `srvr` is always answered, and `isro` in
   * `readOnlyMode`.
   *
   * @default ['srvr']
   */
  readonly fourLetterWords?: readonly string[];
  /**
   * Facts about the host that the word `envi` reports, besides the version. @default nothing; with
   * `createEnsembleNode` what Node knows of the machine and the user
   */
  readonly environment?: () => Iterable<readonly [name: string, value: string]>;
  /** Measures this process, for reports. By default nothing does. */
  readonly processMeter?: ProcessMeter;
  /**
   * Serves reads while there is no quorum, to clients that ask for read-only. They see committed
   * data, which may be old and does not change (ZooKeeper's `readonlymode.enabled`).
   *
   * @default false
   */
  readonly readOnlyMode?: boolean;
}

/** Another name for {@link PortableNodeOptions}. */
export type EnsembleOptions = PortableNodeOptions;
