import type Long from 'long';
import { partitionPoint } from '../../base/util/partition-point.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';

/** A list's record of one znode. */
export interface ListEntry<Item> {
  /** The znode's name. */
  readonly name: string;
  /** The sort key. Entries with the same id are ordered by name. */
  readonly id: string;
  /** The transaction that last modified the znode. */
  readonly mzxid: Long;
  readonly item: Item;
}

/** Entries by name, kept sorted so that one change does not re-sort the others. */
export class SortedEntries<Item> {
  readonly #byName = new SteadyMap<string, ListEntry<Item>>();
  readonly #sorted: ListEntry<Item>[] = [];

  names(): Iterable<string> {
    return this.#byName.keys();
  }

  items(): Item[] {
    return this.#sorted.map(({ item }) => item);
  }

  /** Returns whether anything changed. */
  put(entry: ListEntry<Item>): boolean {
    const known = this.#byName.get(entry.name);
    if (known?.mzxid.equals(entry.mzxid)) return false;
    this.drop(entry.name);
    this.#byName.set(entry.name, entry);
    this.#sorted.splice(this.#indexOf(entry), 0, entry);
    return true;
  }

  /** Returns whether the entry existed. */
  drop(name: string): boolean {
    const known = this.#byName.get(name);
    if (known === undefined) return false;
    this.#byName.delete(name);
    this.#sorted.splice(this.#indexOf(known), 1);
    return true;
  }

  /** The index of an entry, or its insertion point. */
  #indexOf(entry: ListEntry<Item>): number {
    return partitionPoint(this.#sorted, (other) => isBefore(other, entry));
  }
}

const isBefore = (a: ListEntry<unknown>, b: ListEntry<unknown>): boolean =>
  a.id < b.id || (a.id === b.id && a.name < b.name);
