import { THRESHOLDS } from '../../../base/util/thresholds.ts';
import type { Clock } from '../../../seams/clock.ts';
import type { ClockScope } from '../clock-scope.ts';

/*
 * The calls of a batch run without yielding, and no size tells how long they take: each can copy a large value, or run a
 * schema or a slow function. So a batch ends after a time. The batches of a session share that time for each iteration of
 * the event loop, because many rounds can start together.
 */

/** Whether a batch whose calls have run for this many ms must leave the others to the next. */
export const isBatchOver = (ms: number): boolean => ms >= THRESHOLDS.recipeBatchTime;

export class BatchTime {
  /** Defined while no batch may start. Check it again after the wait, because another batch can have come first. */
  pause: Promise<void> | undefined;
  readonly #clock: Clock;
  /** It is reset only when it has reached the limit, so that short batches rarely defer anything. */
  #spent = 0;

  constructor({ clock }: ClockScope) {
    this.#clock = clock;
  }

  /** Counts the time since `begun`, and returns it. */
  spendSince(begun: number): number {
    const ms = this.#clock.now() - begun;
    this.#spent += ms;
    if (this.pause === undefined && isBatchOver(this.#spent)) this.#yield();
    return ms;
  }

  #yield(): void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.pause = promise;
    this.#clock.defer(() => {
      this.#spent = 0;
      this.pause = undefined;
      resolve();
    });
  }
}
