import type Long from 'long';
import type { Clock } from '../../../seams/clock.ts';
import type { Storage } from '../../../seams/storage.ts';

/** The storage under test, empty and not open. A test that needs a missing optional method is skipped. */
export interface StorageHarness {
  readonly storage: Storage;
  readonly clock: Clock;
  /**
   * Creates a new storage over the same data, as the next process would. Called after the previous one is closed or has
   * crashed. If it returns the same object, the test of the lock is skipped.
   */
  reopen(): Storage;
  /** Releases the harness's resources. */
  dispose(): Promise<void>;
  /**
   * Acts as if the process were killed at this instant: the next {@link reopen} finds only what is committed by now, and
   * no lock. Copy the database's files and reopen the copy, or destroy its connection.
   *
   * It is called from inside the store's callbacks, snapshot sources and writes, so it must take effect before it
   * returns. The old storage can keep running, but must not reach the data. The suite does not close it: `dispose` can.
   */
  crash?(): void;
  /**
   * From now on, calls `before` ahead of each write of the open storage, such as an SQL statement or a commit, but not
   * a rollback. If `before` throws, that write must fail as after an I/O error. The suite fails each write of a call in
   * turn, and calls {@link crash} at each, which exposes a missing transaction.
   */
  interceptWrites?(before: () => void): void;
  /** Deletes or corrupts the stored log entry with this zxid. Called while the storage is closed. */
  damageEntry?(zxid: Long): void | Promise<void>;
}
