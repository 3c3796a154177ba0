import type Long from 'long';
import type { SnapshotSink, SnapshotSource } from '../model/records.ts';
import type { LogEntry } from '../zab/entry.ts';
import type { Clock } from './clock.ts';
import type { Logger } from './logger.ts';

/** Called exactly once, never before the call that it belongs to has returned. */
export type Done = (error: Error | null) => void;

/** What a recovery found. */
export interface Recovered {
  /** Last zxid in snapshot and log; zero for an empty store. */
  readonly lastZxid: Long;
  /** zxid of the snapshot it began with; zero if there was none. */
  readonly snapshotZxid: Long;
  /**
   * The two epochs of Zab. 0 for an empty store. They must be durable: a server that forgets a
   * promised epoch can follow two leaders (ZOOKEEPER-335, ZOOKEEPER-3608).
   */
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /**
   * How many log files the recovery had to read, if that takes time: after many starts a snapshot
   * spares them to the next.
   */
  readonly logFiles?: number;
  /** What {@link Storage.keepIdentity} has kept. */
  readonly identity?: string;
  /** A zxid of this history that {@link Storage.markCommitted} was given, or one before it. */
  readonly committed?: Long;
  /**
   * `wait`: the history was quarantined, so the server must not vote. This is durable, and lasts until
   * the next `installSnapshot` or `setCurrentEpoch`, even if entries are appended before.
   * `vote`: the operator allows the server to vote without a history. This overrides `wait`.
   */
  readonly whenEmpty?: 'wait' | 'vote';
}

/**
 * Receives the history: the newest good snapshot, then every entry after it in order. `begin` again
 * starts over with an older snapshot.
 */
export interface RecoverySink extends SnapshotSink {
  entry(entry: LogEntry): void;
}

/**
 * Where a store keeps its data, and how much of it, bytes. The two folders may be one; then both
 * numbers are of all that is in it.
 */
export interface DiskUsage {
  /** Holds the snapshots. */
  readonly dataDir: string;
  readonly dataBytes: number;
  readonly logDir: string;
  readonly logBytes: number;
}

export interface StorageOptions {
  readonly serverId: number;
  readonly clock: Clock;
  readonly logger: Logger;
  /** To be told how long each durable write to the log has taken, ms. */
  readonly flushed?: (ms: number) => void;
}

/**
 * A server's durable state: the transaction log, snapshots and the two epochs. Nothing here blocks
 * the event loop for long, and every method with a `Done` reports errors there. Calls are carried
 * out in the order made, except {@link saveSnapshot}, {@link readLog} and {@link purge}, which run
 * beside them.
 *
 * After the first failed write the store is broken: every later call fails with the same error, and
 * nothing more is written. A failed fsync is never repeated, because the system may have dropped
 * the data and report success the second time.
 */
export interface Storage {
  /**
   * Opens the store and locks it against a second opener. Must come first and may be called again
   * after `close`. `config` is what {@link keepConfig} has kept.
   */
  open(options: StorageOptions, done: (error: Error | null, config?: string) => void): void;
  /**
   * Plays the history into `sink`, in slices that leave the event loop free between them. A torn
   * write at the end of the log is truncated. Corrupt, missing or inconsistent data is a `DataError`
   * with the code `CORRUPT`: nothing is changed then, and the store stays open. I/O errors and wrong
   * options are other errors. May be called again after a truncation or a quarantine.
   */
  recover(sink: RecoverySink, done: (error: Error | null, found?: Recovered) => void): void;
  /**
   * Appends entries, each following the last one in history (see `followsInHistory`); a gap is an
   * error. `done` means durable. Calls that wait are written together.
   */
  append(entries: readonly LogEntry[], done: Done): void;
  /**
   * Removes every entry after `zxid`, durably. `zxid` must be in the log, or be where the snapshot
   * stands; otherwise an error and nothing is removed.
   */
  truncate(zxid: Long, done: Done): void;
  /** Durable replacement of one epoch. Lowering one is an error. */
  setAcceptedEpoch(epoch: number, done: Done): void;
  setCurrentEpoch(epoch: number, done: Done): void;
  /**
   * Keeps the configuration that the ensemble has agreed on, durably, in place of the one before.
   * Only {@link setAcceptedEpoch} may be done earlier than a call of this method before it.
   * Without this method a server starts with the members of its options.
   */
  keepConfig?(text: string, done: Done): void;
  /** Keeps the identity of the ensemble, one line of printable ASCII, durably, in place of the one before. */
  keepIdentity?(text: string, done: Done): void;
  /**
   * Everything up to `zxid` is committed, which may be more than is durable. The store may record that
   * lazily. It must forget a mark that a truncation, a snapshot or a quarantine removes from the history.
   */
  markCommitted?(zxid: Long): void;
  /**
   * Sets the whole history aside, atomically and durably. May be called at any time after `open`, also
   * after a failed recovery. The next recovery finds no history, a `currentEpoch` of 0 and
   * `whenEmpty: 'wait'`. `acceptedEpoch` stays, and so do identity and configuration if they are
   * intact. `place` tells an operator where the old data is.
   */
  quarantine?(reason: 'corrupt' | 'diverged', done: (error: Error | null, place?: string) => void): void;
  /**
   * Replaces the whole history by a snapshot, durably: afterwards the store holds the snapshot and
   * an empty log that continues at its zxid. Until it is done, a crash leaves the old history.
   * `source` is closed in any case.
   */
  installSnapshot(source: SnapshotSource, done: Done): void;
  /** Writes a snapshot beside the log, in the background. At most one at a time. */
  saveSnapshot(source: SnapshotSource, done: Done): void;
  /**
   * Reads durable entries after `after`, up to and including `upTo`, for a learner that is behind.
   * Calls `sink` for each in order, which returns false to stop early. An error if the entry
   * `after` is not in the log, if the log has a gap on the way, or if `maxBytes` is exceeded. A
   * learner that got entries with a gap would lose committed writes (ZOOKEEPER-2846).
   */
  readLog(after: Long, upTo: Long, maxBytes: number, sink: (entry: LogEntry) => boolean, done: Done): void;
  /** Deletes snapshots older than the newest `keep`, and the logs that only they need. */
  purge(keep: number, done: Done): void;
  /**
   * The space used on disk, for reports, or an error if that cannot be read now. A store without a
   * disk has no such method.
   */
  usage?(done: (error: Error | null, usage?: DiskUsage) => void): void;
  /** Bytes of log written since the last snapshot began, for the snapshot rule. */
  readonly logBytesSinceSnapshot: number;
  /** Caps the option `snapSizeLimitInKb`, for a store that has less room for its log than a disk. */
  readonly maxSnapSizeLimitInKb?: number;
  /**
   * Finishes nothing, releases everything: after `done` no file handle is open and nothing is
   * written any more.
   */
  close(done: () => void): void;
}
