import type Long from 'long';
import type { SnapshotSink, SnapshotSource } from '../base/model/records.ts';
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
  /** When that snapshot was written, in ms since 1970, if the store knows. It is used only for monitoring. */
  readonly snapshotTime?: number | undefined;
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
  readonly logFiles?: number | undefined;
  /** The text stored by {@link Storage.keepIdentity}; undefined if there is none. */
  readonly identity?: string | undefined;
  /** A zxid in this history that was passed to {@link Storage.markCommitted}, or an earlier one. */
  readonly committed?: Long | undefined;
  /**
   * `wait`: the history was quarantined, so the server must not vote. This is durable, and lasts until
   * the next `installSnapshot` or `setCurrentEpoch`, even if entries are appended before.
   * `vote`: the operator allows the server to vote without a history. This overrides `wait`.
   * Otherwise it is undefined.
   */
  readonly whenEmpty?: 'wait' | 'vote' | undefined;
}

/**
 * Receives the history: the newest intact snapshot, then every entry after its zxid, in order. The snapshot's head,
 * znodes and digest are those of its source, with the znodes in the same order, in batches of any size. Without a
 * snapshot, only `entry` is called. Another `begin` starts over with an older snapshot.
 */
export interface RecoverySink extends SnapshotSink {
  /**
   * Called for each log entry after the snapshot, in order. Pass a `new LogEntry(zxid, bytes)`, never the object that
   * was appended. The receiver keeps it, so do not reuse the buffer.
   */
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
  /** The id of the server that owns the store. */
  readonly serverId: number;
  /** Use it for every timer and deferred callback, so that the store also runs in simulated time. */
  readonly clock: Clock;
  readonly logger: Logger;
  /** Receives the duration of each durable log write, in ms. */
  readonly flushed?: ((ms: number) => void) | undefined;
  /**
   * Whether the store can {@link Storage.purge} by itself when space is short, down to one snapshot, and let a snapshot
   * stand for appended entries that it has not written yet.
   */
  readonly mayPurge?: boolean | undefined;
}

/**
 * A server's durable state: the transaction log, snapshots and the two epochs. Test an implementation with
 * `storageConformance` from `zab-ensemble/testing`.
 *
 * **History.** The history is the newest snapshot and the log entries after it. Its last zxid is the greater of the
 * newest snapshot's and the last entry's, or `ZXID_NONE` (zero) if there is neither. Older snapshots and entries stay
 * in the store until {@link purge}, because {@link truncate} and {@link readLog} need them.
 *
 * **Zxids** are unsigned 64-bit integers, and epochs unsigned 32-bit integers. Order zxids with `compareZxid`, or by
 * `epochOf` and then `counterOf`: a signed 64-bit column misorders them from epoch 2^31 on. Every `Long` that the store
 * returns, also inside a snapshot, must be unsigned. `makeZxid(high, low)` creates one.
 *
 * **Order.** The caller does not wait for one call before it makes the next. Calls take effect in call order, and their
 * callbacks run in that order. Only {@link saveSnapshot}, {@link readLog} and {@link purge} can run in the background.
 * They can fail if they overlap a call that recovers, truncates or replaces the history.
 *
 * **Callbacks.** No method throws. Each calls its callback exactly once, with null or an `Error` that has a message,
 * and never before the method has returned. A store can do the work synchronously and pass the callback to
 * `clock.defer`, but the replica sends no heartbeats meanwhile, so large snapshots and recoveries should be sliced.
 *
 * **Life cycle.** {@link open} comes first, then {@link recover}. Until a recovery has succeeded, every method that
 * uses the log, the snapshots or the epochs fails, except {@link quarantine}. While the store is closed, every call
 * fails except `open` and `close`; before the first `open`, defer such a failure with `systemClock()`.
 *
 * **Failures.** A call that is rejected for its arguments, or whose snapshot source throws, changes nothing and leaves
 * the store usable. So does a failed background call. After any other failed write the store is broken: every later
 * call fails with the same error until the store is closed, and nothing more is written. A failed fsync is never
 * retried, because the system might have dropped the data and report success the second time. An error needs a
 * particular type or code only where a method says so.
 */
export interface Storage {
  /**
   * Opens the store and locks it until `close` or the end of the process. `config` is the text stored by
   * {@link keepConfig}, or undefined. The same object can be opened again after `close` or a failed `open`.
   *
   * Fails if the store is already open, through this object or another. With a `ZabError` whose code is
   * `DIRECTORY_LOCKED`, a node retries until its `releaseTimeout`. The first `open` durably records `serverId`, and
   * opening with another id fails, with a `DataError` whose code is `FOREIGN`.
   */
  open(options: StorageOptions, done: (error: Error | null, config?: string) => void): void;
  /**
   * Replays the history into `sink`. Can be called again at any time while the store is open. A torn write at the end
   * of the log is truncated.
   *
   * If the epoch of the last zxid is greater than `currentEpoch`, the recovery durably raises `currentEpoch` to it, and
   * `acceptedEpoch` too if that was never set. A crash between a synchronisation and {@link setCurrentEpoch} leaves
   * such a history. A stored `acceptedEpoch` below that epoch is inconsistent: raise it too, or report corruption.
   *
   * Corrupt, missing or inconsistent data is a `DataError` with the code `CORRUPT`: nothing is changed then, and the
   * store stays open. That code can trigger self-repair, so report I/O errors and invalid options as other errors. If
   * `sink` throws, the recovery fails.
   */
  recover(sink: RecoverySink, done: (error: Error | null, found?: Recovered) => void): void;
  /**
   * Appends entries: the `zxid` and the opaque `bytes` of each. `done` means that they and all earlier entries are
   * durable and visible to {@link readLog}, also if `entries` is empty. Waiting calls can be written together.
   *
   * Each entry must follow the one before it, and the first must follow the last zxid of the history, including appends
   * in flight. An entry follows a zxid if it has the same epoch and the next counter, or any later epoch and the
   * counter 1. Otherwise the call fails and appends nothing. The stored epochs are not checked.
   */
  append(entries: readonly LogEntry[], done: Done): void;
  /**
   * Durably removes every entry and every snapshot after `zxid`, which becomes the last zxid. The epochs do not change.
   *
   * `zxid` must be that of an entry or a snapshot, or `ZXID_NONE`, and the history up to it must be recoverable: from a
   * remaining snapshot, or from a log that was never purged or replaced. Otherwise the call fails and removes nothing.
   */
  truncate(zxid: Long, done: Done): void;
  /** Durably stores the accepted epoch. Fails if `epoch` is lower than the stored one; it can be equal. */
  setAcceptedEpoch(epoch: number, done: Done): void;
  /**
   * Durably stores the current epoch, and clears `whenEmpty: 'wait'`. Fails if `epoch` is lower than the stored one or
   * greater than the accepted epoch.
   */
  setCurrentEpoch(epoch: number, done: Done): void;
  /**
   * Durably stores the configuration that the ensemble has agreed on, replacing the previous one. It is any Unicode
   * text, with line breaks. Only {@link setAcceptedEpoch} can overtake an earlier call of this method. Without this
   * method a server starts with the members in its options.
   */
  keepConfig?(text: string, done: Done): void;
  /**
   * Durably stores the ensemble's identity, replacing the previous one. It is one line of printable ASCII, which must
   * not be trimmed. Without this method the server has no ensemble identity.
   */
  keepIdentity?(text: string, done: Done): void;
  /**
   * Reports that everything up to `zxid` is committed, which can be more than is durable. The store can record that
   * lazily. It must forget a marker that {@link truncate}, {@link installSnapshot} or {@link quarantine} removes from
   * the history. Without this method, a diverged leader can replace committed transactions unnoticed after a restart.
   */
  markCommitted?(zxid: Long): void;
  /**
   * Takes the log and all snapshots out of use, atomically and durably. Can be called at any time after `open`, even
   * after a failed recovery. The next recovery finds no history, a `currentEpoch` of 0 and `whenEmpty: 'wait'`.
   * `acceptedEpoch` is retained, and so are the identity and the configuration if they are intact. If the store keeps
   * the old data, `place` tells an operator where. The option `selfRepair` requires this method.
   */
  quarantine?(reason: 'corrupt' | 'diverged', done: (error: Error | null, place?: string) => void): void;
  /**
   * Durably replaces the log and all snapshots, even later ones, with this snapshot, and clears `whenEmpty: 'wait'`.
   * The epochs, the identity and the configuration do not change. Until it completes, a crash leaves the old history.
   * `source` is read and closed as in {@link saveSnapshot}.
   */
  installSnapshot(source: SnapshotSource, done: Done): void;
  /**
   * Durably adds a snapshot, replacing one with the same zxid, and leaves the log unchanged. The snapshot must not take
   * effect before it is complete and all earlier appends are durable. Its zxid need not be that of an entry: it can be
   * `ZXID_NONE`, or the start of an epoch (counter 0) after the last entry.
   *
   * Store `source.zxid`, `source.head`, the znodes from `source.next` until that returns none, and then
   * `source.digest()`. Close `source` before calling `done`, even if the call fails. A replica saves one snapshot at a
   * time, so the store can reject a call while another is in progress.
   */
  saveSnapshot(source: SnapshotSource, done: Done): void;
  /**
   * Reads the durable entries after `after`, up to and including `upTo` or to the end of the log, for a lagging
   * learner or a change stream. Calls `sink` for each in order, with a new entry as for {@link RecoverySink.entry}. If `sink` returns
   * false, the call stops and succeeds.
   *
   * Fails if no entry in the log has the zxid `after` (a snapshot does not count), if the range has a gap, or if the
   * entries have more than `maxBytes` bytes in total. A learner that received entries with a gap would lose committed
   * writes (ZOOKEEPER-2846). After a failure, the caller discards what `sink` has received.
   *
   * With `orSnapshot`, `after` can also be the zxid of a snapshot that the log continues. If a store ignores that
   * parameter, a change stream needs a new copy at such a position.
   */
  readLog(
    after: Long,
    upTo: Long,
    maxBytes: number,
    sink: (entry: LogEntry) => boolean,
    done: Done,
    orSnapshot?: boolean,
  ): void;
  /**
   * Deletes all but the newest `keep` snapshots, and the entries before the oldest remaining one. The entry with that
   * snapshot's zxid stays, so that {@link readLog} can start after it. A log in segments can keep the segment that
   * holds this entry. Without a snapshot, nothing is deleted. Fails if `keep` is less than 1.
   */
  purge(keep: number, done: Done): void;
  /** Reports the disk space used, or an error if that cannot be read now. A store without a disk omits this method. */
  usage?(done: (error: Error | null, usage?: DiskUsage) => void): void;
  /**
   * The size of the entries since the last snapshot, for scheduling the next: their `bytes`, plus any overhead of the
   * store. {@link append} adds to it, and {@link recover} sets it to the size of the entries that it replays. It is 0
   * as soon as {@link saveSnapshot} has returned, and once {@link installSnapshot} has completed.
   */
  readonly logBytesSinceSnapshot: number;
  /** Caps the option `snapSizeLimitInKb`, for a store with little capacity for its log. It can change at any time. */
  readonly maxSnapSizeLimitInKb?: number;
  /** The size of the largest tree for which the store has room, which caps the default of `memoryBudget`. */
  readonly maxTreeBytes?: number;
  /** How many more bytes the store can take now, so that the replica avoids a snapshot or a catch-up that is larger. */
  readonly freeBytes?: number;
  /**
   * Releases everything: after `done`, no file handle is open and nothing more is written. Each call in flight either
   * completes or fails, and its callback is still called. Closing a store that is not open only calls `done`.
   */
  close(done: () => void): void;
}
