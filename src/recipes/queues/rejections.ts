import { SteadySet } from '../../base/util/steady-map.ts';
import { onAbort } from '../../io/async/abort.ts';
import type { Clock } from '../../seams/clock.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import type { Claim } from './claim.ts';
import { entryOf } from './layout.ts';

/*
 * A consumer leaves an element that its codec rejects to the others, and dead-letters it when its time has run out. That
 * time stands still while another consumer is *busy*, because that one might accept the element when it gets to it.
 *
 * A consumer is busy while it holds an element of a higher priority, or one that was put before the *horizon* of the
 * rejection. Whoever takes a later one has passed the element over, so the time also runs out in a queue that is never
 * idle.
 */

/** How many puts after a rejection its horizon is. That is well above what competing consumers skip (consumer.ts). */
const HORIZON = 256;
/** After a review of the rejections, searches use its result for 1 ms for each this many. Otherwise each would pass all. */
const REVIEWED_PER_MS = 100;

/** An element that a codec has rejected. Times are on the monotonic clock, in whole ms, which take no memory of their own. */
interface Rejection {
  /** The halves of its czxid, because names repeat. */
  readonly high: number;
  readonly low: number;
  readonly attempts: number;
  readonly priority: number;
  /** A sequence number. The first review after the rejection sets it. */
  horizon: number | undefined;
  /** The time that had counted at `seenAt`, and whether another consumer was busy then. */
  waited: number;
  seenAt: number;
  isPaused: boolean;
}

/** One queue's rejections by name. The runtime keeps them, so that the time also runs out if each call uses a new Queue. */
class Rejected extends Map<string, Rejection> {
  readonly byCodec = new WeakMap<object, WeakSet<Rejection>>();
}

/** The least priority and the least sequence number of the elements that other consumers work on. */
type Front = Record<'priority' | 'sequence', number>;

const NOBODY: Readonly<Front> = { priority: Number.POSITIVE_INFINITY, sequence: Number.POSITIVE_INFINITY };

/** What a search knows of the queue. */
export interface QueueState {
  readonly entries: { has(name: string): boolean };
  readonly taken: Iterable<string>;
  /** The latest sequence number in `entries`. */
  readonly latest: number;
}

interface Review {
  readonly all: Rejected;
  readonly until: number;
  readonly isSkipped: (name: string) => boolean;
  /** Whether a later search has used it, so that the next one is due at `until`. */
  isReused: boolean;
}

export interface RejectionTerms {
  readonly source: object;
  readonly path: string;
  readonly codec: object;
  readonly clock: Clock;
  /** How long a rejected element is skipped, in ms. */
  readonly timeout: number;
}

/** The elements that one codec cannot decode. */
export class Rejections {
  readonly #terms: RejectionTerms;
  /** The elements that this consumer holds. */
  readonly #held = new SteadySet<string>();
  /** As of the last review. */
  #front = NOBODY;
  #review: Review | undefined;

  constructor(terms: RejectionTerms) {
    this.#terms = terms;
  }

  /** Whether no Queue of the session skips an element. */
  get isEmpty(): boolean {
    return this.#all === undefined;
  }

  /** How long a consumer can wait before the time of an element runs out, in ms. */
  get pause(): number {
    const { codec, clock, timeout } = this.#terms;
    if (this.#review?.isReused) return Math.max(Math.ceil(this.#review.until - clock.now()), 0);
    const all = this.#all;
    const own = all?.byCodec.get(codec);
    let first = Number.POSITIVE_INFINITY;
    // One that is paused or was not skipped by the last review depends on a claim, whose end causes an event.
    for (const rejection of all?.values() ?? [])
      if (own?.has(rejection) && !rejection.isPaused && rejection.waited < timeout)
        first = Math.min(first, rejection.seenAt + timeout - rejection.waited);
    return Math.max(Math.ceil(first - clock.now()), 0);
  }

  /** Must be told of each claim of this consumer, which does not make another one busy. */
  holds({ entry: { name }, lost }: Claim): void {
    if (lost.aborted) return;
    this.#held.add(name);
    onAbort(lost, () => this.#held.delete(name));
  }

  /** Records that the codec has rejected an element. Returns false if its time has run out. */
  add({ entry: { name, priority }, czxid: { high, low }, attempts }: Claim): boolean {
    const { source, path, codec, clock, timeout } = this.#terms;
    const all = runtimeOf(source)
      .all(Rejected)
      .getOrInsertComputed(path, () => new Rejected());
    const now = Math.floor(clock.now());
    let rejection = all.get(name);
    // A further attempt shows that a worker could decode it, so its time starts again.
    if (rejection?.high !== high || rejection.low !== low || rejection.attempts !== attempts) {
      rejection = { high, low, attempts, priority, horizon: undefined, waited: 0, seenAt: now, isPaused: false };
      all.set(name, rejection);
    } else advance(rejection, this.#front, now);
    all.byCodec.getOrInsertComputed(codec, () => new WeakSet()).add(rejection);
    return rejection.waited < timeout;
  }

  /** Returns a test for the names to skip now. For as long as that is the same function, a skipped name stays so. */
  skipped(state: QueueState): (name: string) => boolean {
    const all = this.#all;
    const now = Math.floor(this.#terms.clock.now());
    if (all !== undefined && this.#review?.all === all && now < this.#review.until) this.#review.isReused = true;
    else this.#review = all && this.#reviewOf(all, state, now);
    return this.#review?.isSkipped ?? (() => false);
  }

  /** Forgets the elements that are gone, and counts the time of the others. */
  #reviewOf(all: Rejected, { entries, taken, latest }: QueueState, now: number): Review {
    const { source, path, codec, timeout } = this.#terms;
    const front = (this.#front = { ...NOBODY });
    for (const name of taken) if (!this.#held.has(name) && entries.has(name)) include(front, name);
    // A search can miss every claim of a consumer with short jobs, but not that the rejected elements leave.
    const since = { ...front };
    for (const name of all.keys()) if (!entries.has(name) && all.delete(name)) include(since, name);
    if (all.size === 0) runtimeOf(source).all(Rejected).delete(path);
    const own = all.byCodec.getOrInsertComputed(codec, () => new WeakSet());
    for (const rejection of all.values()) {
      rejection.horizon ??= latest + HORIZON;
      if (own.has(rejection)) advance(rejection, front, now, since);
    }
    const isSkipped = (name: string): boolean => {
      const rejection = all.get(name);
      return rejection !== undefined && rejection.waited < timeout && own.has(rejection);
    };
    return { all, isSkipped, until: now + Math.floor(all.size / REVIEWED_PER_MS), isReused: false };
  }

  get #all(): Rejected | undefined {
    return runtimeOf(this.#terms.source).all(Rejected).get(this.#terms.path);
  }
}

function include(front: Front, name: string): void {
  const { priority, sequence } = entryOf(name) ?? NOBODY;
  front.priority = Math.min(front.priority, priority);
  front.sequence = Math.min(front.sequence, sequence);
}

const isBusy = (front: Front, { priority, horizon = Number.MAX_SAFE_INTEGER }: Rejection): boolean =>
  front.priority < priority || front.sequence <= horizon;

/** Counts the time up to `now`, unless a consumer was busy at its start, or has been `since`. */
function advance(rejection: Rejection, front: Front, now: number, since = front): void {
  if (!rejection.isPaused && !isBusy(since, rejection)) rejection.waited += now - rejection.seenAt;
  rejection.seenAt = now;
  rejection.isPaused = isBusy(front, rejection);
}
