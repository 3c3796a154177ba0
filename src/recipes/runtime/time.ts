import type { Session } from '../../api/session.ts';
import type { Stat } from '../../base/model/records.ts';
import { CLOCK_SETTLING, CLOCK_TOLERANCE } from '../../base/util/clock-skew.ts';
import { until } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { type ClockScope, oneIn } from './clock-scope.ts';
import { retried } from './retry.ts';

/*
 * The ensemble's time is what the leader writes into transactions. A session estimates it as an *offset* from its own
 * monotonic clock, from two kinds of evidence. A *reading* is a write of its own, which was stamped between its request
 * and its reply, and so bounds the offset on both sides. A *sighting* is a write of unknown age, which gives only a
 * lower bound.
 *
 * A write that looks an hour old has either arrived late, or the clocks were set back before it. So the age of a write
 * is never judged by evidence from before that write: it counts from the sighting, until a later reading corrects it.
 * Otherwise a key with a ttl of ten minutes would be expired on arrival.
 */

/** How long a reading is used, in ms. */
export const READING_LIFETIME = 60_000;
/** A smaller change of an offset does not count as a step, in ms. */
const SMALLEST_STEP = 250;

export interface Sighting {
  readonly mtime: number;
  /** When this process first saw the write, by the monotonic clock. */
  readonly seenAt: number;
}

interface Reading {
  readonly sentAt: number;
  /** The bounds of the offset. */
  readonly least: number;
  readonly most: number;
}

const within = ({ least, most }: Reading, offset: number): number => Math.min(Math.max(offset, least), most);

export class TimeEstimate {
  readonly scope: ClockScope;
  readonly #clock: Clock;
  #offset = Number.NEGATIVE_INFINITY;
  #reading: Reading | undefined;
  #staleAt = Number.NEGATIVE_INFINITY;
  /** The offset of the local wall clock at the last reading, and whether the two agreed. */
  #wallOffset = Number.NaN;
  #isWallRight = true;
  #steps = 0;
  /** The offsets of the wall clock, of `now` and of the lower bound at the last step. */
  #atStep = { wall: 0, estimate: 0, bound: 0 };
  /** Resolves when the reading that {@link share} has started is over. */
  #shared: Promise<unknown> | undefined;

  constructor(scope: ClockScope) {
    this.scope = scope;
    this.#clock = scope.clock;
  }

  /** In ms since 1970; -Infinity without evidence. Add {@link graceOf} to a deadline before comparing the two. */
  get now(): number {
    return this.#clock.now() + this.#offset;
  }

  /** Whether the last reading is too old, or the local wall clock has been set since. */
  get isStale(): boolean {
    return this.#clock.now() >= this.#staleAt || !this.#isWallSteady;
  }

  /** When the last reading was sent, by the monotonic clock. */
  get readAt(): number {
    return this.#reading?.sentAt ?? Number.NEGATIVE_INFINITY;
  }

  /** A number that grows when the local wall clock or the estimate has moved against the monotonic clock. */
  countSteps(): number {
    const now = this.#clock.now();
    const offsets = { wall: this.#clock.wall() - now, estimate: this.#offset, bound: this.bound('least') - now };
    const change = (of: keyof typeof offsets): number => Math.abs(offsets[of] - this.#atStep[of]);
    // The bound also varies with the latency of each reading.
    if (change('wall') > SMALLEST_STEP || change('estimate') > SMALLEST_STEP || change('bound') > CLOCK_TOLERANCE) {
      this.#atStep = offsets;
      this.#steps++;
    }
    return this.#steps;
  }

  get #isWallSteady(): boolean {
    return Math.abs(this.#clock.wall() - this.#clock.now() - this.#wallOffset) <= CLOCK_TOLERANCE;
  }

  /** A bound of the time by the last reading. A correct wall clock is used as it is, because it has no latency. */
  bound(side: 'least' | 'most'): number {
    const reading = this.#isWallRight && this.#isWallSteady ? undefined : this.#reading;
    const time = reading === undefined ? this.#clock.wall() : Math.floor(this.#clock.now() + reading[side]);
    // Both have dropped a fraction of a millisecond.
    return side === 'most' ? time + 1 : time;
  }

  /** How far {@link now} is ahead of what a write and the evidence after it prove, in ms. */
  graceOf({ mtime, seenAt }: Sighting): number {
    const reading = this.#reading;
    const proven = reading !== undefined && reading.sentAt >= seenAt ? within(reading, mtime - seenAt) : mtime - seenAt;
    return Math.max(0, this.#offset - proven);
  }

  /** Records a sighting, and returns its `seenAt`. */
  saw(mtime: number): number {
    const seenAt = this.#clock.now();
    this.#offset = Math.max(this.#offset, mtime - seenAt);
    return seenAt;
  }

  /** Takes a reading by writing to `path`, a znode whose data has no meaning. */
  read(session: Session, path: string, signal: AbortSignal | undefined): Promise<Stat> {
    return retried(session, signal, async () => {
      const sentAt = this.#clock.now();
      const stat = await session.setData(path, '', { signal });
      const now = this.#clock.now();
      const wallOffset = this.#clock.wall() - now;
      this.#reading = { sentAt, least: stat.mtime - now, most: stat.mtime + 1 - sentAt };
      this.#offset = within(this.#reading, this.#offset);
      this.rateWall(Math.abs(within(this.#reading, wallOffset) - wallOffset) <= CLOCK_TOLERANCE);
      return stat;
    });
  }

  /** Calls `read` if a reading is needed, and those that other recipes are taking do not change that. */
  async share(isNeeded: () => boolean, read: () => Promise<unknown>, signal: AbortSignal | undefined): Promise<void> {
    // The reading in flight can be too old for this caller. The next one is not, but it can fail.
    for (let waits = 0; waits < 2 && this.#shared !== undefined && isNeeded(); waits++)
      await until(signal, this.#shared);
    if (!isNeeded()) return;
    const reading = read();
    this.#shared ??= reading.catch(() => {}).then(() => (this.#shared = undefined));
    await reading;
  }

  /** Sets whether {@link bound} uses the local wall clock until the next reading is due. It never affects `now`. */
  rateWall(isRight: boolean): void {
    const now = this.#clock.now();
    this.#staleAt = now + (isRight || this.#isWallSteady ? READING_LIFETIME : CLOCK_SETTLING);
    this.#wallOffset = this.#clock.wall() - now;
    this.#isWallRight = isRight;
  }
}

/** The estimate that the recipes of a session or a kept session share. */
export const timeOf = (scope: ClockScope): TimeEstimate => oneIn(scope, TimeEstimate);
