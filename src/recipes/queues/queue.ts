import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { orUndefined } from '../../base/util/exceptions.ts';
import { show } from '../../base/validation/values.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import { copyOfData } from '../../client/session/copies.ts';
import { GuardedEmitter, listenerErrorsOf } from '../../client/session/listeners.ts';
import { markWrites } from '../../client/session/repeatable.ts';
import { until } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { checkedDelay } from '../runtime/attempts.ts';
import { type CallSubject, withWaitOptions } from '../runtime/call.ts';
import type { RecipeEvents } from '../runtime/events.ts';
import { checkFence, fenceOf, type WriteOptions, worksOf } from '../runtime/fence.ts';
import { inSession } from '../runtime/in-session.ts';
import { shutdownNotice } from '../runtime/job.ts';
import { mayHold } from '../runtime/lease.ts';
import { checkedLength, checkSession, recipePath } from '../runtime/options.ts';
import { checkRequestSize, roomForValue } from '../runtime/request-size.ts';
import { retried, synced } from '../runtime/retry.ts';
import { delayShutdown } from '../runtime/shutdown.ts';
import { warn, warnOfException, warnOfUnheard } from '../runtime/warnings.ts';
import { split } from '../runtime/znodes/own-znode.ts';
import { namesIn } from '../runtime/znodes/reads.ts';
import { type Codec, checkedCodec, decoded, encoded, isMalformed, type SchemaCodec } from '../values/codecs.ts';
import type { Claim } from './claim.ts';
import { Consumer } from './consumer.ts';
import type { QueueContext } from './context.ts';
import {
  type DeadLetter,
  discardDeadLetter,
  listDeadLetters,
  PAGE,
  readDeadLetter,
  retryDeadLetter,
  retryDeadLetters,
} from './dead-letters.ts';
import { type Delivery, ElementDelivery, type SetAside } from './delivery.ts';
import { type Failure, failure, givenUp } from './failures.ts';
import { inCallOrder } from './id-order.ts';
import { forLog, namesOf } from './ids.ts';
import { inspectKey, type OrderingKeyState } from './inspection.ts';
import { type Intervention, runElementNow, setElementAside } from './interventions.ts';
import { parentsOf, type QueueParents } from './layout.ts';
import { storedKey, withHeader } from './ordering-keys.ts';
import { submitPut } from './producer.ts';
import { type Batch, leastBytesOf, type PutResult, type QueuePart } from './puts.ts';
import { Rejections } from './rejections.ts';
import { removeElement } from './removal.ts';
import { QUEUE_PARTS } from './transacted.ts';
import { QUEUE_USAGES } from './usages.ts';
import { type Decoding, Worker, type WorkerHost, type WorkOptions } from './worker.ts';

/** For a call that a shutdown finishes. */
const WRITE = Object.freeze({ isWrite: true, usage: QUEUE_USAGES.write });

/** Options of {@link Queue}. */
export interface QueueOptions<T, Input = T> {
  /** How elements are stored: `json()`, `text`, `bytes`, or your own. */
  readonly codec: Codec<T, Input>;
  /**
   * The maximum number of elements, including claimed and delayed ones. A full queue applies backpressure to producers.
   * All producers must use the same limit.
   *
   * @default no limit
   */
  readonly limit?: number | undefined;
  /**
   * How long this consumer leaves an element that its codec rejects to other consumers, in ms. It then dead-letters the
   * element. With 0 it does so at once. The time stands still while another consumer is busy with earlier elements.
   *
   * @default 5 minutes
   */
  readonly unreadableTimeout?: number | undefined;
  /** Identifies this consumer: the data of its claims. @default its `host:pid` */
  readonly label?: DataInput | undefined;
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

/** Options of {@link Queue.put}. */
export interface PutOptions {
  /** From 0 (highest) to 999. @default 100 */
  readonly priority?: number | undefined;
  /** Delays delivery by this many ms, by the ensemble's time. @default 0 */
  readonly delay?: number | undefined;
  /**
   * Any string of up to 1024 characters. The elements of one key are delivered one at a time among all consumers, in
   * the order of their puts, also when one is retried. It excludes `priority` and `delay`.
   */
  readonly orderingKey?: string | undefined;
}

/** Options of {@link Queue.put} for an element with an id. */
export interface PutWithIdOptions extends PutOptions {
  /**
   * Any string. The put is ignored while the queue has an element with this id, whether it is waiting, delayed, claimed
   * or a dead letter.
   */
  readonly id: string;
  /** Also ignores puts of the id for this many ms after this one, even if the element is completed. @default 0 */
  readonly keepId?: number | undefined;
}

/** Events of a {@link Queue}. */
export interface QueueEvents extends RecipeEvents {
  /** An element was dead-lettered because the codec cannot decode it. See `unreadableTimeout`. */
  unreadable: [error: ZabError];
  /** A worker's attempt failed: its handler threw, timed out or was interrupted, or the element was not removed. */
  failed: [
    error: unknown,
    element: {
      readonly id: string;
      readonly callerId?: string;
      readonly orderingKey?: string;
      readonly attempt: number;
    },
  ];
  /** This consumer dead-lettered an element: after its last attempt, by `setAside()`, or because it is unreadable. */
  deadLetter: [
    letter: {
      readonly id: string;
      readonly callerId?: string;
      readonly orderingKey?: string;
      readonly attempts: number;
      readonly error: string;
    },
  ];
}

/** The number of elements in each state. */
export interface QueueCounts {
  /** Available and claimed elements, and all that have an ordering key. */
  readonly entries: number;
  /** Claimed elements. */
  readonly taken: number;
  /** Elements without an ordering key that are not due yet. */
  readonly delayed: number;
  /** Dead letters. */
  readonly setAside: number;
}

/** The maximum number of elements that one call takes. */
const MAX_TAKE = 1000;

const UNREADABLE_TIMEOUT = 5 * 60_000;

/** What the event `deadLetter` says after `setAside()` without a reason. */
const SET_ASIDE = 'the consumer set it aside';
const SET_ASIDE_BY_ID = 'it was set aside by its id';

/** The znodes of locks and of other queues are sequential. Any other child is a recipe below this one. */
const SEQUENTIAL = /\d{10}$/;

/**
 * A distributed priority queue with at-least-once delivery. Elements of equal priority are FIFO. A consumer holds an
 * element exclusively; if its session ends before it is done, the element is redelivered.
 *
 * `T` is the type that is delivered, and `Input` the type that is put: see {@link Codec}.
 */
export class Queue<T, Input = T> extends GuardedEmitter<QueueEvents> {
  readonly #source: Session | KeptSession;
  readonly #path: string;
  readonly #parents: QueueParents;
  readonly #codec: Codec<T, Input>;
  readonly #limit: number;
  readonly #clock: Clock;
  readonly #rejections: Rejections;
  readonly #consumer: Consumer;
  readonly #part: QueuePart;
  #isChecked = false;
  /** The check in progress. Calls share it, so that they keep their order. */
  #checking: { readonly session: Session; readonly done: Promise<void> } | undefined;

  /** With a schema, which determines both types. */
  constructor(
    source: Session | KeptSession,
    path: string,
    options: Omit<QueueOptions<unknown>, 'codec'> & { readonly codec: SchemaCodec<T, Input> },
  );
  /** With any other codec, which has one type. */
  constructor(source: Session | KeptSession, path: string, options: QueueOptions<T>);
  constructor(source: Session | KeptSession, path: string, options: QueueOptions<T, Input>) {
    super(listenerErrorsOf(source));
    const { codec, limit = Number.POSITIVE_INFINITY, label, clock = clockOf(source) } = options ?? {};
    checkSession(source);
    checkOptions(QUEUE_USAGES.new, options, path);
    if (limit !== Number.POSITIVE_INFINITY && !(Number.isSafeInteger(limit) && limit > 0)) {
      throw badArgument(`the limit must be a positive integer, not ${show(limit)}`, path);
    }
    const { unreadableTimeout: timeout = UNREADABLE_TIMEOUT } = options ?? {};
    if (!(typeof timeout === 'number' && timeout >= 0))
      throw badArgument(`unreadableTimeout must be a non-negative number of ms, not ${show(timeout)}`, path);
    this.#source = source;
    this.#path = recipePath(path);
    this.#parents = parentsOf(path);
    this.#codec = checkedCodec(codec);
    this.#limit = limit;
    this.#clock = clock;
    this.#rejections = new Rejections({ source, path: this.#path, codec, clock, timeout });
    this.#consumer = new Consumer(label === undefined ? undefined : copyOfData(label), this.#rejections);
    this.#part = {
      parents: this.#parents,
      clock,
      source,
      path: this.#path,
      limit,
      batchOf: (element, given) => this.#batchOf([element as Input], given),
      contextIn: async (session, signal) => {
        if (!this.#isChecked) await until(signal, this.#check(session));
        return { session, parents: this.#parents, clock };
      },
    };
    QUEUE_PARTS.set(this, this.#part);
  }

  /** Appends an element unless its id is in use, and resolves to whether it did. Waits while the queue is full. */
  put(element: Input, options: PutWithIdOptions & WriteOptions): Promise<boolean>;
  /** Appends an element. Waits while the queue is full. */
  put(
    element: Input,
    options?: Omit<PutWithIdOptions, 'id'> & { readonly id?: string | undefined } & WriteOptions,
  ): Promise<void>;
  async put(element: Input, options?: Partial<PutWithIdOptions> & WriteOptions): Promise<unknown> {
    const { id } = checkOptions(QUEUE_USAGES.put, options, this.#path);
    const result = await this.#put([element], options, true);
    return id === undefined ? undefined : result === 'stored';
  }

  /** Appends all elements in one transaction, in order. Waits until all of them fit. */
  async putAll(elements: readonly Input[], options?: PutOptions & WriteOptions): Promise<void> {
    await this.#put(elements, checkOptions(QUEUE_USAGES.putAll, options, this.#path), true);
  }

  /**
   * Appends an element unless the queue is full, or an earlier `putAll` of the session waits for more room. Resolves to
   * true if it was stored, or if its id is in use.
   */
  async tryPut(
    element: Input,
    options?: Omit<PutWithIdOptions, 'id'> & { readonly id?: string | undefined } & WriteOptions,
  ): Promise<boolean> {
    checkOptions(QUEUE_USAGES.put, options, this.#path);
    return (await this.#put([element], options, false)) !== 'full';
  }

  /**
   * Removes the element that was put with this `id`, and frees the id. Resolves to false if there is no such element,
   * or if a consumer has claimed it.
   */
  remove(id: string, options?: WriteOptions): Promise<boolean> {
    return this.#writeById(removeElement, id, options);
  }

  /** Waits for an element, and takes it. */
  async take(options?: WaitOptions): Promise<Delivery<T>> {
    return (await this.takeAll(1, options))[0];
  }

  /** Waits until an element is available, and takes up to `most` elements. */
  async takeAll(most: number, options?: WaitOptions): Promise<Delivery<T>[]> {
    if (!Number.isInteger(most) || most < 1 || most > MAX_TAKE)
      throw badArgument(`takeAll takes 1 to ${MAX_TAKE} elements, not ${show(most)}`);
    return this.#take(most, options);
  }

  /** Takes an element if one is available. Otherwise resolves to undefined without waiting. */
  async tryTake(options?: WaitOptions): Promise<Delivery<T> | undefined> {
    const take = async (context: QueueContext, signal: AbortSignal): Promise<Delivery<T> | undefined> => {
      for (let syncs = true; ; syncs = false) {
        const claims = await this.#consumer.tryTake(context, { count: 1 }, signal, syncs);
        if (claims?.length === 0) return undefined;
        const [delivery] = claims === undefined ? [] : await this.#deliver(claims, signal);
        if (delivery !== undefined) return delivery;
      }
    };
    using shutdown = shutdownNotice(this.#source);
    return await this.#work(options, take, { interrupt: shutdown.signal, isIdempotent: true });
  }

  /**
   * Takes an element and runs `work` on it. The element is removed when `work` returns, and released if it throws.
   * If `work` has accessed the delivery's `signal` and returns after that was aborted, the element is released and this
   * rejects. `work` can also end the delivery itself.
   */
  async run<R>(work: (delivery: Delivery<T>) => R | Promise<R>, options?: WaitOptions): Promise<R> {
    if (typeof work !== 'function') throw badArgument(`the work must be a function, not ${show(work)}`);
    const [delivery] = await this.#take(1, options, options?.signal);
    try {
      const result = await delivery.perform(() => work(delivery));
      await delivery.finish();
      return result;
    } catch (error) {
      delivery.untie();
      throw error;
    } finally {
      await delivery.release();
    }
  }

  /**
   * Runs `handler` for each element until `signal` aborts or the node shuts down, and resolves when the running
   * handlers have finished. An element is removed when its handler returns. If the handler throws or times out, the
   * element is retried after a backoff, and dead-lettered after its last attempt. The same applies if the handler has
   * accessed the delivery's `signal` and returns after that was aborted.
   *
   * A shutdown lets the running handlers finish. One that it interrupts gets its attempt back, unless `attempts` is 1.
   */
  async work(handler: (delivery: Delivery<T>, attempt: number) => unknown, options?: WorkOptions): Promise<void> {
    const host: WorkerHost<T> = {
      path: this.#path,
      source: this.#source,
      clock: this.#clock,
      claim: (count, attempts, stop) =>
        this.#work(
          { signal: stop },
          (context, signal) => this.#consumer.take(context, { count: Math.min(count, MAX_TAKE), attempts }, signal),
          { isIdempotent: true },
        ),
      consumer: this.#consumer,
      decode: (claim) => this.#decode(claim),
      failed: (error, claim, attempt) => {
        const { entry, callerId } = claim;
        if (this.emit('failed', error, { ...namesOf(entry.name, claim), attempt })) return;
        warnOfException(
          this.#source,
          this.#path,
          'job',
          `attempt ${attempt} of ${forLog(entry.name, callerId)} failed`,
          error,
        );
      },
      deadLetter: (claim, why, signal) => this.#deadLetter(claim, why, signal),
    };
    const finished = delayShutdown(this.#source);
    try {
      await new Worker(host, handler, options).run();
    } finally {
      finished();
    }
  }

  /** Yields the dead letters that existed when the iteration started. A `timeout` applies to each read. */
  async *deadLetters(options?: WaitOptions): AsyncIterableIterator<DeadLetter<T>> {
    const entries = await this.#work(options, listDeadLetters);
    for (let from = 0; from < entries.length; from += PAGE) {
      const page = entries.slice(from, from + PAGE);
      const letters = await this.#work(options, (context, signal) =>
        Promise.all(page.map((entry) => readDeadLetter(context, entry, signal))),
      );
      for (const letter of letters.filter((one) => one !== undefined))
        yield { ...letter, value: orUndefined(() => decoded(this.#codec, copyOfData(letter.data), this.#path)) };
    }
  }

  /**
   * Re-enqueues a dead letter and resets its attempt count. `id` is its own, or else the one that it was put with.
   * Resolves to false if there is no such dead letter.
   */
  retry(id: string, options?: WriteOptions): Promise<boolean> {
    return this.#writeById(retryDeadLetter, id, options);
  }

  /** Deletes a dead letter. The `id` and the result are as for {@link retry}. */
  discard(id: string, options?: WriteOptions): Promise<boolean> {
    return this.#writeById(discardDeadLetter, id, options);
  }

  /** Re-enqueues all dead letters and resets their attempt counts. Resolves to their number. */
  restore(options?: WriteOptions): Promise<number> {
    return this.#work(options, retryDeadLetters, WRITE);
  }

  /**
   * Resolves to the size and the first element of an ordering key, or to undefined if it has no elements. This sees every
   * completed write. It lists the whole queue, so it is meant for operators and not for each job.
   */
  async inspect(orderingKey: string, options?: WaitOptions): Promise<OrderingKeyState | undefined> {
    const { keyPrefix } = storedKey(orderingKey, this.#path);
    return this.#work(options, async (context, signal) => {
      await synced(context.session, this.#path, signal);
      return inspectKey(context, keyPrefix, signal);
    });
  }

  /**
   * Ends the backoff or the delay of an element, which keeps its attempts. `id` is its own, or else the one that it was
   * put with. An element without an ordering key gets another id of its own when it is due.
   */
  runNow(id: string, options?: WriteOptions): Promise<Intervention> {
    return this.#writeById(runElementNow, id, options);
  }

  /** Dead-letters an element that no consumer holds, with its attempts and last error. `id` is as for {@link runNow}. */
  setAside(id: string, options?: WriteOptions): Promise<Intervention> {
    const report: Parameters<typeof setElementAside>[3] = (names, { attempts, error = SET_ASIDE_BY_ID }) =>
      this.emit('deadLetter', { ...names, attempts, error });
    return this.#writeById((context, _, signal) => setElementAside(context, id, signal, report), id, options);
  }

  /** Counts the elements, as the session's server sees them. */
  counts(options?: WaitOptions): Promise<QueueCounts> {
    return this.#work(options, async ({ session, parents }, signal) => {
      const paths = [parents.entries, parents.taken, parents.delayed, parents.deadLetters];
      const stats = await retried(session, signal, () =>
        Promise.all(paths.map((path) => session.exists(path, { signal }))),
      );
      const [entries, taken, delayed, setAside] = stats.map((stat) => stat?.numChildren ?? 0);
      return { entries, taken, delayed, setAside };
    });
  }

  /** Runs `write` after the session's earlier calls for this id. */
  async #writeById<R>(
    write: (context: QueueContext, id: string, signal: AbortSignal) => Promise<R>,
    id: string,
    options: WriteOptions | undefined,
  ): Promise<R> {
    if (typeof id !== 'string') throw badArgument(`the id must be a string, not ${show(id)}`, this.#path);
    return inCallOrder(this.#part, { id, isRemoval: true }, (earlier) => {
      const inOrder = async (context: QueueContext, signal: AbortSignal): Promise<R> => {
        if (earlier !== undefined) await until(signal, earlier);
        return write(context, id, signal);
      };
      return this.#work(options, inOrder, WRITE);
    });
  }

  /** Throws BAD_ARGUMENTS. */
  #batchOf(elements: readonly Input[], options: (Partial<PutWithIdOptions> & WriteOptions) | undefined): Batch {
    const { priority = 100, delay = 0, id, keepId, orderingKey } = options ?? {};
    const key = orderingKey === undefined ? undefined : storedKey(orderingKey, this.#path);
    if (key !== undefined && (options?.priority !== undefined || options?.delay !== undefined))
      throw badArgument('orderingKey excludes priority and delay, which would change the order', this.#path);
    if (id !== undefined && typeof id !== 'string')
      throw badArgument(`the id must be a string, not ${show(id)}`, this.#path);
    if (id === undefined && keepId !== undefined) throw badArgument('keepId requires an id', this.#path);
    if (!Array.isArray(elements)) throw badArgument(`putAll takes an array of elements, not ${show(elements)}`);
    if (!Number.isInteger(priority) || priority < 0 || priority > 999) {
      throw badArgument(`the priority must be an integer from 0 to 999, not ${show(priority)}`);
    }
    if (elements.length > this.#limit)
      throw badArgument(`${elements.length} elements exceed the limit of ${this.#limit}`, this.#path);
    let bytes = 0;
    const stored = elements.map((element) => {
      // The session reports the exact size of a single element.
      checkRequestSize(this.#source, bytes, this.#path);
      const value = encoded(this.#codec, element, this.#path, roomForValue(this.#source));
      const data = key === undefined ? value : withHeader(key, value);
      bytes += leastBytesOf(this.#parents, data);
      return data;
    });
    return {
      elements: stored,
      keyPrefix: key?.keyPrefix ?? '',
      priority,
      delay: checkedDelay(delay),
      id: id === undefined ? undefined : { id: checkedLength('an id', id), keep: checkedDelay(keepId ?? 0, 'keepId') },
    };
  }

  async #put(
    elements: readonly Input[],
    options: (Partial<PutWithIdOptions> & WriteOptions) | undefined,
    waits: boolean,
  ): Promise<PutResult> {
    const batch = this.#batchOf(elements, options);
    return elements.length === 0 ? 'stored' : submitPut(this.#part, batch, waits, options);
  }

  /** After `stop`, ending the deliveries waits only briefly. */
  async #take(most: number, options: WaitOptions | undefined, stop?: AbortSignal): Promise<ElementDelivery<T>[]> {
    const take = async (context: QueueContext, signal: AbortSignal): Promise<ElementDelivery<T>[]> => {
      for (;;) {
        const deliveries = await this.#deliver(
          await this.#consumer.take(context, { count: most }, signal, true),
          signal,
          stop,
        );
        if (deliveries.length > 0) return deliveries;
      }
    };
    const cause = (): unknown => (this.#consumer.isWaiting ? 'no element is available' : undefined);
    using shutdown = shutdownNotice(this.#source);
    return await this.#work(options, take, { cause, interrupt: shutdown.signal, isIdempotent: true });
  }

  /** Runs in the call that wants the elements, so that the codec has that call's asynchronous context. */
  async #deliver(claims: readonly Claim[], signal: AbortSignal, stop?: AbortSignal): Promise<ElementDelivery<T>[]> {
    try {
      await mayHold(claims[0].context.session, signal);
    } catch (error) {
      for (const claim of claims) claim.abandon();
      throw error;
    }
    const deliveries: ElementDelivery<T>[] = [];
    const leaving: Promise<void>[] = [];
    for (const claim of claims) {
      if (claim.isLost) continue;
      const element = this.#decode(claim);
      if ('leaving' in element) leaving.push(element.leaving);
      else deliveries.push(new ElementDelivery(claim, element.value, this.#setAside, stop));
    }
    // Other consumers must find these elements when this call has found nothing.
    if (deliveries.length === 0) await until(signal, Promise.all(leaving));
    return deliveries;
  }

  #decode(claim: Claim): Decoding<T> {
    const data = claim.payload;
    this.#rejections.holds(claim);
    try {
      // The value might alias these bytes, and the claim might have to store them again.
      return { value: decoded(this.#codec, copyOfData(data), claim.path) };
    } catch (error) {
      const hasTime = !isMalformed(this.#codec, data) && this.#rejections.add(claim);
      return { leaving: hasTime ? this.#passOn(claim, error as ZabError) : this.#giveUp(claim, error as ZabError) };
    }
  }

  /** Leaves an unreadable element to a consumer with another codec, such as another version of the application. */
  #passOn(claim: Claim, { message }: ZabError): Promise<void> {
    const what = 'an element is left to other consumers, and becomes a dead letter after unreadableTimeout';
    warn(this.#source, `skipped ${this.#path}`, `${this.#path}: ${what}: ${message}`);
    claim.abandon();
    return claim.giveBack().catch(() => {});
  }

  /** Dead-letters an unreadable element. */
  async #giveUp(claim: Claim, error: ZabError): Promise<void> {
    const why = failure(claim.attempts, error);
    try {
      const id = await claim.deadLetter(why);
      this.#reportDeadLetter(claim, id, why, this.emit('unreadable', error));
    } catch (reason) {
      // If the move was rejected, keep the claim: the element would be redelivered immediately.
      if ((reason as ZabError).outcome === 'unknown') claim.abandon();
      if (!this.emit('unreadable', reason as ZabError))
        warnOfUnheard(this.#source, this.#path, 'unreadable', `dead-lettering ${claim.entry.name} failed`, reason);
    }
  }

  /** Only workers count attempts. */
  readonly #setAside: SetAside = (claim, reason, signal) =>
    this.#deadLetter(claim, givenUp(claim.attempts, reason, this.#clock), signal);

  async #deadLetter(claim: Claim, why: Failure, signal?: AbortSignal): Promise<void> {
    this.#reportDeadLetter(claim, await claim.deadLetter(why, signal), why);
  }

  #reportDeadLetter(claim: Claim, id: string, { attempts, error = SET_ASIDE }: Failure, isHeard = false): void {
    if (!this.emit('deadLetter', { ...namesOf(id, claim), attempts, error }) && !isHeard)
      warnOfUnheard(
        this.#source,
        this.#path,
        'deadLetter',
        `an element became the dead letter ${forLog(id, claim.callerId)}`,
        error,
      );
  }

  /** A take `isIdempotent`: its claims end with the session, and it moves a due element only if that is still there. */
  #work<R>(
    options: WriteOptions | undefined,
    work: (context: QueueContext, signal: AbortSignal) => Promise<R>,
    { isIdempotent, ...subject }: Partial<CallSubject> & { readonly isIdempotent?: boolean } = {},
  ): Promise<R> {
    const fence = subject.isWrite ? options?.fence : undefined;
    const checked = fenceOf(fence, this.#path);
    const works = subject.isWrite ? worksOf(checked) : undefined;
    const whole = { clock: this.#clock, source: this.#source, path: this.#path, usage: QUEUE_USAGES.wait, ...subject };
    return withWaitOptions(whole, options, ({ signal }) => {
      const run = async (session: Session): Promise<R> => {
        const context = await this.#part.contextIn(session, signal);
        if (checked !== undefined) checkFence(checked, session);
        return work({ fence, works, ...context }, signal);
      };
      return inSession(this.#source, signal, run, isIdempotent);
    });
  }

  /** Rejects a path that another recipe or layout uses. */
  #check(session: Session): Promise<void> {
    if (this.#checking?.session === session) return this.#checking.done;
    const own = new Set(Object.values(this.#parents).map((parent: string) => split(parent)[1]));
    const check = async (): Promise<void> => {
      try {
        const foreign = (await namesIn(session, this.#path)).find((name) => !own.has(name) && SEQUENTIAL.test(name));
        if (foreign !== undefined)
          throw badArgument(`this path is used by another recipe or layout: it contains ${foreign}`, this.#path);
        this.#isChecked = true;
      } finally {
        this.#checking = undefined;
      }
    };
    this.#checking = { session, done: check() };
    return this.#checking.done;
  }
}
markWrites(Queue.prototype, 'put', 'putAll', 'tryPut', 'remove', 'retry', 'discard', 'restore', 'runNow', 'setAside');
// Taking an element writes its claim.
markWrites(Queue.prototype, 'take', 'takeAll', 'tryTake', 'run');
