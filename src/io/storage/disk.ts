import { type ErrorCode, ZabError } from '../../base/model/errors.ts';
import { allocBytes, readUtf8 } from '../../base/util/bytes.ts';
import { isError } from '../../base/util/exceptions.ts';
import { decodeText } from '../../base/util/text-file.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { FileSystem, LockNotes, OpenFile, OpenMode } from '../../seams/file-system.ts';
import type { NewGunzip } from '../../seams/gunzip.ts';
import type { DescriptorWait } from './descriptor-wait.ts';
import { type AsyncCall, Cancelled, release, type Steps, step } from './steps.ts';

/** A failed file operation, with the system's code if it has one. The message names the operation, path and cause. */
export class DiskError extends ZabError {
  constructor(operation: string, path: string, cause: Error) {
    const code = 'code' in cause && typeof cause.code === 'string' ? cause.code : '';
    const message = `${operation} ${path}: ${cause.message}`;
    super((code || 'STORAGE_FAILED') as ErrorCode, message, 'unknown', undefined, { cause });
  }
}

/**
 * The size of a file's first read. Each later read doubles, up to `fileReadBytes`, because code that runs for the first
 * time is many times slower.
 */
const FIRST_READ_BYTES = 0x1000;

/** The file system as steps. Errors name the operation and the path. */
export class Disk {
  readonly #fs: FileSystem;
  /** If false, nothing is synced, and a machine crash can lose data. */
  readonly fsync: boolean;
  /** Undefined if the host cannot decompress gzip. */
  readonly gunzip: NewGunzip | undefined;
  readonly #wait: DescriptorWait | undefined;

  /** Without `wait`, running out of file descriptors is an error like any other. */
  constructor(fs: FileSystem, fsync: boolean, gunzip?: NewGunzip, wait?: DescriptorWait) {
    this.#wait = wait;
    this.#fs = fs;
    this.fsync = fsync;
    this.gunzip = gunzip;
  }

  /** A call that needs a file descriptor. */
  #opening<T = void>(call: AsyncCall<T>): Steps<T> {
    return this.#wait?.retry(() => step(call)) ?? step(call);
  }

  *open(path: string, mode: OpenMode): Steps<DiskFile> {
    const effective = mode === 'createDurable' && !this.fsync ? 'create' : mode;
    const file = yield* withDiskError(
      'open',
      path,
      this.#opening<OpenFile>((done) => this.#fs.open(path, effective, done)),
    );
    return new DiskFile(path, file, this.fsync);
  }

  *readdir(path: string): Steps<readonly string[]> {
    return yield* withDiskError(
      'list',
      path,
      this.#opening<readonly string[]>((done) => this.#fs.readdir(path, done)),
    );
  }

  /** Like {@link readdir}, but a directory that does not exist is empty. */
  *namesIn(path: string): Steps<readonly string[]> {
    try {
      return yield* this.readdir(path);
    } catch (error) {
      if (error instanceof DiskError && error.code === 'ENOENT') return [];
      throw error;
    }
  }

  /** The size of a file in bytes; -1 if it does not exist. */
  *size(path: string): Steps<number> {
    return yield* withDiskError(
      'stat',
      path,
      step<number>((done) => this.#fs.stat(path, done)),
    );
  }

  /** When a file was last modified, in ms since 1970; undefined if that cannot be determined. */
  *mtime(path: string): Steps<number | undefined> {
    if (this.#fs.mtime === undefined) return undefined;
    return yield* step<number | undefined>((done) => this.#fs.mtime?.(path, (_error, time) => done(null, time)));
  }

  get knowsSpace(): boolean {
    return this.#fs.space !== undefined;
  }

  /** See FileSystem.space. Undefined if that cannot be determined; some file systems report a size of 0. */
  *space(path: string): Steps<Space | undefined> {
    if (!this.knowsSpace) return undefined;
    return yield* step((done) =>
      this.#fs.space?.(path, (_error, space) => done(null, space?.total ? space : undefined)),
    );
  }

  *rename(from: string, to: string): Steps<void> {
    yield* withDiskError(
      'rename',
      from,
      step((done) => this.#fs.rename(from, to, done)),
    );
  }

  *unlink(path: string): Steps<void> {
    yield* withDiskError(
      'delete',
      path,
      step((done) => this.#fs.unlink(path, done)),
    );
  }

  /** Deletes a file durably, if it exists. */
  *remove(path: string): Steps<void> {
    if ((yield* this.size(path)) < 0) return;
    yield* this.unlink(path);
    yield* this.#syncName(path);
  }

  /** Creates an empty file durably, unless it exists. */
  *touch(path: string): Steps<void> {
    if ((yield* this.size(path)) < 0) yield* (yield* this.open(path, 'create')).close();
    yield* this.#syncName(path);
  }

  #syncName(path: string): Steps<void> {
    return this.syncDir(path.slice(0, path.lastIndexOf('/')));
  }

  /** Removes a directory if it exists and is empty, and the file system supports that. */
  *removeIfEmpty(path: string): Steps<void> {
    if (this.#fs.rmdir === undefined) return;
    try {
      yield* withDiskError(
        'delete',
        path,
        step((done) => this.#fs.rmdir?.(path, done)),
      );
    } catch (error) {
      if (!(error instanceof DiskError && ['ENOENT', 'ENOTEMPTY', 'EEXIST', 'EBUSY'].includes(error.code))) throw error;
    }
  }

  *mkdir(path: string): Steps<void> {
    yield* withDiskError(
      'create',
      path,
      this.#opening((done) => this.#fs.mkdir(path, done)),
    );
  }

  *syncDir(path: string): Steps<void> {
    if (this.fsync)
      yield* withDiskError(
        'sync',
        path,
        this.#opening((done) => this.#fs.fsyncDir(path, done)),
      );
  }

  *lock(path: string, notes: LockNotes): Steps<Steps<void>> {
    const unlock = yield* this.#opening<(done: (error: Error | null) => void) => void>((done) =>
      this.#fs.lock(path, done, notes),
    );
    return withDiskError('unlock', path, release(unlock));
  }

  /** The first 4096 bytes of a hand-written file, as text; undefined if it does not exist. */
  *readText(path: string): Steps<string | undefined> {
    const bytes = yield* this.readStart(path, 4096);
    return bytes === undefined ? undefined : decodeText(bytes);
  }

  /** The text of a file that this library wrote; undefined if it does not exist. */
  *readUtf8(path: string): Steps<string | undefined> {
    const bytes = yield* this.readStart(path, Number.POSITIVE_INFINITY);
    return bytes === undefined ? undefined : readUtf8(bytes, 0, bytes.length);
  }

  /** The first `limit` bytes of a file; undefined if it does not exist. */
  *readStart(path: string, limit: number): Steps<Uint8Array | undefined> {
    const size = yield* this.size(path);
    if (size < 0) return undefined;
    const file = yield* this.open(path, 'read');
    try {
      const bytes = allocBytes(Math.min(size, limit));
      return bytes.subarray(0, yield* file.read(bytes, 0, bytes.length, 0));
    } finally {
      yield* file.close();
    }
  }

  /**
   * Replaces the content of a file atomically and durably: after a crash the file has the old or the new content, never
   * a mixture. It writes and syncs a temporary file, renames it and syncs the directory (ZOOKEEPER-2307,
   * ZOOKEEPER-4269). The temporary file is `name.tmp`, as in ZooKeeper. Any leftover from an interrupted write was
   * removed when the store was opened.
   */
  *replace(directory: string, name: string, content: Uint8Array): Steps<void> {
    const temporary = `${directory}/${name}.tmp`;
    const file = yield* this.open(temporary, 'createDurable');
    try {
      yield* file.write(content, content.length, 0);
      if (!file.file.durableWrites) yield* file.sync();
    } finally {
      yield* file.close();
    }
    yield* this.rename(temporary, `${directory}/${name}`);
    yield* this.syncDir(directory);
  }

  /**
   * Reads `path` from byte `start` to byte `end` into new buffers, until `take` returns false. While `take` processes one
   * chunk, the next is being read.
   */
  *readChunks(path: string, end: number, take: (chunk: Uint8Array) => boolean, start = 0): Steps<void> {
    const file = yield* this.open(path, 'read');
    const ahead = new ReadAhead(file, start, end);
    try {
      for (let chunk = yield* ahead.next(); chunk !== null; chunk = yield* ahead.next()) if (!take(chunk)) return;
    } finally {
      yield* ahead.end();
      yield* file.close();
    }
  }
}

/**
 * Reads a file in chunks, always one chunk ahead. After receiving a chunk, the caller must call `next` or `end` before
 * anything else happens.
 */
class ReadAhead {
  readonly #file: DiskFile;
  readonly #end: number;
  #at: number;
  #length = Math.min(FIRST_READ_BYTES, THRESHOLDS.fileReadBytes);
  #chunk = allocBytes(0);
  #isReading = false;
  #done: (error: Error | null, count: number) => void = () => {};

  constructor(file: DiskFile, start: number, end: number) {
    this.#file = file;
    this.#at = start;
    this.#end = end;
    this.#begin();
  }

  #begin(): void {
    const want = Math.min(this.#length, this.#end - this.#at);
    if (want <= 0) return;
    this.#length = Math.min(2 * want, THRESHOLDS.fileReadBytes);
    this.#isReading = true;
    this.#chunk = allocBytes(want);
    this.#file.file.read(this.#chunk, 0, want, this.#at, (error, count) => {
      this.#isReading = false;
      this.#done(error, count);
    });
  }

  /** The next chunk; null at the end. */
  *next(): Steps<Uint8Array | null> {
    if (!this.#isReading) return null;
    const count = yield* withDiskError(
      'read',
      this.#file.path,
      step<number>((done) => {
        this.#done = done;
      }),
    );
    const chunk = this.#chunk;
    this.#at += count;
    if (count > 0) this.#begin();
    return count === 0 ? null : chunk.subarray(0, count);
  }

  /** Waits for the read in flight: the file must not be closed before it completes. */
  *end(): Steps<void> {
    if (!this.#isReading) return;
    yield* release((done) => {
      this.#done = () => done(null);
    });
  }
}

/** An open file as steps. */
export class DiskFile {
  readonly #fsync: boolean;

  constructor(
    readonly path: string,
    readonly file: OpenFile,
    fsync: boolean,
  ) {
    this.#fsync = fsync;
  }

  *read(into: Uint8Array, at: number, length: number, position: number): Steps<number> {
    return yield* withDiskError(
      'read',
      this.path,
      step<number>((done) => this.file.read(into, at, length, position, done)),
    );
  }

  *write(bytes: Uint8Array, length: number, position: number): Steps<void> {
    yield* withDiskError(
      'write',
      this.path,
      step((done) => this.file.write(bytes, length, position, done)),
    );
  }

  *truncate(size: number): Steps<void> {
    yield* withDiskError(
      'truncate',
      this.path,
      step((done) => this.file.truncate(size, done)),
    );
  }

  *sync(): Steps<void> {
    if (this.#fsync)
      yield* withDiskError(
        'sync',
        this.path,
        step((done) => this.file.datasync(done)),
      );
  }

  *close(): Steps<void> {
    yield* withDiskError(
      'close',
      this.path,
      release((done) => this.file.close(done)),
    );
  }
}

function* withDiskError<T>(operation: string, path: string, steps: Steps<T>): Steps<T> {
  try {
    return yield* steps;
  } catch (error) {
    // A cancellation is not a failure of the disk.
    if (error instanceof Cancelled || !isError(error)) throw error;
    throw new DiskError(operation, path, error);
  }
}

/** See FileSystem.space. */
export interface Space {
  readonly free: number;
  readonly total: number;
  readonly device?: number;
}
