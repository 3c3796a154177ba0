import { allocWords, asBytes } from '../../base/util/bytes.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';

/** Blocks are multiples of 8 bytes, and a slab holds 2^15 times 8 bytes of one block size. */
const UNIT_BITS = 3;
const SLAB_BITS = 15;
const SLAB_UNITS = 1 << SLAB_BITS;
/** A reference is a positive int32, which limits the number of slabs: 16 GiB in total. */
const MAX_SLABS = 1 << (31 - SLAB_BITS);
/** The largest block, in bytes. */
export const MAX_BLOCK = 8192;

/** Blocks of one size. */
class Slab {
  readonly words: Int32Array;
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** The size of its blocks. */
  units = 0;
  used = 0;
  /** The start of the blocks that have never been used. */
  fresh = 0;
  /** One more than the position of the first free block, whose first word links to the next. */
  free = 0;

  constructor(units: number) {
    this.words = allocWords(2 * units);
    this.bytes = asBytes(new Uint8Array(this.words.buffer));
    this.view = new DataView(this.words.buffer);
  }

  get hasFreeBlock(): boolean {
    return this.free !== 0 || this.fresh + this.units <= SLAB_UNITS;
  }

  allocate(): number {
    this.used++;
    const unit = this.free - 1;
    if (unit >= 0) {
      this.free = this.words[unit << 1];
      return unit;
    }
    this.fresh += this.units;
    return this.fresh - this.units;
  }

  release(unit: number): void {
    this.used--;
    this.words[unit << 1] = this.free;
    this.free = unit + 1;
  }
}

/**
 * A slab allocator for byte blocks outside V8's heap, so that the garbage collector neither scans nor moves them. Each
 * slab holds one block size; an empty slab can be reused for any size.
 */
export class Slabs {
  /** By number. Number 0 is never used, so no reference is 0. */
  readonly #slabs: Slab[] = [new Slab(0)];
  /** The numbers of slabs that were dropped. */
  readonly #freeNumbers: number[] = [];
  readonly #spare: Slab[] = [];
  /** By size in units: the slab that the next block comes from, and others with free blocks. */
  readonly #current = new Int32Array((MAX_BLOCK >>> UNIT_BITS) + 1);
  readonly #partial = new Map<number, number[]>();

  /** Allocates a block of `size` bytes, up to {@link MAX_BLOCK}; returns 0 if no more slabs can be added. */
  alloc(size: number): number {
    const units = unitsFor(size);
    let number = this.#current[units];
    if (number === 0 || !this.#slabs[number].hasFreeBlock) {
      number = this.#partial.get(units)?.pop() ?? this.#add(units);
      if (number === 0) return 0;
      this.#current[units] = number;
    }
    return (number << SLAB_BITS) | this.#slabs[number].allocate();
  }

  #add(units: number): number {
    const number = this.#freeNumbers.pop() ?? this.#slabs.length;
    if (number === MAX_SLABS) return 0;
    const slab = this.#spare.pop() ?? new Slab(SLAB_UNITS);
    slab.units = units;
    slab.fresh = 0;
    slab.free = 0;
    this.#slabs[number] = slab;
    return number;
  }

  free(block: number): void {
    const number = block >>> SLAB_BITS;
    const slab = this.#slabs[number];
    const { units, hasFreeBlock } = slab;
    slab.release(block & (SLAB_UNITS - 1));
    if (number === this.#current[units]) return;
    let partial = this.#partial.get(units);
    if (partial === undefined) this.#partial.set(units, (partial = []));
    if (!hasFreeBlock) partial.push(number);
    if (slab.used > 0) return;
    partial.splice(partial.indexOf(number), 1);
    this.#slabs[number] = this.#slabs[0];
    this.#freeNumbers.push(number);
    if (this.#spare.length < THRESHOLDS.spareSlabs) this.#spare.push(slab);
  }

  /** Whether a block has the size that one of `size` bytes would have. */
  fits(block: number, size: number): boolean {
    return this.#slabs[block >>> SLAB_BITS].units === unitsFor(size);
  }

  /** The memory that contains a block, starting at {@link at}. */
  bytes(block: number): Uint8Array {
    return this.#slabs[block >>> SLAB_BITS].bytes;
  }

  /** The slab that holds `block`, as words. */
  words(block: number): Int32Array {
    return this.#slabs[block >>> SLAB_BITS].words;
  }

  /** The slab that holds `block`, as a view for unaligned words. */
  view(block: number): DataView {
    return this.#slabs[block >>> SLAB_BITS].view;
  }

  at(block: number): number {
    return (block & (SLAB_UNITS - 1)) << UNIT_BITS;
  }
}

/** Sizes above 256 bytes are rounded up by at most an eighth, so that there are few size classes. */
function unitsFor(size: number): number {
  const step = size <= 256 ? 8 : 1 << (28 - Math.clz32(size - 1));
  return ((size + step - 1) & -step) >>> UNIT_BITS;
}
