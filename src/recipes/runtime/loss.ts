import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { ownMessageOf } from '../../base/util/exceptions.ts';
import { isUnusable } from '../../client/kept/session-state.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { hasCode } from './retry.ts';

/*
 * A view is *lost* when it can never be current again, and the application has not asked for that. Its reads then throw,
 * because its last state would grow older without limit. A view whose session or node the application has ended keeps
 * that state, for the requests that are still in flight.
 */

/** The cause of the loss, if `error` has ended a view of `source`. Undefined if the application has ended the source. */
export function lossOf(source: Session | KeptSession, error: unknown): unknown {
  if (hasCode(error, 'NODE_STOPPED')) return (error as ZabError).cause === undefined ? undefined : error;
  const hasEnded = hasCode(error, 'SESSION_EXPIRED', 'SESSION_MOVED', 'ABORTED');
  // A kept session replaces each session that it loses.
  if ('current' in source) return hasEnded ? undefined : error;
  if (!hasEnded && !isUnusable(source)) return error;
  const { loss = (): unknown => (source.state === 'expired' ? error : undefined) } = internalsOf(source);
  return loss();
}

/** The error for a read of a lost view, such as the `map` at `path`. It has the code of its cause. */
export function lostError(view: string, path: string, cause: unknown): ZabError {
  const code = cause instanceof ZabError ? cause.code : 'SYSTEM_ERROR';
  const why = ownMessageOf(cause).replace(`${code}: `, '');
  const advice = code === 'SESSION_EXPIRED' ? '. To survive the end of a session, open it on keepSession(…)' : '';
  const message = `${code} ${path}: the ${view} can never be current again, and so cannot be read: ${why}${advice}`;
  return new ZabError(code, message, 'not-done', path, { cause });
}
