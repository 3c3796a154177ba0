import type Long from 'long';
import { epochOf, formatZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { LongMap } from '../../base/util/long-map.ts';

/**
 * A transaction that a leader broadcast, at its position in the history. Zab assigns a zxid once, by the only leader of
 * its epoch, after a history that no longer changes. So its predecessors are the same everywhere, and the last entry of
 * a log or a tree identifies it completely.
 */
export class Proposal {
  constructor(
    readonly zxid: Long,
    /** Empty if unknown, as for the history that a run started with. */
    readonly bytes: Uint8Array,
    /** The entry directly before it, or null for the origin. */
    readonly parent: Proposal | null,
    /** The length of a history that ends here. */
    readonly depth: number,
  ) {}

  get epoch(): number {
    return epochOf(this.zxid);
  }

  toString(): string {
    return formatZxid(this.zxid);
  }
}

/** Stands for the bytes of a live restore, which takes the place of one transaction. */
export const RESTORE = new Uint8Array(0);

/** The entry of a history of `depth` entries that ends at `end`, which must be at least as long. */
export function entryAt(end: Proposal, depth: number): Proposal {
  let at = end;
  while (at.depth > depth && at.parent !== null) at = at.parent;
  return at;
}

/**
 * Whether the history that ends at `end` holds `entry`. Takes as long as there are entries between
 * the two.
 */
export const holds = (end: Proposal, entry: Proposal): boolean =>
  entry.depth <= end.depth && entryAt(end, entry.depth) === entry;

/** Every transaction ever broadcast. */
export class Proposals {
  /** The empty history, before the first entry. */
  readonly origin = new Proposal(ZXID_NONE, new Uint8Array(0), null, 0);
  readonly #byZxid = new LongMap<Proposal>();

  constructor() {
    this.#byZxid.set(ZXID_NONE, this.origin);
  }

  find(zxid: Long): Proposal | undefined {
    return this.#byZxid.get(zxid);
  }

  add(zxid: Long, bytes: Uint8Array, parent: Proposal): Proposal {
    const proposal = new Proposal(zxid, bytes, parent, parent.depth + 1);
    this.#byZxid.set(zxid, proposal);
    return proposal;
  }
}

/** Whether both have the same bytes, as far as they are known. */
export const sameBytes = (a: Uint8Array, b: Uint8Array): boolean => a.length === 0 || Buffer.compare(a, b) === 0;
