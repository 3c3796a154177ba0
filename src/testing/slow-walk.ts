import type { SnapshotDigest, SnapshotSource, ZnodeRecord } from '../base/model/records.ts';
import type { Clock } from '../seams/clock.ts';
import type { Done } from '../seams/storage.ts';
import type { Chance } from './time/chance.ts';

/** The most znodes that are read without a pause. */
const MAX_BATCH = 4;

/** The znodes that a walk has read, as a snapshot source. */
class Walked implements SnapshotSource {
  readonly zxid: SnapshotSource['zxid'];
  readonly head: SnapshotSource['head'];
  readonly znodes: ZnodeRecord[] = [];
  #given = 0;
  #digest: SnapshotDigest | null = null;

  constructor({ zxid, head }: SnapshotSource) {
    this.zxid = zxid;
    this.head = head;
  }

  finish(digest: SnapshotDigest | null): void {
    this.#digest = digest;
  }
  next(limit: number): readonly ZnodeRecord[] {
    const from = this.#given;
    this.#given = Math.min(this.znodes.length, from + limit);
    return this.znodes.slice(from, this.#given);
  }
  digest(): SnapshotDigest | null {
    return this.#digest;
  }
  close(): void {}
}

/**
 * Reads a small tree as slowly as a large one, with pauses in which transactions are applied. The
 * result is a fuzzy snapshot, such as the storage itself would have written.
 */
export class SlowWalk {
  readonly #clock: Clock;
  readonly #chance: Chance;
  /** Longest pause, ms. */
  readonly #pause: number;
  /** Cancels the current walk; null if there is none. */
  #cancel: (() => void) | null = null;

  constructor(clock: Clock, chance: Chance, pause: number) {
    this.#clock = clock;
    this.#chance = chance;
    this.#pause = pause;
  }

  /**
   * Reads the snapshot and passes the result to `handOn`. `done` is called only if the walk is
   * cancelled.
   */
  begin(source: SnapshotSource, handOn: (walked: SnapshotSource) => void, done: Done): void {
    if (this.#pause === 0) return handOn(source);
    const walked = new Walked(source);
    let isOver = false;
    const end = (): void => {
      isOver = true;
      this.#cancel = null;
      source.close();
    };
    const step = (): void => {
      if (isOver) return;
      const znodes = source.next(this.#chance.between(1, MAX_BATCH));
      walked.znodes.push(...znodes);
      if (znodes.length > 0) return this.#later(step);
      walked.finish(source.digest());
      end();
      handOn(walked);
    };
    this.#cancel = () => {
      end();
      this.#clock.defer(() => done(new Error('the walk over the tree was cancelled')));
    };
    this.#later(step);
  }

  /** Cancels the walk, because the history is changing or the store is closing. */
  end(): void {
    this.#cancel?.();
  }

  #later(run: () => void): void {
    this.#clock.setTimer(this.#chance.between(0, this.#pause), run);
  }
}
