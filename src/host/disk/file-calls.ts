type Result<T = void> = (error: Error | null, value: T) => void;
type Failure = (error: Error | null) => void;

/**
 * The `node:fs` functions that a running replica calls. That module runs them in libuv's thread pool, which the entire
 * process shares.
 */
export interface FileCalls {
  open(path: string, flags: number, mode: number, done: Result<number>): void;
  read(fd: number, into: Uint8Array, at: number, length: number, position: number, done: Result<number>): void;
  write(fd: number, bytes: Uint8Array, at: number, length: number, position: number, done: Result<number>): void;
  ftruncate(fd: number, size: number, done: Failure): void;
  fdatasync(fd: number, done: Failure): void;
  fsync(fd: number, done: Failure): void;
  close(fd: number, done: Failure): void;
  readdir(path: string, done: Result<string[]>): void;
  stat(path: string, done: Result<{ readonly size: number }>): void;
  rename(from: string, to: string, done: Failure): void;
  unlink(path: string, done: Failure): void;
  mkdir(path: string, options: { readonly recursive: true }, done: (error: Error | null, first?: string) => void): void;
  rmdir(path: string, done: Failure): void;
  writeFile(path: string, text: string, options: { readonly flag: string }, done: Failure): void;
  utimes(path: string, accessed: Date, modified: Date, done: Failure): void;
}
