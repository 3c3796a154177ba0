/** Bytes per page of a simulated file. A change of shared content copies whole pages. */
const PAGE = 4096;

/** The content of a file at one moment. It never changes. Missing pages are all zeros. */
export interface FileImage {
  readonly size: number;
  readonly pages: ReadonlyMap<number, Uint8Array>;
}

/**
 * The bytes of a file, in pages. Images and other contents share a page until one of them changes
 * it. Holes take no memory.
 */
export class FileContent {
  /** Bytes. */
  size: number;
  #pages: Map<number, Uint8Array>;
  /** Pages that are not shared, so they can be written in place. */
  readonly #own = new Set<number>();
  /** Whether an image shares the map of pages. */
  #shared = true;
  /** Pages that changed since another content last followed this one. */
  readonly touched = new Set<number>();

  constructor(image: FileImage) {
    this.size = image.size;
    this.#pages = image.pages as Map<number, Uint8Array>;
  }

  /** The content at this moment. Cheap, because the pages are shared. */
  image(): FileImage {
    this.#shared = true;
    this.#own.clear();
    return { size: this.size, pages: this.#pages };
  }

  /** Pages that may hold more than zeros, in ascending order. */
  stored(): number[] {
    return [...this.#pages.keys()].sort((a, b) => a - b);
  }

  /** Returns the number of bytes read. */
  read(into: Uint8Array, at: number, length: number, position: number): number {
    const count = Math.max(0, Math.min(length, this.size - position));
    for (let done = 0; done < count;) {
      const from = (position + done) % PAGE;
      const part = Math.min(PAGE - from, count - done);
      const page = this.#pages.get(Math.floor((position + done) / PAGE));
      if (page === undefined) into.fill(0, at + done, at + done + part);
      else into.set(page.subarray(from, from + part), at + done);
      done += part;
    }
    return count;
  }

  write(bytes: Uint8Array, position: number): void {
    for (let done = 0; done < bytes.length;) {
      const from = (position + done) % PAGE;
      const part = Math.min(PAGE - from, bytes.length - done);
      this.#writable(Math.floor((position + done) / PAGE)).set(bytes.subarray(done, done + part), from);
      done += part;
    }
    this.size = Math.max(this.size, position + bytes.length);
  }

  /** Truncates the content, or extends it with zeros. */
  truncate(size: number): void {
    if (size < this.size) {
      const whole = Math.ceil(size / PAGE);
      for (const page of [...this.#pages.keys()]) if (page >= whole) this.#drop(page);
      if (size % PAGE > 0 && this.#pages.has(whole - 1)) this.#writable(whole - 1).fill(0, size % PAGE);
    }
    this.size = size;
  }

  /** Takes over the changes of `other`. Before these changes both must have been equal. */
  follow(other: FileContent): void {
    for (const page of other.touched) this.#share(other, page);
    this.size = other.size;
    other.touched.clear();
  }

  /** Flips one bit here, and in `cached` too unless that page has been written since. */
  flip(offset: number, bit: number, cached: FileContent): void {
    const page = Math.floor(offset / PAGE);
    this.#writable(page)[offset % PAGE] ^= 1 << bit;
    if (!cached.touched.has(page)) cached.#share(this, page);
  }

  /** The range of bytes in the file that the page holds: the first, and the one after the last. */
  range(page: number): [from: number, to: number] {
    return [page * PAGE, Math.min(this.size, (page + 1) * PAGE)];
  }

  #share(other: FileContent, page: number): void {
    const bytes = other.#pages.get(page);
    other.#own.delete(page);
    this.#own.delete(page);
    if (bytes === undefined) this.#map().delete(page);
    else this.#map().set(page, bytes);
  }

  #drop(page: number): void {
    this.touched.add(page);
    this.#own.delete(page);
    this.#map().delete(page);
  }

  #map(): Map<number, Uint8Array> {
    if (this.#shared) this.#pages = new Map(this.#pages);
    this.#shared = false;
    return this.#pages;
  }

  #writable(page: number): Uint8Array {
    this.touched.add(page);
    let bytes = this.#pages.get(page);
    if (bytes !== undefined && this.#own.has(page)) return bytes;
    bytes = bytes === undefined ? new Uint8Array(PAGE) : bytes.slice();
    this.#map().set(page, bytes);
    this.#own.add(page);
    return bytes;
  }
}
