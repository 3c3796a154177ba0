import { LRUCache } from 'lru-cache';
import type { Stat } from '../../base/model/records.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { writeNames } from '../../io/wire/client-replies.ts';
import type { JuteWriter } from '../../io/wire/jute.ts';
import type { ZnodeTree } from '../../tree/tree.ts';

interface Listing {
  /** The Stat of the znode when it was listed. */
  readonly stat: Stat;
  readonly bytes: Uint8Array;
}

/** The memory cost of an entry apart from its names, in bytes. */
const ENTRY_OVERHEAD = 512;

/** Room for the Stat and the small replies after a list. Without it they would double the buffer, and copy the list. */
const TRAILER_BYTES = 1024;

const hasSameChildren = (a: Stat, b: Stat): boolean =>
  a.pzxid.equals(b.pzxid) && a.czxid.equals(b.czxid) && a.numChildren === b.numChildren;

/**
 * An LRU cache of the encoded child lists of one tree, because all watchers of a znode request the same list after each
 * change. The newest list stays, whatever its size.
 */
export class ListingCache {
  readonly #bySlot: LRUCache<number, Listing>;
  readonly #tree: ZnodeTree;

  /** `share` is the cache's part of the memory account, in bytes. */
  constructor(tree: ZnodeTree, share: number) {
    const maxSize = Math.max(1, Math.floor(Math.min(THRESHOLDS.listingCacheBytes, share)));
    const sizeCalculation = ({ bytes }: Listing): number => Math.min(maxSize, ENTRY_OVERHEAD + bytes.length);
    this.#bySlot = new LRUCache({ maxSize, sizeCalculation });
    this.#tree = tree;
  }

  /** Writes the names of the children of the znode in `slot`. */
  write(w: JuteWriter, slot: number, stat: Stat): void {
    if (stat.numChildren < THRESHOLDS.cachedListingChildren) return writeNames(w, this.#tree.table.childNames(slot));
    const cached = this.#bySlot.get(slot);
    if (cached !== undefined && hasSameChildren(cached.stat, stat)) {
      w.reserve(cached.bytes.length + TRAILER_BYTES);
      return w.raw(cached.bytes);
    }
    const from = w.pos;
    writeNames(w, this.#tree.table.childNames(slot));
    this.#bySlot.set(slot, { stat, bytes: new Uint8Array(w.buf.subarray(from, w.pos)) });
  }
}
