import { makeRoom, PAGE_BITS, PAGE_ROWS } from './column.ts';
import { STAT_WORDS } from './row.ts';

/*
 * The words of a row after its stat words: the newest child's slot, the number of children, the number of descendants,
 * and (in two words) the descendants' data size.
 */
export const FIRST_CHILD = STAT_WORDS;
export const CHILDREN = STAT_WORDS + 1;
export const BELOW = STAT_WORDS + 2;
export const BYTES_BELOW = STAT_WORDS + 3;
const ROW_WORDS = STAT_WORDS + 5;

/**
 * The Stat rows of znodes that have changed since their creation. Row 0 means none.
 * @internal
 */
export class StatTable {
  readonly #pages: Int32Array[] = [];
  #length = 1;
  /** The head of the free list. The first word of each deleted row links to the next. */
  #free = 0;

  /** The page that holds a row, which begins at {@link at}. It is valid until the next {@link add}. */
  page(row: number): Int32Array {
    return this.#pages[row >>> PAGE_BITS];
  }

  at(row: number): number {
    return (row & (PAGE_ROWS - 1)) * ROW_WORDS;
  }

  /** Adds a row with the stat words of `words` and without children. */
  add(words: Int32Array): number {
    let row = this.#free;
    if (row === 0) {
      row = this.#length++;
      makeRoom(this.#pages, row, ROW_WORDS);
    } else {
      this.#free = this.page(row)[this.at(row)];
    }
    const page = this.page(row);
    const at = this.at(row);
    for (let i = 0; i < STAT_WORDS; i++) page[at + i] = words[i];
    for (let i = STAT_WORDS; i < ROW_WORDS; i++) page[at + i] = 0;
    return row;
  }

  remove(row: number): void {
    this.page(row)[this.at(row)] = this.#free;
    this.#free = row;
  }
}
