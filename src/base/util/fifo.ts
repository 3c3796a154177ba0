import { THRESHOLDS } from './thresholds.ts';

/**
 * A queue on a ring buffer: push at the end, shift at the front, and access by distance from the front, each in
 * constant time. It keeps its slots when it runs empty, which most queues do after every request.
 */
export class Fifo<T> {
  /** The number of slots is zero or a power of two. Unused slots are undefined. */
  #slots: (T | undefined)[] = [];
  #head = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(item: T): void {
    if (this.#length === this.#slots.length) this.#resize(Math.max(4, 2 * this.#length));
    this.#slots[this.#slotOf(this.#length++)] = item;
  }

  /** The item at distance `index` from the front; the caller knows that it exists. */
  at(index: number): T {
    return this.#slots[this.#slotOf(index)] as T;
  }

  peek(): T | undefined {
    return this.#length === 0 ? undefined : this.#slots[this.#head];
  }

  shift(): T | undefined {
    if (this.#length === 0) return undefined;
    const slots = this.#slots;
    const item = slots[this.#head];
    slots[this.#head] = undefined;
    this.#head = this.#slotOf(1);
    if (4 * --this.#length < slots.length && slots.length > THRESHOLDS.queueSlack) this.#resize(slots.length / 2);
    return item;
  }

  /** Drops everything from distance `index` on. */
  truncate(index: number): void {
    while (this.#length > index) this.#slots[this.#slotOf(--this.#length)] = undefined;
  }

  clear(): void {
    this.#slots = [];
    this.#head = this.#length = 0;
  }

  *[Symbol.iterator](): IterableIterator<T> {
    for (let i = 0; i < this.#length; i++) yield this.at(i);
  }

  #slotOf(index: number): number {
    return (this.#head + index) & (this.#slots.length - 1);
  }

  #resize(size: number): void {
    const slots = new Array<T | undefined>(size);
    for (let i = 0; i < this.#length; i++) slots[i] = this.at(i);
    this.#slots = slots;
    this.#head = 0;
  }
}
