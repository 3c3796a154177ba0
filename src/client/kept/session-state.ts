import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { Listeners } from '../../base/util/chain.ts';
import { listenToAbort } from '../../io/async/abort.ts';
import { abortable, anySignal } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Random } from '../../seams/random.ts';
import { systemClock, systemRandom } from '../../seams/system-clock.ts';
import { internalsOf } from '../session/internals.ts';

/* Reads the state of any session, including one that the application has wrapped, and waits for it to change. */

/** The clock of a session or a kept session. A recipe might not have validated `source` yet. */
export const clockOf = (source: object): Clock => internalsOf(source ?? {}).clock ?? systemClock();

/** Like {@link clockOf}, for random numbers. */
export const randomOf = (source: object): Random => internalsOf(source ?? {}).random ?? systemRandom();

/** Whether the replica of a node or an in-process session has lost touch with its ensemble. */
export const isCutOff = (source: object): boolean => internalsOf(source).contact?.isCutOff === true;

/** Calls `listener` when {@link isCutOff} changes. Returns a function that removes the listener. */
export function onContact(source: object, listener: () => void): () => void {
  const listeners = internalsOf(source).contact?.listeners;
  listeners?.add(listener);
  return () => listeners?.delete(listener);
}

/** Whether a session's watches report changes now. */
export const isLive = (session: Session | undefined): boolean => session?.state === 'connected' && !isCutOff(session);

/** Whether `close()` was called. The state changes only when the reply arrives. */
export const isClosing = (session: Session): boolean => internalsOf(session).closing?.aborted === true;

const isFinal = ({ state }: Session): boolean => state === 'expired' || state === 'closed';

/** Whether the session has ended. An in-process session that is closed without a quorum stays suspended. */
export const isOver = (session: Session): boolean =>
  isFinal(session) || (session.state === 'suspended' && isClosing(session));

/** Whether the session permanently rejects new calls. */
export const isUnusable = (session: Session): boolean => isFinal(session) || isClosing(session);

/** The error for a session that has ended. */
export function sessionEndedError(session: Session): ZabError {
  const state = isFinal(session) ? session.state : 'being closed';
  const message = `SESSION_EXPIRED: the session is ${state}, and its ephemeral znodes and watches are gone`;
  return new ZabError('SESSION_EXPIRED', message, 'not-done');
}

/** These listeners share one registration on the session, because removing one of thousands from its emitter is slow. */
class StateListeners extends Listeners {
  constructor(session: Session) {
    super();
    const changed = (): void => this.notify();
    session.on('state', changed);
    listenToAbort(internalsOf(session).closing, { aborted: changed });
    internalsOf(session).lease?.listeners.add(changed);
  }
}

/** They are no property of their session, because an application can wrap a session or implement its own. */
const listenersOf = new WeakMap<Session, StateListeners>();

/**
 * Calls `listener` when the session's state or the terms of its lease change, and when `close()` is called. Returns a
 * function that removes the listener.
 */
export function onState(session: Session, listener: () => void): () => void {
  if (!listenersOf.has(session)) listenersOf.set(session, new StateListeners(session));
  return listenersOf.get(session)!.add(listener);
}

/** Calls `listener` when the session has ended. Returns a function that removes the listener. */
export function onEnd(session: Session, listener: () => void): () => void {
  const check = (): void => {
    if (isOver(session)) listener();
  };
  const stop = onState(session, check);
  check();
  return stop;
}

/** Resolves when the session has ended. */
export const whenOver = (session: Session, signal?: AbortSignal): Promise<void> =>
  abortable<void>(signal, (resolve) => onEnd(session, () => resolve()));

/** Waits for `ms`, or until the session has ended. */
export function pause(session: Session, clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  return abortable<void>(signal, (resolve) => {
    const timer = clock.setTimer(ms, () => resolve());
    const unsubscribe = onEnd(session, () => resolve());
    return () => {
      clock.clearTimer(timer);
      unsubscribe();
    };
  });
}

/**
 * Resolves when the session is connected. Rejects if it cannot reconnect: with SESSION_EXPIRED, or with NODE_STOPPED if
 * it belongs to a stopped node.
 */
export async function connected(session: Session, signal?: AbortSignal): Promise<void> {
  if (session.state === 'connected' && !signal?.aborted) return;
  const either = anySignal([signal, internalsOf(session).closing]);
  try {
    await session.ready({ signal: either.signal });
  } catch (error) {
    throw isOver(session) ? sessionEndedError(session) : error;
  } finally {
    either.unsubscribe();
  }
}
