import type { Clock } from '../seams/clock.ts';
import type { QuorumLink } from '../seams/transport.ts';
import { THRESHOLDS } from '../util/thresholds.ts';

/** How a synchronisation is divided. Those of a simulation are too short for the usual slices. */
export interface Slicing {
  /** About how many bytes of transactions a slice has. */
  readonly bytes: number;
  /** Calls `next` in a later turn of the event loop. */
  later(next: () => void): void;
}

/** One slice in each turn. */
export const usualSlicing = (clock: Clock): Slicing => ({
  bytes: THRESHOLDS.syncSliceBytes,
  later: (next) => clock.defer(next),
});

/** Tells when the next slice of a long transfer is due. A link has one transfer at a time. */
export class LinkPacer {
  readonly #slicing: Slicing;
  readonly #waiting = new Map<QuorumLink, () => void>();

  constructor(slicing: Slicing) {
    this.#slicing = slicing;
  }

  /** Calls `next` in a later turn of the event loop, when the link has room or is closed. */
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
