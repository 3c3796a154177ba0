import { NamedHeap } from '../../io/async/named-heap.ts';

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

  /** At most `count` keys that are due at `now`. */
  due(now: number, count: number): string[] {
    for (;;) {
      const keys = this.#heap.first(count, ({ time }) => time <= now).map(({ name }) => name);
      const renewed = keys.filter((key) => this.#deadlineOf(key) > now);
      if (renewed.length === 0) return keys;
      for (const name of renewed) this.#heap.add({ name, time: this.#deadlineOf(name) });
    }
  }

  /** All keys that are due at `now` or postponed. */
  passed(now: number): string[] {
    const due = this.due(now, Number.POSITIVE_INFINITY);
    return this.#postponed.size === 0 ? due : [...new Set([...due, ...this.#postponed])];
  }
}
