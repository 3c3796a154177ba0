import type { ZabError } from '../../base/model/errors.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { Deadline } from '../../client/session/deadline.ts';
import { until } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { errorAt, refusal } from './errors.ts';
import { warnOfException } from './warnings.ts';

/* What queue workers and schedules share: how long a job can run, and when it is retried. */

export interface Retries {
  readonly attempts: number;
  readonly backoff: (attempt: number, error: unknown) => number | Promise<number>;
}

export const MAX_ATTEMPTS = 100;
/** How long an asynchronous `backoff` can take, in ms. It occupies a worker meanwhile. */
const BACKOFF_TIMEOUT = 60_000;

/** The limit of the default backoff, in ms. */
export const LONGEST_BACKOFF = 300_000;

export const exponential = (attempt: number): number => Math.min(1000 * 2 ** (attempt - 1), LONGEST_BACKOFF);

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
  if (typeof delay === 'number' && delay > 0)
    throw badArgument(`${name} must be a duration of at most 10^12 ms, not ${delay}`);
  throw badArgument(`${name} must be a non-negative number of ms, not ${show(delay)}`);
}

/** The delay after a failed attempt. If `backoff` gives none, this warns and uses the default. Never rejects. */
export async function delayAfter(
  { session, clock, path }: { readonly session: object; readonly clock: Clock; readonly path: string },
  backoff: Retries['backoff'],
  attempt: number,
  error: unknown,
): Promise<number> {
  const late = (): ZabError => refusal('OPERATION_TIMEOUT', `it has not returned within ${BACKOFF_TIMEOUT} ms`);
  const limit = new Deadline(clock, BACKOFF_TIMEOUT, late);
  try {
    const delay = backoff(attempt, error);
    return checkedDelay(typeof delay === 'number' ? delay : await until(limit.signal, Promise.resolve(delay)));
  } catch (problem) {
    const delay = exponential(attempt);
    const what = `the backoff after attempt ${attempt} failed, so the default of ${delay} ms applies`;
    warnOfException(session, path, 'backoff', what, limit.reason ?? problem);
    return delay;
  }
}
