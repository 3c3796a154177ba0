import { allocWords } from '../../base/util/bytes.ts';

/** A table's rows are stored in pages, so that growing never moves many rows. */
export const PAGE_BITS = 12;
export const PAGE_ROWS = 1 << PAGE_BITS;

/** The first page starts with this many rows, because each mirror has its own tree, which is often tiny. */
const FIRST_ROWS = 8;

/** Makes `pages` hold `row`, which follows their last row. It can replace the first page with one of twice the size. */
export function makeRoom(pages: Int32Array[], row: number, rowWords: number): void {
  if (row >>> PAGE_BITS === pages.length) pages.push(allocWords((row < PAGE_ROWS ? FIRST_ROWS : PAGE_ROWS) * rowWords));
  else if (row < PAGE_ROWS && row * rowWords === pages[0].length) {
    const larger = allocWords(2 * row * rowWords);
    larger.set(pages[0]);
    pages[0] = larger;
  }
}

/** One value for each row of a table. Row 0 holds the constructor's `first`. */
export class Column<T> {
  readonly #pages: T[][];
  length = 1;

  constructor(first: T) {
    this.#pages = [[first]];
  }

  get(row: number): T {
    return this.#pages[row >>> PAGE_BITS][row & (PAGE_ROWS - 1)];
  }

  set(row: number, value: T): void {
    this.#pages[row >>> PAGE_BITS][row & (PAGE_ROWS - 1)] = value;
  }

  push(value: T): void {
    if ((this.length & (PAGE_ROWS - 1)) === 0) this.#pages.push([]);
    this.#pages[this.length >>> PAGE_BITS].push(value);
    this.length++;
  }
}
