import type { Clock } from '../../seams/clock.ts';

/** Whether a replica is in touch with its ensemble. Readiness probes and the recipes' `isCurrent` both read it. */
export class Contact {
  /** Called when `isCutOff` has changed. */
  readonly listeners = new Set<() => void>();
  readonly #clock: Clock;
  readonly #isAlone: () => boolean;
  #isCutOff = false;
  #completeAt = Number.NEGATIVE_INFINITY;

  /** `isAlone`: whether the replica is a quorum by itself, and so cannot be behind. */
  constructor(clock: Clock, isAlone: () => boolean = () => false) {
    this.#clock = clock;
    this.#isAlone = isAlone;
  }

  /**
   * Whether the replica no longer hears from its leader, or as the leader from a quorum, although it has not given up.
   */
  get isCutOff(): boolean {
    return this.#isCutOff;
  }

  /** The replica has every transaction that was committed more than this many ms ago. */
  get staleness(): number {
    return this.#isAlone() ? 0 : this.#clock.now() - this.#completeAt;
  }

  /** The replica has every transaction that was committed before `time`, by the monotonic clock. */
  confirm(time: number): void {
    this.#completeAt = Math.max(this.#completeAt, time);
  }

  setCutOff(isCutOff: boolean): void {
    if (isCutOff === this.#isCutOff) return;
    this.#isCutOff = isCutOff;
    for (const listener of [...this.listeners]) listener();
  }
}
