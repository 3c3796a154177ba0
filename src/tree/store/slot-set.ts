/**
 * A set of slots that the receiver only reads.
 * @internal
 */
export interface Slots extends Iterable<number> {
  readonly size: number;
  has(slot: number): boolean;
}

/** A bit set of slots. A `Set` stalls while it grows, and holds only 16.7 million entries. */
export class SlotSet implements Slots {
  #words = new Int32Array(0);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  has(slot: number): boolean {
    return slot >>> 5 < this.#words.length && (this.#words[slot >>> 5] & bitOf(slot)) !== 0;
  }

  add(slot: number): void {
    if (this.has(slot)) return;
    const at = slot >>> 5;
    if (at >= this.#words.length) {
      const words = new Int32Array(2 * at + 1);
      words.set(this.#words);
      this.#words = words;
    }
    this.#words[at] |= bitOf(slot);
    this.#size++;
  }

  delete(slot: number): void {
    if (!this.has(slot)) return;
    this.#words[slot >>> 5] &= ~bitOf(slot);
    this.#size--;
  }

  /** In ascending order. The set can change during iteration: each slot is a member when it is yielded. */
  *[Symbol.iterator](): Generator<number, void> {
    for (let slot = this.#firstFrom(0); slot !== -1; slot = this.#firstFrom(slot + 1)) yield slot;
  }

  /** -1 if there is none. */
  #firstFrom(slot: number): number {
    const words = this.#words;
    for (let at = slot >>> 5, mask = -bitOf(slot); at < words.length; at++, mask = -1) {
      const bits = words[at] & mask;
      if (bits !== 0) return 32 * at + 31 - Math.clz32(bits & -bits);
    }
    return -1;
  }
}

const bitOf = (slot: number): number => 1 << (slot & 31);
