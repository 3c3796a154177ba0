import type { ZabError } from '../../model/errors.ts';
import { systemClock } from '../../node/system-clock.ts';
import type { Clock } from '../../seams/clock.ts';
import type { DataInput, Session } from '../../session/api.ts';
import { badArgument, checkedPath, show } from '../../session/arguments.ts';
import { copyOfData } from '../../session/copies.ts';
import { GuardedEmitter, logListenerErrors, silent } from '../../session/listeners.ts';
import { inSession } from '../in-session.ts';
import type { KeptSession } from '../kept-session.ts';
import { namesIn } from '../locks/contenders.ts';
import { split } from '../own-znode.ts';
import { type Codec, checkedCodec, decoded, encoded } from '../values/codecs.ts';
import { steadily, type WaitOptions, within } from '../waits.ts';
import type { Workplace } from './claim.ts';
import { Consumer } from './consumer.ts';
import { checkedDelay, type Delivery, type ElementDelivery } from './delivery.ts';
import { foldersOf, inOrder, type QueueFolders } from './layout.ts';
import { enqueue } from './moves.ts';
import { type Batch, Producer } from './producer.ts';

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
  readonly #consumer: Consumer<T>;
  readonly #producer: Producer;
  #isChecked = false;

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
    this.#producer = new Producer(limit);
    this.#consumer = new Consumer(
      { folders: this.#folders, clock },
      {
        label: copyOfData(label),
        decode: (data, where) => decoded(this.#codec, data ?? new Uint8Array(), where),
        unreadable: (error) => this.emit('unreadable', error),
      },
    );
  }

  /** Puts an element at the end. Waits while the queue is full. */
  put(element: T, options?: PutOptions & WaitOptions): Promise<void> {
    return this.putAll([element], options);
  }

  /** Puts all elements in one transaction, in this order. Waits until there is room for them all. */
  async putAll(elements: readonly T[], options?: PutOptions & WaitOptions): Promise<void> {
    const batch = this.#batch(elements, options);
    if (batch.elements.length === 0) return;
    await this.#work(options, (place, signal) => this.#producer.put(place, batch, signal));
  }

  /** Puts an element unless the queue is full. Resolves to whether it has done so. */
  async tryPut(element: T, options?: PutOptions & WaitOptions): Promise<boolean> {
    const batch = this.#batch([element], options);
    return this.#work(options, (place, signal) => this.#producer.tryPut(place, batch, signal));
  }

  /** Waits for an element, and takes it. */
  async take(options?: WaitOptions): Promise<Delivery<T>> {
    return (await this.takeAll(1, options))[0];
  }

  /** Waits until there is an element, and takes up to `most` of those that are there. */
  async takeAll(most: number, options?: WaitOptions): Promise<Delivery<T>[]> {
    if (!Number.isInteger(most) || most < 1 || most > MOST) throw badArgument(`takeAll takes 1 to ${MOST} elements, not ${show(most)}`);
    return this.#work(options, (place, signal) => this.#consumer.take(place, most, signal));
  }

  /** Takes an element if there is one. Otherwise resolves to undefined without waiting for one. */
  async tryTake(options?: WaitOptions): Promise<Delivery<T> | undefined> {
    return this.#work(options, async (place, signal) => {
      let found: ElementDelivery<T>[] | undefined;
      while (found === undefined) found = await this.#consumer.tryTake(place, 1, signal);
      return found[0];
    });
  }

  /**
   * Takes an element and does the work with it. The element is done when the work ends, and goes
   * back to its place when the work fails. The work may also end the delivery itself.
   */
  async run<R>(work: (delivery: Delivery<T>) => R | Promise<R>, options?: WaitOptions): Promise<R> {
    if (typeof work !== 'function') throw badArgument(`the work must be a function, not ${show(work)}`);
    const [delivery] = await this.#work(options, (place, signal) => this.#consumer.take(place, 1, signal));
    try {
      const result = await work(delivery);
      if (!delivery.isOver) await delivery.done();
      return result;
    } finally {
      await delivery.release();
    }
  }

  /** Puts the elements that were set aside back at the end. Resolves to how many there were. */
  restore(options?: WaitOptions): Promise<number> {
    return this.#work(options, async ({ session, folders: { entries, setAside } }, signal) => {
      const found = inOrder(await namesIn(session, setAside, signal));
      for (const entry of found) await enqueue(session, entries, setAside, entry, signal);
      return found.length;
    });
  }

  /** How many elements there are, as the session's server has them. */
  counts(options?: WaitOptions): Promise<QueueCounts> {
    return this.#work(options, async ({ session, folders }, signal) => {
      const paths = [folders.entries, folders.taken, folders.delayed, folders.setAside];
      const stats = await steadily(session, signal, () => Promise.all(paths.map((path) => session.exists(path, { signal }))));
      const [entries, taken, delayed, setAside] = stats.map((stat) => stat?.numChildren ?? 0);
      return { entries, taken, delayed, setAside };
    });
  }

  #batch(elements: readonly T[], { priority = 100, delay = 0 }: PutOptions = {}): Batch {
    if (!Array.isArray(elements)) throw badArgument(`putAll takes a list of elements, not ${show(elements)}`);
    if (!Number.isInteger(priority) || priority < 0 || priority > 999) {
      throw badArgument(`the priority must be a whole number from 0 to 999, not ${show(priority)}`);
    }
    if (elements.length > this.#limit)
      throw badArgument(`${elements.length} elements are more than the limit of ${this.#limit}`, this.#path);
    return { elements: elements.map((element) => encoded(this.#codec, element, this.#path)), priority, delay: checkedDelay(delay) };
  }

  #work<R>(options: WaitOptions | undefined, work: (place: Workplace, signal: AbortSignal) => Promise<R>): Promise<R> {
    return within(this.#clock, options, ({ signal }) =>
      inSession(this.#source, signal, async (session) => {
        await this.#check(session, signal);
        return work({ session, folders: this.#folders, clock: this.#clock }, signal);
      }),
    );
  }

  /** Refuses a path where another recipe or layout has its znodes. */
  async #check(session: Session, signal: AbortSignal): Promise<void> {
    if (this.#isChecked) return;
    const own = new Set(Object.values(this.#folders).map((folder: string) => split(folder)[1]));
    const foreign = (await namesIn(session, this.#path, signal)).find((name) => !own.has(name));
    if (foreign !== undefined) throw badArgument(`it is the folder of another recipe or layout, which has ${foreign} in it`, this.#path);
    this.#isChecked = true;
  }
}
