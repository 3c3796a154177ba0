import type { FileSystem } from '../../../src/seams/file-system.ts';
import type { SimDisk } from '../../../src/testing/disk/disk.ts';

const PAGE = 4096;

/** Gives a simulated disk a size: it reports its free space, and writes fail once none is left. */
export class SimVolume {
  /** The bytes that other programs take. */
  foreign = 0;

  constructor(
    readonly disk: SimDisk,
    public total: number,
  ) {
    (disk as FileSystem).space = (path, done) =>
      disk.stat(path, () => done(null, { free: this.free, total: this.total }));
    disk.onStep(() => void (disk.full = this.free === 0));
  }

  get free(): number {
    const pages = [...this.disk.image('all').files.values()].reduce((sum, file) => sum + file.pages.size, 0);
    return Math.max(0, this.total - this.foreign - PAGE * pages);
  }
}
