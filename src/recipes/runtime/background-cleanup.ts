import type { Session } from '../../api/session.ts';
import { asError } from '../../base/util/exceptions.ts';
import { isEnding } from './retry.ts';
import { warn } from './warnings.ts';

/** For a cleanup that nobody awaits. It only fails for good, as for lack of permission. */
export function cleanUpInBackground(session: Session, cleanup: Promise<unknown>): void {
  cleanup.catch((error: unknown) => {
    if (isEnding(session, error)) return;
    const result = 'a recipe could not delete its znode, which can block others until the session ends';
    warn(session, 'cleanup', `${result}: ${asError(error).message}`);
  });
}
