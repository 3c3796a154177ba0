import { octetsFromBytes } from '../../base/util/bytes.ts';
import type { Clock } from '../../seams/clock.ts';
import { hashOf } from '../runtime/hash.ts';
import { delayAfterRefusal } from '../runtime/refunds.ts';
import type { Claim } from './claim.ts';

/** A worker probes after this many refusals in a row. */
const STREAK = 5;
/** Each refused probe adds this to the pause before the next, in ms. The jobs behind it might fit, so it grows slowly. */
const PAUSE_STEP = 100;
/** The longest pause, in ms. It is also the longest time for which a running probe holds back the next. */
const LONGEST_PAUSE = 60_000;
/** A shortage is recent for this long after the last refused job was due again, in ms. */
const RECENT = 60_000;
/** A shortage is brief up to this many refusals of one job, and this many probes. Both take a few seconds by default. */
const BRIEF_REFUSALS = 3;
const BRIEF_PROBES = 10;
/** How many refused jobs a worker remembers. */
const REMEMBERED = 10_000;

/** A job that a worker has refused, and has not seen end in another way. */
interface RefusedJob {
  readonly refusals: number;
  readonly due: number;
}

/** A job is known by its id or its data, because its name changes with each delay and has no room for a further count. */
const keyOf = ({ callerId, data }: Claim): number => hashOf(callerId ?? (data === null ? '' : octetsFromBytes(data)));

/**
 * What a worker knows of the refusals for space. Each job has a delay of its own. While every job is refused, the worker
 * also *probes*: it runs one job at a time, with pauses, until one ends in another way.
 */
export class Shortage {
  readonly #clock: Clock;
  /** The most recently refused job comes last. */
  readonly #jobs = new Map<number, RefusedJob>();
  #streak = 0;
  #probes = 0;
  #nextProbe = 0;
  #lastDue = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isProbing(): boolean {
    return this.#streak >= STREAK;
  }

  get isRecent(): boolean {
    return this.#clock.now() < this.#lastDue + RECENT;
  }

  /** The time until the worker may start another job, in ms. */
  get pause(): number {
    return this.isProbing ? Math.ceil(this.#nextProbe - this.#clock.now()) : 0;
  }

  started(): void {
    if (!this.isProbing) return;
    this.#probes++;
    this.#nextProbe = this.#clock.now() + LONGEST_PAUSE;
  }

  refused(): void {
    this.#streak++;
    this.#nextProbe = this.#clock.now() + Math.min(this.#probes * PAUSE_STEP, LONGEST_PAUSE);
  }

  /** An attempt has ended without a refusal. */
  passed(claim: Claim): void {
    this.#streak = this.#probes = 0;
    if (this.#jobs.size > 0) this.#jobs.delete(keyOf(claim));
  }

  /** Counts a refusal of a job whose attempt has this `backoff`, and returns its delay in ms. */
  postpone(claim: Claim, backoff: number): number {
    const [key, now] = [keyOf(claim), this.#clock.now()];
    const { refusals: before = 0, due = now } = this.#jobs.get(key) ?? {};
    // A refusal before the job was due is that of another element with the same data.
    const refusals = now < due ? before : before + 1;
    const delay = delayAfterRefusal(backoff, refusals - 1);
    this.#jobs.delete(key);
    this.#jobs.set(key, { refusals, due: now < due ? due : now + delay });
    if (this.#jobs.size > REMEMBERED) this.#jobs.delete(this.#jobs.keys().next().value!);
    this.#lastDue = Math.max(this.#lastDue, now + delay);
    return delay;
  }

  /** Whether the refusal of this job might be mere backpressure, as from a bounded queue during a burst. */
  isBrief(claim: Claim): boolean {
    return this.#probes <= BRIEF_PROBES && (this.#jobs.get(keyOf(claim))?.refusals ?? 0) <= BRIEF_REFUSALS;
  }

  /** What is left of the delay of a job, in ms. */
  delayOf(claim: Claim): number {
    const now = this.#clock.now();
    return (this.#jobs.get(keyOf(claim))?.due ?? now) - now;
  }
}
