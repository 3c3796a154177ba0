import { ExceptionThrottle, messageOf } from '../../base/util/exceptions.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { defaultLogger } from '../../client/session/logging.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { runtimeOf } from './runtime.ts';
import { stackOf } from './stacks.ts';

/**
 * Reports a problem that no caller or listener has received, to the logger of a session or kept session.
 * Each `kind` is reported at most once a minute.
 */
export function warn(source: object, kind: string, text: string): void {
  const { logger = defaultLogger, clock = systemClock() } = internalsOf(source);
  if (runtimeOf(source).one(LogThrottle).admits(kind, clock.now())) logger('warn', text);
}

/**
 * Stands in for the listener of an event about lost work or data. `what` says what became of it, and `cause` why. Each
 * event of the recipe at `path` is reported at most once a minute.
 */
export function warnOfUnheard(source: object, path: string, event: string, what: string, cause?: unknown): void {
  const why = cause === undefined ? '' : `: ${messageOf(cause)}`;
  warn(source, `${event} ${path}`, `${path}: ${what}${why} (the event ${event} has no listener)`);
}

const MAX_MESSAGE = 1000;

/** Like {@link warn}, with the stack. Each place that throws is reported at most once a minute for each `path`. */
export function warnOfException(
  source: object,
  path: string,
  thrower: 'job' | 'backoff',
  what: string,
  error: unknown,
): void {
  const { logger = defaultLogger, clock = systemClock() } = internalsOf(source);
  const stack = stackOf(error, clock);
  if (!runtimeOf(source).one(ExceptionThrottle).admitsException(`${path} ${thrower}`, error, stack, clock.now()))
    return;
  const text = `${path}: ${what}: ${messageOf(error).slice(0, MAX_MESSAGE)}`;
  logger('warn', text, stack === undefined ? undefined : { stack });
}
