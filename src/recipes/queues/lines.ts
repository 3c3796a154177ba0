import type Long from 'long';
import { compareZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { getOrAdd } from '../../base/util/get-or-add.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { Heap } from '../../io/async/heap.ts';
import { inSlices, nextSlice, type SlicedWork } from '../runtime/slices.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import type { ChildCache } from './child-cache.ts';
import type { QueueContext } from './context.ts';
import { statOf } from './ids.ts';
import type { ElementName } from './layout.ts';

/*
 * The elements of one ordering key form a *line*. All of them are in `entries`, and consumers claim only its *head*,
 * which is the one that was created first. So a put and a completion write nothing for the sake of the order, and no
 * crash can leave a line without a head.
 *
 * That is safe because a head stays the head for as long as it exists. A view that has an element also has the earlier
 * ones, so an outdated view can only name a head that is gone, whose claim fails.
 *
 * - The order is that of the czxids. An element with an id reserves its sequence number beforehand (numbers.ts), so by
 *   its number it could arrive ahead of a head that is already running.
 * - A head that is postponed, as for a backoff, gets a due time in its name and stays in `entries`. It precedes the rest
 *   of its line. Its new znode is created before the old one is deleted, so that no view lacks both.
 */

/** The number of czxids that are read at a time over the network. */
const PAGE = 256;
/** The most czxids of one line that a search reads before it serves the other keys. */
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

const byArrival = (a: Ranked, b: Ranked): number =>
  compareZxid(a.czxid, b.czxid) || (a.entry.sequence - b.entry.sequence) | 0;

/** Its lists can still have elements that are gone. */
class Line {
  /** The number of its elements, and of those that are postponed. */
  size = 0;
  postponed = 0;
  /** The earliest elements: those whose czxids are known, and the others. */
  readonly ranked = new Heap(byArrival);
  unread: ElementName[] = [];
  /** The elements that have appeared since those were chosen. */
  later: ElementName[] = [];
  /** Whether it has had a head. */
  hasStarted = false;
}

/** One session's view of the lines of a queue. */
export class Lines {
  readonly #context: QueueContext;
  readonly #entries: ChildCache;
  readonly #promoted: (name: string) => void;
  readonly #lines = new SteadyMap<string, Line>();
  /** The heads by name, except those that are not due yet. */
  readonly #heads = new SteadyMap<string, Candidate>();
  /** The lines that might lack a head. */
  readonly #changed = new Set<Line>();
  /** The latest sequence number in `entries`. */
  #latest = 0;
  #promotions = 0;

  /** `promoted` is told of each new head. */
  constructor(context: QueueContext, entries: ChildCache, promoted: (name: string) => void) {
    this.#context = context;
    this.#entries = entries;
    this.#promoted = promoted;
  }

  /** Whether every line has its head. */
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
    if (entry.line === '') return;
    const line = getOrAdd(this.#lines, entry.line, () => new Line());
    line.size++;
    if (entry.due > 0) line.postponed++;
    // A key that is stuck must not accumulate the elements that were removed behind its head.
    else if (line.later.push(entry) > 2 * line.size) line.later = line.later.filter(this.#exists);
    this.#changed.add(line);
  }

  remove(entry: ElementName): void {
    const line = this.#lines.get(entry.line)!;
    this.#heads.delete(entry.name);
    if (entry.due > 0) line.postponed--;
    if (--line.size > 0) return void this.#changed.add(line);
    this.#lines.delete(entry.line);
    this.#changed.delete(line);
  }

  /**
   * Makes an element the head of its line. A successor takes its turn behind all that are in the queue now, so that
   * busy keys alternate, and a long backlog starves no other.
   */
  promote(entry: ElementName): void {
    if (this.#heads.has(entry.name)) return;
    const line = this.#lines.get(entry.line)!;
    const head = line.hasStarted ? { ...entry, sequence: this.#latest, promotion: ++this.#promotions } : entry;
    line.hasStarted = true;
    this.#heads.set(entry.name, head);
    this.#promoted(entry.name);
  }

  /**
   * Finds the heads of the lines that have changed. A long line can need several calls. No listing may be applied
   * meanwhile, because a part of one is no view.
   */
  async settle(signal: AbortSignal): Promise<void> {
    const lines: Line[] = [];
    await inSlices(this.#context, this.#collect(lines));
    if (lines.length === 0) return;
    const entries = lines.flatMap(({ unread }) => unread.slice(-STEP));
    await inSlices(this.#context, this.#rank(lines, (await this.#withCzxids(entries, signal)).values()));
  }

  readonly #exists = ({ name }: ElementName): boolean => this.#entries.has(name);

  /** Collects the lines whose head is not evident. */
  *#collect(lines: Line[]): SlicedWork {
    for (const line of [...this.#changed]) {
      if (!this.#findHead(line)) lines.push(line);
      yield;
    }
  }

  *#rank(lines: readonly Line[], read: Iterator<Ranked>): SlicedWork {
    for (const line of lines) {
      for (const _ of line.unread.splice(-STEP)) yield line.ranked.push(read.next().value);
      this.#findHead(line);
    }
  }

  /** Returns false if that needs the czxids of the elements in `unread`. */
  #findHead(line: Line): boolean {
    const { ranked } = line;
    while (ranked.items.length > 0 && !this.#exists(ranked.items[0].entry)) ranked.pop();
    if (line.postponed === 0 && line.size > 0) {
      if (ranked.items.length === 0 && line.unread.length === 0) {
        const entries = line.later.splice(0).filter(this.#exists);
        if (entries.length === 1) ranked.push({ entry: entries[0], czxid: ZXID_NONE });
        else line.unread = entries;
      }
      if (line.unread.length > 0) return false;
      this.promote(ranked.items[0].entry);
    }
    this.#changed.delete(line);
    return true;
  }

  /** An element that is gone comes first until the view has lost it too, because it might have been postponed. */
  async #withCzxids(entries: readonly ElementName[], signal: AbortSignal): Promise<Ranked[]> {
    const context = this.#context;
    const { peek } = internalsOf(context.session);
    const size = peek ? THRESHOLDS.recipeSliceItems : PAGE;
    const all: Ranked[] = [];
    for (let from = 0; from < entries.length; from += size) {
      await nextSlice(context);
      const page = entries.slice(from, from + size);
      const paths = page.map(({ name }) => childPath(context.parents.entries, name));
      const stats = peek
        ? paths.map((path) => peek(path)?.stat)
        : await Promise.all(paths.map((path) => statOf(context, path, signal)));
      for (const [i, entry] of page.entries()) all.push({ entry, czxid: stats[i]?.czxid ?? ZXID_NONE });
    }
    return all;
  }
}
