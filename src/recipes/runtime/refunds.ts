import { orElse, withCauses } from '../../base/util/exceptions.ts';
import { LONGEST_BACKOFF } from './attempts.ts';
import { hasCode } from './retry.ts';

/*
 * An attempt that a shutdown interrupts, or that is refused for space, usually says nothing about its job, and so is
 * *refunded*. Its effects are repeated all the same, so queues and schedules put these bounds on both.
 */

/** After this many refunds an interruption uses its attempt, because the job might be what causes the shutdowns. */
export const MAX_REFUNDS = 3;

/** A delay grows from at least this, in ms. */
const LEAST_DELAY = 100;

/**
 * Whether a job has failed because a write was refused for space. The memory budget, a hard quota and the limit of a
 * queue are alike in this: they end when something else is deleted.
 */
export const isDueToSpace = (error: unknown): boolean =>
  withCauses(error).some((one) => orElse(() => hasCode(one, 'QUOTA_EXCEEDED'), false));

/**
 * The delay of a job that was refused for space: the `backoff` of its attempt, which grows by half with each
 * earlier refusal. A job is thus late by about half the time for which it has been refused.
 */
export function delayAfterRefusal(backoff: number, earlierRefusals: number): number {
  if (earlierRefusals === 0) return backoff;
  return Math.max(
    backoff,
    Math.min(Math.ceil(Math.max(backoff, LEAST_DELAY) * 1.5 ** earlierRefusals), LONGEST_BACKOFF),
  );
}
