import type { Wait } from '../../../client/kept/wait.ts';

/** How long a transaction takes, in ms. One slow one, as during an election, does not count. */
export class Latency {
  #last = 0;
  #typical = 0;

  add(ms: number): void {
    this.#typical = Math.min(this.#last, ms);
    this.#last = ms;
  }

  /**
   * Whether a call is better left to time out. Under overload the oldest calls would otherwise time out in flight, one
   * batch after the other, and none would succeed: without this, `put` keeps 0% of its capacity at four times the load
   * (test/unit/recipes/runtime/capacity.long.test.ts).
   */
  isTooLate(wait: Wait | undefined, now: number): boolean {
    return wait !== undefined && wait.deadline - now < Math.min(2 * this.#typical, 3 * (now - wait.startedAt));
  }
}
