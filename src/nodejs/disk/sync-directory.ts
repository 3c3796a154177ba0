import { constants } from 'node:fs';
import { setImmediate } from '../../base/util/host-timers.ts';
import type { FileCalls } from './file-calls.ts';

/** How systems report that they do not implement the operation. None of these codes means that a write has failed. */
const UNSUPPORTED: readonly unknown[] = ['EINVAL', 'ENOTSUP', 'ENOSYS', 'EBADF', 'EISDIR'];

/**
 * Makes the entries of a directory durable. Some file systems, such as shared folders of virtual machines, do not
 * support that. The call then succeeds, and `refusal` is the system's code.
 */
export function syncDirectory(
  calls: FileCalls,
  path: string,
  done: (error: Error | null, refusal?: string) => void,
): void {
  // Node.js cannot sync a directory on Windows. There, a rename is durable with the next flush of the volume.
  if (process.platform === 'win32') return void setImmediate(done, null);
  const finish = (error: NodeJS.ErrnoException | null, closeError: Error | null = null): void => {
    if (error && UNSUPPORTED.includes(error.code)) done(closeError, error.code);
    else done(error ?? closeError);
  };
  calls.open(path, constants.O_RDONLY, 0, (openError, fd) => {
    if (openError) return finish(openError);
    calls.fsync(fd, (syncError) => calls.close(fd, (closeError) => finish(syncError, closeError)));
  });
}
