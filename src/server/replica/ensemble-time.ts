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

/**
 * The time that a leader writes into transactions: the median of the voters' wall clocks
 * (docs/internals/protocol/extension.md#time). The readings advance with the monotonic clock, so a step of the leader's
 * own wall clock is outvoted at once.
 */
export class EnsembleTime {
  readonly #clock: Clock;
  readonly #isVoter: (id: number) => boolean;
  readonly #stepped: () => void;
  readonly #readings = new Map<number, Reading>();
  /** The own wall clock at the last vote, as an offset like the others. */
  #own = 0;
  /** The result of the last vote, here or at an earlier leader. */
  #agreed: number | undefined;

  /** `stepped` is called when the own wall clock has stepped. The others might have too, so the readings are suspect. */
  constructor(clock: Clock, isVoter: (id: number) => boolean, stepped: () => void) {
    this.#stepped = stepped;
    this.#clock = clock;
    this.#isVoter = isVoter;
  }

  /** While this server leads. In ms since 1970. */
  now(): number {
    const wall = this.#clock.wall();
    if (this.#readings.size === 0) return wall;
    const now = this.#clock.now();
    if (Math.abs(wall - now - this.#own) > STEP) {
      this.vote();
      this.#stepped();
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
      else if (this.#isVoter(id)) votes.push(Math.abs(distance(reading, own)) <= CLOCK_TOLERANCE ? own : reading.least);
    }
    votes.sort((a, b) => a - b);
    const [lower, upper] = [votes[(votes.length - 1) >> 1], votes[votes.length >> 1]];
    // After the failure of one voter among three, only the time so far can tell which of the other two is right.
    const before = this.#agreed ?? lower;
    this.#agreed = Math.abs(upper - before) < Math.abs(lower - before) ? upper : lower;
    this.#own = own;
  }

  /** The servers whose clocks are wrong by the last vote, and how far each is ahead, in ms. */
  skews(ownId: number): [id: number, ms: number][] {
    const agreed = this.#agreed ?? this.#own;
    const others = [...this.#readings].map(([id, reading]): [number, number] => [id, distance(reading, agreed)]);
    const all: [number, number][] = [[ownId, this.#own - agreed], ...others];
    return all.filter(([, ms]) => Math.abs(ms) > CLOCK_TOLERANCE);
  }
}
