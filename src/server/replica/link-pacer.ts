import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { Clock } from '../../seams/clock.ts';
import type { QuorumLink } from '../../seams/transport.ts';

/** How a synchronisation is sliced. Simulated synchronisations are too short for the default slices. */
export interface Slicing {
  /** Roughly how many bytes of transactions a slice holds. */
  readonly bytes: number;
  /** Calls `next` in a later turn of the event loop. */
  later(next: () => void): void;
}

/** One slice in each turn. */
export const defaultSlicing = (clock: Clock): Slicing => ({
  bytes: THRESHOLDS.syncSliceBytes,
  later: (next) => clock.defer(next),
});

/** Schedules the next slice of a long transfer. A link has one transfer at a time. */
export class LinkPacer {
  readonly #slicing: Slicing;
  readonly #waiting = new Map<QuorumLink, () => void>();

  constructor(slicing: Slicing) {
    this.#slicing = slicing;
  }

  /** Calls `next` in a later turn of the event loop, when the link has capacity or is closed. */
  pace(link: QuorumLink, next: () => void): void {
    if (link.buffered <= THRESHOLDS.linkHighWater) this.#slicing.later(next);
    else this.#waiting.set(link, next);
  }

  /** The link has drained or is closed. */
  wake(link: QuorumLink): void {
    const next = this.#waiting.get(link);
    if (next === undefined) return;
    this.#waiting.delete(link);
    this.#slicing.later(next);
  }
}
