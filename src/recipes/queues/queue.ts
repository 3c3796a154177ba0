import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import type { ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { badArgument, checkedPath, show } from '../../session/arguments.ts';
import { copyOfData } from '../../session/copies.ts';
import { GuardedEmitter, logListenerErrors, silent } from '../../session/listeners.ts';
import { inSession } from '../in-session.ts';
import type { KeptSession } from '../kept-session.ts';
import { confirmed } from '../lease.ts';
import { namesIn } from '../locks/contenders.ts';
import { split } from '../own-znode.ts';
import { type Codec, checkedCodec, decoded, encoded } from '../values/codecs.ts';
import { checkedWait, steadily, until, type WaitOptions, within } from '../waits.ts';
import type { Claim } from './claim.ts';
import { Consumer } from './consumer.ts';
import {
  checkedId,
  type DeadLetter,
  discardDeadLetter,
  listDeadLetters,
  PAGE,
  readDeadLetter,
  retryDeadLetter,
  retryDeadLetters,
} from './dead-letters.ts';
import { checkedDelay, type Delivery, ElementDelivery } from './delivery.ts';
import { failure } from './failures.ts';
import { foldersOf, type QueueFolders } from './layout.ts';
import { Producer } from './producer.ts';
import { Worker, type WorkerHost, type WorkOptions } from './worker.ts';
import type { Workplace } from './workplace.ts';

export interface QueueOptions<T> {
  /** How elements are stored: `json()`, `text`, `bytes`, or your own. */
  readonly codec: Codec<T>;
  /**
   * How many elements there may be, those with consumers and the delayed ones included. All
   * producers must give the same limit. @default no limit
   */
  readonly limit?: number;
  /** What others see of a consumer that has an element. @default '' */
  readonly label?: DataInput;
  /** @default the clock of the host */
  readonly clock?: Clock;
}

export interface PutOptions {
  /** From 0, which goes first, to 999. @default 100 */
  readonly priority?: number;
  /** Consumers get the element after so many ms, by their own clocks. @default 0 */
  readonly delay?: number;
}

export interface QueueEvents {
  /** An element was set aside because the codec cannot read it. */
  unreadable: [error: ZabError];
  /** An attempt of a worker has failed: its handler threw, or the element could not be removed afterwards. */
  failed: [error: unknown, element: { readonly id: string; readonly attempt: number }];
  /** A worker has set an element aside after its last attempt. */
  deadLetter: [letter: { readonly id: string; readonly attempts: number; readonly error: string }];
  /**
   * A listener of another event threw, or its promise rejected. Without a listener of this event
   * the error is written to the console.
   */
  listenerError: [error: unknown, listener: string];
}

/** How many elements are where. */
export interface QueueCounts {
  /** Elements that consumers have or can take. */
  readonly entries: number;
  /** Those of them that a consumer has. */
  readonly taken: number;
  /** Elements whose time has not come. */
  readonly delayed: number;
  readonly setAside: number;
}

/** How many elements one call takes at most. */
const MOST = 1000;

/** The znodes of locks and of other queues are sequential. Any other child is a recipe below this one. */
const SEQUENTIAL = /\d{10}$/;

/**
 * A queue that several processes put elements into and take them from, in the order of their
 * priorities and then of their arrival. A consumer that takes an element has it alone. If its
 * session ends before it is done, another consumer gets the element, so each one is delivered at
 * least once.
 */
export class Queue<T> extends GuardedEmitter<QueueEvents> {
  readonly #source: Session | KeptSession;
  readonly #path: string;
  readonly #folders: QueueFolders;
  readonly #codec: Codec<T>;
  readonly #limit: number;
  readonly #clock: Clock;
  readonly #consumer: Consumer;
  #isChecked = false;
  /** The check in progress. Calls share it, so that they keep their order. */
  #checking: { readonly session: Session; readonly done: Promise<void> } | undefined;

  constructor(source: Session | KeptSession, path: string, options: QueueOptions<T>) {
    super(logListenerErrors(silent));
    const { codec, limit = Number.POSITIVE_INFINITY, label = '', clock = systemClock() } = options ?? {};
    if (typeof source?.on !== 'function') throw badArgument('the first argument must be a session');
    if (limit !== Number.POSITIVE_INFINITY && !(Number.isSafeInteger(limit) && limit > 0)) {
      throw badArgument(`the limit must be a whole number from 1, not ${show(limit)}`, path);
    }
    this.#source = source;
    this.#path = checkedPath(path);
    this.#folders = foldersOf(path);
    this.#codec = checkedCodec(codec);
    this.#limit = limit;
    this.#clock = clock;
    this.#consumer = new Consumer(copyOfData(label));
  }

  /** Puts an element at the end. Waits while the queue is full. */
  put(element: T, options?: PutOptions & WaitOptions): Promise<void> {
    return this.putAll([element], options);
  }

  /** Puts all elements in one transaction, in this order. Waits until there is room for them all. */
  async putAll(elements: readonly T[], options?: PutOptions & WaitOptions): Promise<void> {
    await this.#put(elements, options, true);
  }

  /** Puts an element unless the queue is full. Resolves to whether it has done so. */
  tryPut(element: T, options?: PutOptions & WaitOptions): Promise<boolean> {
    // Without a limit nothing waits, and all puts keep their order.
    return this.#put([element], options, this.#limit === Number.POSITIVE_INFINITY);
  }

  /** Waits for an element, and takes it. */
  async take(options?: WaitOptions): Promise<Delivery<T>> {
    return (await this.takeAll(1, options))[0];
  }

  /** Waits until there is an element, and takes up to `most` of those that are there. */
  async takeAll(most: number, options?: WaitOptions): Promise<Delivery<T>[]> {
    if (!Number.isInteger(most) || most < 1 || most > MOST)
      throw badArgument(`takeAll takes 1 to ${MOST} elements, not ${show(most)}`);
    return this.#take(most, options);
  }

  /** Takes an element if there is one. Otherwise resolves to undefined without waiting for one. */
  async tryTake(options?: WaitOptions): Promise<Delivery<T> | undefined> {
    return this.#work(options, async (place, signal) => {
      for (;;) {
        const claims = await this.#consumer.tryTake(place, 1, signal);
        if (claims?.length === 0) return undefined;
        const [delivery] = claims === undefined ? [] : await this.#deliver(claims, signal);
        if (delivery !== undefined) return delivery;
      }
    });
  }

  /**
   * Takes an element and does the work with it. The element is done when the work ends, and goes
   * back to its place when the work fails. The work may also end the delivery itself.
   */
  async run<R>(work: (delivery: Delivery<T>) => R | Promise<R>, options?: WaitOptions): Promise<R> {
    if (typeof work !== 'function') throw badArgument(`the work must be a function, not ${show(work)}`);
    const [delivery] = await this.#take(1, options, options?.signal);
    try {
      const result = await work(delivery);
      await delivery.finish();
      return result;
    } finally {
      await delivery.release();
    }
  }

  /**
   * Runs `handler` for each element until `signal` aborts, and resolves when the running handlers
   * have ended. An element is done when its handler returns. If that throws, the element comes again
   * after a backoff, and is a dead letter after its last attempt.
   */
  async work(handler: (delivery: Delivery<T>, attempt: number) => unknown, options?: WorkOptions): Promise<void> {
    const host: WorkerHost<T> = {
      path: this.#path,
      claim: (count, stop) =>
        this.#work({ signal: stop }, (place, signal) => this.#consumer.take(place, Math.min(count, MOST), signal)),
      decode: (claim) => this.#decode(claim),
      failed: (error, id, attempt) => this.emit('failed', error, { id, attempt }),
      buried: (id, why) => this.emit('deadLetter', { id, ...why }),
    };
    await new Worker(host, handler, options).run();
  }

  /** The elements that were set aside when the iteration began. A `timeout` applies to each read. */
  async *deadLetters(options?: WaitOptions): AsyncIterableIterator<DeadLetter<T>> {
    const entries = await this.#work(options, listDeadLetters);
    for (let from = 0; from < entries.length; from += PAGE) {
      const page = entries.slice(from, from + PAGE);
      const letters = await this.#work(options, (place, signal) =>
        Promise.all(page.map(({ name }) => readDeadLetter(place, name, signal))),
      );
      for (const letter of letters)
        if (letter !== undefined) yield { ...letter, value: this.#valueOrNothing(letter.data) };
    }
  }

  /** Puts a dead letter back at the end, with no attempts. Resolves to false if it is gone. */
  async retry(id: string, options?: WaitOptions): Promise<boolean> {
    const entry = checkedId(id, this.#path);
    return this.#work(options, (place, signal) => retryDeadLetter(place, entry, signal));
  }

  /** Deletes a dead letter. Resolves to false if it is gone. */
  async discard(id: string, options?: WaitOptions): Promise<boolean> {
    const entry = checkedId(id, this.#path);
    return this.#work(options, (place, signal) => discardDeadLetter(place, entry, signal));
  }

  /** Puts all dead letters back at the end, with no attempts. Resolves to how many there were. */
  restore(options?: WaitOptions): Promise<number> {
    return this.#work(options, retryDeadLetters);
  }

  /** How many elements there are, as the session's server has them. */
  counts(options?: WaitOptions): Promise<QueueCounts> {
    return this.#work(options, async ({ session, folders }, signal) => {
      const paths = [folders.entries, folders.taken, folders.delayed, folders.setAside];
      const stats = await steadily(session, signal, () =>
        Promise.all(paths.map((path) => session.exists(path, { signal }))),
      );
      const [entries, taken, delayed, setAside] = stats.map((stat) => stat?.numChildren ?? 0);
      return { entries, taken, delayed, setAside };
    });
  }

  async #put(
    elements: readonly T[],
    options: (PutOptions & WaitOptions) | undefined,
    waits: boolean,
  ): Promise<boolean> {
    const { priority = 100, delay = 0 } = checkedWait(options, this.#path);
    if (!Array.isArray(elements)) throw badArgument(`putAll takes a list of elements, not ${show(elements)}`);
    if (!Number.isInteger(priority) || priority < 0 || priority > 999) {
      throw badArgument(`the priority must be a whole number from 0 to 999, not ${show(priority)}`);
    }
    if (elements.length > this.#limit)
      throw badArgument(`${elements.length} elements are more than the limit of ${this.#limit}`, this.#path);
    const batch = {
      elements: elements.map((element) => encoded(this.#codec, element, this.#path)),
      priority,
      delay: checkedDelay(delay),
    };
    if (elements.length === 0) return true;
    const terms = { limit: this.#limit, waits };
    let where: Workplace | undefined;
    const cause = (): unknown =>
      where && Producer.isFull(where, terms) ? `the queue is full at its limit of ${this.#limit}` : undefined;
    return this.#work(options, (place, signal) => Producer.put((where = place), terms, batch, signal), cause);
  }

  /** After `stop`, ending the deliveries waits only briefly. */
  #take(most: number, options: WaitOptions | undefined, stop?: AbortSignal): Promise<ElementDelivery<T>[]> {
    const take = async (place: Workplace, signal: AbortSignal): Promise<ElementDelivery<T>[]> => {
      for (;;) {
        const deliveries = await this.#deliver(await this.#consumer.take(place, most, signal), signal, stop);
        if (deliveries.length > 0) return deliveries;
      }
    };
    return this.#work(options, take, () => (this.#consumer.isWaiting ? 'no element is available' : undefined));
  }

  /** Runs in the call that wants the elements, so that the codec has that call's asynchronous context. */
  async #deliver(claims: readonly Claim[], signal: AbortSignal, stop?: AbortSignal): Promise<ElementDelivery<T>[]> {
    try {
      await confirmed(claims[0].place.session, signal);
    } catch (error) {
      for (const claim of claims) claim.abandon();
      throw error;
    }
    return claims.flatMap((claim) => {
      const element = claim.lost.aborted ? undefined : this.#decode(claim);
      return element === undefined ? [] : new ElementDelivery(claim, element.value, stop);
    });
  }

  /** Sets an element aside that the codec cannot read. */
  #decode(claim: Claim): { readonly value: T } | undefined {
    try {
      // The value may be these very bytes, and the claim may have to store them again.
      return { value: decoded(this.#codec, copyOfData(claim.data ?? new Uint8Array()), claim.path) };
    } catch (error) {
      const report = (reason: unknown): void => void this.emit('unreadable', reason as ZabError);
      const failed = (reason: unknown): void => {
        // One that is refused stays claimed, because it would come again at once.
        if ((reason as ZabError).outcome === 'unknown') claim.abandon();
        report(reason);
      };
      claim.bury(failure(claim.attempts, error)).then(() => report(error), failed);
      return undefined;
    }
  }

  #valueOrNothing(data: Uint8Array): T | undefined {
    try {
      return decoded(this.#codec, copyOfData(data), this.#path);
    } catch {
      return undefined;
    }
  }

  #work<R>(
    options: WaitOptions | undefined,
    work: (place: Workplace, signal: AbortSignal) => Promise<R>,
    cause?: () => unknown,
  ): Promise<R> {
    return within({ clock: this.#clock, source: this.#source, path: this.#path, cause }, options, ({ signal }) =>
      inSession(this.#source, signal, async (session) => {
        if (!this.#isChecked) await until(signal, this.#check(session));
        return work({ session, folders: this.#folders, clock: this.#clock }, signal);
      }),
    );
  }

  /** Refuses a path where another recipe or layout has its znodes. */
  #check(session: Session): Promise<void> {
    if (this.#checking?.session === session) return this.#checking.done;
    const own = new Set(Object.values(this.#folders).map((folder: string) => split(folder)[1]));
    const check = async (): Promise<void> => {
      try {
        const foreign = (await namesIn(session, this.#path)).find((name) => !own.has(name) && SEQUENTIAL.test(name));
        if (foreign !== undefined)
          throw badArgument(`it is the directory of another recipe or layout, which has ${foreign} in it`, this.#path);
        this.#isChecked = true;
      } finally {
        this.#checking = undefined;
      }
    };
    this.#checking = { session, done: check() };
    return this.#checking.done;
  }
}
