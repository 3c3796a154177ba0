import { NamedHeap } from '../../io/async/named-heap.ts';
import type { SlicedWork } from '../runtime/slices.ts';

interface Due {
  /** The key. */
  readonly name: string;
  readonly time: number;
}

/**
 * The keys of a map that expire, earliest first. A renewal is the most frequent change, and leaves the heap alone: the
 * key keeps its earlier place, and moves only when that time has come.
 */
export class Deadlines {
  readonly #heap = new NamedHeap<Due>((a, b) => a.time - b.time);
  /** The keys whose place is later than their deadline. */
  readonly #postponed = new Set<string>();
  readonly #deadlineOf: (key: string) => number;

  constructor(deadlineOf: (key: string) => number) {
    this.#deadlineOf = deadlineOf;
  }

  /** No key is due before this time. Undefined if none expires. */
  get next(): number | undefined {
    return this.#heap.top?.time;
  }

  /** Records a new deadline, where Infinity stands for none. Returns whether {@link next} might have changed. */
  change(key: string, from: number = Number.POSITIVE_INFINITY, to: number = Number.POSITIVE_INFINITY): boolean {
    const wasPostponed = this.#postponed.size > 0 && this.#postponed.delete(key);
    if (to === Number.POSITIVE_INFINITY) this.#heap.remove(key);
    else if (to < from || wasPostponed) this.#heap.add({ name: key, time: to });
    else return false;
    return true;
  }

  /** Leaves an expired key out of {@link due} until `time`. */
  postpone(key: string, time: number): void {
    this.#postponed.add(key);
    this.#heap.add({ name: key, time });
  }

  /** Moves renewed keys to their deadlines, until the first key is due or has its place after `now`. */
  *skipRenewed(now: number): SlicedWork {
    while (this.#heap.top !== undefined && this.#heap.top.time <= now && this.#moveIfRenewed(this.#heap.top.name, now))
      yield;
  }

  /** Those of the first `count` keys that are due at `now`. */
  due(now: number, count: number): string[] {
    const keys = this.#heap.first(count, ({ time }) => time <= now).map(({ name }) => name);
    return keys.filter((key) => !this.#moveIfRenewed(key, now));
  }

  #moveIfRenewed(key: string, now: number): boolean {
    const time = this.#deadlineOf(key);
    if (time > now) this.#heap.add({ name: key, time });
    return time > now;
  }
}
