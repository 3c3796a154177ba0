import type Long from 'long';
import type { ZnodeTree } from '../tree/tree.ts';

/** For the deletion of one ephemeral znode, with a margin for a busy machine, ms. */
const TIME_PER_EPHEMERAL = 0.025;
/** For one name in a list of children, with the same margin, ms. */
const TIME_PER_CHILD = 0.002;

/**
 * The end of a session deletes all its ephemeral znodes in one turn of the event loop. If that counted as
 * silence, each leader would be deposed before it could commit the transaction. A list of children
 * takes one turn too, and a read must not depose a leader.
 */
export class StallEstimate {
  readonly #memory: number;
  /** The largest session that has ended lately. Other servers may still be applying its end. */
  #ended = { ephemerals: 0, until: 0 };

  /** `memory`: how long a session counts after its end, ms. */
  constructor(memory: number) {
    this.#memory = memory;
  }

  /** The end of this session is about to be applied. */
  closing(tree: ZnodeTree, session: Long, now: number): void {
    const ephemerals = tree.owners.of(session)?.size ?? 0;
    if (ephemerals >= this.#lately(now)) this.#ended = { ephemerals, until: now + this.#memory };
  }

  /** In ms. Takes time in proportion to the number of sessions. */
  longest(tree: ZnodeTree, now: number): number {
    let most = this.#lately(now);
    for (const owned of tree.owners.sets()) most = Math.max(most, owned.size);
    return Math.max(most * TIME_PER_EPHEMERAL, tree.table.mostChildren * TIME_PER_CHILD);
  }

  #lately(now: number): number {
    return now < this.#ended.until ? this.#ended.ephemerals : 0;
  }
}
