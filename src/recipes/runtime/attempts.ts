import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { Deadline } from '../../client/session/deadline.ts';
import type { Clock } from '../../seams/clock.ts';
import { errorAt } from './errors.ts';

/* What queue workers and schedules share: how long a job can run, how often it is retried, and how its error is stored. */

export interface Retries {
  readonly attempts: number;
  readonly backoff: (attempt: number, error: unknown) => number | Promise<number>;
}

export const MAX_ATTEMPTS = 100;
/** What other libraries call `attempts`. */
export const ATTEMPTS_LOOKALIKES: readonly string[] = ['retries', 'maxRetries', 'retryLimit', 'maxAttempts'];
const MAX_CAUSES = 3;

const exponential = (attempt: number): number => Math.min(1000 * 2 ** (attempt - 1), 300_000);

/** Throws BAD_ARGUMENTS. */
export function checkedRetries(options: Partial<Retries>, defaultAttempts: number, path: string): Retries {
  const { attempts = defaultAttempts, backoff = exponential } = options;
  if (!Number.isInteger(attempts) || attempts < 1 || attempts > MAX_ATTEMPTS) {
    throw badArgument(`the attempts must be an integer from 1 to ${MAX_ATTEMPTS}, not ${show(attempts)}`, path);
  }
  if (typeof backoff !== 'function')
    throw badArgument(`the backoff must be a function such as () => 1000, not ${show(backoff)}`, path);
  return { attempts, backoff };
}

/** Throws BAD_ARGUMENTS. */
export function checkedTimeout(timeout: number | undefined, path: string): number {
  if (timeout === undefined) return Number.POSITIVE_INFINITY;
  if (typeof timeout === 'number' && timeout > 0) return timeout;
  throw badArgument(`the timeout must be a positive number of ms, not ${show(timeout)}`, path);
}

/** Starts the deadline of an attempt, if it has a timeout. */
export function timeLimit(clock: Clock, timeout: number, path: string): Deadline | undefined {
  if (timeout === Number.POSITIVE_INFINITY) return undefined;
  const message = `the job did not finish within ${timeout} ms, and may still be running`;
  return new Deadline(clock, timeout, () => errorAt('OPERATION_TIMEOUT', path, message, 'unknown')).start();
}

/** Rounds `delay` up to an integer. Throws BAD_ARGUMENTS if it is invalid. */
export function checkedDelay(delay: number, name = 'the delay'): number {
  if (typeof delay === 'number' && delay >= 0 && delay <= 1e12) return Math.ceil(delay);
  throw badArgument(`${name} must be a non-negative number of ms, not ${show(delay)}`);
}

/** Includes the causes, because the message of a failed `fetch` alone says nothing. */
export function messageOf(error: unknown, depth = 0): string {
  try {
    if (typeof error !== 'object' || error === null) return String(error);
    const { name, message, cause, errors } = error as Partial<AggregateError>;
    if (typeof message !== 'string') return JSON.stringify(error) ?? String(error);
    const inner: unknown = cause ?? errors?.[0];
    const own = message || String(name);
    const more = inner === undefined || depth === MAX_CAUSES ? '' : messageOf(inner, depth + 1);
    return own.includes(more) ? own : `${own}: ${more}`;
  } catch {
    return 'an error that cannot be converted to text';
  }
}
