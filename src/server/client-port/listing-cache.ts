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
  /** By slot, the most recently used last. */
  readonly #listings = new Map<number, Listing>();
  readonly #tree: ZnodeTree;
  readonly #share: number;
  #bytes = 0;

  /** `share` is the cache's part of the memory account, in bytes. */
  constructor(tree: ZnodeTree, share: number) {
    this.#tree = tree;
    this.#share = share;
  }

  get #maxBytes(): number {
    return Math.min(THRESHOLDS.listingCacheBytes, this.#share);
  }

  /** Writes the names of the children of the znode in `slot`. */
  write(w: JuteWriter, slot: number, stat: Stat): void {
    if (stat.numChildren < THRESHOLDS.cachedListingChildren) return writeNames(w, this.#tree.table.childNames(slot));
    const cached = this.#take(slot);
    if (cached !== undefined && hasSameChildren(cached.stat, stat)) {
      w.reserve(cached.bytes.length + TRAILER_BYTES);
      w.raw(cached.bytes);
      return this.#put(slot, cached);
    }
    const from = w.pos;
    writeNames(w, this.#tree.table.childNames(slot));
    this.#put(slot, { stat, bytes: new Uint8Array(w.buf.subarray(from, w.pos)) });
  }

  #take(slot: number): Listing | undefined {
    const listing = this.#listings.get(slot);
    if (listing === undefined) return undefined;
    this.#listings.delete(slot);
    this.#bytes -= ENTRY_OVERHEAD + listing.bytes.length;
    return listing;
  }

  #put(slot: number, listing: Listing): void {
    this.#listings.set(slot, listing);
    this.#bytes += ENTRY_OVERHEAD + listing.bytes.length;
    for (const oldest of this.#listings.keys()) {
      if (this.#bytes <= this.#maxBytes || oldest === slot) return;
      this.#take(oldest);
    }
  }
}
