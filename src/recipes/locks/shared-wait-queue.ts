import type { Session } from '../../api/session.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import type { QueueEntry } from './entries.ts';
import { Listing } from './listing.ts';

/** A ticket as later tickets of the same session see it. */
export interface Neighbour {
  readonly entry: QueueEntry;
  /** Resolves to whether it was granted. */
  readonly isGranted: Promise<boolean>;
}

/** The wait queues in which a session has tickets, and the number of its tickets in all of them. */
export class JoinedQueues {
  readonly byParent = new SteadyMap<string, SharedWaitQueue>();
  tickets = 0;
}

/**
 * State shared by one session's tickets in one wait queue, while there are any. Without it, each of a thousand
 * tasks would read a list of a thousand names.
 */
export class SharedWaitQueue {
  /** The newest ticket, while it is in the queue. */
  tail: Neighbour | undefined;
  /** The creation of the first ticket. Later ones wait for it, to keep their order. */
  opening: Promise<unknown> | undefined;
  readonly #session: Session;
  readonly #parent: string;
  #tickets = 0;
  /** Counts the calls of `now`. */
  #time = 0;
  #latest: { readonly listing: Promise<Listing>; sentAt: number } | undefined;

  private constructor(session: Session, parent: string) {
    this.#session = session;
    this.#parent = parent;
  }

  /** Each call must be paired with a call of `leave`. */
  static join(session: Session, parent: string): SharedWaitQueue {
    const joined = runtimeOf(session).one(JoinedQueues);
    const queue = joined.byParent.getOrInsertComputed(parent, () => new SharedWaitQueue(session, parent));
    queue.#tickets++;
    joined.tickets++;
    return queue;
  }

  get isEmpty(): boolean {
    return this.#tickets === 0;
  }

  get isShared(): boolean {
    return this.#tickets > 1;
  }

  leave(): void {
    const joined = runtimeOf(this.#session).one(JoinedQueues);
    joined.tickets--;
    if (--this.#tickets === 0) joined.byParent.delete(this.#parent);
  }

  /** A logical time that is later than every listing requested so far. */
  now(): number {
    return ++this.#time;
  }

  /** A listing that was requested after `time`. Calls in the same iteration of the event loop share a request. */
  listing(time: number): Promise<Listing> {
    if (this.#latest !== undefined && this.#latest.sentAt >= time) return this.#latest.listing;
    const listing = Promise.resolve().then(() => {
      latest.sentAt = this.#time;
      return Listing.read(this.#session, this.#parent);
    });
    listing.catch(() => {});
    const latest = { listing, sentAt: Number.POSITIVE_INFINITY };
    this.#latest = latest;
    return listing;
  }

  /** Frees the listing unless another ticket might need it. */
  trim(): void {
    if (!this.isShared) this.#latest = undefined;
  }
}
