import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import { listenToAbort, unlistenToAbort } from '../../session/abort.ts';
import { getOrAdd } from '../../util/get-or-add.ts';
import { childPath } from '../own-znode.ts';
import { connected, retryOnConnectionLoss } from '../waits.ts';
import { type QueueContext, transactions } from './context.ts';
import { createQueueParent } from './generation.ts';
import { delayedPrefix, entryPrefix, explained } from './layout.ts';
import { retryInQueue } from './retry-in-queue.ts';

/** The elements of one call. */
export interface Batch {
  readonly elements: readonly (Uint8Array | string)[];
  readonly priority: number;
  /** In ms; 0 for elements that are available immediately. */
  readonly delay: number;
}

export interface PutTerms {
  readonly limit: number;
  /** Whether a call blocks while the queue is full. */
  readonly waits: boolean;
}

/** Calls share a transaction up to about this many bytes. */
const SHARED_BYTES = 64 * 1024;
/** The estimated size of a create, excluding its parent's path and its data, in bytes. */
const CREATE_BYTES = 100;

/** A call that has not settled. */
interface Put extends Batch {
  readonly bytes: number;
  readonly resolve: (isStored: boolean) => void;
  readonly reject: (error: unknown) => void;
  /** A shared transaction failed, so this call is retried alone to find the culprit. */
  isAlone: boolean;
}

/** The queue's free capacity at a version of `entries`. An unbounded queue has no version. */
interface Capacity {
  readonly free: number;
  readonly version?: number;
}

/** The producers that have calls, by their terms and queue. */
const producers = new WeakMap<Session, Map<string, Producer>>();

const keyOf = ({ parents }: QueueContext, { limit, waits }: PutTerms): string => `${limit} ${waits} ${parents.entries}`;

/**
 * Stores the elements of a session's calls in call order. One transaction is in flight at a time, and calls that arrive
 * meanwhile share the next one, so they never compete for capacity.
 */
export class Producer {
  readonly #context: QueueContext;
  readonly #terms: PutTerms;
  readonly #puts = new Set<Put>();
  /** Cancels the step in progress. */
  #step = new AbortController();
  /** The calls whose transaction is in flight. */
  #sent = new Set<Put>();
  #isFull = false;

  private constructor(context: QueueContext, terms: PutTerms) {
    this.#context = context;
    this.#terms = terms;
  }

  /** Resolves to false if the elements do not fit and the call is non-blocking. */
  static put(context: QueueContext, terms: PutTerms, batch: Batch, signal: AbortSignal): Promise<boolean> {
    const all = getOrAdd(producers, context.session, () => new Map<string, Producer>());
    const key = keyOf(context, terms);
    const running = all.get(key);
    const producer = running ?? new Producer(context, terms);
    const stored = producer.#add(batch, signal);
    if (running === undefined) {
      all.set(key, producer);
      producer.#run(() => all.delete(key));
    }
    return stored;
  }

  /** Whether the session's calls are waiting for capacity. */
  static isFull(context: QueueContext, terms: PutTerms): boolean {
    const producer = producers.get(context.session)?.get(keyOf(context, terms));
    return producer === undefined ? false : producer.#isFull;
  }

  #add(batch: Batch, signal: AbortSignal): Promise<boolean> {
    const overhead = CREATE_BYTES + this.#context.parents.entries.length;
    const bytes = batch.elements.reduce((sum, { length }) => sum + length + overhead, 0);
    return new Promise<boolean>((resolve, reject) => {
      const listener = { aborted: (): void => this.#abort(put, signal) };
      const settle =
        <A>(notify: (value: A) => void) =>
        (value: A): void => {
          unlistenToAbort(signal, listener);
          this.#puts.delete(put);
          this.#sent.delete(put);
          notify(value);
        };
      const put: Put = { ...batch, bytes, resolve: settle(resolve), reject: settle(reject), isAlone: false };
      this.#puts.add(put);
      if (signal.aborted) listener.aborted();
      else listenToAbort(signal, listener);
    });
  }

  #abort(put: Put, { reason }: AbortSignal): void {
    const isSent = this.#sent.has(put);
    // Its transaction rejects with the true outcome.
    if (isSent && this.#sent.size === 1) return this.#step.abort(reason);
    // The next call might need less capacity.
    if (!isSent && put === this.#first) this.#step.abort(reason);
    const what = isSent ? 'the elements were sent and may still be stored' : 'the elements were not stored';
    put.reject(
      new ZabError('ABORTED', `ABORTED: ${what}`, isSent ? 'unknown' : 'not-done', this.#context.parents.entries, {
        cause: reason,
      }),
    );
  }

  get #first(): Put | undefined {
    return this.#puts.values().next().value;
  }

  async #run(ended: () => void): Promise<void> {
    // Batch the calls made in the same tick.
    await Promise.resolve();
    while (this.#puts.size > 0) {
      if (this.#step.signal.aborted) this.#step = new AbortController();
      const { signal } = this.#step;
      try {
        await this.#store(await this.#capacity(signal), signal);
      } catch (error) {
        if (!signal.aborted) for (const put of this.#puts) put.reject(error);
      }
    }
    ended();
  }

  /** For blocking calls, resolves only when the first one fits. */
  async #capacity(signal: AbortSignal): Promise<Capacity> {
    const attempt = async (): Promise<Capacity | undefined> => {
      const capacity = await this.#count(signal);
      this.#isFull = this.#terms.waits && capacity.free < (this.#first?.elements.length ?? 0);
      return this.#isFull ? undefined : capacity;
    };
    const { producers: waitQueue, entries, delayed } = this.#context.parents;
    return (
      (await attempt()) ?? retryInQueue(this.#context, { waitQueue, watched: [entries, delayed], attempt }, signal)
    );
  }

  async #count(signal: AbortSignal): Promise<Capacity> {
    const { session, parents } = this.#context;
    const { limit } = this.#terms;
    if (limit === Number.POSITIVE_INFINITY) return connected(session, signal).then(() => ({ free: limit }));
    for (;;) {
      // An element that moves between the two parents meanwhile is counted twice, or changes the version.
      const [before, later, now] = await retryOnConnectionLoss(session, signal, () =>
        Promise.all(
          [parents.entries, parents.delayed, parents.entries].map((path) => session.exists(path, { signal })),
        ),
      );
      const length = (later?.numChildren ?? 0) + (now?.numChildren ?? 0);
      if (before !== null) return { free: limit - length, version: before.version };
      await createQueueParent(this.#context, parents.entries, signal);
    }
  }

  /** The first calls that fit into the free capacity and into one transaction. */
  #select({ free }: Capacity): Put[] {
    const puts: Put[] = [];
    let count = 0;
    let bytes = 0;
    for (const put of this.#puts) {
      count += put.elements.length;
      bytes += put.bytes;
      if (puts.length > 0 && (count > free || bytes > SHARED_BYTES || put.isAlone || puts[0].isAlone)) break;
      if (count <= free) puts.push(put);
      else if (this.#terms.waits) break;
      else {
        put.resolve(false);
        count = bytes = 0;
      }
    }
    return puts;
  }

  /** Sends one transaction. Its calls stay queued if it must be retried. */
  async #store(capacity: Capacity, signal: AbortSignal): Promise<void> {
    const { entries } = this.#context.parents;
    const puts = signal.aborted ? [] : this.#select(capacity);
    if (puts.length === 0) return;
    const operations = puts.flatMap((put) => creates(this.#context, put));
    // Each producer with a limit bumps the version, so no other one can have used the capacity.
    if (capacity.version !== undefined)
      operations.unshift({ type: 'setData', path: entries, data: null, version: capacity.version });
    const sent = new Set(puts);
    this.#sent = sent;
    try {
      await transactions(this.#context).multi(operations, signal);
      for (const put of sent) put.resolve(true);
    } catch (error) {
      const waiting = [...sent];
      sent.clear();
      if (!(error instanceof ZabError) || error.outcome === 'unknown') for (const put of waiting) put.reject(error);
      else if (signal.aborted) for (const put of waiting) this.#abort(put, signal);
      else await this.#refused(error, puts, signal);
    }
  }

  /** Repairs the cause of a failure, or rejects the call that is at fault. */
  async #refused(error: ZabError, puts: readonly Put[], signal: AbortSignal): Promise<void> {
    const { entries, delayed } = this.#context.parents;
    const directory = error.path?.startsWith(delayed) ? delayed : entries;
    if (error.code === 'BAD_VERSION' && error.path === entries) return;
    if (error.code === 'NO_NODE') await createQueueParent(this.#context, directory, signal);
    else if (puts.length > 1) for (const put of puts) put.isAlone = true;
    else puts[0].reject(explained(error, childPath(directory, puts[0].delay === 0 ? 'entry-' : 'due-')));
  }
}

function creates({ clock, parents }: QueueContext, { elements, priority, delay }: Batch): MultiOperation[] {
  const path =
    delay === 0
      ? childPath(parents.entries, entryPrefix(priority))
      : childPath(parents.delayed, delayedPrefix(clock.wall(), delay, priority));
  return elements.map((data) => ({ type: 'create', path, data, mode: 'persistentSequential' }));
}
