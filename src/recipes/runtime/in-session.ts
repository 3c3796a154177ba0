import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { sessionOf } from '../../client/kept/kept-session.ts';
import { isUnusable } from '../../client/kept/session-state.ts';
import { isUnknown } from './retry.ts';

/**
 * Runs `work` in the current session. If the session of a `KeptSession` ends first, retries in the next one. Work with
 * an unknown outcome is retried only if `isIdempotent` is set.
 */
export async function inSession<T>(
  source: Session | KeptSession,
  signal: AbortSignal | undefined,
  work: (session: Session) => Promise<T>,
  isIdempotent = false,
): Promise<T> {
  for (;;) {
    const session = await sessionOf(source, signal);
    try {
      return await work(session);
    } catch (error) {
      if (session === source || !isUnusable(session) || (!isIdempotent && isUnknown(error))) throw error;
    }
  }
}
