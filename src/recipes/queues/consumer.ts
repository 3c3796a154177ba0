import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { awaitCleanup } from '../../client/kept/cleanup.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { LightSignal } from '../../io/async/abort.ts';
import { abortable } from '../../io/async/waits.ts';
import { synced } from '../runtime/retry.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import { nextSlice } from '../runtime/slices.ts';
import { childStats } from '../runtime/znodes/child-stats.ts';
import { namesIn } from '../runtime/znodes/reads.ts';
import type { Claim } from './claim.ts';
import { type ClaimTerms, MAX_CLAIMS, type Won } from './claim-plan.ts';
import type { QueueContext } from './context.ts';
import { ElementBacklog } from './element-backlog.ts';
import type { Rejections } from './rejections.ts';
import { releasesIn } from './releases.ts';
import { type QueuedAttempt, retryInQueue } from './retry-in-queue.ts';
import { claimElement, receiveClaim } from './taker.ts';

/*
 * A consumer finds and claims elements for the calls of one Queue. A *claim* is an ephemeral znode in `taken` with the
 * element's name. Only one session can create it, so an element has one holder at a time, and becomes available again
 * when that session ends. The `ElementBacklog` is only this session's view of the available elements, so a claim can
 * lose a *race* against another session.
 *
 * A *search* picks elements from the backlog, claims them in shared transactions, and divides the claims among the
 * calls. Concurrent calls of a session share one search, even across Queue objects, so they do not race each other.
 * A call that finds nothing, or keeps losing, joins a wait queue in which only the first reacts at once.
 *
 * After a lost race a search skips a random number of elements, up to the *spread*, so that sessions choose different
 * ones. A single consumer must take its elements in order, although it too can lose one, to `remove`. So skipping starts
 * only with proof of another consumer, and ends as soon as no other has a claim.
 *
 * A search runs no application code, and every claim that it wins is either given to a call or released (`share`).
 * Otherwise a call that is aborted while its claim is in flight would hide the element for as long as the session
 * lives.
 */

/** How many races for elements a call can lose before it joins the wait queue. */
const MAX_TRIES = 5;

/**
 * How many elements a client skips at most, so that clients do not all contend for the same ones. Without skipping, the
 * row "job, 16" of the `everyday` benchmark loses 22%.
 */
const mostSkipped = (count: number): number => Math.max(31, 7 * Math.min(count, 16));

/** The result of a search: empty if there are no elements, undefined if a retry might find some. */
type Found = Claim[] | undefined;

export interface Demand {
  readonly count: number;
  /** A worker's limit of attempts. Other calls count none. */
  readonly attempts?: number;
}

/** A call that wants elements. */
interface TakeRequest extends Demand {
  readonly context: QueueContext;
  /**
   * Whether the search must see every put that was complete before the call. A claim proves that its element was free,
   * but not that it was the first, or that there is none.
   */
  readonly syncs: boolean;
  readonly rejections: Rejections;
  readonly resolve: (found: Found) => void;
  readonly reject: (error: unknown) => void;
}

export class Consumer {
  readonly #label: DataInput | undefined;
  readonly #rejections: Rejections;
  readonly #requests = new Set<TakeRequest>();
  #backlog: ElementBacklog | undefined;
  /** The requests that the search in progress still serves. It stops when there are none. */
  #search: { readonly requests: Set<TakeRequest>; readonly stop: LightSignal } | undefined;
  /** Settles when the claims of the last search have been distributed. */
  #claiming: Promise<void> | undefined;
  #isRunning = false;
  #waiting = 0;
  /** The upper bound of skipped elements: zero while there is no contention. */
  #spread = 0;
  #randomState = 0;
  /** How many of its claims have not ended. */
  #held = 0;

  /** `label` is the data of the claims. The consumer skips the elements in `rejections`. */
  constructor(label: DataInput | undefined, rejections: Rejections) {
    this.#label = label;
    this.#rejections = rejections;
  }

  /** Whether calls are waiting for an element. */
  get isWaiting(): boolean {
    return this.#waiting > 0;
  }

  /** Waits until there is an element, and claims at most `count`. */
  async take(context: QueueContext, demand: Demand, signal: AbortSignal, syncs = false): Promise<Claim[]> {
    for (let i = 0; i < MAX_TRIES; i++) {
      const found = await this.tryTake(context, demand, signal, syncs && i === 0);
      if (found === undefined) continue;
      if (found.length > 0) return found;
      break;
    }
    const attempt = async (): Promise<Found> => {
      const found = await this.tryTake(context, demand, signal);
      return found?.length === 0 ? undefined : found;
    };
    const { consumers, entries, taken, delayed } = context.parents;
    const idle: QueuedAttempt<Found>['idle'] = (changed, own) =>
      this.#backlog?.wait(changed, this.#rejections, own) ?? changed(own);
    this.#waiting++;
    try {
      return await retryInQueue(
        context,
        { waitQueue: consumers, watched: [entries, taken, delayed], attempt, idle },
        signal,
      );
    } finally {
      this.#waiting--;
    }
  }

  /** Claims at most `count` elements without waiting for one. */
  async tryTake(
    context: QueueContext,
    { count, attempts }: Demand,
    signal: AbortSignal,
    syncs = false,
  ): Promise<Found> {
    // The runtime has the consumers that are searching.
    const all = runtimeOf(context.session).all(Consumer);
    const key = JSON.stringify([context.parents.entries, String(this.#label)]);
    const searcher = all.getOrInsertComputed(key, () => this);
    try {
      return await searcher.#request({ context, count, attempts, syncs, rejections: this.#rejections }, signal);
    } catch (error) {
      // A worker's session can be closed as soon as it has stopped, which must not precede the refunds.
      const refunded = (): Promise<unknown> => releasesIn(context);
      if (attempts !== undefined && signal.aborted && searcher.#claiming !== undefined)
        await awaitCleanup(context.session, searcher.#claiming.then(refunded, refunded), signal);
      throw error;
    } finally {
      this.#backlog = searcher.#backlog;
      if (searcher.#requests.size === 0 && all.get(key) === searcher) all.delete(key);
    }
  }

  #request(terms: Omit<TakeRequest, 'resolve' | 'reject'>, signal: AbortSignal): Promise<Found> {
    return abortable<Found>(signal, (resolve, reject) => {
      const request: TakeRequest = { resolve, reject, ...terms };
      this.#requests.add(request);
      if (!this.#isRunning) this.#run();
      return () => {
        this.#requests.delete(request);
        const search = this.#search;
        if (search?.requests.delete(request) && search.requests.size === 0 && signal.aborted)
          search.stop.abort(signal.reason);
      };
    });
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    // Batch the calls made in the same tick.
    await Promise.resolve();
    while (this.#requests.size > 0) {
      const [{ context, attempts, rejections }] = this.#requests;
      const isAlike = (other: TakeRequest): boolean =>
        other.context.session === context.session &&
        other.attempts === attempts &&
        (other.rejections === rejections || (other.rejections.isEmpty && rejections.isEmpty));
      const requests = new Set([...this.#requests].filter(isAlike));
      const stop = new LightSignal();
      this.#search = { requests, stop };
      try {
        if ([...requests].some(({ syncs }) => syncs))
          await synced(context.session, context.parents.entries, stop.signal);
        const wanted = [...requests].reduce((sum, { count }) => sum + count, 0);
        const finding = this.#claim(context, { count: wanted, attempts }, rejections, stop.signal);
        await (this.#claiming = finding.then((found) => share(requests, found)));
      } catch (error) {
        for (const { reject } of requests) reject(error);
      }
    }
    this.#search = undefined;
    this.#isRunning = false;
  }

  async #claim(
    context: QueueContext,
    { count, attempts }: Demand,
    rejections: Rejections,
    signal: AbortSignal,
  ): Promise<Found> {
    const { session, parents } = context;
    // The first search lists the queue, and thousands can start together.
    if (this.#backlog === undefined) await nextSlice(context);
    // An element whose release is in flight still looks claimed, and would be passed over.
    await releasesIn(context);
    const drawn = this.#draw(session, count);
    const backlog = (this.#backlog = ElementBacklog.of(context, this.#backlog));
    const entries = await backlog.first(count + drawn, rejections, signal, attempts !== undefined);
    if (entries.length === 0 || signal.aborted) return [];
    const skipped = backlog.claimCount > this.#held ? drawn : 0;
    // No element is left behind for one of a lower priority.
    const peers = entries.findLastIndex(({ priority }) => priority === entries[0].priority) + 1;
    const from = Math.min(skipped, Math.max(0, peers - count));
    const label = this.#labelIn(session);
    let key: symbol;
    const results = await Promise.allSettled(
      entries.slice(from, from + count).map((entry, i) => {
        if (i % MAX_CLAIMS === 0) key = Symbol('claims');
        return claimElement(context, { key, entry, label, attempts });
      }),
    );
    const answers = results.filter((result) => result.status === 'fulfilled').map(({ value }) => value);
    const found = answers.filter((answer) => typeof answer === 'object');
    for (const claim of found) this.#count(claim);
    if (found.length === answers.length) this.#spread = Math.floor(0.9 * this.#spread);
    else if (
      this.#spread > 0 ||
      answers.includes('taken') ||
      (await hasRival(session, parents.taken).catch(() => false))
    )
      this.#spread = Math.min(4 * this.#spread + 3 * count, mostSkipped(count));
    if (found.length > 0) return found;
    const failure = results.find((result) => result.status === 'rejected');
    if (failure !== undefined) throw failure.reason;
    return undefined;
  }

  /** The next element of the job's ordering key, unless the available elements would fill all of a worker's `slots`. */
  successorOf({ context: { session }, entry }: Claim, slots: number, attempts: number): ClaimTerms | undefined {
    const next = this.#backlog?.successorOf(session, entry, slots);
    return next && { entry: next, label: this.#labelIn(session), attempts };
  }

  /** The claim of a successor, if its transaction has won it. Never rejects. */
  async receive(context: QueueContext, { entry }: ClaimTerms, won: Promise<Won>): Promise<Claim | undefined> {
    const result = await receiveClaim(context, entry, () => won).catch(() => undefined);
    if (typeof result !== 'object') return undefined;
    this.#count(result);
    return result;
  }

  #labelIn(session: Session): DataInput {
    return this.#label === undefined ? (internalsOf(session).processName ?? '') : this.#label;
  }

  #count({ lost }: Claim): void {
    if (lost.aborted) return;
    this.#held++;
    lost.addEventListener('abort', () => this.#held--);
  }

  /** How many elements to skip. Sessions draw different numbers. Whole batches of `count` are less likely to overlap. */
  #draw(session: Session, count: number): number {
    if (this.#spread === 0) return 0;
    this.#randomState = Math.imul(this.#randomState ^ session.id.low, 0x9e3779b1) + 1;
    const most = Math.min(this.#spread, mostSkipped(count));
    const step = Math.min(count, most);
    return step * ((this.#randomState >>> 8) % (Math.floor(most / step) + 1));
  }
}

/** Whether another session has a claim. */
async function hasRival(session: Session, taken: string): Promise<boolean> {
  const claims = (await namesIn(session, taken)).map((name) => ({ name }));
  for await (const [, stat] of childStats(session, taken, claims))
    if (stat !== null && !stat.ephemeralOwner.equals(session.id)) return true;
  return false;
}

/** Distributes claims among the requests, and releases those that no call still wants. */
function share(requests: ReadonlySet<TakeRequest>, found: Found): void {
  const left = found ?? [];
  const nothing = found?.length === 0 ? [] : undefined;
  for (const request of requests) {
    const own = left.splice(0, request.count);
    request.resolve(own.length === 0 ? nothing : own);
  }
  for (const claim of left) claim.abandon();
}
