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
import { type ElementName, entryOf, keyPrefixOf } from './layout.ts';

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
/** The most czxids that a search reads before it serves the heads that it has. */
const STEP = 4096;

/** An element that can be claimed. */
export interface Candidate extends ElementName {
  /** Orders the candidates that have the same `sequence`. */
  readonly promotion?: number;
}

interface Ranked {
  readonly name: string;
  readonly sequence: number;
  readonly czxid: Long;
}

/** An element that is gone comes first until the view has lost it too, because it might have been postponed. */
const rankedBy = (name: string, stat?: Stat | null): Ranked => ({
  name,
  sequence: entryOf(name)!.sequence,
  czxid: stat?.czxid ?? ZXID_NONE,
});

const byArrival = (a: Ranked, b: Ranked): number => compareZxid(a.czxid, b.czxid) || (a.sequence - b.sequence) | 0;

/**
 * Its lists can still have elements that are gone. Every element of a backlog can have a key of its own, so a list is
 * undefined while it is empty.
 */
class Subqueue {
  /** The number of its elements, and of those that are postponed. */
  size = 0;
  postponed = 0;
  /** The earliest elements: those whose czxids are known, and the others. */
  ranked: Heap<Ranked> | undefined;
  unread: string[] | undefined;
  /** The elements that have appeared since those were chosen. */
  later: string[] | undefined;
  /** It is in none of the lists. */
  head: Candidate | undefined;
  /** Whether it has had a head. */
  hasStarted = false;

  rank(element: Ranked): void {
    (this.ranked ??= new Heap(byArrival)).push(element);
  }

  /** The name of the earliest ranked element. */
  get next(): string | undefined {
    return this.ranked?.items[0].name;
  }

  dropNext(): void {
    this.ranked?.pop();
    if (this.ranked?.items.length === 0) this.ranked = undefined;
  }
}

/** One session's view of the subqueues of a queue. */
export class Subqueues {
  readonly #context: QueueContext;
  readonly #entries: ChildCache;
  readonly #peek: SessionInternals['peek'];
  readonly #promoted: (name: string) => void;
  readonly #subqueues = new SteadyMap<string, Subqueue>();
  /** The postponed heads that are due, by name. Between the events of a move, a subqueue can have two. */
  readonly #resumed = new SteadyMap<string, Candidate>();
  /** The subqueues that might lack a head. */
  readonly #changed = new Set<Subqueue>();
  /** The subqueues with `unread` elements. The shortest is read first, so that a long one delays no other key. */
  readonly #unsorted = new Heap<Subqueue>((a, b) => a.unread!.length - b.unread!.length);
  /** The number of further ones, which are out of that heap while a page is read. */
  #reading = 0;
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
    return this.#changed.size + this.#unsorted.items.length === 0;
  }

  /** The latest sequence number in `entries`. */
  get latest(): number {
    return this.#latest;
  }

  /** Undefined unless the element is a head, and is due. */
  head(name: string): Candidate | undefined {
    const head = this.#subqueues.get(keyPrefixOf(name))?.head;
    return head?.name === name ? head : this.#resumed.get(name);
  }

  /** Takes every new element, with or without a key. */
  add({ name, keyPrefix, sequence, due }: ElementName): void {
    // The numbers start again if an operator deletes `entries`.
    this.#latest = Math.max(this.#entries.size > 1 ? this.#latest : 0, sequence);
    if (keyPrefix === '') return;
    const subqueue = this.#subqueues.getOrInsertComputed(keyPrefix, () => new Subqueue());
    subqueue.size++;
    if (due > 0) subqueue.postponed++;
    else if (subqueue.later === undefined) subqueue.later = [name];
    // A key that is stuck must not accumulate the elements that were removed behind its head.
    else if (subqueue.later.push(name) > 2 * subqueue.size) subqueue.later = subqueue.later.filter(this.#exists);
    this.#changed.add(subqueue);
  }

  remove({ name, keyPrefix, due }: ElementName): void {
    const subqueue = this.#subqueues.get(keyPrefix)!;
    this.#resumed.delete(name);
    if (subqueue.head?.name === name) subqueue.head = undefined;
    if (due > 0) subqueue.postponed--;
    if (--subqueue.size > 0) return void this.#changed.add(subqueue);
    this.#subqueues.delete(keyPrefix);
    this.#changed.delete(subqueue);
  }

  /**
   * Makes an element the head of its subqueue. A successor goes behind all that are in the queue now, so that
   * busy keys alternate, and a long backlog starves no other.
   */
  promote(entry: ElementName): void {
    if (this.#resumed.has(entry.name)) return;
    const subqueue = this.#subqueues.get(entry.keyPrefix)!;
    subqueue.head = subqueue.hasStarted ? { ...entry, sequence: this.#latest, promotion: ++this.#promotions } : entry;
    subqueue.hasStarted = true;
    if (entry.due > 0) this.#resumed.set(entry.name, subqueue.head);
    this.#promoted(entry.name);
  }

  /**
   * Finds the heads of the subqueues that have changed. A long backlog can need several calls, and one that is aborted
   * keeps what it has read. No listing may be applied meanwhile, because a part of one is no view.
   */
  async settle(signal: AbortSignal): Promise<void> {
    const context = this.#context;
    await inSlices(context, this.#findHeads());
    const size = this.#peek ? THRESHOLDS.recipeSliceItems : PAGE;
    for (let count = 0; count < STEP && this.#unsorted.items.length > 0; count += size) {
      await nextSlice(context);
      await this.#readPage(size, signal);
    }
  }

  /**
   * The element that becomes the head after `head`, if that is known without a request. This first finds the evident
   * heads of the other subqueues, and gives up unless `mayPass` accepts the number of those that stay unknown.
   */
  successorOf(head: ElementName, mayPass: (unknown: number) => boolean): ElementName | undefined {
    const passes = (): boolean => mayPass(this.#unsorted.items.length + this.#reading);
    for (const changed of this.#changed) {
      if (!passes()) return undefined;
      this.#findHead(changed);
    }
    const subqueue = this.#subqueues.get(head.keyPrefix);
    if (subqueue?.head?.name !== head.name || subqueue.postponed > Number(head.due > 0) || !passes()) return undefined;
    const next = this.#nextOf(subqueue);
    return next === undefined ? undefined : entryOf(next);
  }

  readonly #exists = (name: string): boolean => this.#entries.has(name);

  *#findHeads(): SlicedWork {
    for (const subqueue of [...this.#changed]) yield this.#findHead(subqueue);
  }

  /** If that needs czxids, it is repeated when they have been read. */
  #findHead(subqueue: Subqueue): void {
    this.#changed.delete(subqueue);
    const lacksHead = subqueue.head === undefined && subqueue.postponed === 0;
    if (!lacksHead) return;
    const only = subqueue.size === 1 ? subqueue.later?.find(this.#exists) : undefined;
    // Its other lists have only elements that are gone.
    if (only !== undefined) subqueue.later = subqueue.ranked = undefined;
    const next = only ?? this.#nextOf(subqueue);
    if (next === undefined) return;
    subqueue.dropNext();
    this.promote(entryOf(next)!);
  }

  /** The earliest element after the head. Undefined if there is none, or if the subqueue must be sorted first. */
  #nextOf(subqueue: Subqueue): string | undefined {
    if (subqueue.unread !== undefined) return undefined;
    while (subqueue.next !== undefined && !this.#exists(subqueue.next)) subqueue.dropNext();
    if (subqueue.next !== undefined) return subqueue.next;
    const names = subqueue.later?.filter(this.#exists) ?? [];
    subqueue.later = undefined;
    if (names.length <= 1) for (const name of names) subqueue.rank(rankedBy(name));
    else if (this.#peek !== undefined && names.length <= Math.min(PAGE, THRESHOLDS.recipeSliceItems))
      for (const name of names) subqueue.rank(rankedBy(name, this.#peek(this.#pathOf(name))?.stat));
    else {
      subqueue.unread = names;
      this.#unsorted.push(subqueue);
    }
    return subqueue.next;
  }

  #pathOf(name: string): string {
    return childPath(this.#context.parents.entries, name);
  }

  /** Ranks up to `size` unread elements. */
  async #readPage(size: number, signal: AbortSignal): Promise<void> {
    const parts = new Map<Subqueue, string[]>();
    for (let left = size; left > 0 && this.#unsorted.items.length > 0;) {
      const subqueue = this.#unsorted.pop()!;
      if (subqueue.size === 0) continue;
      const names = subqueue.unread!.slice(-left);
      parts.set(subqueue, names);
      left -= names.length;
    }
    this.#reading = parts.size;
    try {
      const paths = [...parts.values()].flat().map((name) => this.#pathOf(name));
      const peek = this.#peek;
      const stats = peek
        ? paths.map((path) => peek(path)?.stat)
        : await Promise.all(paths.map((path) => statOf(this.#context, path, signal)));
      let next = 0;
      for (const [subqueue, names] of parts) {
        for (const name of names) subqueue.rank(rankedBy(name, stats[next++]));
        if ((subqueue.unread!.length -= names.length) > 0) continue;
        subqueue.unread = undefined;
        this.#findHead(subqueue);
        parts.delete(subqueue);
      }
    } finally {
      this.#reading = 0;
      for (const subqueue of parts.keys()) this.#unsorted.push(subqueue);
    }
  }
}
