import type { Session } from '../api/session.ts';
import { ZabError } from '../model/errors.ts';
import { type KeptSession, sessionOf } from './kept-session.ts';
import { isUnusable } from './waits.ts';

/**
 * Does work in the current session. If a session of a `KeptSession` ends first, the work is
 * repeated in the next one. It is not repeated if its outcome is unknown, because it might be done
 * twice, unless `canRepeat` says that this does no harm.
 */
export async function inSession<T>(
  source: Session | KeptSession,
  signal: AbortSignal | undefined,
  work: (session: Session) => Promise<T>,
  canRepeat = false,
): Promise<T> {
  for (;;) {
    const session = await sessionOf(source, signal);
    try {
      return await work(session);
    } catch (error) {
      const isUnknown = !canRepeat && error instanceof ZabError && error.outcome === 'unknown';
      if (session === source || !isUnusable(session) || isUnknown) throw error;
    }
  }
}
