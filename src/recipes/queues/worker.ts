import { anySignal } from '../../async/waits.ts';
import { badArgument, isTooLarge, show } from '../../session/arguments.ts';
import { ATTEMPTS_LOOKALIKES, checkedDelay, checkedRetries } from '../attempts.ts';
import { mayHold } from '../lease.ts';
import { refuseLookalikes } from '../options.ts';
import { isEnding, isTransient, isUnknown } from '../retry.ts';
import { checkedWait } from '../waits.ts';
import type { Claim } from './claim.ts';
import { awaitClaimCleanup, awaitOutcome, type Delivery, ElementDelivery } from './delivery.ts';
import { type Failure, failure } from './failures.ts';

/** Options of {@link Queue.work}. */
export interface WorkOptions {
  /** Stops the worker gracefully: it takes no more elements, and ends when its running handlers have finished. */
  readonly signal?: AbortSignal;
  /** How many handlers run at a time. @default 1 */
  readonly concurrency?: number;
  /** The number of attempts, from 1 to 100, after which an element is dead-lettered. @default 5 */
  readonly attempts?: number;
  /**
   * Returns the delay after a failed attempt, in ms. Attempts are numbered from 1.
   *
   * @default 1 s, doubled for each attempt up to 5 minutes
   */
  readonly backoff?: (attempt: number, error: unknown) => number | Promise<number>;
}

export type Handler<T> = (delivery: Delivery<T>, attempt: number) => unknown;

/** What a worker needs from its queue. */
export interface WorkerHost<T> {
  readonly path: string;
  /** Stops the worker like its own signal. */
  readonly shutdown: AbortSignal | undefined;
  /** Waits for an element, and claims at most `count`. */
  claim(count: number, signal: AbortSignal): Promise<Claim[]>;
  /** Undefined for an element that the codec cannot decode, which is then dead-lettered. */
  decode(claim: Claim): { readonly value: T } | undefined;
  failed(error: unknown, claim: Claim, attempt: number): void;
  deadLettered(claim: Claim, id: string, failure: Failure): void;
}

const NO_RESULT =
  'the last attempt ended without a result: its process crashed, its session ended, or it released the element';

/** Runs a handler for each element, and retries those for which it fails. */
export class Worker<T> {
  readonly #host: WorkerHost<T>;
  readonly #handler: Handler<T>;
  readonly #signal: AbortSignal | undefined;
  readonly #concurrency: number;
  readonly #attempts: number;
  readonly #backoff: NonNullable<WorkOptions['backoff']>;
  /** Failed elements that are too large to move. They stay claimed, so that they do not starve the others. */
  readonly #parked = new Set<Claim>();
  /** The tail of the chain of final attempts that run one at a time. */
  #suspects: Promise<unknown> = Promise.resolve();

  constructor(host: WorkerHost<T>, handler: Handler<T>, options: WorkOptions | undefined) {
    const { path } = host;
    const { signal, concurrency = 1 } = checkedWait(options, path);
    if (typeof handler !== 'function') throw badArgument(`the handler must be a function, not ${show(handler)}`, path);
    refuseLookalikes(options ?? {}, Object.fromEntries(ATTEMPTS_LOOKALIKES.map((name) => [name, 'attempts'])), path);
    const { attempts, backoff } = checkedRetries(options ?? {}, 5, path);
    if (options && 'timeout' in options) throw badArgument('a worker has no timeout: stop it with a signal', path);
    if (!Number.isSafeInteger(concurrency) || concurrency < 1) {
      throw badArgument(`the concurrency must be a positive integer, not ${show(concurrency)}`, path);
    }
    this.#host = host;
    this.#handler = handler;
    this.#signal = signal;
    this.#concurrency = concurrency;
    this.#attempts = attempts;
    this.#backoff = backoff;
  }

  /** Ends when the signal has aborted, or an error has stopped the worker, and no handler runs. */
  async run(): Promise<void> {
    const fatal = new AbortController();
    const { signal: stop, unsubscribe: forget } = anySignal([this.#signal, this.#host.shutdown, fatal.signal]);
    const running = new Set<Promise<void>>();
    let slotFreed = (): void => {};
    const start = (claim: Claim): void => {
      const task = this.#schedule(claim, stop)
        .catch((error: unknown) => fatal.abort(error))
        .finally(() => {
          running.delete(task);
          slotFreed();
        });
      running.add(task);
    };
    try {
      while (!stop.aborted) {
        const free = this.#concurrency - running.size;
        if (free > 0) for (const claim of await this.#host.claim(free, stop)) start(claim);
        else await new Promise<void>((resolve) => (slotFreed = resolve));
      }
    } catch (error) {
      if (!stop.aborted) fatal.abort(error);
    }
    await Promise.all(running);
    await Promise.allSettled([...this.#parked].map((claim) => awaitClaimCleanup(claim, stop, claim.giveBack())));
    forget();
    fatal.signal.throwIfAborted();
  }

  /**
   * A crash interrupts all running elements, and they are redelivered together. Their final attempts therefore run one
   * at a time, so that only the poison message is dead-lettered.
   */
  #schedule(claim: Claim, stop: AbortSignal): Promise<void> {
    const wasInterrupted = claim.attempts > claim.entry.attempts;
    if (!wasInterrupted || claim.attempts !== this.#attempts - 1) return this.#process(claim, stop);
    const task = this.#suspects.then(() => this.#process(claim, stop));
    this.#suspects = task.catch(() => {});
    return task;
  }

  /** Rejects only with errors that would recur for every element. */
  async #process(claim: Claim, stop: AbortSignal): Promise<void> {
    try {
      if (stop.aborted) return await awaitClaimCleanup(claim, stop, claim.giveBack());
      if (claim.attempts >= this.#attempts) {
        const moving = this.#deadLetter(claim, failure(claim.attempts, NO_RESULT));
        await awaitClaimCleanup(claim, stop, moving);
        return void moving.catch(() => claim.abandon());
      }
      const decoded = this.#host.decode(claim);
      if (decoded === undefined) return;
      await awaitOutcome(claim, stop, async (signal) => {
        await claim.countAttempt(signal).catch((error: unknown) => {
          // A request with the element's data is slightly larger than the put was.
          if (!isTooLarge(error)) throw error;
        });
        await mayHold(claim.context.session, signal);
      });
      claim.lost.throwIfAborted();
      await this.#attempt(claim, new ElementDelivery(claim, decoded.value, stop));
    } catch (error) {
      if (isTooLarge(error)) return this.#park(claim, error);
      const isFatal = !isInterruption(error, claim);
      claim.abandon();
      if (isFatal) throw error;
    }
  }

  async #attempt(claim: Claim, delivery: ElementDelivery<T>): Promise<void> {
    const attempt = claim.attempts + 1;
    const [handler, backoff] = [this.#handler, this.#backoff];
    try {
      await handler(delivery, attempt);
      await delivery.finish();
    } catch (error) {
      this.#host.failed(error, claim, attempt);
      if (delivery.isOver || delivery.lost.aborted) return;
      if (attempt >= this.#attempts) return delivery.handOn(() => this.#deadLetter(claim, failure(attempt, error)));
      const delay = checkedDelay(await backoff(attempt, error));
      // Even without a delay it moves to the end, so that it cannot starve the others.
      await delivery.handOn(() => claim.delay(delay, attempt));
    }
  }

  #park(claim: Claim, error: unknown): void {
    if (claim.lost.aborted) return;
    this.#parked.add(claim);
    claim.lost.addEventListener('abort', () => this.#parked.delete(claim), { once: true });
    this.#host.failed(error, claim, claim.attempts + 1);
  }

  async #deadLetter(claim: Claim, why: Failure): Promise<void> {
    this.#host.deadLettered(claim, await claim.deadLetter(why), why);
  }
}

/** Whether an error means only that this consumer has lost the element or its connection. */
function isInterruption(error: unknown, { context: { session }, lost }: Claim): boolean {
  return error === lost.reason || isTransient(error) || isUnknown(error) || isEnding(session, error);
}
