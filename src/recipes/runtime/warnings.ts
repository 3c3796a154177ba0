import { emitHostWarning } from '../../base/util/host-warning.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { type ListenerErrors, logListenerErrors, silent } from '../../client/session/listeners.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { messageOf } from './attempts.ts';
import { runtimeOf } from './runtime.ts';

/**
 * Reports a problem that no caller or listener has received: to the logger of a session or kept session, or else as a
 * process warning. Each `kind` is reported at most once a minute.
 */
export function warn(source: object, kind: string, text: string): void {
  const { logger, clock = systemClock() } = internalsOf(source);
  if (!runtimeOf(source).one(LogThrottle).admits(kind, clock.now())) return;
  if (logger === undefined) emitHostWarning(text);
  else logger('warn', text);
}

/**
 * Stands in for the listener of an event about lost work or data. `what` says what became of it, and `cause` why. Each
 * event of the recipe at `path` is reported at most once a minute.
 */
export function warnOfUnheard(source: object, path: string, event: string, what: string, cause?: unknown): void {
  const why = cause === undefined ? '' : `: ${messageOf(cause)}`;
  warn(source, `${event} ${path}`, `${path}: ${what}${why} (the event ${event} has no listener)`);
}

/** Takes the errors of a recipe's listeners that have no handler of their own: the session or node does. */
export const listenerErrorsOf = (source: object | undefined): ListenerErrors =>
  (source as { readonly listenerFailed?: ListenerErrors } | undefined)?.listenerFailed ?? logListenerErrors(silent);
