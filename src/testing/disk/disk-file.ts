import { FileContent, type FileImage } from './disk-content.ts';

/** The unit in which a disk writes. A power loss keeps or loses a sector as a whole. */
const SECTOR = 512;

/** A change that is not durable yet: bytes at a position, or a new size. */
type PendingWrite = { readonly bytes: Uint8Array; readonly position: number } | { readonly size: number };

const EMPTY: FileImage = { size: 0, pages: new Map() };

/**
 * A file of a {@link SimDisk}: its visible content, its durable content, and the changes between
 * them.
 */
export class DiskFile {
  live: FileContent;
  durable: FileContent;
  #changes: PendingWrite[] = [];
  /** When the last running operation on it will be done, simulated ms. */
  busyUntil = 0;

  constructor(image: FileImage = EMPTY) {
    this.durable = new FileContent(image);
    this.live = new FileContent(image);
  }

  write(bytes: Uint8Array, position: number): void {
    this.live.write(bytes, position);
    // A copy, because `slice` of a Buffer would be a view.
    this.#changes.push({ bytes: new Uint8Array(bytes), position });
  }

  /** A write that is durable when it is done. It makes all earlier changes durable too. */
  writeDurably(bytes: Uint8Array, position: number): void {
    this.live.write(bytes, position);
    this.sync();
  }

  truncate(size: number): void {
    this.live.truncate(size);
    this.#changes.push({ size });
  }

  sync(): void {
    this.durable.follow(this.live);
    this.#changes = [];
  }

  /** A durable write that failed and took effect only in part. */
  failWrite(bytes: Uint8Array, position: number, keep: () => boolean): void {
    this.write(bytes, position);
    this.failSync(keep);
  }

  /**
   * A failed sync. `keep` decides for each sector whether it became durable. Like Linux, the system
   * then counts all of them as clean, so a later successful sync does not write them.
   */
  failSync(keep: () => boolean): void {
    this.#keepSome(keep);
    this.live.touched.clear();
  }

  /** The content that {@link losePower} would leave. */
  survivor(keep: () => boolean): FileImage {
    const image = this.durable.image();
    if (this.#changes.length === 0) return image;
    const copy = new DiskFile(image);
    copy.#changes = this.#changes;
    copy.#keepSome(keep);
    return copy.durable.image();
  }

  /** Drops the changes that are not durable, except the sectors that `keep` selects. */
  losePower(keep: () => boolean): void {
    this.#keepSome(keep);
    this.live = new FileContent(this.durable.image());
  }

  #keepSome(keep: () => boolean): void {
    for (const change of this.#changes) {
      if ('size' in change) {
        if (keep()) this.durable.truncate(change.size);
        continue;
      }
      const { bytes, position } = change;
      for (let at = 0; at < bytes.length;) {
        const end = Math.min(bytes.length, at + SECTOR - ((position + at) % SECTOR));
        if (keep()) this.durable.write(bytes.subarray(at, end), position + at);
        at = end;
      }
    }
    this.#changes = [];
    this.durable.touched.clear();
  }
}

/** A change of names: the path gets a file, or is removed if `file` is null. */
export interface NameChange {
  readonly path: string;
  readonly file: DiskFile | null;
}

export const directoryOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));

/** The names on a disk: the visible ones, the durable ones, and the changes between them. */
export class DiskNames {
  live = new Map<string, DiskFile>();
  durable = new Map<string, DiskFile>();
  /** Changes in one list take effect together. */
  #pending: (readonly NameChange[])[] = [];

  change(...changes: NameChange[]): void {
    enter(changes, this.live);
    this.#pending.push(changes);
  }

  /** Makes a durable change from outside the simulated system. */
  set(path: string, file: DiskFile | null): void {
    this.#pending = this.#pending.map((changes) => changes.filter((change) => change.path !== path));
    enter([{ path, file }], this.live);
    enter([{ path, file }], this.durable);
  }

  /**
   * Makes the entries of `directory` durable. After a failed sync only the first changes become durable, until `keep`
   * returns false. A later sync makes the others durable.
   */
  sync(directory: string, keep: () => boolean = () => true): void {
    let keepsMore = true;
    this.#pending = this.#pending.filter((changes) => {
      if (!keepsMore || !changes.some(({ path }) => directoryOf(path) === directory)) return true;
      keepsMore = keep();
      if (keepsMore) enter(changes, this.durable);
      return !keepsMore;
    });
  }

  /** The names that {@link losePower} would leave. */
  survivors(keep: () => boolean): Map<string, DiskFile> {
    const names = new Map(this.durable);
    for (const changes of this.#pending) if (keep()) enter(changes, names);
    return names;
  }

  losePower(keep: () => boolean): void {
    this.durable = this.survivors(keep);
    this.#pending = [];
    this.live = new Map(this.durable);
  }
}

function enter(changes: readonly NameChange[], names: Map<string, DiskFile>): void {
  for (const { path, file } of changes) {
    if (file === null) names.delete(path);
    else names.set(path, file);
  }
}
