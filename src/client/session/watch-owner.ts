import type Long from 'long';
import type { WatchEvent, Watcher, WatchKind, WatchOptions } from '../../api/watches.ts';
import { show } from '../../base/validation/values.ts';
import { type Abortable, listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';
import { outer } from '../../tree/paths.ts';
import { badArgument, checkedPath } from './arguments.ts';
import { checkOptions } from './call-options.ts';
import type { ListenerErrors } from './listeners.ts';
import { USAGES } from './usages.ts';
import { DEFAULT_CAPACITY, WatchStream } from './watch-stream.ts';
import {
  type EventDelivery,
  EventGate,
  type EventSink,
  type Feed,
  ListenerSink,
  OneShotWatches,
  PersistentWatch,
  type WatchRegistry,
} from './watches.ts';

/** The watches of one session, or of the node itself. */
export class WatchOwner {
  readonly #watches: WatchRegistry;
  readonly #failed: ListenerErrors;
  readonly #gate = new EventGate();
  readonly #oneShots: OneShotWatches;
  /** The function that ends each persistent watch. */
  readonly #persistent = new Map<PersistentWatch, () => void>();
  #hasEnded = false;

  /** `failed` takes the errors of callbacks. */
  constructor(watches: WatchRegistry, failed: ListenerErrors) {
    this.#watches = watches;
    this.#failed = failed;
    this.#oneShots = new OneShotWatches(this.#gate, failed);
  }

  /** Adds a one-shot watch if there is a callback. */
  once(table: 'data' | 'child', path: string, callback: Watcher | undefined): void {
    if (callback !== undefined && !this.#hasEnded) this.#watches.addOneShot(this.#oneShots, table, path, callback);
  }

  /** Calls `listener` until the returned function is called, `signal` aborts or the owner ends. */
  listen(path: string, listener: Watcher, options: WatchOptions | undefined, feed?: Feed): () => void {
    const sink = new ListenerSink(listener, this.#failed);
    const watch = new PersistentWatch(outer(checkedPath(path)), options?.recursive ?? false, sink, this.#gate);
    watch.feed = feed;
    const signal = options?.signal;
    const end = () => {
      if (sink.ended) return;
      sink.ended = true;
      unlistenToAbort(signal, abort);
      this.#drop(watch);
    };
    const abort: Abortable = { aborted: end };
    if (signal?.aborted) return end;
    listenToAbort(signal, abort);
    this.#add(watch, end);
    return end;
  }

  stream(path: string, options: WatchOptions | undefined): WatchStream {
    const capacity = options?.capacity ?? DEFAULT_CAPACITY;
    if (!Number.isInteger(capacity) || capacity < 1) {
      throw badArgument(`the capacity of a watch must be a positive integer, not ${show(capacity)}`, path);
    }
    const signal = options?.signal;
    const abort: Abortable = { aborted: () => void stream.return() };
    const stream = new WatchStream(checkedPath(path), capacity, () => {
      unlistenToAbort(signal, abort);
      this.#drop(watch);
    });
    const watch = new PersistentWatch(outer(path), options?.recursive ?? false, stream, this.#gate);
    if (signal?.aborted) {
      void stream.return();
      return stream;
    }
    listenToAbort(signal, abort);
    this.#add(watch, () => stream.end());
    return stream;
  }

  #add(watch: PersistentWatch, end: () => void): void {
    if (this.#hasEnded) return end();
    this.#persistent.set(watch, end);
    this.#watches.addPersistent(watch);
  }

  #drop(watch: PersistentWatch): void {
    this.#persistent.delete(watch);
    this.#watches.removePersistent(watch);
  }

  /**
   * Removes watches on exactly `path`; `any` includes the persistent ones. Returns whether there
   * was one.
   */
  remove(path: string, kind: WatchKind): boolean {
    let found = false;
    if (kind !== 'children') found = this.#watches.removeOneShot(this.#oneShots, 'data', path) || found;
    if (kind !== 'data') found = this.#watches.removeOneShot(this.#oneShots, 'child', path) || found;
    if (kind === 'any') found = this.endPersistent(path) || found;
    return found;
  }

  /** Ends the persistent watches on exactly `path`. Returns whether there was one. */
  endPersistent(path: string): boolean {
    const enders = this.endersOf(path);
    for (const end of enders) end();
    return enders.length !== 0;
  }

  /** For each persistent watch on exactly `path`, the function that ends it. */
  endersOf(path: string): (() => void)[] {
    return [...this.#persistent].filter(([watch]) => watch.path === outer(path)).map(([, end]) => end);
  }

  /** Replaces the buffered events by one `overflow` for each persistent watch. Call it before {@link release}. */
  overflow(zxid: Long): void {
    this.#gate.clear();
    for (const { sink, path } of this.#persistent.keys())
      this.#gate.hold({ sink, event: { type: 'overflow', path, zxid } });
  }

  /** Buffers events until {@link release}. */
  hold(): void {
    this.#gate.close();
  }

  release(): void {
    this.#watches.open(this.#gate);
  }

  /**
   * Ends all watches because the session was lost. One-shot watches can no longer fire, so {@link release} calls them
   * with `overflow`. Otherwise the application could wait forever.
   */
  lose(zxid: Long): void {
    for (const end of [...this.#persistent.values()]) end();
    const deliveries: EventDelivery[] = [];
    const add = (sink: EventSink, path: string): void =>
      void deliveries.push({ sink, event: { type: 'overflow', path, zxid } });
    // Watches with buffered events have already fired, so they are no longer in `#oneShots`.
    for (const { sink, event } of this.#gate.open()) add(sink, event.path);
    this.#oneShots.each(add);
    this.#watches.removeOneShots(this.#oneShots);
    this.#gate.close();
    for (const delivery of deliveries) this.#gate.hold(delivery);
  }

  /**
   * Ends all watches, including those that reads in flight would still set. Iterators end after their remaining events,
   * and callbacks are not called again.
   */
  end(): void {
    this.#hasEnded = true;
    this.#gate.clear();
    this.#watches.removeOneShots(this.#oneShots);
    for (const end of [...this.#persistent.values()]) end();
  }
}

/**
 * The two forms of `watch`: with a listener it returns the function that ends the watch, else an
 * iterator. Throws BAD_ARGUMENTS.
 */
export function watchOf(
  owner: WatchOwner,
  path: string,
  listener: ((event: WatchEvent) => void) | WatchOptions | undefined,
  options: WatchOptions | undefined,
): (() => void) | AsyncIterableIterator<WatchEvent> {
  // This is the order of `fs.watch`. It would return an iterator that nobody reads, and never call the listener.
  if (typeof listener === 'object' && listener !== null && typeof options === 'function')
    throw badArgument(`the listener must come before the options: ${USAGES.watch.example}`, path);
  const given = typeof listener === 'function' ? options : (listener ?? options);
  checkOptions(USAGES.watch, given, path);
  return typeof listener === 'function' ? owner.listen(path, listener, given) : owner.stream(path, given);
}
