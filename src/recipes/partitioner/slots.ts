import { hashOf } from '../../base/util/fnv-hash.ts';
import type { Work } from './item-works.ts';

/** The number of slots and the hash function are part of the stored format: all processes must agree on them. */
export const SLOTS: readonly string[] = Object.freeze(Array.from({ length: 1024 }, (_, slot) => String(slot)));

/** FNV-1a over the UTF-16 code units, then the finalizer of MurmurHash3. */
export function slotOf(item: string): number {
  let hash = hashOf(item);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return ((hash ^ (hash >>> 16)) >>> 0) % SLOTS.length;
}

/** The items of each slot that has any. */
export type Slots = ReadonlyMap<string, readonly string[]>;

export const slotsOf = (items: readonly string[]): Slots => Map.groupBy(items, (item) => SLOTS[slotOf(item)]);

/** Runs the work for all items of a slot. */
export function slotWork(slots: Slots, work: Work): Work {
  return (slot, term) => Promise.all((slots.get(slot) ?? []).map((item) => work(item, term)));
}
