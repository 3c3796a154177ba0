import { octetsFromBytes } from '../../base/util/bytes.ts';
import { hashOf } from '../../base/util/fnv-hash.ts';
import type { Clock } from '../../seams/clock.ts';
import { delayAfterRefusal } from '../runtime/refunds.ts';
import type { Claim } from './claim.ts';

/* What a worker knows of the refusals for space. Each refused job has a delay of its own. */

/** A shortage is recent for this long after the last refused job was due again, in ms. */
const RECENT = 60_000;
/** A shortage is brief up to this many refusals of one job, which by default take a few seconds. */
const BRIEF = 3;
/** A worker remembers this many refused jobs, until they are overdue by this many ms. Another worker can have run them. */
const MOST_REMEMBERED = 100_000;
const MEMORY = 3_600_000;

interface RefusedJob {
  readonly refusals: number;
  readonly delay: number;
  readonly due: number;
}

/** A job is known by its id or its data, because its name changes with each delay and has no room for a further count. */
const keyOf = ({ callerId, data }: Claim): number => hashOf(callerId ?? (data === null ? '' : octetsFromBytes(data)));

export class Shortage {
  readonly #clock: Clock;
  /** The most recently refused job comes last. */
  readonly #jobs = new Map<number, RefusedJob>();
  #lastDue = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isRecent(): boolean {
    return this.#clock.now() < this.#lastDue + RECENT;
  }

  /** An attempt has ended without a refusal. */
  passed(claim: Claim): void {
    if (this.#jobs.size === 0) return;
    this.#jobs.delete(keyOf(claim));
    this.#forgetOldJobs();
  }

  /** Counts the refusal of a job whose attempt has this `backoff`, and returns its delay in ms. */
  refused(claim: Claim, backoff: number): number {
    this.#forgetOldJobs();
    const [key, now] = [keyOf(claim), this.#clock.now()];
    const before = this.#jobs.get(key);
    // A refusal before the job was due is that of another element with the same data.
    if (before !== undefined && now < before.due) return before.delay;
    const delay = delayAfterRefusal(backoff, before?.refusals ?? 0);
    this.#jobs.delete(key);
    this.#jobs.set(key, { refusals: (before?.refusals ?? 0) + 1, delay, due: now + delay });
    this.#lastDue = Math.max(this.#lastDue, now + delay);
    return delay;
  }

  /** Whether the refusal of this job might be mere backpressure, as from a bounded queue during a burst. */
  isBrief(claim: Claim): boolean {
    return (this.#jobs.get(keyOf(claim))?.refusals ?? 0) <= BRIEF;
  }

  /** The last delay of a job, in ms. */
  delayOf(claim: Claim): number {
    return this.#jobs.get(keyOf(claim))?.delay ?? 0;
  }

  /** A worker that remembers no job need not hash the data of each. */
  #forgetOldJobs(): void {
    for (const [key, { due }] of this.#jobs) {
      if (this.#jobs.size < MOST_REMEMBERED && this.#clock.now() < due + MEMORY) return;
      this.#jobs.delete(key);
    }
  }
}
