import { messageOf } from '../../base/util/exceptions.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';
import { show } from '../../base/validation/values.ts';
import { awaitRecord } from '../../client/kept/cleanup.ts';
import { badArgument, isTooLarge } from '../../client/session/arguments.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import { onAbort } from '../../io/async/abort.ts';
import { TaskPool } from '../../io/async/task-pool.ts';
import { anySignal, sleep } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { checkedRetries, checkedTimeout, delayAfter, timeLimit } from '../runtime/attempts.ts';
import { isDueToShutdown, shutdownNotice } from '../runtime/job.ts';
import { mayHold, mayHoldNow } from '../runtime/lease.ts';
import { isDueToSpace, MAX_REFUNDS } from '../runtime/refunds.ts';
import { isEnding, isTransient, isUnknown } from '../runtime/retry.ts';
import { overdueSignal } from '../runtime/shutdown.ts';
import { storedStackOf } from '../runtime/stacks.ts';
import { warn } from '../runtime/warnings.ts';
import type { Claim } from './claim.ts';
import type { Consumer } from './consumer.ts';
import { awaitOutcome, type Delivery, ElementDelivery, type SetAside } from './delivery.ts';
import { type Failure, failure, givenUp, sweepFailures } from './failures.ts';
import { refundAttempt } from './refund-writes.ts';
import { Shortage } from './shortage.ts';
import { Streak, type StreakPlace, Successor, type SuccessorHost } from './successor.ts';
import { QUEUE_USAGES } from './usages.ts';

/*
 * A worker is the loop behind `Queue.work`. It claims as many elements as it has free *slots*, of which there are
 * `concurrency`, and runs the handler for each. One run is an *attempt*. If the handler returns, the element is
 * completed. If it throws or times out, the element returns to the queue after a backoff, or becomes a *dead letter*
 * after its last attempt.
 *
 * An attempt is counted in the ensemble before the handler starts, normally by the claim (taker.ts). If only failures
 * were counted, an element whose handler crashes the process would never use up its attempts, and would crash one worker
 * after another. An attempt that a shutdown interrupts, or that is refused for space, is refunded within bounds
 * (runtime/refunds.ts, shortage.ts), unless the job may have only one.
 *
 * Two kinds of element get special treatment. A *suspect* has one attempt left, and its previous one ended without a
 * result, so it might have caused a crash (`#schedule`). A *parked* element has failed but is too large to move, and
 * stays claimed until the worker stops.
 */

/** Options of {@link Queue.work}. */
export interface WorkOptions {
  /** Stops the worker gracefully: it takes no more elements, and ends when its running handlers have finished. */
  readonly signal?: AbortSignal | undefined;
  /** How many handlers run at a time. @default 1 */
  readonly concurrency?: number | undefined;
  /**
   * The number of attempts, from 1 to 100, after which an element is dead-lettered. With 1, a job never starts twice.
   *
   * @default 5
   */
  readonly attempts?: number | undefined;
  /**
   * Returns the delay after a failed attempt, in ms. Attempts are numbered from 1. If it throws, returns no valid delay
   * or takes over a minute, that is logged and the default applies. An attempt that is refused for space is repeated
   * after this delay, which grows by half with each further refusal.
   *
   * @default 1 s, doubled for each attempt up to 5 minutes
   */
  readonly backoff?: ((attempt: number, error: unknown) => number | Promise<number>) | undefined;
  /**
   * The time limit of an attempt, in ms. It then fails with OPERATION_TIMEOUT, its signal is aborted, and the worker no
   * longer waits for it.
   *
   * @default no limit
   */
  readonly timeout?: number | undefined;
}

export type Handler<T> = (delivery: Delivery<T>, attempt: number) => unknown;

/** An element that the codec cannot decode is given back or dead-lettered. That promise never rejects. */
export type Decoding<T> = { readonly value: T } | { readonly leaving: Promise<void> };

/** What a worker needs from its queue. */
export interface WorkerHost<T> {
  readonly path: string;
  /** The session or kept session. */
  readonly source: object;
  readonly clock: Clock;
  /** Waits for an element, and claims at most `count`. `attempts` is the worker's limit. */
  claim(count: number, attempts: number, signal: AbortSignal): Promise<Claim[]>;
  readonly consumer: Pick<Consumer, 'successorOf' | 'receive'>;
  decode(claim: Claim): Decoding<T>;
  failed(error: unknown, claim: Claim, attempt: number): void;
  /** Moves the element to the dead letters, and reports it. */
  deadLetter(claim: Claim, failure: Failure, signal?: AbortSignal): Promise<void>;
}

const NO_RESULT =
  'the last attempt ended without a result: a shutdown interrupted it, its process crashed, its session ended, or it released the element';

/** The least wait after a claim or a move was refused for space, in ms. */
const LEAST_WAIT = 1000;

/** A worker looks for orphaned failure records once in this many retries. */
const RETRIES_PER_SWEEP = 64;

export class Worker<T> {
  readonly #host: WorkerHost<T>;
  readonly #handler: Handler<T>;
  readonly #signal: AbortSignal | undefined;
  readonly #concurrency: number;
  readonly #attempts: number;
  readonly #backoff: NonNullable<WorkOptions['backoff']>;
  readonly #timeout: number;
  /** Failed elements that are too large to move. They stay claimed, so that they do not starve the others. */
  readonly #parked = new Set<Claim>();
  /**
   * The elements whose handler has not returned, and the successors that are being claimed. The next elements are claimed
   * while the others are being completed.
   */
  readonly #busy = new SteadyMap<Claim | Successor, true>();
  /** The busy elements whose handler is about to be called, or was called in this iteration of the event loop. */
  readonly #starting = new SteadyMap<Claim | Successor, true>();
  readonly #shortage: Shortage;
  #streak: Streak | undefined;
  #retries = 0;
  #wake = (): void => {};
  /** The tail of the chain of final attempts that run one at a time. */
  #suspects: Promise<unknown> = Promise.resolve();

  constructor(host: WorkerHost<T>, handler: Handler<T>, options: WorkOptions | undefined) {
    const { path } = host;
    const { signal, concurrency = 1, timeout } = checkOptions(QUEUE_USAGES.work, options, path);
    if (typeof handler !== 'function') throw badArgument(`the handler must be a function, not ${show(handler)}`, path);
    const { attempts, backoff } = checkedRetries(options ?? {}, 5, path);
    if (!Number.isSafeInteger(concurrency) || concurrency < 1) {
      throw badArgument(`the concurrency must be a positive integer, not ${show(concurrency)}`, path);
    }
    this.#host = host;
    this.#handler = handler;
    this.#signal = signal;
    this.#concurrency = concurrency;
    this.#attempts = attempts;
    this.#backoff = backoff;
    this.#shortage = new Shortage(host.clock);
    this.#timeout = checkedTimeout(timeout, path);
  }

  /** Ends when the signal has aborted, or an error has stopped the worker, and every attempt has ended. */
  async run(): Promise<void> {
    const fatal = new AbortController();
    using shutdown = shutdownNotice(this.#host.source);
    const { signal: stop, unsubscribe: forget } = anySignal([this.#signal, shutdown.signal, fatal.signal]);
    // An element that was claimed early starts only when an earlier one has left the worker.
    const slots = new TaskPool(this.#concurrency);
    const start = (claim: Claim, place?: StreakPlace): void => {
      const successor =
        claim.orderingKey === undefined ? undefined : new Successor(successors, claim, place ?? this.#joinStreak());
      claim.successor = successor;
      this.#busy.set(claim, true);
      if (!this.#isSuspect(claim)) this.#starting.set(claim, true);
      slots.add(async () => {
        try {
          await this.#schedule(claim, stop);
        } catch (error) {
          fatal.abort(error);
        }
        this.#vacate(claim);
        if (successor !== undefined) await successor.end(stop);
      });
    };
    const successors = this.#successorHost(start, stop);
    try {
      while (!stop.aborted) {
        const free = this.#concurrency - this.#busy.size;
        // Short jobs that are about to start will free their slots together, so waiting keeps the batches large.
        if (free > 0 && this.#starting.size === 0) for (const claim of await this.#claim(free, stop)) start(claim);
        else await new Promise<void>((resolve) => (this.#wake = resolve));
      }
    } catch (error) {
      if (!stop.aborted) fatal.abort(error);
    }
    await slots.idle();
    await Promise.allSettled(
      [...this.#parked].map((claim) => awaitRecord(claim.context.session, claim.giveBack(), stop)),
    );
    forget();
    fatal.signal.throwIfAborted();
  }

  #joinStreak(): StreakPlace {
    if (!this.#streak?.isOpen) this.#streak = new Streak(this.#host.clock.now());
    return { streak: this.#streak, jobs: 1 };
  }

  #successorHost(start: SuccessorHost['start'], stop: AbortSignal): SuccessorHost {
    const { consumer } = this.#host;
    return {
      start,
      reserve: (job, holder) => {
        if (stop.aborted) return undefined;
        const terms = consumer.successorOf(job, this.#concurrency - this.#busy.size, this.#attempts);
        if (terms !== undefined) this.#busy.set(holder, true);
        return terms;
      },
      vacate: (holder) => this.#vacate(holder),
      receive: ({ context }, terms, won) => consumer.receive(context, terms, won),
    };
  }

  async #claim(count: number, stop: AbortSignal): Promise<Claim[]> {
    try {
      return await this.#host.claim(count, this.#attempts, stop);
    } catch (error) {
      if (!isDueToSpace(error)) throw error;
      await this.#awaitSpace('claim an element', error, stop);
      return [];
    }
  }

  /** A worker that ended for lack of space could not free any. */
  async #awaitSpace(step: string, error: unknown, stop: AbortSignal, delay = 0): Promise<void> {
    const { source, path, clock } = this.#host;
    const what = `the worker has no space to ${step}, which stays in the queue, and tries again`;
    warn(source, `space to ${step} ${path}`, `${path}: ${what}: ${messageOf(error)}`);
    await sleep(clock, Math.max(delay, LEAST_WAIT), stop).catch(() => {});
  }

  #vacate(holder: Claim | Successor): void {
    this.#starting.delete(holder);
    if (this.#busy.delete(holder)) this.#wake();
  }

  /**
   * A crash interrupts all running elements, and they are redelivered together. Their final attempts therefore run one
   * at a time, so that only the poison message is dead-lettered.
   */
  #schedule(claim: Claim, stop: AbortSignal): Promise<void> {
    if (!this.#isSuspect(claim)) return this.#process(claim, stop);
    const task = this.#suspects.then(() => this.#process(claim, stop));
    this.#suspects = task.catch(() => {});
    return task;
  }

  #isSuspect({ attempts, entry }: Claim): boolean {
    const wasInterrupted = attempts > entry.attempts;
    return wasInterrupted && attempts === this.#attempts - 1;
  }

  /** Rejects only with errors that would recur for every element. */
  async #process(claim: Claim, stop: AbortSignal): Promise<void> {
    const record = (write: Promise<void>): Promise<void> => awaitRecord(claim.context.session, write, stop);
    try {
      if (stop.aborted) return await record(claim.giveBack());
      // Decode first: a worker that can decode the element might allow it more attempts.
      const decoded = this.#host.decode(claim);
      if ('leaving' in decoded) return await record(decoded.leaving);
      if (claim.attempts >= this.#attempts) {
        const moving = this.#host.deadLetter(claim, failure(claim.attempts, NO_RESULT));
        await record(moving);
        // Without a quorum the move continues in the background.
        return void moving.catch(() => claim.abandon());
      }
      if (!claim.isPrepaid || !mayHoldNow(claim.context.session))
        await awaitOutcome(claim, stop, (signal) => prepare(claim, signal));
      if (claim.isLost) throw claim.lost.reason;
      if (stop.aborted) return await record(claim.giveBack());
      claim.isPrepaid = false;
      await this.#attempt(claim, new ElementDelivery(claim, decoded.value, this.#setAside, stop));
    } catch (error) {
      if (isTooLarge(error)) return this.#park(claim, error);
      if (isDueToSpace(error)) {
        await this.#awaitSpace('move an element', error, stop, this.#shortage.delayOf(claim));
        return await record(claim.giveBack().catch(() => {}));
      }
      const isFatal = !isInterruption(error, claim);
      claim.abandon();
      if (isFatal) throw error;
    }
  }

  readonly #setAside: SetAside = (claim, reason, signal) =>
    this.#host.deadLetter(claim, givenUp(claim.attempts + 1, reason, claim.context.clock), signal);

  async #attempt(claim: Claim, delivery: ElementDelivery<T>): Promise<void> {
    const attempt = claim.attempts + 1;
    // The claiming loop waits for the end of this iteration of the event loop. Handlers that return at once have then
    // freed their slots, and one claim refills them all.
    claim.context.clock.defer(() => this.#starting.delete(claim) && this.#wake());
    let refunding: Promise<void> | undefined;
    const isRefundable = this.#attempts > 1 && claim.refunds < MAX_REFUNDS;
    const refund = (): Promise<void> =>
      (refunding ??= isRefundable ? delivery.ifHeld(() => refundAttempt(claim)) : Promise.resolve());
    try {
      await this.#call(claim, delivery, attempt, refund);
      this.#vacate(claim);
      if (delivery.isOpen) claim.successor?.choose();
      await delivery.finish();
    } catch (error) {
      delivery.untie();
      this.#host.failed(error, claim, attempt);
      if (refunding === undefined && !isDueToShutdown(claim.context.session, error))
        return await delivery.ifHeld(() => this.#retry(claim, delivery, attempt, error));
      await awaitRecord(claim.context.session, refund(), undefined);
      if (overdueSignal(claim.context.session)?.aborted) claim.leave();
      else await delivery.release();
    }
  }

  /** Waits until the handler ends or times out. A refund cannot wait for that, because the session is about to close. */
  async #call(claim: Claim, delivery: ElementDelivery<T>, attempt: number, refund: () => void): Promise<void> {
    const handler = this.#handler;
    const limit = timeLimit(claim.context.clock, this.#timeout, claim.path);
    const stop = onAbort(overdueSignal(claim.context.session), refund);
    try {
      await delivery.perform(() => handler(delivery, attempt), limit?.signal, this.#shortage.isRecent);
      this.#shortage.passed(claim);
    } catch (error) {
      if (!isDueToSpace(error)) this.#shortage.passed(claim);
      throw error;
    } finally {
      stop();
      limit?.end();
    }
  }

  async #retry(claim: Claim, delivery: ElementDelivery<T>, attempt: number, error: unknown): Promise<void> {
    const { session, clock } = claim.context;
    const isRefused = this.#attempts > 1 && isDueToSpace(error);
    if (attempt >= this.#attempts && !isRefused)
      return delivery.handOn(() => this.#host.deadLetter(claim, failure(attempt, error, storedStackOf(error, clock))));
    const delay = await delayAfter({ session, clock, path: this.#host.path }, this.#backoff, attempt, error);
    // Even without a delay the element moves to the end, so that it cannot starve the others.
    await delivery.ifHeld(() =>
      isRefused
        ? this.#putBack(claim, delivery, delay, error)
        : delivery.handOn(() => claim.delay(delay, attempt, failure(attempt, error))),
    );
    if (this.#retries++ % RETRIES_PER_SWEEP === 0) sweepFailures(claim.context).catch(() => {});
  }

  /** The element moves behind the others, because they might free the space that it needs. */
  #putBack(claim: Claim, delivery: ElementDelivery<T>, backoff: number, error: unknown): Promise<void> {
    const { source, path } = this.#host;
    const delay = this.#shortage.refused(claim, backoff);
    const what = `a job was refused for space, and is repeated in ${delay} ms without using an attempt`;
    if (!this.#shortage.isBrief(claim)) warn(source, `space ${path}`, `${path}: ${what}: ${messageOf(error)}`);
    // If the move fails, the release of the claim refunds the attempt.
    claim.isPrepaid = true;
    return delivery.handOn(() => claim.delay(delay, claim.attempts, failure(claim.attempts, error)));
  }

  #park(claim: Claim, error: unknown): void {
    if (claim.lost.aborted) return;
    this.#parked.add(claim);
    claim.lost.addEventListener('abort', () => this.#parked.delete(claim), { once: true });
    this.#host.failed(error, claim, claim.attempts + 1);
  }
}

/** Resolves when the attempt is counted and can start. */
async function prepare(claim: Claim, signal: AbortSignal): Promise<void> {
  await claim.countAttempt(signal).catch((error: unknown) => {
    // Go on uncounted if the request is too large: it has the element's data, and is slightly larger than the put.
    if (!isTooLarge(error)) throw error;
  });
  await mayHold(claim.context.session, signal);
}

/** Whether an error means only that this consumer has lost the element or its connection. */
function isInterruption(error: unknown, { context: { session }, lost }: Claim): boolean {
  return error === lost.reason || isTransient(error) || isUnknown(error) || isEnding(session, error);
}
