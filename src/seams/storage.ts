import type Long from 'long';
import type { SnapshotSink, SnapshotSource } from '../model/records.ts';
import type { LogEntry } from '../zab/entry.ts';
import type { Clock } from './clock.ts';
import type { Logger } from './logger.ts';

/** A completion callback. It is called exactly once, and never synchronously. */
export type Done = (error: Error | null) => void;

/** The result of a recovery. */
export interface Recovered {
  /** The last zxid in the snapshot and the log; zero for an empty store. */
  readonly lastZxid: Long;
  /** The zxid of the snapshot that the recovery started from; zero if there was none. */
  readonly snapshotZxid: Long;
  /**
   * The two epochs of Zab. 0 for an empty store. They must be durable: a server that forgets a
   * promised epoch can follow two leaders (ZOOKEEPER-335, ZOOKEEPER-3608).
   */
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /**
   * How many log files the recovery had to read, if that is costly: after many restarts, a snapshot saves the next one
   * from reading them.
   */
  readonly logFiles?: number;
  /** The text stored by {@link Storage.keepIdentity}. */
  readonly identity?: string;
  /** A zxid in this history that was passed to {@link Storage.markCommitted}, or an earlier one. */
  readonly committed?: Long;
  /**
   * `wait`: the history was quarantined, so the server must not vote. This is durable, and lasts until
   * the next `installSnapshot` or `setCurrentEpoch`, even if entries are appended before.
   * `vote`: the operator allows the server to vote without a history. This overrides `wait`.
   */
  readonly whenEmpty?: 'wait' | 'vote';
}

/**
 * Receives the history: the newest intact snapshot, then every entry after it, in order. Another `begin` starts over
 * with an older snapshot.
 */
export interface RecoverySink extends SnapshotSink {
  /** Called for each log entry after the snapshot, in order. */
  entry(entry: LogEntry): void;
}

/**
 * Where a store keeps its data, and its size in bytes. If the two directories are the same, both numbers cover
 * everything in it.
 */
export interface DiskUsage {
  /** Holds the snapshots. */
  readonly dataDir: string;
  readonly dataBytes: number;
  readonly logDir: string;
  readonly logBytes: number;
}

/** What a replica passes to {@link Storage.open}. */
export interface StorageOptions {
  readonly serverId: number;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Receives the duration of each durable log write, in ms. */
  readonly flushed?: (ms: number) => void;
}

/**
 * A server's durable state: the transaction log, snapshots and the two epochs. No method blocks the event loop for
 * long, and every method with a `Done` reports errors through it. Calls are executed in order, except
 * {@link saveSnapshot}, {@link readLog} and {@link purge}, which run concurrently with the others.
 *
 * After the first failed write the store is broken: every later call fails with the same error, and nothing more is
 * written. A failed fsync is never retried, because the system might have dropped the data and report success the
 * second time.
 */
export interface Storage {
  /**
   * Opens the store and locks it against a second opener. Must be called first, and can be called again after `close`.
   * `config` is the text stored by {@link keepConfig}.
   */
  open(options: StorageOptions, done: (error: Error | null, config?: string) => void): void;
  /**
   * Replays the history into `sink`, in slices that leave the event loop free between them. A torn write at the end of
   * the log is truncated. Corrupt, missing or inconsistent data is a `DataError` with the code `CORRUPT`: nothing is
   * changed then, and the store stays open. I/O errors and invalid options are reported as other errors. Can be called
   * again after a truncation or a quarantine.
   */
  recover(sink: RecoverySink, done: (error: Error | null, found?: Recovered) => void): void;
  /**
   * Appends entries, each of which must follow the previous one in the history (see `followsInHistory`); a gap is an
   * error. `done` means durable. Waiting calls are written together (group commit).
   */
  append(entries: readonly LogEntry[], done: Done): void;
  /**
   * Durably removes every entry after `zxid`. `zxid` must be in the log, or be the snapshot's zxid; otherwise the call
   * fails and nothing is removed.
   */
  truncate(zxid: Long, done: Done): void;
  /** Durably replaces one epoch. Lowering an epoch is an error. */
  setAcceptedEpoch(epoch: number, done: Done): void;
  /** Stores the current epoch durably. It must not decrease or exceed the accepted epoch. */
  setCurrentEpoch(epoch: number, done: Done): void;
  /**
   * Durably stores the configuration that the ensemble has agreed on, replacing the previous one. Only
   * {@link setAcceptedEpoch} can overtake an earlier call of this method. Without this method a server starts with the
   * members in its options.
   */
  keepConfig?(text: string, done: Done): void;
  /** Durably stores the ensemble's identity, one line of printable ASCII, replacing the previous one. */
  keepIdentity?(text: string, done: Done): void;
  /**
   * Reports that everything up to `zxid` is committed, which can be more than is durable. The store can record that
   * lazily. It must forget a marker that a truncation, a snapshot or a quarantine removes from the history.
   */
  markCommitted?(zxid: Long): void;
  /**
   * Quarantines the entire history, atomically and durably. Can be called at any time after `open`, even after a failed
   * recovery. The next recovery finds no history, a `currentEpoch` of 0 and `whenEmpty: 'wait'`. `acceptedEpoch` is
   * retained, and so are the identity and the configuration if they are intact. `place` tells an operator where the old
   * data is.
   */
  quarantine?(reason: 'corrupt' | 'diverged', done: (error: Error | null, place?: string) => void): void;
  /**
   * Durably replaces the entire history with a snapshot: afterwards the store holds the snapshot and an empty log that
   * continues from its zxid. Until it completes, a crash leaves the old history. `source` is always closed.
   */
  installSnapshot(source: SnapshotSource, done: Done): void;
  /** Writes a snapshot in the background, concurrently with the log. At most one at a time. */
  saveSnapshot(source: SnapshotSource, done: Done): void;
  /**
   * Reads the durable entries after `after`, up to and including `upTo`, for a lagging learner. Calls `sink` for each
   * in order; it returns false to stop early. Fails if the entry `after` is not in the log, if the range has a gap, or
   * if `maxBytes` is exceeded. A learner that received entries with a gap would lose committed writes (ZOOKEEPER-2846).
   */
  readLog(after: Long, upTo: Long, maxBytes: number, sink: (entry: LogEntry) => boolean, done: Done): void;
  /** Deletes snapshots older than the newest `keep`, and the logs that only they need. */
  purge(keep: number, done: Done): void;
  /** Reports the disk space used, or an error if that cannot be read now. A store without a disk omits this method. */
  usage?(done: (error: Error | null, usage?: DiskUsage) => void): void;
  /** Bytes of log written since the last snapshot started, for scheduling snapshots. */
  readonly logBytesSinceSnapshot: number;
  /** Caps the option `snapSizeLimitInKb`, for a store that has less capacity for its log than a disk. */
  readonly maxSnapSizeLimitInKb?: number;
  /**
   * Abandons pending work and releases everything: after `done`, no file handle is open and nothing more is written.
   */
  close(done: () => void): void;
}
