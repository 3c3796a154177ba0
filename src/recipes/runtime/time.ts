import type { Session } from '../../api/session.ts';
import type { Stat } from '../../base/model/records.ts';
import { CLOCK_SETTLING, CLOCK_TOLERANCE } from '../../base/util/clock-skew.ts';
import { getOrAdd } from '../../base/util/get-or-add.ts';
import type { Clock } from '../../seams/clock.ts';
import { retried } from './retry.ts';
import { runtimeOf } from './runtime.ts';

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
  readonly #clock: Clock;
  #offset = Number.NEGATIVE_INFINITY;
  #reading: Reading | undefined;
  #staleAt = Number.NEGATIVE_INFINITY;
  /** The offset of the local wall clock at the last reading, and whether the two agreed. */
  #wallOffset = Number.NaN;
  #isWallRight = true;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** In ms since 1970; -Infinity without evidence. Add {@link graceOf} to a deadline before comparing the two. */
  get now(): number {
    return this.#clock.now() + this.#offset;
  }

  /** Whether the last reading is too old, or the local wall clock has been set since. */
  get isStale(): boolean {
    return this.#clock.now() >= this.#staleAt || !this.#isWallSteady;
  }

  get #isWallSteady(): boolean {
    return Math.abs(this.#clock.wall() - this.#clock.now() - this.#wallOffset) <= CLOCK_TOLERANCE;
  }

  /** A bound of the time by the last reading. A correct wall clock is used as it is, because it has no latency. */
  bound(side: 'least' | 'most'): number {
    if (this.#reading === undefined || (this.#isWallRight && this.#isWallSteady)) return this.#clock.wall();
    return Math.floor(this.#clock.now() + this.#reading[side]);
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

  /** Sets whether {@link bound} uses the local wall clock until the next reading is due. It never affects `now`. */
  rateWall(isRight: boolean): void {
    const now = this.#clock.now();
    this.#staleAt = now + (isRight || this.#isWallSteady ? READING_LIFETIME : CLOCK_SETTLING);
    this.#wallOffset = this.#clock.wall() - now;
    this.#isWallRight = isRight;
  }
}

/** A recipe can have a clock of its own, and offsets from different clocks are not comparable. */
class Estimates {
  readonly byClock = new WeakMap<Clock, TimeEstimate>();
}

/** The estimate that the recipes of a session or a kept session share. */
export const timeOf = ({ session, clock }: { readonly session: object; readonly clock: Clock }): TimeEstimate =>
  getOrAdd(runtimeOf(session).one(Estimates).byClock, clock, () => new TimeEstimate(clock));
