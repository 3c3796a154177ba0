import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { Clock } from '../../seams/clock.ts';
import { type ClockScope, oneIn } from './clock-scope.ts';

/*
 * Recipes share their event loop with a replica, which must answer its peers in time. So work that grows with the number
 * of elements or recipes is done in *slices* of under a millisecond: some items of a list, or the wake-up of one recipe.
 * The recipes of a session share one budget of slices per iteration of the event loop, because a thousand short lists
 * block like a long one.
 */

/** Work that yields after each item. Anything can change while it is suspended. */
export type SlicedWork = Generator<void, void>;

class Budget {
  readonly #clock: Clock;
  readonly #waiting: (() => void)[] = [];
  /** It is reset only when it has reached the limit, so that occasional slices defer nothing. */
  #spent = 0;

  constructor({ clock }: ClockScope) {
    this.#clock = clock;
  }

  take(): Promise<void> | undefined {
    if (this.#spent >= THRESHOLDS.recipeSlices) return new Promise((resolve) => this.#waiting.push(resolve));
    this.#spend(1);
    return undefined;
  }

  #spend(slices: number): void {
    this.#spent += slices;
    if (this.#spent >= THRESHOLDS.recipeSlices) this.#clock.defer(() => this.#renew());
  }

  #renew(): void {
    const admitted = this.#waiting.splice(0, THRESHOLDS.recipeSlices);
    this.#spent = 0;
    this.#spend(admitted.length);
    for (const resume of admitted) resume();
  }
}

/** Await this before a slice. Callers continue in order, in this iteration if its budget allows. */
export const nextSlice = (scope: ClockScope): Promise<void> | undefined => oneIn(scope, Budget).take();

/** Runs `steps` to their end, unless `isWanted` is false after a pause. The first slice runs before this returns. */
export async function inSlices(
  scope: ClockScope,
  steps: SlicedWork,
  isWanted: () => boolean = () => true,
): Promise<void> {
  do {
    for (let i = 0; i < THRESHOLDS.recipeSliceItems; i++) if (steps.next().done) return;
    await nextSlice(scope);
  } while (isWanted());
}
