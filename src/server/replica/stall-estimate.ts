import type Long from 'long';
import type { ZnodeTree } from '../../tree/tree.ts';

/** Time to delete one ephemeral znode, with a margin for a busy machine, in ms. */
const TIME_PER_EPHEMERAL = 0.025;
/** Time per name in a list of children, with the same margin, in ms. */
const TIME_PER_CHILD = 0.002;

/**
 * Closing a session deletes all its ephemeral znodes in one turn of the event loop. If that counted as silence, each
 * leader would be deposed before it could commit the transaction. Listing children also takes one turn, and a read must
 * not depose a leader.
 */
export class StallEstimate {
  readonly #memory: number;
  /** The largest recently closed session. Other servers might still be applying its close. */
  #ended = { ephemerals: 0, until: 0 };

  /** `memory`: how long a session counts after it is closed, in ms. */
  constructor(memory: number) {
    this.#memory = memory;
  }

  /** The close of this session is about to be applied. */
  closing(tree: ZnodeTree, session: Long, now: number): void {
    const ephemerals = tree.owners.of(session)?.size ?? 0;
    if (ephemerals >= this.#recentlyClosed(now)) this.#ended = { ephemerals, until: now + this.#memory };
  }

  /** In ms. Takes time in proportion to the number of sessions. */
  longest(tree: ZnodeTree, now: number): number {
    let largest = this.#recentlyClosed(now);
    for (const owned of tree.owners.sets()) largest = Math.max(largest, owned.size);
    return Math.max(largest * TIME_PER_EPHEMERAL, tree.table.maxChildren * TIME_PER_CHILD);
  }

  #recentlyClosed(now: number): number {
    return now < this.#ended.until ? this.#ended.ephemerals : 0;
  }
}
