import type Long from 'long';
import type { Family } from '../../base/metrics/families.ts';
import type { SnapshotSource } from '../../base/model/records.ts';
import type { DiskUsage } from '../../seams/storage.ts';
import type { LearnerReport, WrittenSnapshot } from '../replica/hooks.ts';
import type { Sizes } from '../replica/size-range.ts';

/** The server's mode, as `srvr` and `stat` name it. */
export type ServerMode = 'standalone' | 'leader' | 'follower' | 'observer' | 'read-only';

/** All 0 if nothing was measured. */
export interface LatencySummary {
  readonly min: number;
  readonly average: number;
  readonly max: number;
}

/** One client's connection, as reports show it. Times are in ms. */
export interface ConnectionView {
  /** Address and port. */
  readonly remote: string;
  /** Whether the connection is encrypted by TLS. */
  readonly isSecure: boolean;
  /** The socket as bits: 1 while it is read from, 4 while bytes wait to be sent. */
  readonly interest: number;
  /** The number of pending requests. */
  readonly queued: number;
  readonly received: number;
  readonly sent: number;
  /** The wall-clock time at which the connection is closed if it stays silent. */
  readonly expires: number;
  /** Zero without a session. The fields below are then meaningless. */
  readonly sessionId: Long;
  readonly timeout: number;
  /** When the connection was accepted, by the wall clock. */
  readonly established: number;
  /** ZooKeeper's abbreviation of the last operation, or NA. */
  readonly lastOp: string;
  /** The xid of the last regular request, or -1 if there was none. */
  readonly lastXid: number;
  readonly lastZxid: Long;
  /** When the last reply was sent, by the monotonic clock. */
  readonly lastResponse: number;
  readonly lastLatency: number;
  readonly latency: LatencySummary;
}

/** The sessions of the ensemble. Only the leader knows when each expires. */
export type SessionsView =
  | { readonly kind: 'expiring'; readonly buckets: readonly { readonly at: number; readonly ids: readonly Long[] }[] }
  | { readonly kind: 'known'; readonly sessions: readonly { readonly id: Long; readonly timeout: number }[] };

/** A path with data watches (docs/internals/protocol/watches.md), and the sessions that watch it. */
export type WatchedPath = readonly [path: string, sessions: readonly Long[]];

/** The settings that `conf` shows; times in ms, limits in ticks. */
export interface SettingsView {
  readonly id: number;
  /** -1 if the port is not configured. */
  readonly clientPort: number;
  readonly secureClientPort: number;
  readonly tickTime: number;
  /** 0 is no limit. */
  readonly maxClientCnxns: number;
  readonly minSessionTimeout: number;
  readonly maxSessionTimeout: number;
  readonly initLimit: number;
  readonly syncLimit: number;
  readonly election: 'fast' | 'basic';
  readonly electionPort: number;
  readonly quorumPort: number;
  readonly role: 'participant' | 'observer';
  /** The membership in ZooKeeper's format (docs/internals/protocol/configuration.md#dynamic-configuration). */
  readonly membership: string;
}

/**
 * What the four-letter words read. While `mode` is null only `version` and `environment` are read.
 */
export interface PortView {
  /** Null while the server does not serve. */
  readonly mode: ServerMode | null;
  /** The release and its date, shown after `3.8.0-`. */
  readonly version: string;
  /** Facts about the host under ZooKeeper's names, such as `os.name`. */
  environment(): Iterable<readonly [name: string, value: string]>;
  readonly lastZxid: Long;
  readonly nodeCount: number;
  /** The pending requests of all connections. */
  readonly outstanding: number;
  /** Since the start or the last `srst`: packet counts, and request latency in ms. */
  readonly received: number;
  readonly sent: number;
  readonly latency: LatencySummary;
  /** Log writes that took at least `fsyncWarningThreshold`. */
  readonly slowFsyncs: number;
  /** Sizes of the leader's proposals. */
  readonly proposals: Sizes;
  /** While this server leads, its learners. */
  readonly learners: readonly LearnerReport[];
  readonly lastSnapshot: WrittenSnapshot | null;
  readonly settings: SettingsView;
  /** Includes the requesting connection. */
  readonly connectionCount: number;
  connections(): readonly ConnectionView[];
  sessions(): SessionsView;
  allSessions(): readonly { readonly id: Long; readonly timeout: number }[];
  /** Each session that has ephemeral znodes, with their paths. It can be iterated over several turns. */
  ephemerals(): Iterable<readonly [owner: Long, paths: readonly string[]]>;
  /** It can be iterated over several turns. */
  watches(): Iterable<WatchedPath>;
  /** Makes a long report within the time that the port's clients share. A callback can be called at once. */
  inSlices<T>(steps: Generator<void, T>, done: (result: T) => void, failed: (error: Error) => void): void;
  /** All metrics, under ZooKeeper's names. They must be consumed synchronously. */
  families(): Iterable<Family>;
  /** Memory, processor time and open files of the process. */
  processFamilies(): Iterable<Family>;
  /** The tree as it is, for a snapshot. It must be closed. */
  openSnapshot(): SnapshotSource;
  /** The digest of the tree, or null if digests are disabled. */
  digest(): { readonly zxid: Long; readonly value: Long } | null;
  /**
   * Looks up the disk usage. Calls `done` once, never before this returns. The usage is null if the
   * storage has no files or cannot read them.
   */
  usage(done: (usage: DiskUsage | null) => void): void;
  /** Resets the server's counters. */
  resetServer(): void;
  /** Resets the counters of every connection. */
  resetConnections(): void;
}
