import type { Clock } from '../../seams/clock.ts';
import { orElse } from './errors.ts';
import { withCauses } from './exceptions.ts';
import { hasCode } from './retry.ts';

/** The bounds of the delay after a refusal, in ms. */
export const LEAST_DELAY = 1000;
const MOST_DELAY = 300_000;
/** A shortage ends this long after the last refused job was due again, in ms. */
const QUIET = 60_000;

/**
 * Whether a job has failed because a write was refused for space. The memory budget, a hard quota and the limit of a
 * queue are alike in this: they say nothing about the job, and end when something else is deleted.
 */
export const isDueToSpace = (error: unknown): boolean =>
  withCauses(error).some((one) => orElse(() => hasCode(one, 'QUOTA_EXCEEDED'), false));

/**
 * A period in which the jobs of a worker or a schedule are refused for space. Such a job uses no attempt from which a
 * backoff could follow, so its delay grows with the length of the period.
 */
export class Shortage {
  #since = 0;
  #until = Number.NEGATIVE_INFINITY;

  lasts(clock: Clock): boolean {
    return this.#until > clock.now();
  }

  /** Records a refusal, and returns the delay of its job in ms. */
  refused(clock: Clock): number {
    const now = clock.now();
    if (!this.lasts(clock)) this.#since = now;
    const delay = Math.ceil(Math.min(Math.max((now - this.#since) / 2, LEAST_DELAY), MOST_DELAY));
    this.#until = now + delay + QUIET;
    return delay;
  }
}
