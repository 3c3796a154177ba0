import type { Session } from '../../api/session.ts';
import type { Stat } from '../../base/model/records.ts';
import { hasCode } from '../runtime/retry.ts';
import type { Sighting, TimeEstimate } from '../runtime/time.ts';

export interface ExpirySighting extends Sighting {
  /** Whether the map was current when the write arrived, so that the write was recent. */
  readonly isWitnessed: boolean;
}

/**
 * A reading of the ensemble's time is a write (runtime/time.ts). Without one, a key that a map finds at its opening or
 * after an outage would live for another whole `ttl`. A map that may only read therefore guesses the time: from the last
 * write that it has witnessed, or else from the local clock. The guess never applies to a witnessed write, so a wrong
 * local clock matters only until the first one.
 *
 * The guess is not part of the session's estimate, because a map that may write deletes what it takes for expired.
 */
export class GuessedTime {
  /** Whether the last reading was refused for lack of permission. */
  #isNeeded = false;
  readonly #time: TimeEstimate;
  /** The offset of the last witnessed write from the monotonic clock. */
  #offset: number | undefined;

  constructor(time: TimeEstimate) {
    this.#time = time;
  }

  /** How far the guess is ahead of the estimate, in ms. No grace is below the negative of this. */
  get lead(): number {
    if (!this.#isNeeded) return 0;
    const lead = this.#now - this.#time.now;
    return lead > 0 && Number.isFinite(lead) ? lead : 0;
  }

  get #now(): number {
    return this.#offset === undefined ? this.#time.bound('least') : this.#time.scope.clock.now() + this.#offset;
  }

  /** Takes a reading, and records whether that is permitted. */
  async read(session: Session, path: string, signal: AbortSignal): Promise<Stat> {
    try {
      const stat = await this.#time.read(session, path, signal);
      this.#isNeeded = false;
      return stat;
    } catch (error) {
      if (hasCode(error, 'NO_AUTH')) this.#isNeeded = true;
      throw error;
    }
  }

  saw({ mtime, seenAt, isWitnessed }: ExpirySighting): void {
    if (isWitnessed) this.#offset = mtime - seenAt;
  }

  /** Like {@link TimeEstimate.graceOf}, but it can be negative. */
  graceOf(sighting: ExpirySighting): number {
    const time = this.#time;
    const grace = time.graceOf(sighting);
    if (!this.#isNeeded || sighting.isWitnessed || time.readAt >= sighting.seenAt) return grace;
    return Math.min(grace, time.now - this.#now);
  }
}
