/** The last, smallest and largest size, in bytes; all -1 if there is none. */
export interface Sizes {
  readonly last: number;
  readonly min: number;
  readonly max: number;
}

/** The sizes of objects of one kind, bytes; -1 while there is none. */
export class SizeRange implements Sizes {
  last = -1;
  min = -1;
  max = -1;
  /** The number of sizes added, which `reset` does not change. */
  count = 0;

  add(bytes: number): void {
    this.count++;
    this.last = bytes;
    if (this.min === -1 || bytes < this.min) this.min = bytes;
    if (bytes > this.max) this.max = bytes;
  }

  reset(): void {
    this.last = this.min = this.max = -1;
  }
}
