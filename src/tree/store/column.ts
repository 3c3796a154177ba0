/** A table's rows are stored in pages, so that it grows without moving existing rows. */
export const PAGE_BITS = 12;
export const PAGE_ROWS = 1 << PAGE_BITS;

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
