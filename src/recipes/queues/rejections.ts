import type Long from 'long';
import type { Clock } from '../../seams/clock.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import type { Claim } from './claim.ts';

/** An element that a codec has rejected. */
interface Rejection {
  /** Names repeat. */
  readonly czxid: Long;
  readonly attempts: number;
  /** When the element was first rejected, on the monotonic clock. */
  readonly at: number;
  readonly codecs: WeakSet<object>;
}

/** One queue's rejections by name. The runtime keeps them, so that the time also runs out if each call uses a new Queue. */
class Rejected extends Map<string, Rejection> {}

export interface RejectionTerms {
  readonly source: object;
  readonly path: string;
  readonly codec: object;
  readonly clock: Clock;
  /** How long a rejected element is skipped, in ms. */
  readonly timeout: number;
}

/** The elements that one codec cannot decode. Its consumer leaves them to others for a limited time. */
export class Rejections {
  readonly #terms: RejectionTerms;
  /** When a search last asked what to skip, on the monotonic clock. */
  #searchedAt = Number.NEGATIVE_INFINITY;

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
    let first = Number.POSITIVE_INFINITY;
    // An element that the last search did not skip is held by another consumer, and its release causes an event.
    for (const { at, codecs } of this.#all?.values() ?? [])
      if (codecs.has(codec) && at + timeout > this.#searchedAt) first = Math.min(first, at);
    return Math.max(first + timeout - clock.now(), 0);
  }

  /** Records that the codec has rejected an element. Returns false if its time has run out. */
  add({ entry: { name }, czxid, attempts }: Claim): boolean {
    const { source, path, codec, clock, timeout } = this.#terms;
    const all = runtimeOf(source)
      .all(Rejected)
      .getOrInsertComputed(path, () => new Rejected());
    let rejection = all.get(name);
    // A further attempt shows that a worker could decode it, so its time starts again.
    if (!rejection?.czxid.equals(czxid) || rejection.attempts !== attempts)
      all.set(name, (rejection = { czxid, attempts, at: clock.now(), codecs: new WeakSet() }));
    rejection.codecs.add(codec);
    return clock.now() < rejection.at + timeout;
  }

  /** Forgets the elements that are gone, and returns a test for the names to skip now. */
  skipped(entries: { has(name: string): boolean }): (name: string) => boolean {
    const { source, path, codec, clock, timeout } = this.#terms;
    const all = this.#all;
    if (all === undefined) return () => false;
    for (const name of all.keys()) if (!entries.has(name)) all.delete(name);
    if (all.size === 0) runtimeOf(source).all(Rejected).delete(path);
    const now = (this.#searchedAt = clock.now());
    return (name) => {
      const rejection = all.get(name);
      return rejection !== undefined && now < rejection.at + timeout && rejection.codecs.has(codec);
    };
  }

  get #all(): Rejected | undefined {
    return runtimeOf(this.#terms.source).all(Rejected).get(this.#terms.path);
  }
}
