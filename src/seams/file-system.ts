/**
 * A completion callback. It is called exactly once, and never synchronously. An error has the system's error code in
 * `code` (`ENOSPC`, `EIO`, `ENOENT` ...).
 */
export type FileDone = (error: Error | null) => void;

/**
 * How a file is opened.
 *
 * - `read`: an existing file.
 * - `create`: a new file, for writing; fails with EEXIST if it exists.
 * - `createDurable`: the same, and each completed write is durable where the system supports that.
 * - `modify`: an existing file, for writing.
 */
export type OpenMode = 'read' | 'create' | 'createDurable' | 'modify';

/** An open file. One write or truncation runs at a time; reads and syncs can run concurrently. No method throws. */
export interface OpenFile {
  /** Whether a completed {@link write} is already durable, so that no {@link datasync} is needed. */
  readonly durableWrites: boolean;
  /**
   * Reads up to `length` bytes at `position` into `into`, starting at index `at`. `count` is smaller only at the end of
   * the file.
   */
  read(
    into: Uint8Array,
    at: number,
    length: number,
    position: number,
    done: (error: Error | null, count: number) => void,
  ): void;
  /**
   * Writes the first `length` bytes of `bytes` at `position`: all of them, or it fails. `bytes` must not change until
   * the write completes.
   */
  write(bytes: Uint8Array, length: number, position: number, done: FileDone): void;
  /** Truncates the file to `size`, or extends it with zeros. Durable after the next {@link datasync}. */
  truncate(size: number, done: FileDone): void;
  /** Makes the written data and the file's size durable. */
  datasync(done: FileDone): void;
  /** Releases the file. It does not make anything durable. */
  close(done: FileDone): void;
}

/** Notifications about a lock, in addition to the result of acquiring it. */
export interface LockNotes {
  /** Determining whether the current holder is alive takes time. `abort` aborts the wait with an error. */
  waiting(reason: string, abort: () => void): void;
  /** The lock was lost without being released, so another process might hold it. */
  lost(error: Error): void;
}

/**
 * The byte-level interface below the file storage. It lets a simulator tear writes, lose unsynced data and fill disks
 * underneath the real code. Paths use `/`. A new name, a rename or an unlink is durable only after {@link fsyncDir} of
 * its directory. No method throws, and every callback is called like a {@link FileDone}.
 *
 * The storage acts on error codes. A missing file or directory must be `ENOENT`, except in {@link stat}. After `EMFILE`
 * or `ENFILE` it waits for a file descriptor and retries.
 */
export interface FileSystem {
  /** Opens a file. */
  open(path: string, mode: OpenMode, done: (error: Error | null, file?: OpenFile) => void): void;
  /** The names of the files and directories in a directory, without its path, in any order. */
  readdir(path: string, done: (error: Error | null, names?: readonly string[]) => void): void;
  /** Size of a file in bytes; -1 if there is no such file. */
  stat(path: string, done: (error: Error | null, size?: number) => void): void;
  /**
   * When a file was last modified, in ms since 1970. Without this method, monitoring does not show the age of the
   * snapshot that a server has started from.
   */
  mtime?(path: string, done: (error: Error | null, time?: number) => void): void;
  /**
   * The size of the volume that holds a directory, and how much of it this process can still use, in bytes. Without
   * this method, the storage does not adapt to a small or full volume. `device` identifies the volume. Without it,
   * two volumes of the same size count as one.
   */
  space?(
    path: string,
    done: (
      error: Error | null,
      space?: { readonly free: number; readonly total: number; readonly device?: number },
    ) => void,
  ): void;
  /** Renames a file atomically, also into another directory. Replaces `to` if it exists. */
  rename(from: string, to: string, done: FileDone): void;
  /** Deletes a file. */
  unlink(path: string, done: FileDone): void;
  /** Durably creates a directory and its parents; succeeds if it already exists. */
  mkdir(path: string, done: FileDone): void;
  /**
   * Removes an empty directory, or fails with `ENOTEMPTY`. Without this method, evicted quarantines leave empty
   * directories.
   */
  rmdir?(path: string, done: FileDone): void;
  /** Makes a directory's entries durable. Succeeds if the file system has no such operation: an error is fatal. */
  fsyncDir(path: string, done: FileDone): void;
  /**
   * Acquires the lock `path` for this store object, excluding others in this and in other processes, or fails with an
   * error that names the holder. If that is a `ZabError` with the code `DIRECTORY_LOCKED`, a node retries until its
   * `releaseTimeout`. A dead process's lock is ignored. `unlock` releases it.
   */
  lock(path: string, done: (error: Error | null, unlock?: (done: FileDone) => void) => void, notes?: LockNotes): void;
}
