import type { Session } from '../../api/session.ts';
import { type ErrorCode, ZabError } from '../../base/model/errors.ts';
import {
  clockOf,
  connected,
  isClosing,
  isOver,
  isUnusable,
  onState,
  pause,
  randomOf,
  whenOver,
} from '../../client/kept/session-state.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { asLibrary } from '../../client/session/repeatable.ts';
import { MultiError } from '../../client/session/results.ts';
import { onAbort } from '../../io/async/abort.ts';

/* The one rule for the requests of all recipes: a transient error never ends a call, a watch or a cleanup. */

/** The backoff of a request that even the session's reserve has refused, in ms. */
const FIRST_PAUSE = 10;
const LONGEST_PAUSE = 1000;

export const hasCode = (error: unknown, ...codes: readonly ErrorCode[]): boolean =>
  error instanceof ZabError && codes.includes(error.code);

/** Whether the same request can succeed later in the same session. A part of a multi is throttled only to give way. */
export const isTransient = (error: unknown): boolean =>
  hasCode(error, 'CONNECTION_LOSS', 'OVERLOADED', 'THROTTLED_OP') && !(error instanceof MultiError);

/** Whether a failed request might have been applied. */
export const isUnknown = (error: unknown): boolean => error instanceof ZabError && error.outcome === 'unknown';

/** Whether a failed request was certainly not applied. */
export const isRefusal = (error: unknown): error is ZabError & { readonly outcome: 'not-done' } =>
  error instanceof ZabError && error.outcome === 'not-done';

/** Whether a request has failed because its session is ending or has ended, or because the node has stopped. */
export const isEnding = (session: Session, error: unknown): boolean =>
  error instanceof ZabError &&
  (isUnusable(session) || hasCode(error, 'SESSION_EXPIRED', 'SESSION_MOVED', 'NODE_STOPPED'));

/**
 * Whether a failed deletion of one of the session's ephemeral znodes has nothing left to do. A session that is being
 * closed takes the znode with it, so this waits for that.
 */
export async function isGoneAnyway(session: Session, error: unknown): Promise<boolean> {
  if (isUnusable(session)) await whenOver(session);
  return hasCode(error, 'NO_NODE', 'SESSION_EXPIRED') || isOver(session);
}

/** Repeats a read or an idempotent write until it gets a reply. */
export const retried = <T>(session: Session, signal: AbortSignal | undefined, call: () => Promise<T>): Promise<T> =>
  repeat(session, signal, call, true);

/** Resolves when the session's server has every write that was complete before the call. */
export const synced = (session: Session, path: string, signal?: AbortSignal): Promise<void> =>
  retried(session, signal, () => session.sync(path, { signal }));

/** {@link retried} for a read that depends only on writes that its caller has awaited, and so need not wait for others. */
export const readNow = <T>(session: Session, signal: AbortSignal | undefined, read: () => Promise<T>): Promise<T> =>
  retried(session, signal, () => internalsOf(session).atOnce?.(read) ?? read());

/**
 * Repeats a write only while it has certainly not been applied. Rejects with a transient error if its reply is lost.
 * `call` must pass `signal` on, because only the session knows the outcome of an aborted write.
 */
export const sentOnce = <T>(session: Session, signal: AbortSignal | undefined, call: () => Promise<T>): Promise<T> =>
  repeat(session, signal, call, false);

async function repeat<T>(
  session: Session,
  signal: AbortSignal | undefined,
  call: () => Promise<T>,
  isIdempotent: boolean,
): Promise<T> {
  for (let refusals = 0; ;) {
    await connected(session, signal);
    try {
      // An application that keeps its session at the limit would otherwise starve every release and renewal.
      const request = asLibrary(() => (refusals > 0 && internalsOf(session).withReserve?.(call)) || call());
      return await unlessAbandoned(session, isIdempotent ? signal : undefined, request);
    } catch (error) {
      if (!isTransient(error) || (!isIdempotent && isUnknown(error))) throw error;
      if (hasCode(error, 'CONNECTION_LOSS') || ++refusals === 1) continue;
      const longest = Math.min(FIRST_PAUSE * 2 ** (refusals - 2), LONGEST_PAUSE);
      await pause(session, clockOf(session), 1 + randomOf(session).below(longest), signal);
    }
  }
}

/**
 * Settles as `call` does. With `transparentFailover` a call waits while its session is suspended. If the session is
 * then closed or `signal` is aborted, this rejects with CONNECTION_LOSS, as a call in any other session would. The call
 * continues in the background.
 */
function unlessAbandoned<T>(session: Session, signal: AbortSignal | undefined, call: Promise<T>): Promise<T> {
  if (!internalsOf(session).retainsCalls) return call;
  return new Promise<T>((resolve, reject) => {
    const check = (): void => {
      if (session.state !== 'suspended' || !(isClosing(session) || signal?.aborted)) return;
      const message = 'CONNECTION_LOSS: the call was abandoned while the session was suspended';
      reject(new ZabError('CONNECTION_LOSS', message, 'unknown'));
    };
    const stopState = onState(session, check);
    const stopAbort = signal ? onAbort(signal, check) : undefined;
    check();
    const stop = (): void => {
      stopState();
      stopAbort?.();
    };
    call.then(resolve, reject).then(stop);
  });
}

/** Swallows the error of a write whose outcome is unknown, for a caller that will read again. Rethrows any other. */
export function unlessUnknown(error: unknown): false {
  if (isUnknown(error)) return false;
  throw error;
}

/** A rejection handler that swallows errors with these codes, and rethrows any other. */
export function ignoring(...codes: readonly ErrorCode[]): (error: unknown) => undefined {
  return (error) => {
    if (!hasCode(error, ...codes)) throw error;
  };
}
