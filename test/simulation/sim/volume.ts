import type { FileSystem } from '../../../src/seams/file-system.ts';
import type { SimDisk } from '../../../src/testing/disk/disk.ts';

const PAGE = 4096;

/** Gives a simulated disk a size: it reports its free space, and writes fail once none is left. */
export class SimVolume {
  /** The bytes that other programs take. */
  foreign = 0;
  /** The bytes that can still be written when none is reported as free, as on a file system that compresses. */
  reserved = 0;

  constructor(
    readonly disk: SimDisk,
    public total: number,
  ) {
    (disk as FileSystem).space = (path, done) =>
      disk.stat(path, () => done(null, { free: this.free, total: this.total }));
    let wasFull = false;
    disk.onStep(() => {
      // A fault can make the disk full too.
      const isFull = this.#unused + this.reserved <= 0;
      if (isFull || wasFull) disk.full = wasFull = isFull;
    });
  }

  get free(): number {
    return Math.max(0, this.#unused);
  }

  get #unused(): number {
    const pages = [...this.disk.image('all').files.values()].reduce((sum, file) => sum + file.pages.size, 0);
    return this.total - this.foreign - PAGE * pages;
  }
}
