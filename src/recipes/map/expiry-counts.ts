import { Heap } from '../../io/async/heap.ts';

export interface CountedExpiry {
  readonly deadline: number;
  /** The number of values that have it, and its position in the heap. Only {@link ExpiryCounts} changes them. */
  values: number;
  position: number;
}

/** Counts the expired values of a map without visiting their keys. The keys of a transaction share an expiry. */
export class ExpiryCounts<Expiry extends CountedExpiry> {
  readonly #heap = new Heap<Expiry>(
    (a, b) => a.deadline - b.deadline,
    (expiry, at) => (expiry.position = at),
  );

  /** Records that the expiry of one value has changed. */
  move(from: Expiry | undefined, to: Expiry | undefined): void {
    if (to !== undefined && to.values++ === 0) this.#heap.push(to);
    if (from !== undefined && --from.values === 0) this.#heap.remove(from.position);
  }

  /** The number of values whose deadline, extended by its grace, is `now` or earlier. */
  expiredAt(now: number, graceOf: (expiry: Expiry) => number): number {
    const { items } = this.#heap;
    const countFrom = (at: number): number => {
      const expiry = items[at];
      if (expiry === undefined || expiry.deadline > now) return 0;
      const own = expiry.deadline + graceOf(expiry) <= now ? expiry.values : 0;
      return own + countFrom(2 * at + 1) + countFrom(2 * at + 2);
    };
    return countFrom(0);
  }
}
