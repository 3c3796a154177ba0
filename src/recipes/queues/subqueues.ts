import type Long from 'long';
import type { Stat } from '../../base/model/records.ts';
import { compareZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { internalsOf, type SessionInternals } from '../../client/session/internals.ts';
import { Heap } from '../../io/async/heap.ts';
import { inSlices, nextSlice, type SlicedWork } from '../runtime/slices.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import type { ChildCache } from './child-cache.ts';
import type { QueueContext } from './context.ts';
import { statOf } from './ids.ts';
import type { ElementName } from './layout.ts';

/*
 * The elements of one ordering key form a *subqueue*. All of them are in `entries`, and consumers claim only its
 * *head*, which is the one that was created first. So a put and a completion write nothing for the sake of the order,
 * and no crash can leave a subqueue without a head.
 *
 * That is safe because a head stays the head for as long as it exists. A view that has an element also has the earlier
 * ones, so an outdated view can only name a head that is gone, whose claim fails.
 *
 * - The order is that of the czxids. An element with an id reserves its sequence number beforehand (numbers.ts), so by
 *   its number it could arrive ahead of a head that is already running.
 * - A head that is postponed, as for a backoff, gets a due time in its name and stays in `entries`. It precedes the rest
 *   of its subqueue. Its new znode is created before the old one is deleted, so that no view lacks both.
 */

/** The number of czxids that are read at a time over the network, and in process without yielding. */
const PAGE = 256;
/** The most czxids of one subqueue that a search reads before it serves the other keys. */
const STEP = 4096;

/** An element that can be claimed. */
export interface Candidate extends ElementName {
  /** Orders the candidates that have the same `sequence`. */
  readonly promotion?: number;
}

interface Ranked {
  readonly entry: ElementName;
  readonly czxid: Long;
}

/** An element that is gone comes first until the view has lost it too, because it might have been postponed. */
const rankedBy = (entry: ElementName, stat: Stat | null | undefined): Ranked => ({
  entry,
  czxid: stat?.czxid ?? ZXID_NONE,
});

const byArrival = (a: Ranked, b: Ranked): number =>
  compareZxid(a.czxid, b.czxid) || (a.entry.sequence - b.entry.sequence) | 0;

/** Its lists can still have elements that are gone. */
class Subqueue {
  /** The number of its elements, and of those that are postponed. */
  size = 0;
  postponed = 0;
  /** The earliest elements: those whose czxids are known, and the others. */
  readonly ranked = new Heap(byArrival);
  unread: ElementName[] = [];
  /** The elements that have appeared since those were chosen. */
  later: ElementName[] = [];
  /** The name of its head, which is in none of the lists. */
  head: string | undefined;
  /** Whether it has had a head. */
  hasStarted = false;
}

/** One session's view of the subqueues of a queue. */
export class Subqueues {
  readonly #context: QueueContext;
  readonly #entries: ChildCache;
  readonly #peek: SessionInternals['peek'];
  readonly #promoted: (name: string) => void;
  readonly #subqueues = new SteadyMap<string, Subqueue>();
  /** The heads by name, except those that are not due yet. */
  readonly #heads = new SteadyMap<string, Candidate>();
  /** The subqueues that might lack a head. */
  readonly #changed = new Set<Subqueue>();
  /** The latest sequence number in `entries`. */
  #latest = 0;
  #promotions = 0;

  /** `promoted` is told of each new head. */
  constructor(context: QueueContext, entries: ChildCache, promoted: (name: string) => void) {
    this.#context = context;
    this.#entries = entries;
    this.#peek = internalsOf(context.session).peek;
    this.#promoted = promoted;
  }

  /** Whether every subqueue has its head. */
  get isSettled(): boolean {
    return this.#changed.size === 0;
  }

  head(name: string): Candidate | undefined {
    return this.#heads.get(name);
  }

  /** Takes every new element, with or without a key. */
  add(entry: ElementName): void {
    // The numbers start again if an operator deletes `entries`.
    this.#latest = Math.max(this.#entries.size > 1 ? this.#latest : 0, entry.sequence);
    if (entry.keyPrefix === '') return;
    const subqueue = this.#subqueues.getOrInsertComputed(entry.keyPrefix, () => new Subqueue());
    subqueue.size++;
    if (entry.due > 0) subqueue.postponed++;
    // A key that is stuck must not accumulate the elements that were removed behind its head.
    else if (subqueue.later.push(entry) > 2 * subqueue.size) subqueue.later = subqueue.later.filter(this.#exists);
    this.#changed.add(subqueue);
  }

  remove(entry: ElementName): void {
    const subqueue = this.#subqueues.get(entry.keyPrefix)!;
    this.#heads.delete(entry.name);
    if (subqueue.head === entry.name) subqueue.head = undefined;
    if (entry.due > 0) subqueue.postponed--;
    if (--subqueue.size > 0) return void this.#changed.add(subqueue);
    this.#subqueues.delete(entry.keyPrefix);
    this.#changed.delete(subqueue);
  }

  /**
   * Makes an element the head of its subqueue. A successor goes behind all that are in the queue now, so that
   * busy keys alternate, and a long backlog starves no other.
   */
  promote(entry: ElementName): void {
    if (this.#heads.has(entry.name)) return;
    const subqueue = this.#subqueues.get(entry.keyPrefix)!;
    const head = subqueue.hasStarted ? { ...entry, sequence: this.#latest, promotion: ++this.#promotions } : entry;
    subqueue.hasStarted = true;
    subqueue.head = entry.name;
    this.#heads.set(entry.name, head);
    this.#promoted(entry.name);
  }

  /**
   * Finds the heads of the subqueues that have changed. A long subqueue can need several calls. No listing may be
   * applied meanwhile, because a part of one is no view.
   */
  async settle(signal: AbortSignal): Promise<void> {
    const subqueues: Subqueue[] = [];
    await inSlices(this.#context, this.#collect(subqueues));
    if (subqueues.length === 0) return;
    const entries = subqueues.flatMap(({ unread }) => unread.slice(-STEP));
    await inSlices(this.#context, this.#rank(subqueues, (await this.#withCzxids(entries, signal)).values()));
  }

  /**
   * The element that becomes the head after `head`, if that is known without a request. This first finds the evident
   * heads of the other subqueues, and gives up unless `mayPass` accepts the number of those that stay unknown.
   */
  successorOf(head: ElementName, mayPass: (unknown: number) => boolean): ElementName | undefined {
    let unknown = 0;
    for (const changed of this.#changed) {
      if (!mayPass(unknown)) return undefined;
      if (!this.#findHead(changed)) unknown++;
    }
    const subqueue = this.#subqueues.get(head.keyPrefix);
    if (subqueue?.head !== head.name || subqueue.postponed > Number(head.due > 0) || !mayPass(unknown))
      return undefined;
    return this.#rankEvident(subqueue) ? subqueue.ranked.items[0]?.entry : undefined;
  }

  readonly #exists = ({ name }: ElementName): boolean => this.#entries.has(name);

  /** Collects the subqueues whose head is not evident. */
  *#collect(subqueues: Subqueue[]): SlicedWork {
    for (const subqueue of [...this.#changed]) {
      if (!this.#findHead(subqueue)) subqueues.push(subqueue);
      yield;
    }
  }

  *#rank(subqueues: readonly Subqueue[], read: Iterator<Ranked>): SlicedWork {
    for (const subqueue of subqueues) {
      // The elements stay in `unread` until all are ranked, because `successorOf` can run between two slices.
      const count = Math.min(subqueue.unread.length, STEP);
      for (let i = 0; i < count; i++) yield subqueue.ranked.push(read.next().value);
      subqueue.unread.length -= count;
      this.#findHead(subqueue);
    }
  }

  /** Returns false if that needs the czxids of the elements in `unread`. */
  #findHead(subqueue: Subqueue): boolean {
    if (subqueue.head === undefined && subqueue.postponed === 0) {
      if (!this.#rankEvident(subqueue)) return false;
      const first = subqueue.ranked.pop();
      if (first !== undefined) this.promote(first.entry);
    }
    this.#changed.delete(subqueue);
    return true;
  }

  /** Brings the earliest element after the head to the top of `ranked`. Returns false if that needs a request. */
  #rankEvident(subqueue: Subqueue): boolean {
    const { ranked } = subqueue;
    while (ranked.items.length > 0 && !this.#exists(ranked.items[0].entry)) ranked.pop();
    if (ranked.items.length > 0 || subqueue.unread.length > 0) return subqueue.unread.length === 0;
    const entries = subqueue.later.splice(0).filter(this.#exists);
    if (entries.length === 1) ranked.push({ entry: entries[0], czxid: ZXID_NONE });
    else if (this.#peek === undefined || entries.length > Math.min(PAGE, THRESHOLDS.recipeSliceItems))
      subqueue.unread = entries;
    else for (const entry of entries) ranked.push(rankedBy(entry, this.#peek(this.#pathOf(entry))?.stat));
    return subqueue.unread.length === 0;
  }

  readonly #pathOf = ({ name }: ElementName): string => childPath(this.#context.parents.entries, name);

  async #withCzxids(entries: readonly ElementName[], signal: AbortSignal): Promise<Ranked[]> {
    const context = this.#context;
    const peek = this.#peek;
    const size = peek ? THRESHOLDS.recipeSliceItems : PAGE;
    const all: Ranked[] = [];
    for (let from = 0; from < entries.length; from += size) {
      await nextSlice(context);
      const page = entries.slice(from, from + size);
      const paths = page.map(this.#pathOf);
      const stats = peek
        ? paths.map((path) => peek(path)?.stat)
        : await Promise.all(paths.map((path) => statOf(context, path, signal)));
      for (const [i, entry] of page.entries()) all.push(rankedBy(entry, stats[i]));
    }
    return all;
  }
}
