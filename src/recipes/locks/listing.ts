import type { Session } from '../../api/session.ts';
import { partitionPoint } from '../../base/util/partition-point.ts';
import { childStats } from '../runtime/znodes/child-stats.ts';
import { namesIn } from '../runtime/znodes/reads.ts';
import { CEILING, compare, entryOf, hasSuffix, isEntry, type QueueEntry } from './entries.ts';
import { ALL_SUFFIXES } from './layouts.ts';

/** The entries of a listing that have certain markers, in order. Entries found to be deleted can be dropped. */
export class Selection {
  readonly entries: readonly QueueEntry[];
  /** For each entry its own index, or a lower one if the entries from there up to it were dropped. */
  readonly #links: Int32Array;

  constructor(entries: QueueEntry[]) {
    this.entries = entries.sort(compare);
    this.#links = Int32Array.from(entries.keys());
  }

  /** How many entries come before this one. */
  rankOf(entry: QueueEntry): number {
    return partitionPoint(this.entries, (other) => compare(other, entry) < 0);
  }

  has(entry: QueueEntry): boolean {
    // An unrelated znode can have the same number.
    for (let at = this.rankOf(entry); at < this.entries.length && compare(this.entries[at], entry) === 0; at++) {
      if (this.entries[at].name === entry.name) return true;
    }
    return false;
  }

  /** Yields the entries before `end` and after `floor` that were not dropped, the nearest first. */
  *before(end: QueueEntry, floor?: QueueEntry): Generator<QueueEntry & { readonly index: number }> {
    for (let index = this.#kept(this.rankOf(end) - 1); index >= 0; index = this.#kept(index - 1)) {
      if (floor !== undefined && compare(this.entries[index], floor) <= 0) return;
      yield { ...this.entries[index], index };
    }
  }

  drop(index: number): void {
    this.#links[index] = Math.min(this.#links[index], index - 1);
  }

  /** The highest index up to this one that was not dropped, or -1. Shortens the links that it follows. */
  #kept(index: number): number {
    const links = this.#links;
    let kept = index;
    while (kept >= 0 && links[kept] !== kept) kept = links[kept];
    for (let at = index; at > kept;) {
      const next = links[at];
      links[at] = kept;
      at = next;
    }
    return kept;
  }
}

/**
 * A snapshot of a wait queue's children. New entries only join at the end, so a listing remains a complete list of the
 * possible predecessors of every entry in it.
 */
export class Listing {
  readonly #session: Session;
  readonly #parent: string;
  readonly #entries: readonly QueueEntry[];
  readonly #selections = new Map<string, Selection>();
  readonly #intruders = new Map<string, Promise<QueueEntry | undefined>>();

  private constructor(session: Session, parent: string, entries: readonly QueueEntry[]) {
    this.#session = session;
    this.#parent = parent;
    this.#entries = entries;
  }

  static async read(session: Session, parent: string): Promise<Listing> {
    return Listing.of(session, parent, await namesIn(session, parent));
  }

  static async of(session: Session, parent: string, names: readonly string[]): Promise<Listing> {
    const entries: QueueEntry[] = [];
    const tied: QueueEntry[] = [];
    for (const name of names) {
      const entry = entryOf(name);
      if (entry !== undefined) (entry.sequence === CEILING ? tied : entries).push(entry);
    }
    if (tied.length > 0) {
      for await (const [entry, stat] of childStats(session, parent, tied))
        if (stat !== null) entries.push({ ...entry, czxid: stat.czxid });
    }
    return new Listing(session, parent, entries);
  }

  select(suffixes: readonly string[]): Selection {
    return this.#selections.getOrInsertComputed(
      suffixes.join('/'),
      () => new Selection(this.#entries.filter((entry) => hasSuffix(entry, suffixes))),
    );
  }

  /** The head of the queue, if it belongs to a recipe or layout other than the one with these markers. */
  intruder(family: readonly string[]): Promise<QueueEntry | undefined> {
    return this.#intruders.getOrInsertComputed(family.join('/'), async () => {
      if (this.#entries.every((entry) => hasSuffix(entry, family) || !hasSuffix(entry, ALL_SUFFIXES))) return undefined;
      for await (const [entry, stat] of childStats(
        this.#session,
        this.#parent,
        this.select([...family, ...ALL_SUFFIXES]).entries,
      )) {
        if (stat !== null && isEntry(entry.name, stat)) return hasSuffix(entry, family) ? undefined : entry;
      }
      return undefined;
    });
  }
}
