type ResultCallback<T = void> = (error: Error | null, value: T) => void;
type ErrorCallback = (error: Error | null) => void;

/**
 * The `node:fs` functions that a running replica calls. That module runs them in libuv's thread pool, which the entire
 * process shares.
 */
export interface FileCalls {
  open(path: string, flags: number, mode: number, done: ResultCallback<number>): void;
  read(fd: number, into: Uint8Array, at: number, length: number, position: number, done: ResultCallback<number>): void;
  write(
    fd: number,
    bytes: Uint8Array,
    at: number,
    length: number,
    position: number,
    done: ResultCallback<number>,
  ): void;
  ftruncate(fd: number, size: number, done: ErrorCallback): void;
  fdatasync(fd: number, done: ErrorCallback): void;
  fsync(fd: number, done: ErrorCallback): void;
  close(fd: number, done: ErrorCallback): void;
  readdir(path: string, done: ResultCallback<string[]>): void;
  stat(
    path: string,
    done: ResultCallback<Readonly<Record<'size' | 'mtimeMs' | 'mode' | 'uid' | 'gid' | 'dev', number>>>,
  ): void;
  statfs(path: string, done: ResultCallback<Readonly<Record<'frsize' | 'bsize' | 'blocks' | 'bavail', number>>>): void;
  chmod(path: string, mode: number, done: ErrorCallback): void;
  chown(path: string, uid: number, gid: number, done: ErrorCallback): void;
  rename(from: string, to: string, done: ErrorCallback): void;
  unlink(path: string, done: ErrorCallback): void;
  mkdir(
    path: string,
    options: { readonly recursive: true; readonly mode: number },
    done: (error: Error | null, first?: string) => void,
  ): void;
  rmdir(path: string, done: ErrorCallback): void;
  writeFile(path: string, text: string, options: { readonly flag: string }, done: ErrorCallback): void;
  utimes(path: string, accessed: Date, modified: Date, done: ErrorCallback): void;
}
