import { closeSync, existsSync, openSync, readdirSync, readSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import type { FileDone, FileSystem, OpenFile, OpenMode } from '../../seams/file-system.ts';

/** A file in the overlay: the first `kept` bytes of the real file `origin`, plus the writes made on top of them. */
interface OverlayFile {
  readonly origin?: string;
  kept: number;
  size: number;
  writes: { readonly position: number; readonly bytes: Uint8Array }[];
}

/**
 * A copy-on-write file system that reads the real one and holds all changes in memory. A storage that is opened on it
 * runs every check and repair of a real start without modifying the disk. It takes no locks.
 */
export class DryRunFileSystem implements FileSystem {
  /** By real path. Null stands for a deleted file. */
  readonly #files = new Map<string, OverlayFile | null>();
  readonly #directories = new Set<string>();

  open(path: string, mode: OpenMode, done: (error: Error | null, file?: OpenFile) => void): void {
    later(done, () => {
      const isNew = mode === 'create' || mode === 'createDurable';
      const file = isNew ? { kept: 0, size: 0, writes: [] } : this.#existing(path);
      if (mode !== 'read') this.#files.set(realPath(path), file);
      return opened(file);
    });
  }

  readdir(path: string, done: (error: Error | null, names?: readonly string[]) => void): void {
    later(done, () => {
      const directory = realPath(path);
      const real = this.#directories.has(directory) ? [] : readdirSync(directory).map((name) => join(directory, name));
      const all = [...new Set([...real, ...this.#files.keys(), ...this.#directories])];
      return all
        .filter((entry) => dirname(entry) === directory && this.#files.get(entry) !== null)
        .map((entry) => basename(entry));
    });
  }

  stat(path: string, done: (error: Error | null, size?: number) => void): void {
    later(done, () => (this.#directories.has(realPath(path)) ? 0 : (this.#find(path)?.size ?? -1)));
  }

  rename(from: string, to: string, done: FileDone): void {
    later(done, () => this.#files.set(realPath(to), this.#existing(from)).set(realPath(from), null));
  }

  unlink(path: string, done: FileDone): void {
    later(done, () => this.#files.set(realPath(path), null));
  }

  mkdir(path: string, done: FileDone): void {
    later(done, () => {
      for (let directory = realPath(path); !existsSync(directory); directory = dirname(directory))
        this.#directories.add(directory);
    });
  }

  fsyncDir(_path: string, done: FileDone): void {
    succeed(done);
  }

  lock(_path: string, done: (error: Error | null, unlock?: (done: FileDone) => void) => void): void {
    later(done, () => succeed);
  }

  #find(path: string): OverlayFile | null {
    const known = this.#files.get(realPath(path));
    if (known !== undefined) return known;
    const size = statSync(path, { throwIfNoEntry: false })?.size;
    return size === undefined ? null : { origin: path, kept: size, size, writes: [] };
  }

  #existing(path: string): OverlayFile {
    const file = this.#find(path);
    if (file === null) throw Object.assign(new Error('no such file'), { code: 'ENOENT' });
    return file;
  }
}

/** Resolves the links in the part of a path that exists. */
const realPath = (path: string): string =>
  existsSync(path) ? realpathSync(path) : join(realPath(dirname(resolve(path))), basename(path));

function opened(file: OverlayFile): OpenFile {
  const fd = file.origin === undefined ? undefined : openSync(file.origin, 'r');
  const read = (into: Uint8Array, from: number): number => {
    into.fill(0);
    if (fd !== undefined && from < file.kept) readSync(fd, into, 0, Math.min(into.length, file.kept - from), from);
    for (const { position, bytes } of file.writes) {
      const [start, end] = [Math.max(from, position), Math.min(from + into.length, position + bytes.length)];
      if (start < end) into.set(bytes.subarray(start - position, end - position), start - from);
    }
    return into.length;
  };
  return {
    durableWrites: true,
    read: (into, at, length, position, done) =>
      later<number>(
        (error, count = 0) => done(error, count),
        () => read(into.subarray(at, at + Math.max(0, Math.min(length, file.size - position))), position),
      ),
    write(bytes, length, position, done) {
      file.writes.push({ position, bytes: new Uint8Array(bytes.subarray(0, length)) });
      file.size = Math.max(file.size, position + length);
      succeed(done);
    },
    truncate(size, done) {
      file.writes = file.writes.map(({ position, bytes }) => ({
        position,
        bytes: bytes.subarray(0, Math.max(0, size - position)),
      }));
      file.kept = Math.min(file.kept, size);
      file.size = size;
      succeed(done);
    },
    datasync: succeed,
    close: (done) => later(done, () => fd !== undefined && closeSync(fd)),
  };
}

const succeed = (done: FileDone): void => void setImmediate(done, null);

function later<T>(done: (error: Error | null, value?: T) => void, work: () => T): void {
  try {
    setImmediate(done, null, work());
  } catch (error) {
    setImmediate(done, error as Error);
  }
}
