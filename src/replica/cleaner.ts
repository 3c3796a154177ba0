import type { ZnodeTree } from '../tree/tree.ts';
import { THRESHOLDS } from '../util/thresholds.ts';

/**
 * Finds the znodes that the leader must delete: empty containers and expired TTL znodes
 * (docs/internals/protocol/znodes.md#types). There can be millions, so each call resumes where the last one stopped.
 */
export class Cleaner {
  readonly #tree: ZnodeTree;
  readonly #interval: number;
  /** The rest of the current round; null between rounds. */
  #round: Iterator<number> | null = null;
  #nextRound: number;

  /** A round starts every `interval` ms. `now`: monotonic ms. */
  constructor(tree: ZnodeTree, interval: number, now: number) {
    this.#tree = tree;
    this.#interval = interval;
    this.#nextRound = now + interval;
  }

  /**
   * The paths of the next znodes to delete. `wall` is the leader's wall clock, in ms. `isDeleted` returns whether a
   * deletion is already in flight.
   */
  next(now: number, wall: number, isDeleted: (path: string) => boolean): string[] {
    if (this.#round === null) {
      if (now < this.#nextRound) return [];
      this.#nextRound = now + this.#interval;
      this.#round = this.#tree.owners.disposable();
    }
    const paths: string[] = [];
    for (let seen = 0; seen < THRESHOLDS.cleanerSeen && paths.length < THRESHOLDS.cleanerDeleted; seen++) {
      const { done, value: slot } = this.#round.next();
      if (done) {
        this.#round = null;
        break;
      }
      if (!this.#tree.isCleanable(slot, wall)) continue;
      const path = this.#tree.table.path(slot);
      if (!isDeleted(path)) paths.push(path);
    }
    return paths;
  }
}
