import { awaitRecord } from '../../client/kept/cleanup.ts';
import type { Claim } from './claim.ts';
import type { ClaimTerms, SuccessorSlot, Won } from './claim-plan.ts';

/*
 * The next job of an ordering key, its *successor*, becomes available only when this one is completed, and a claim of
 * its own would then cost a second round trip. So the completion claims it, if the worker has a slot left after one for
 * every available element. Otherwise the successor goes behind those elements, and the keys take turns.
 *
 * A *streak* is the jobs that reach a worker this way, from the moment when it holds a key. It is bounded, so that the keys
 * return to the queue, where the worker that has waited longest gets them. All keys of a worker share its streak. Keys
 * with short jobs therefore move together and keep sharing transactions, while the others move one by one.
 */

/** The most jobs of one key in a streak, and the ms after its start from which it takes no further one. */
const MAX_STREAK = { jobs: 32, duration: 1000 };

export class Streak {
  /** The jobs that belong to it and have not left the worker. */
  members = 0;
  #isOver = false;

  /** `since` is by the monotonic clock. */
  constructor(readonly since: number) {}

  /** Whether a key that the worker has newly claimed joins this streak. */
  get isOpen(): boolean {
    return this.members > 0 && !this.#isOver;
  }

  /** Whether a key may have another job after so many. */
  continues(jobs: number, now: number): boolean {
    this.#isOver ||= jobs >= MAX_STREAK.jobs || now - this.since >= MAX_STREAK.duration;
    return !this.#isOver;
  }
}

/** A job's place in a streak. `jobs` counts those of its key, including itself. */
export interface StreakPlace {
  readonly streak: Streak;
  readonly jobs: number;
}

/** What a successor needs from its worker. */
export interface SuccessorHost {
  /** Chooses the next element of the job's key, and gives `holder` a slot for it. */
  reserve(job: Claim, holder: Successor): ClaimTerms | undefined;
  /** Frees the slot. */
  vacate(holder: Successor): void;
  /** Resolves to undefined if the transaction has not claimed the element. Never rejects. */
  receive(job: Claim, terms: ClaimTerms, won: Promise<Won>): Promise<Claim | undefined>;
  start(claim: Claim, place: StreakPlace): void;
}

/** The successor of one job, from its choice until it has started. */
export class Successor implements SuccessorSlot {
  readonly #host: SuccessorHost;
  readonly #job: Claim;
  readonly #place: StreakPlace;
  #state: 'open' | 'chosen' | 'taken' | 'sent' | 'ended' = 'open';
  #terms: ClaimTerms | undefined;
  readonly #claimed = Promise.withResolvers<Claim | undefined>();
  /** Resolves when the successor has started, or there is none. */
  readonly #arrival: Promise<void>;

  constructor(host: SuccessorHost, job: Claim, place: StreakPlace) {
    this.#host = host;
    this.#job = job;
    this.#place = place;
    place.streak.members++;
    // The successor starts in the async context of the worker, not in that of a transaction.
    this.#arrival = this.#claimed.promise.then((claim) => {
      if (claim !== undefined) host.start(claim, { streak: place.streak, jobs: place.jobs + 1 });
      place.streak.members--;
      host.vacate(this);
    });
  }

  choose(): void {
    if (this.#state !== 'open') return;
    this.#state = 'chosen';
    const { streak, jobs } = this.#place;
    if (streak.continues(jobs, this.#job.context.clock.now())) this.#terms = this.#host.reserve(this.#job, this);
  }

  take(): ClaimTerms | undefined {
    this.choose();
    if (this.#state !== 'chosen') return undefined;
    this.#state = 'taken';
    return this.#terms;
  }

  sent(won: Promise<Won>): void {
    if (this.#state !== 'ended') this.#state = 'sent';
    void this.#host.receive(this.#job, this.#terms!, won).then((claim) => {
      if (this.#state === 'ended') claim?.abandon();
      else this.#claimed.resolve(claim);
    });
  }

  /** The job has left the worker. This waits for a claim in flight, which is given back if it comes too late. */
  async end(stop: AbortSignal): Promise<void> {
    if (this.#state === 'sent') await awaitRecord(this.#job.context.session, this.#arrival, stop);
    this.#state = 'ended';
    this.#claimed.resolve(undefined);
    await this.#arrival;
  }
}
