import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { getOrAdd } from '../../base/util/get-or-add.ts';
import { listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';
import { until } from '../../io/async/waits.ts';
import type { Fence } from '../runtime/fence.ts';
import { connected, type Wait } from '../runtime/waits.ts';
import { CONFLICT, compareAndSet, queueUnder } from '../runtime/writer/compare-and-set.ts';
import { Latency, type TimeLimit } from '../runtime/writer/latency.ts';
import {
  type Batch,
  bytesOf,
  type Capacity,
  capacityOf,
  creates,
  explainedPut,
  repairAfterPut,
  reserveFor,
} from './batches.ts';
import { type QueueContext, transactions } from './context.ts';
import { isLinkConflict, sweepIdsIfDue } from './id-upkeep.ts';
import { findId, isFree } from './ids.ts';
import { retryInQueue } from './retry-in-queue.ts';

/** `ignored`: the id is in use. `full`: the elements do not fit, and the call is non-blocking. */
export type PutResult = 'stored' | 'ignored' | 'full';

export interface PutTerms {
  readonly limit: number;
  /** Whether a call blocks while the queue is full. */
  readonly waits: boolean;
}

/** Calls share a transaction up to about this many bytes. */
const SHARED_BYTES = 64 * 1024;

/** Only the first calls have their ids looked up, or a backlog would spend its time on lookups and store nothing. */
const LOOKUPS = 512;

/** A call that has not settled. */
interface Put extends Batch {
  readonly fence: Fence | undefined;
  readonly time: TimeLimit;
  readonly bytes: number;
  readonly resolve: (result: PutResult) => void;
  readonly reject: (error: unknown) => void;
  /** A shared transaction failed, so this call is retried alone to find the culprit. */
  isAlone: boolean;
  needsLookup: boolean;
  /** The lookup of its id, while that is in progress. It never rejects. */
  lookup?: Promise<void>;
  /** What the last lookup found left of an earlier element with its id. */
  cleanup: readonly MultiOperation[];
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
  readonly #latency = new Latency();
  /** How long the next transaction has waited for its lookups, in ms. */
  #lookupTime = 0;

  private constructor(context: QueueContext, terms: PutTerms) {
    this.#context = context;
    this.#terms = terms;
  }

  static async put(context: QueueContext, terms: PutTerms, batch: Batch, wait: Wait): Promise<PutResult> {
    const all = getOrAdd(producers, context.session, () => new Map<string, Producer>());
    const key = keyOf(context, terms);
    const running = all.get(key);
    const producer = running ?? new Producer({ ...context, fence: undefined }, terms);
    const stored = producer.#add(batch, context.fence, wait);
    if (running === undefined) {
      all.set(key, producer);
      producer.#run(() => all.delete(key));
    }
    const result = await stored;
    // The element that filled the queue can be one with the same id.
    if (result !== 'full' || batch.id === undefined) return result;
    return isFree(await findId(context, batch.id.id, wait.signal)) ? 'full' : 'ignored';
  }

  /** Whether the session's calls are waiting for capacity. */
  static isFull(context: QueueContext, terms: PutTerms): boolean {
    const producer = producers.get(context.session)?.get(keyOf(context, terms));
    return producer === undefined ? false : producer.#isFull;
  }

  #add(batch: Batch, fence: Fence | undefined, wait: Wait): Promise<PutResult> {
    const { signal } = wait;
    const bytes = bytesOf(this.#context, batch);
    return new Promise<PutResult>((resolve, reject) => {
      const listener = { aborted: (): void => this.#abort(put, signal) };
      const settle =
        <A>(notify: (value: A) => void) =>
        (value: A): void => {
          unlistenToAbort(signal, listener);
          this.#puts.delete(put);
          this.#sent.delete(put);
          notify(value);
        };
      const put: Put = {
        ...batch,
        fence,
        time: wait,
        bytes,
        resolve: settle(resolve),
        reject: settle(reject),
        isAlone: false,
        needsLookup: batch.id !== undefined,
        cleanup: [],
      };
      this.#puts.add(put);
      if (signal.aborted) listener.aborted();
      else listenToAbort(signal, listener);
      if (this.#puts.size <= LOOKUPS || this.#isFull) this.#lookUp(put);
    });
  }

  /** Settles a call whose id is in use, even while others wait for capacity. */
  #lookUp(put: Put): void {
    const { id } = put;
    if (id === undefined || put.lookup !== undefined || !this.#puts.has(put)) return;
    const lookUp = async (): Promise<void> => {
      try {
        const found = await findId(this.#context, id.id);
        if (isFree(found)) put.cleanup = found.cleanup;
        else put.resolve('ignored');
      } catch (error) {
        put.reject(error);
      } finally {
        put.lookup = undefined;
      }
    };
    put.needsLookup = false;
    put.lookup = lookUp();
  }

  async #awaitLookups(signal: AbortSignal): Promise<void> {
    const { clock } = this.#context;
    const begin = clock.now();
    const lookups: Promise<void>[] = [];
    let count = 0;
    for (const put of this.#puts) {
      if (put.needsLookup && this.#latency.isTooLate(put.time, begin) && this.#puts.delete(put)) continue;
      if (put.needsLookup) this.#lookUp(put);
      if (put.lookup !== undefined) lookups.push(put.lookup);
      if (++count === LOOKUPS) break;
    }
    if (lookups.length > 0) await until(signal, Promise.all([...lookups, sweepIdsIfDue(this.#context, signal)]));
    this.#lookupTime = clock.now() - begin;
  }

  #abort(put: Put, { reason }: AbortSignal): void {
    const isSent = this.#sent.has(put);
    // If only this put is in flight, abort its transaction, which then rejects with the true outcome.
    if (isSent && this.#sent.size === 1) return this.#step.abort(reason);
    // The next call might need less capacity. Otherwise it inherits the place in the wait queue.
    const [first, next] = this.#puts;
    if (this.#sent.size === 0 && put === first && (next?.elements.length ?? 0) < put.elements.length)
      this.#step.abort(reason);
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
        await this.#advance(signal);
      } catch (error) {
        if (!signal.aborted) for (const put of this.#puts) put.reject(error);
      }
    }
    ended();
  }

  /** Sends one transaction. For blocking calls, waits until the first one fits. */
  async #advance(signal: AbortSignal): Promise<void> {
    const { session, parents } = this.#context;
    const { limit } = this.#terms;
    await this.#awaitLookups(signal);
    if (limit === Number.POSITIVE_INFINITY) {
      await connected(session, signal);
      return void (await this.#store({ free: limit }, signal));
    }
    // The producer keeps its place in the wait queue until it has stored, or the next one would race it for the room.
    const attempt = (): Promise<true | undefined> => this.#storeIfRoom(signal);
    const watched = [parents.entries, parents.delayed];
    if (!(await attempt()))
      await retryInQueue(this.#context, { waitQueue: parents.producers, watched, attempt }, signal);
  }

  /** Resolves to undefined if the first call has to wait. */
  async #storeIfRoom(signal: AbortSignal): Promise<true | undefined> {
    const { session, parents } = this.#context;
    await compareAndSet(session, {
      queue: queueUnder(parents.marks),
      signal,
      read: () => capacityOf(this.#context, this.#terms.limit, signal),
      write: (capacity) => {
        this.#isFull = this.#terms.waits && capacity.free < (this.#first?.elements.length ?? 0);
        return this.#isFull ? Promise.resolve() : this.#store(capacity, signal);
      },
    });
    const first = this.#first;
    if (!this.#isFull || first === undefined) return true;
    if (first.id === undefined) return undefined;
    // Look the id up again: another producer might have put it while this put waited for capacity.
    this.#lookUp(first);
    await this.#awaitLookups(signal);
    return this.#first === first ? undefined : true;
  }

  /** The first calls that fit into the free capacity and into one transaction. */
  #select({ free }: Capacity): Put[] {
    const puts: Put[] = [];
    const ids = new Set<string | undefined>();
    let count = 0;
    let bytes = 0;
    const now = this.#context.clock.now();
    for (const put of this.#puts) {
      if (put.needsLookup || put.lookup !== undefined) break;
      if (this.#latency.isTooLate(put.time, now) && this.#puts.delete(put)) continue;
      // A repeated id is looked up again after this transaction.
      if (put.id !== undefined && ids.has(put.id.id)) continue;
      ids.add(put.id?.id);
      count += put.elements.length;
      bytes += put.bytes;
      if (puts.length > 0 && (count > free || bytes > SHARED_BYTES || put.isAlone || puts[0].isAlone)) break;
      if (count <= free) puts.push(put);
      else if (this.#terms.waits) break;
      else {
        put.resolve('full');
        count = bytes = 0;
      }
    }
    return puts;
  }

  /** Sends one transaction. Its calls stay queued if it must be retried. */
  async #store(capacity: Capacity, signal: AbortSignal): Promise<typeof CONFLICT | undefined> {
    const { parents, clock } = this.#context;
    const { entries } = parents;
    const puts = signal.aborted ? [] : this.#select(capacity);
    if (puts.length === 0) return undefined;
    const begin = clock.now();
    const sent = new Set<Put>();
    this.#sent = sent;
    try {
      const reservation = await reserveFor(this.#context, puts, capacity.version, signal);
      for (const put of puts) if (this.#puts.has(put) && !signal.aborted) sent.add(put);
      if (sent.size === 0) return undefined;
      const operations = [...sent].flatMap((put) => creates(this.#context, put, reservation));
      // Each producer with a limit bumps the version, so no other one can have used the capacity.
      if (reservation.version !== undefined)
        operations.unshift({ type: 'setData', path: entries, data: null, version: reservation.version });
      const fences = [...sent].flatMap(({ fence }) => fence ?? []);
      await transactions(this.#context).under({ fences }).multi(operations, signal);
      for (const put of sent) put.resolve('stored');
      this.#lookUpAgain(puts);
    } catch (error) {
      const waiting = [...sent];
      sent.clear();
      if (!(error instanceof ZabError)) for (const put of puts) put.reject(error);
      else if (error.outcome === 'unknown') for (const put of waiting) put.reject(error);
      else if (signal.aborted) for (const put of waiting) this.#abort(put, signal);
      else if (error.code === 'BAD_VERSION' && error.path === entries) return CONFLICT;
      else await this.#refused(error, puts, signal);
    }
    this.#latency.add(clock.now() - begin + this.#lookupTime);
    return undefined;
  }

  /** For the waiting calls that have the id of one of these. */
  #lookUpAgain(puts: readonly Put[]): void {
    const ids = new Set(puts.flatMap(({ id }) => id?.id ?? []));
    if (ids.size > 0)
      for (const put of this.#puts) if (put.id && ids.has(put.id.id) && !put.needsLookup) this.#lookUp(put);
  }

  /** Repairs the cause of a failure, or rejects the call that is at fault. */
  async #refused(error: ZabError, puts: readonly Put[], signal: AbortSignal): Promise<void> {
    if (await repairAfterPut(this.#context, error, signal)) {
      if (isLinkConflict(this.#context, error)) this.#lookUpAgain(puts);
    } else if (puts.length > 1) for (const put of puts) put.isAlone = true;
    else puts[0].reject(explainedPut(this.#context, error));
  }
}
