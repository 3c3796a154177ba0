import type { Clock } from '../../../../src/seams/clock.ts';
import type { FileSystem } from '../../../../src/seams/file-system.ts';

/** A file system on which each call that needs a file descriptor fails with EMFILE if `isShort` says so. */
export function withShortages(fs: FileSystem, clock: Clock, isShort: () => boolean): FileSystem {
  const guard = (done: (error: Error) => void, call: () => void): void => {
    if (isShort()) clock.defer(() => done(Object.assign(new Error('EMFILE: too many open files'), { code: 'EMFILE' })));
    else call();
  };
  return {
    open: (path, mode, done) => guard(done, () => fs.open(path, mode, done)),
    readdir: (path, done) => guard(done, () => fs.readdir(path, done)),
    mkdir: (path, done) => guard(done, () => fs.mkdir(path, done)),
    fsyncDir: (path, done) => guard(done, () => fs.fsyncDir(path, done)),
    lock: (path, done, notes) => guard(done, () => fs.lock(path, done, notes)),
    stat: (path, done) => fs.stat(path, done),
    rename: (from, to, done) => fs.rename(from, to, done),
    unlink: (path, done) => fs.unlink(path, done),
  };
}
