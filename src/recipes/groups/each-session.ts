import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { isOver, pause, sessionEndedError } from '../../client/kept/session-state.ts';
import type { Clock } from '../../seams/clock.ts';
import { inSession } from '../runtime/in-session.ts';
import { hasCode, isEnding } from '../runtime/retry.ts';
import { ListTooLargeError } from './list-memory.ts';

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
/** The delay after a list that was too long, because each attempt costs megabytes. */
const LONG_PAUSE = 60_000;

/** Runs work in each session of a source until `signal` is aborted or no session follows. Resolves to the reason. */
export function inEachSession(
  source: Session | KeptSession,
  clock: Clock,
  signal: AbortSignal,
  { work, lost, failed }: SessionWork,
): Promise<unknown> {
  const repeat = async (session: Session): Promise<never> => {
    do {
      const reason = await work(session).catch((error: unknown) => error);
      if (signal.aborted || hasCode(reason, 'NODE_STOPPED')) throw reason;
      if (!isEnding(session, reason)) failed(reason);
      await pause(session, clock, isTooLong(reason) ? LONG_PAUSE : PAUSE, signal);
    } while (!isOver(session));
    if (session !== source) lost(sessionEndedError(session));
    throw sessionEndedError(session);
  };
  return inSession(source, signal, repeat, true).catch((error: unknown) => error);
}

/** Whether an error means that a reply exceeded `maxReplyBytes`, or a list the memory. */
export const isTooLong = (error: unknown): boolean =>
  hasCode(error, 'MARSHALLING_ERROR') || error instanceof ListTooLargeError;
