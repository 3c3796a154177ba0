import { CLOCK_TOLERANCE } from '../../base/util/clock-skew.ts';
import type { Clock } from '../../seams/clock.ts';

/** How long a reading counts after its server has fallen silent, in ms. */
const MEMORY = 60_000;
/** A larger change of the own wall clock against the monotonic one is a step, in ms. */
const STEP = 50;

/** The bounds of another server's wall clock, as offsets from the monotonic clock of this one. */
interface Reading {
  readonly least: number;
  readonly most: number;
  readonly at: number;
}

/** How far a clock is certainly ahead of `offset`; negative if it is behind. */
const distance = ({ least, most }: Reading, offset: number): number => Math.min(Math.max(offset, least), most) - offset;

export interface TimeHost {
  isVoter(id: number): boolean;
  /** The own wall clock has stepped. The others might have too, so the readings are suspect. */
  stepped(): void;
  /** The time of the last stored transaction; undefined in a new ensemble. */
  lastTime(): number | undefined;
  warn(text: string): void;
}

/**
 * The time that a leader writes into transactions: the median of the voters' wall clocks
 * (docs/internals/protocol/extension.md#time). The readings advance with the monotonic clock, so a step of the leader's
 * own wall clock is outvoted at once.
 */
export class EnsembleTime {
  readonly #clock: Clock;
  readonly #host: TimeHost;
  readonly #readings = new Map<number, Reading>();
  /** The own wall clock at the last vote, as an offset like the others. */
  #own = 0;
  /** The result of the last vote, here or at an earlier leader. */
  #agreed: number | undefined;

  constructor(clock: Clock, host: TimeHost) {
    this.#clock = clock;
    this.#host = host;
  }

  /** While this server leads. In ms since 1970. */
  now(): number {
    const wall = this.#clock.wall();
    if (this.#readings.size === 0) return wall;
    const now = this.#clock.now();
    if (Math.abs(wall - now - this.#own) > STEP) {
      this.vote();
      this.#host.stepped();
    }
    return this.#agreed === this.#own ? wall : Math.floor(now + (this.#agreed as number));
  }

  /** A server's wall clock has shown `wall` at some moment since `since`, which is by the monotonic clock. */
  read(id: number, wall: number, since: number): void {
    const at = this.#clock.now();
    const [least, most] = [wall - at, wall + 1 - since];
    const last = this.#readings.get(id);
    // A late answer says little, so it keeps the bounds that it does not contradict.
    const isConsistent = last !== undefined && last.least <= most && least <= last.most;
    this.#readings.set(
      id,
      isConsistent ? { least: Math.max(least, last.least), most: Math.min(most, last.most), at } : { least, most, at },
    );
  }

  /** The leader has sent its time. */
  follow(time: number): void {
    this.#agreed = time - this.#clock.now();
  }

  /** Must be called before a leader's first transaction, and after each new reading. */
  vote(): void {
    const now = this.#clock.now();
    const own = this.#clock.wall() - now;
    const votes = [own];
    for (const [id, reading] of this.#readings) {
      if (now - reading.at > MEMORY) this.#readings.delete(id);
      else if (this.#host.isVoter(id))
        votes.push(Math.abs(distance(reading, own)) <= CLOCK_TOLERANCE ? own : reading.least);
    }
    votes.sort((a, b) => a - b);
    const [lower, upper] = [votes[(votes.length - 1) >> 1], votes[votes.length >> 1]];
    // After the failure of one voter among three, only the time so far can tell which of the other two is right.
    const before = this.#agreed ?? this.#chooseAtStart(lower, upper, now);
    this.#agreed = Math.abs(upper - before) < Math.abs(lower - before) ? upper : lower;
    this.#own = own;
  }

  /**
   * Chooses between the two middle clocks when there is no time so far. If the later one wins wrongly, stored data
   * expires early. If the earlier one does, data that is written until the correction expires early.
   */
  #chooseAtStart(lower: number, upper: number, now: number): number {
    if (upper - lower <= CLOCK_TOLERANCE) return lower;
    const last = this.#host.lastTime();
    const tie = `clock skew: the voters' clocks differ by ${Math.round((upper - lower) / 1000)} s and none has a majority`;
    if (last === undefined || now + lower < last - CLOCK_TOLERANCE) {
      const why = last === undefined ? 'nothing is stored yet' : 'the earlier one is behind the last transaction';
      this.#host.warn(`${tie}; the later one counts, because ${why}`);
      return upper;
    }
    const risk = 'if it is wrong, a ttl or delay that starts before the correction ends early by that difference';
    this.#host.warn(`${tie}; the earlier one counts, so that nothing stored expires early; ${risk}`);
    return lower;
  }

  /** The servers whose clocks are wrong by the last vote, and how far each is ahead, in ms. */
  skews(ownId: number): [id: number, ms: number][] {
    const agreed = this.#agreed ?? this.#own;
    const others = [...this.#readings].map(([id, reading]): [number, number] => [id, distance(reading, agreed)]);
    const all: [number, number][] = [[ownId, this.#own - agreed], ...others];
    return all.filter(([, ms]) => Math.abs(ms) > CLOCK_TOLERANCE);
  }
}
