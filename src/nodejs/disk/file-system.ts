import * as fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import { countTraffic } from '../../base/util/traffic.ts';
import { defaultLogger } from '../../client/session/logging.ts';
import type { ChainingFile, WriteChain } from '../../seams/chained-writes.ts';
import type { FileDone, FileSystem, OpenFile, OpenMode } from '../../seams/file-system.ts';
import { deleteFile, openFile, renameFile } from './busy-files.ts';
import type { FileCalls } from './file-calls.ts';
import { type FileAccess, FileModes } from './file-modes.ts';
import { startIoThread } from './io-thread.ts';
import { pooledCalls } from './pooled-calls.ts';
import { takeLock } from './process-lock.ts';
import { syncDirectory } from './sync-directory.ts';
import { WriteThread } from './write-thread.ts';

/**
 * O_DSYNC where it makes each write durable. On macOS only F_FULLFSYNC does, which `fsync` uses
 * there. Windows has no such flag.
 */
const DSYNC = process.platform === 'linux' || process.platform === 'freebsd' ? (fs.constants.O_DSYNC ?? 0) : 0;

/** Node.js reports success as null, Deno as undefined. */
const normalized =
  (done: FileDone) =>
  (error?: Error | null): void =>
    done(error ?? null);

/** The executors of file calls. A file stays with the one that opened it. */
interface Lanes {
  /** The log, the epochs and directories: everything that acknowledgements wait for. */
  readonly urgent: FileCalls;
  /** Potentially slow work: snapshots, reads and deletions. */
  readonly bulk: FileCalls;
}

/** The real file system. */
export const nodeFileSystem = (access: FileAccess = {}): FileSystem =>
  fileSystemOn(() => ({ urgent: pooledCalls, bulk: pooledCalls }), access);

/**
 * The real file system, isolated from the application's work in libuv's thread pool. Both of its threads start with the
 * first call: later there might be no file descriptors left to start one.
 */
export function threadedFileSystem(access: FileAccess = {}): FileSystem {
  let lanes: Lanes | undefined;
  return fileSystemOn(
    () => (lanes ??= { urgent: startIoThread('log I/O'), bulk: startIoThread('snapshot I/O') }),
    access,
  );
}

function fileSystemOn(lanes: () => Lanes, access: FileAccess): FileSystem {
  const modes = new FileModes(() => lanes().urgent, access);
  const unsynced = new Map<string, string>();
  let hasWarned = false;
  const fsyncDir: FileSystem['fsyncDir'] = (path, done) =>
    syncDirectory(lanes().urgent, path, (error, refusal) => {
      if (refusal !== undefined && !hasWarned) {
        hasWarned = true;
        defaultLogger(
          'warn',
          `${path}: the file system cannot sync directories (${refusal}), so a power loss might lose new files`,
        );
      }
      done(error);
    });
  return {
    open(path, mode, done) {
      const calls = mode === 'createDurable' ? lanes().urgent : lanes().bulk;
      const opened = (fd: number): void => done(null, new NodeFile(calls, fd, mode === 'createDurable' && DSYNC !== 0));
      if (mode === 'read' || mode === 'modify')
        return openFile(calls, path, flagsOf(mode), 0, (error, fd) => (error ? done(error) : opened(fd)));
      settle(modes.modeOf(path), (modeError, permissions) => {
        if (modeError) return done(modeError);
        openFile(calls, path, flagsOf(mode), permissions!, (error, fd) =>
          error ? done(error) : settle(modes.created(path), () => opened(fd)),
        );
      });
    },
    readdir: (path, done) => lanes().urgent.readdir(path, (error, names) => done(error ?? null, names)),
    stat(path, done) {
      lanes().urgent.stat(path, (error: NodeJS.ErrnoException | null, stats) => {
        if (!error) done(null, stats.size);
        else if (error.code === 'ENOENT') done(null, -1);
        else done(error);
      });
    },
    mtime: (path, done) =>
      lanes().urgent.stat(path, (error, stats) => (error ? done(error) : done(null, stats.mtimeMs))),
    space(path, done) {
      try {
        lanes().urgent.statfs(path, (error, stats) => {
          if (error) return done(error);
          // Node.js 26.0 reports no `frsize`. On most volumes the two sizes are equal.
          const block = stats.frsize ?? stats.bsize;
          const space = { free: stats.bavail * block, total: stats.blocks * block };
          lanes().urgent.stat(path, (failure, found) =>
            failure ? done(failure) : done(null, { ...space, device: found.dev }),
          );
        });
      } catch (error) {
        // Another runtime might lack the function, or deny it.
        process.nextTick(done, error as Error);
      }
    },
    rename: (from, to, done) => settle(modes.replacing(from, to), () => renameFile(lanes().urgent, from, to, done)),
    unlink: (path, done) => deleteFile(lanes().bulk, path, done),
    mkdir: (path, done) => mkdir(modes, fsyncDir, path, unsynced, done),
    rmdir: (path, done) => lanes().bulk.rmdir(path, normalized(done)),
    fsyncDir,
    lock: (path, done, notes) =>
      settle(modes.modeOf(path), (error, mode) =>
        error ? done(error) : takeLock(path, done, notes, undefined, lanes().urgent, mode),
      ),
  };
}

/** Calls back outside the promise, where an exception of `done` would become a rejection. */
function settle<T>(work: Promise<T>, done: (error: Error | null, value?: T) => void): void {
  work.then(
    (value) => process.nextTick(done, null, value),
    (error) => process.nextTick(done, error),
  );
}

function flagsOf(mode: OpenMode): number {
  const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL } = fs.constants;
  switch (mode) {
    case 'read':
      return O_RDONLY;
    case 'modify':
      return O_RDWR;
    case 'create':
      return O_RDWR | O_CREAT | O_EXCL;
    case 'createDurable':
      return O_RDWR | O_CREAT | O_EXCL | DSYNC;
  }
}

/** `unsynced` maps a path to the first directory that a failed call created for it. The next call syncs from there. */
function mkdir(
  modes: FileModes,
  fsyncDir: FileSystem['fsyncDir'],
  path: string,
  unsynced: Map<string, string>,
  done: FileDone,
): void {
  const made = (first: string): void => void unsynced.set(path, unsynced.get(path) ?? first);
  settle(modes.mkdir(path, made), (error) => {
    const first = unsynced.get(path);
    if (error || first === undefined) return done(error ?? null);
    unsynced.delete(path);
    const top = resolve(first);
    const syncAbove = (directory: string): void =>
      fsyncDir(dirname(directory), (syncError) => {
        if (syncError) unsynced.set(path, first);
        const above = dirname(directory);
        if (syncError || directory === top || directory === above) done(syncError);
        else syncAbove(above);
      });
    syncAbove(resolve(path));
  });
}

class NodeFile implements ChainingFile {
  readonly #calls: FileCalls;
  readonly #fd: number;
  /** Exists once a chain was wanted. */
  #thread: WriteThread | undefined;

  constructor(
    calls: FileCalls,
    fd: number,
    readonly durableWrites: boolean,
  ) {
    this.#calls = calls;
    this.#fd = fd;
  }

  read(
    into: Uint8Array,
    at: number,
    length: number,
    position: number,
    done: (error: Error | null, count: number) => void,
  ): void {
    const next = (from: number): void => {
      this.#calls.read(this.#fd, into, at + from, length - from, position + from, (error, n) => {
        if (error) return done(error, 0);
        countTraffic(n);
        if (n === 0 || from + n === length) done(null, from + n);
        else next(from + n);
      });
    };
    next(0);
  }

  write(bytes: Uint8Array, length: number, position: number, done: FileDone): void {
    countTraffic(length);
    // A chain might have to wait for this write, which therefore must not queue behind a snapshot.
    if (this.#thread?.takes(length))
      return this.#thread.write([{ fd: this.#fd, write: { bytes, length, position } }], done);
    const next = (from: number): void => {
      this.#calls.write(this.#fd, bytes, from, length - from, position + from, (error, n) => {
        if (error) done(error);
        else if (from + n < length) next(from + n);
        else done(null);
      });
    };
    next(0);
  }

  chainAfter(other: OpenFile, length: number): WriteChain | undefined {
    if (!(#fd in other)) return undefined;
    // A program that has not asked for threads might forbid them, and libuv's pool is only slightly slower.
    this.#thread ??= new WriteThread(this.#calls === pooledCalls ? undefined : defaultLogger);
    const thread = this.#thread;
    thread.count();
    if (!thread.takes(length)) return undefined;
    return (first, second, done) =>
      thread.write(
        [
          { fd: other.#fd, write: first },
          { fd: this.#fd, write: second },
        ],
        (error, index) => (index === 0 ? done(error, null) : done(null, error)),
      );
  }

  truncate(size: number, done: FileDone): void {
    this.#calls.ftruncate(this.#fd, size, normalized(done));
  }

  datasync(done: FileDone): void {
    this.#calls.fdatasync(this.#fd, normalized(done));
  }

  close(done: FileDone): void {
    const close = (): void => this.#calls.close(this.#fd, normalized(done));
    if (this.#thread === undefined) close();
    else this.#thread.end(close);
  }
}
