import { octetsFromBytes } from '../../base/util/bytes.ts';
import type { Clock } from '../../seams/clock.ts';
import { hashOf } from '../runtime/hash.ts';
import { delayAfterRefusal, LEAST_DELAY } from '../runtime/refunds.ts';
import type { Claim } from './claim.ts';

/*
 * What a worker knows of the refusals for space. Each refused job has a delay of its own. While every job is refused,
 * the worker repeats only one of them at a time, the *probe*, and delays the others again without running them. A job
 * that it has not refused always runs, because that one might fit, or might free the space.
 */

/** A worker begins to probe when a job is refused again after this many refusals in a row. */
const STREAK = 5;
/** A running probe holds back the next for at most this long, in ms. */
const LONGEST_PROBE = 60_000;
/** A shortage is recent for this long after the last refused job was due again, in ms. */
const RECENT = 60_000;
/** A shortage is brief up to this many refusals of one job or of probes, which by default take a few seconds. */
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
  #streak = 0;
  /** The refusal that began the probing, and those of the probes since. 0 while the worker does not probe. */
  #refusedRepeats = 0;
  #probe: { readonly claim: Claim; readonly startedAt: number } | undefined;
  #nextProbe = 0;
  #lastDue = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isRecent(): boolean {
    return this.#clock.now() < this.#lastDue + RECENT;
  }

  /** Returns the further delay of a job that must not run now, in ms. Otherwise the job can become the probe. */
  holdBack(claim: Claim): number | undefined {
    if (this.#refusedRepeats === 0 || !this.#jobs.has(keyOf(claim))) return undefined;
    const now = this.#clock.now();
    if (now >= this.#nextProbe) {
      this.#probe = { claim, startedAt: now };
      this.#nextProbe = now + LONGEST_PROBE;
      return undefined;
    }
    // A running probe might succeed at any moment, so the job returns after as long as that has taken so far.
    const delay = Math.min(this.#nextProbe - now, this.#probe ? now - this.#probe.startedAt : Number.POSITIVE_INFINITY);
    return Math.max(Math.ceil(delay), LEAST_DELAY);
  }

  /** An attempt has ended without a refusal. */
  passed(claim: Claim): void {
    if (this.#jobs.size > 0) {
      this.#jobs.delete(keyOf(claim));
      this.#forgetOldJobs();
    }
    this.#streak = this.#refusedRepeats = 0;
    this.#probe = undefined;
  }

  /** Counts the refusal of a job whose attempt has this `backoff`, and returns its delay in ms. */
  refused(claim: Claim, backoff: number): number {
    this.#forgetOldJobs();
    const [key, now] = [keyOf(claim), this.#clock.now()];
    const before = this.#jobs.get(key);
    this.#streak++;
    // A refusal before the job was due is that of another element with the same data.
    const isTwin = before !== undefined && now < before.due;
    const beginsProbing = this.#refusedRepeats === 0 && this.#streak > STREAK && before !== undefined && !isTwin;
    if (beginsProbing || claim === this.#probe?.claim) {
      this.#probe = undefined;
      this.#nextProbe = now + delayAfterRefusal(backoff, ++this.#refusedRepeats);
    }
    if (isTwin) return before.delay;
    const delay = delayAfterRefusal(backoff, before?.refusals ?? 0);
    this.#remember(key, { refusals: (before?.refusals ?? 0) + 1, delay, due: now + delay });
    return delay;
  }

  /** Whether the refusal of this job might be mere backpressure, as from a bounded queue during a burst. */
  isBrief(claim: Claim): boolean {
    return Math.max(this.#refusedRepeats, this.#jobs.get(keyOf(claim))?.refusals ?? 0) <= BRIEF;
  }

  /** The last delay of a job, in ms. */
  delayOf(claim: Claim): number {
    return this.#jobs.get(keyOf(claim))?.delay ?? 0;
  }

  #remember(key: number, job: RefusedJob): void {
    this.#jobs.delete(key);
    this.#jobs.set(key, job);
    this.#lastDue = Math.max(this.#lastDue, job.due);
  }

  /** A worker that remembers no job need not hash the data of each. */
  #forgetOldJobs(): void {
    for (const [key, { due }] of this.#jobs) {
      if (this.#jobs.size < MOST_REMEMBERED && this.#clock.now() < due + MEMORY) return;
      this.#jobs.delete(key);
    }
  }
}
