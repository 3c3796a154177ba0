import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { ZnodeTree } from '../../tree/tree.ts';

/** A long round deletes up to this many times as much per call, to keep up with locks at ever new paths. */
const MAX_PACE = 20;

/**
 * Finds the znodes that the leader must delete: empty containers and expired TTL znodes
 * (docs/internals/protocol/znodes.md#types). There can be millions, so each call resumes where the last one stopped.
 */
export class Cleaner {
  readonly #tree: ZnodeTree;
  readonly #interval: number;
  readonly #keepsWritten: boolean;
  /** The rest of the current round; null between rounds. */
  #round: Iterator<number> | null = null;
  #nextRound: number;
  #pace = 1;

  /** A round starts every `interval` ms. `now`: monotonic ms. `keepsWritten`: the option `keepWrittenContainers`. */
  constructor(tree: ZnodeTree, interval: number, now: number, keepsWritten: boolean) {
    this.#tree = tree;
    this.#keepsWritten = keepsWritten;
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
      this.#pace = 1;
    }
    const paths: string[] = [];
    const most = this.#pace * THRESHOLDS.cleanerDeleted;
    for (let seen = 0; seen < THRESHOLDS.cleanerSeen && paths.length < most; seen++) {
      const { done, value: slot } = this.#round.next();
      if (done) {
        this.#round = null;
        break;
      }
      if (!this.#tree.isCleanable(slot, wall, this.#keepsWritten)) continue;
      const path = this.#tree.table.path(slot);
      if (!isDeleted(path)) paths.push(path);
    }
    if (paths.length === most) this.#pace = Math.min(MAX_PACE, this.#pace + 1);
    return paths;
  }
}
