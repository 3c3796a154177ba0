import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import { forgetAbort, listenToAbort } from '../../session/abort.ts';
import { getOrAdd } from '../../util/get-or-add.ts';
import { inFolder } from '../own-znode.ts';
import { connected, steadily } from '../waits.ts';
import { makeDirectory } from './generation.ts';
import { delayedPrefix, entryPrefix, explained } from './layout.ts';
import { lineUp } from './line-up.ts';
import { transactions, type Workplace } from './workplace.ts';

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
interface Room {
  readonly free: number;
  readonly version?: number;
}

/** The producers that have calls, by their terms and queue. */
const producers = new WeakMap<Session, Map<string, Producer>>();

const keyOf = ({ folders }: Workplace, { limit, waits }: PutTerms): string => `${limit} ${waits} ${folders.entries}`;

/**
 * Stores the elements of a session's calls in call order. One transaction is in flight at a time, and calls that arrive
 * meanwhile share the next one, so they never compete for capacity.
 */
export class Producer {
  readonly #place: Workplace;
  readonly #terms: PutTerms;
  readonly #puts = new Set<Put>();
  /** Cancels the step in progress. */
  #step = new AbortController();
  /** The calls whose transaction is in flight. */
  #sent = new Set<Put>();
  #isFull = false;

  private constructor(place: Workplace, terms: PutTerms) {
    this.#place = place;
    this.#terms = terms;
  }

  /** Resolves to false if the elements do not fit and the call is non-blocking. */
  static put(place: Workplace, terms: PutTerms, batch: Batch, signal: AbortSignal): Promise<boolean> {
    const all = getOrAdd(producers, place.session, () => new Map<string, Producer>());
    const key = keyOf(place, terms);
    const running = all.get(key);
    const producer = running ?? new Producer(place, terms);
    const stored = producer.#add(batch, signal);
    if (running === undefined) {
      all.set(key, producer);
      producer.#run(() => all.delete(key));
    }
    return stored;
  }

  /** Whether the session's calls are waiting for capacity. */
  static isFull(place: Workplace, terms: PutTerms): boolean {
    const producer = producers.get(place.session)?.get(keyOf(place, terms));
    return producer === undefined ? false : producer.#isFull;
  }

  #add(batch: Batch, signal: AbortSignal): Promise<boolean> {
    const overhead = CREATE_BYTES + this.#place.folders.entries.length;
    const bytes = batch.elements.reduce((sum, { length }) => sum + length + overhead, 0);
    return new Promise<boolean>((resolve, reject) => {
      const listener = { aborted: (): void => this.#giveUp(put, signal) };
      const settle =
        <A>(tell: (value: A) => void) =>
        (value: A): void => {
          forgetAbort(signal, listener);
          this.#puts.delete(put);
          this.#sent.delete(put);
          tell(value);
        };
      const put: Put = { ...batch, bytes, resolve: settle(resolve), reject: settle(reject), isAlone: false };
      this.#puts.add(put);
      if (signal.aborted) listener.aborted();
      else listenToAbort(signal, listener);
    });
  }

  #giveUp(put: Put, { reason }: AbortSignal): void {
    const isSent = this.#sent.has(put);
    // Its transaction rejects with the true outcome.
    if (isSent && this.#sent.size === 1) return this.#step.abort(reason);
    // The next call might need less capacity.
    if (!isSent && put === this.#first) this.#step.abort(reason);
    const what = isSent ? 'the elements were sent and may still be stored' : 'the elements were not stored';
    put.reject(
      new ZabError('ABORTED', `ABORTED: ${what}`, isSent ? 'unknown' : 'not-done', this.#place.folders.entries, {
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
        await this.#store(await this.#room(signal), signal);
      } catch (error) {
        if (!signal.aborted) for (const put of this.#puts) put.reject(error);
      }
    }
    ended();
  }

  /** For blocking calls, resolves only when the first one fits. */
  async #room(signal: AbortSignal): Promise<Room> {
    const attempt = async (): Promise<Room | undefined> => {
      const room = await this.#count(signal);
      this.#isFull = this.#terms.waits && room.free < (this.#first?.elements.length ?? 0);
      return this.#isFull ? undefined : room;
    };
    const { producers: line, entries, delayed } = this.#place.folders;
    return (await attempt()) ?? lineUp(this.#place, { line, watched: [entries, delayed], attempt }, signal);
  }

  async #count(signal: AbortSignal): Promise<Room> {
    const { session, folders } = this.#place;
    const { limit } = this.#terms;
    if (limit === Number.POSITIVE_INFINITY) return connected(session, signal).then(() => ({ free: limit }));
    for (;;) {
      // An element that moves between the two parents meanwhile is counted twice, or changes the version.
      const [before, later, now] = await steadily(session, signal, () =>
        Promise.all(
          [folders.entries, folders.delayed, folders.entries].map((path) => session.exists(path, { signal })),
        ),
      );
      const length = (later?.numChildren ?? 0) + (now?.numChildren ?? 0);
      if (before !== null) return { free: limit - length, version: before.version };
      await makeDirectory(this.#place, folders.entries, signal);
    }
  }

  /** The first calls that fit into the free capacity and into one transaction. */
  #select({ free }: Room): Put[] {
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
  async #store(room: Room, signal: AbortSignal): Promise<void> {
    const { entries } = this.#place.folders;
    const puts = signal.aborted ? [] : this.#select(room);
    if (puts.length === 0) return;
    const operations = puts.flatMap((put) => creates(this.#place, put));
    // Each producer with a limit bumps the version, so no other one can have used the capacity.
    if (room.version !== undefined)
      operations.unshift({ type: 'setData', path: entries, data: null, version: room.version });
    const sent = new Set(puts);
    this.#sent = sent;
    try {
      await transactions(this.#place).multi(operations, signal);
      for (const put of sent) put.resolve(true);
    } catch (error) {
      const waiting = [...sent];
      sent.clear();
      if (!(error instanceof ZabError) || error.outcome === 'unknown') for (const put of waiting) put.reject(error);
      else if (signal.aborted) for (const put of waiting) this.#giveUp(put, signal);
      else await this.#refused(error, puts, signal);
    }
  }

  /** Repairs the cause of a failure, or rejects the call that is at fault. */
  async #refused(error: ZabError, puts: readonly Put[], signal: AbortSignal): Promise<void> {
    const { entries, delayed } = this.#place.folders;
    const directory = error.path?.startsWith(delayed) ? delayed : entries;
    if (error.code === 'BAD_VERSION' && error.path === entries) return;
    if (error.code === 'NO_NODE') await makeDirectory(this.#place, directory, signal);
    else if (puts.length > 1) for (const put of puts) put.isAlone = true;
    else puts[0].reject(explained(error, inFolder(directory, puts[0].delay === 0 ? 'entry-' : 'due-')));
  }
}

function creates({ clock, folders }: Workplace, { elements, priority, delay }: Batch): MultiOperation[] {
  const path =
    delay === 0
      ? inFolder(folders.entries, entryPrefix(priority))
      : inFolder(folders.delayed, delayedPrefix(clock.wall(), delay, priority));
  return elements.map((data) => ({ type: 'create', path, data, mode: 'persistentSequential' }));
}
