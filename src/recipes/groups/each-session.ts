import type { Session } from '../../api/session.ts';
import { type ErrorCode, ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { type KeptSession, sessionOf } from '../kept-session.ts';
import { abortable, endOf, isOver, onEnd } from '../waits.ts';

/** What is done in one session after the other. */
export interface SessionWork {
  /** Goes on until it fails. */
  work(session: Session): Promise<never>;
  /** The session has ended, and the work goes on in the next one. */
  lost(reason: ZabError): void;
  /** The work has failed in a session that lives. It begins again after a pause. */
  failed(error: unknown): void;
}

/** Pause after work that has failed, ms. */
const PAUSE = 1000;
/** The same after a list over the reply limit, which costs megabytes each time. */
const LONG_PAUSE = 60_000;

/**
 * Works in each session of a source until `signal` is aborted or no session follows. Resolves to the
 * reason.
 */
export async function inEachSession(
  source: Session | KeptSession,
  clock: Clock,
  signal: AbortSignal,
  { work, lost, failed }: SessionWork,
): Promise<unknown> {
  try {
    for (;;) {
      const session = await sessionOf(source, signal);
      const reason = await work(session).catch((error: unknown) => error);
      if (signal.aborted || hasCode(reason, 'NODE_STOPPED')) return reason;
      if (!isOver(session)) {
        if (!isEnding(reason)) failed(reason);
        await pause(session, clock, isTooLong(reason) ? LONG_PAUSE : PAUSE, signal);
      }
      if (!isOver(session)) continue;
      if (session === source) return endOf(session);
      lost(endOf(session));
    }
  } catch (error) {
    return error;
  }
}

/** Whether an error says that the session is ending, or goes on at another handle. */
export const isEnding = (error: unknown): boolean =>
  hasCode(error, 'SESSION_EXPIRED') || hasCode(error, 'SESSION_MOVED');

/** Whether an error says that a reply was over `maxReplyBytes`. */
export const isTooLong = (error: unknown): boolean => hasCode(error, 'MARSHALLING_ERROR');

const hasCode = (error: unknown, code: ErrorCode): boolean => error instanceof ZabError && error.code === code;

/** Also ends with the session. */
function pause(session: Session, clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  return abortable<void>(signal, (resolve) => {
    const timer = clock.setTimer(ms, () => resolve());
    const forget = onEnd(session, () => resolve());
    return () => {
      clock.clearTimer(timer);
      forget();
    };
  });
}
