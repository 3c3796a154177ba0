import { monotonicNow, setTimeout } from '../../base/util/host-timers.ts';
import type { FileDone } from '../../seams/file-system.ts';
import type { FileCalls } from './file-calls.ts';

/*
 * On Windows, a program that has a file open, such as a backup or a virus scanner, can prevent others from opening,
 * replacing or deleting it. The failed call has changed nothing, so it is retried. Other systems make one attempt.
 */

/** How long a file can be busy before the error is reported, in ms. */
const BUSY_TIMEOUT = 10_000;
/** The delay between attempts doubles from 1 ms up to this. */
const MAX_DELAY = 100;

type Done<T> = (error: NodeJS.ErrnoException | null, value: T) => void;

/** Windows reports a busy file with the same codes as missing permissions. */
const isBusy = (error: NodeJS.ErrnoException | null): boolean =>
  error?.code === 'EBUSY' || error?.code === 'EPERM' || error?.code === 'EACCES';

export function openFile(calls: FileCalls, path: string, flags: number, mode: number, done: Done<number>): void {
  // EPERM is not retried here: for `open` it usually does mean missing permissions.
  const isLocked = (error: NodeJS.ErrnoException | null): boolean => error?.code === 'EBUSY';
  repeatWhile(isLocked, (attempted) => calls.open(path, flags, mode, attempted), done);
}

export function renameFile(calls: FileCalls, from: string, to: string, done: FileDone): void {
  repeatWhile<void>(isBusy, (attempted) => calls.rename(from, to, attempted), done);
}

/**
 * On Windows the name of a deleted file can remain until its last reader closes it. Until then it is listed and cannot
 * be used again, so this waits for it to disappear. After the timeout the deletion still counts as done.
 */
export function deleteFile(calls: FileCalls, path: string, done: FileDone): void {
  const isListed = (error: Error | null): boolean => error === null || isBusy(error);
  const deleted = (error: Error | null): void => {
    if (error !== null || process.platform !== 'win32') return done(error);
    repeatWhile(
      isListed,
      (attempted) => calls.stat(path, attempted),
      () => done(null),
    );
  };
  repeatWhile<void>(isBusy, (attempted) => calls.unlink(path, attempted), deleted);
}

function repeatWhile<T>(
  isTransient: (error: Error | null) => boolean,
  call: (done: Done<T>) => void,
  done: Done<T>,
): void {
  const deadline = monotonicNow() + BUSY_TIMEOUT;
  const attempt = (delay: number): void =>
    // Deno reports success as undefined.
    call((error = null, value) => {
      if (process.platform !== 'win32' || !isTransient(error) || monotonicNow() >= deadline) done(error, value);
      else setTimeout(() => attempt(Math.min(2 * delay, MAX_DELAY)), delay);
    });
  attempt(1);
}
