import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { abortable } from '../../async/waits.ts';
import { type ErrorCode, ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { sessionOf } from '../kept-session.ts';
import { isOver, onEnd, sessionEndedError } from '../waits.ts';

/** Work that is repeated in each successive session. */
export interface SessionWork {
  /** Runs until it fails. */
  work(session: Session): Promise<never>;
  /** The session has ended, and the work will resume in the next one. */
  lost(reason: ZabError): void;
  /** The work failed although the session is alive. It is restarted after a delay. */
  failed(error: unknown): void;
}

/** The delay before failed work is restarted, in ms. */
const PAUSE = 1000;
/** The delay after a list that exceeded the reply limit, because each attempt costs megabytes. */
const LONG_PAUSE = 60_000;

/** Runs work in each session of a source until `signal` is aborted or no session follows. Resolves to the reason. */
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
      if (session === source) return sessionEndedError(session);
      lost(sessionEndedError(session));
    }
  } catch (error) {
    return error;
  }
}

/** Whether an error means that the session is ending, or has moved to another handle. */
export const isEnding = (error: unknown): boolean =>
  hasCode(error, 'SESSION_EXPIRED') || hasCode(error, 'SESSION_MOVED');

/** Whether an error means that a reply exceeded `maxReplyBytes`. */
export const isTooLong = (error: unknown): boolean => hasCode(error, 'MARSHALLING_ERROR');

const hasCode = (error: unknown, code: ErrorCode): boolean => error instanceof ZabError && error.code === code;

/** Ends early if the session ends. */
function pause(session: Session, clock: Clock, ms: number, signal: AbortSignal): Promise<void> {
  return abortable<void>(signal, (resolve) => {
    const timer = clock.setTimer(ms, () => resolve());
    const unsubscribe = onEnd(session, () => resolve());
    return () => {
      clock.clearTimer(timer);
      unsubscribe();
    };
  });
}
