import { allocWords } from '../../base/util/bytes.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';
import { textHash } from '../../base/util/text-hash.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';

/**
 * A small tree's paths are in a `Map`, which is faster than pages but rehashes all of them when it grows. In a large
 * tree, this many paths migrate to the pages with each path that is added.
 */
const MIGRATED_PER_ADD = 4;
/** A page holds 1024 pairs of hash and slot. */
const PAGE_WORDS = 2048;
/** 2 ** BLOCK_BITS pages are allocated at a time, as one array. */
const BLOCK_BITS = 6;
/** A page whose hashes share this many high bits is not split. */
const MAX_DEPTH = 18;

/** Whether the znode in `slot` is at `path`. */
type IsPath = (slot: number, path: string) => boolean;

/**
 * Finds the slot of a path. Few paths are kept in a `Map`, many in pages, which are split one at a time as their number
 * grows. So no insertion waits for a large rehash, and the number of paths is unlimited.
 */
export class PathIndex {
  readonly #mapped = new SteadyMap<string, number>({ isOrdered: false });
  #maxMapped: number;
  readonly #isPath: IsPath;
  /** Null as long as the map suffices. */
  #paged: PagedPaths | null = null;
  /** The entries still to migrate from the map to the pages. */
  readonly #moving = this.#mapped[Symbol.iterator]();

  constructor(isPath: IsPath, mapped = THRESHOLDS.largeTree) {
    this.#maxMapped = mapped;
    this.#isPath = isPath;
  }

  get size(): number {
    return this.#mapped.size + (this.#paged?.size ?? 0);
  }

  /** Starts the migration to pages now. */
  expectMany(): void {
    this.#maxMapped = 0;
  }

  /** The slot of `path`, 0 when there is none. */
  find(path: string): number {
    if (this.#paged === null) return this.#mapped.get(path) ?? 0;
    const slot = this.#paged.find(path);
    return slot !== 0 || this.#mapped.size === 0 ? slot : (this.#mapped.get(path) ?? 0);
  }

  /** Adds a path. Returns false and changes nothing if it already exists. */
  add(path: string, slot: number): boolean {
    const mapped = this.#mapped;
    if (this.#paged === null) {
      if (mapped.size < this.#maxMapped) {
        if (mapped.has(path)) return false;
        mapped.set(path, slot);
        return true;
      }
      this.#paged = new PagedPaths(this.#isPath);
    }
    if (mapped.size > 0) {
      if (mapped.has(path)) return false;
      // Migrate before adding the new path: migrated paths might be compared with it, and its znode has no path yet.
      this.#move(this.#paged);
    }
    return this.#paged.add(textHash(path), slot, path);
  }

  /**
   * Adds a path by its {@link textHash}. Returns false and changes nothing if the hash does not prove that the path is
   * new, or if not all paths are in pages.
   */
  addHashed(hash: number, slot: number): boolean {
    return this.#paged !== null && this.#mapped.size === 0 && this.#paged.add(hash, slot, null);
  }

  #move(paged: PagedPaths): void {
    for (let i = 0; i < MIGRATED_PER_ADD; i++) {
      const next = this.#moving.next();
      if (next.done === true) return;
      const [path, slot] = next.value;
      this.#mapped.delete(path);
      paged.add(textHash(path), slot, path);
    }
  }

  remove(path: string, slot: number): void {
    if (!this.#mapped.delete(path)) this.#paged?.remove(path, slot);
  }
}

/**
 * An index that uses extendible hashing. The high bits of a hash select a page, and its low bits a position in it, with
 * linear probing.
 */
class PagedPaths {
  readonly #isPath: IsPath;
  readonly #blocks: Int32Array[] = [];
  /** For each page the number of its entries, and how many high bits their hashes share. */
  readonly #counts: number[] = [];
  readonly #depths: number[] = [];
  /** Pages by the high bits of the hash. A page that shares fewer bits appears repeatedly. */
  #directory: Int32Array;
  /** How far a hash is shifted to get these bits. */
  #shift = 31;
  /** The entries of a page that is being split. */
  readonly #entries = new Int32Array(PAGE_WORDS);
  /** Overflow from pages that cannot be split: paths with nearly equal hashes. */
  readonly #overflow = new Map<string, number>();
  size = 0;

  constructor(isPath: IsPath) {
    this.#isPath = isPath;
    this.#directory = Int32Array.of(this.#newPage(1), this.#newPage(1));
  }

  #newPage(depth: number): number {
    const page = this.#counts.length;
    if (page >>> BLOCK_BITS === this.#blocks.length) this.#blocks.push(allocWords(PAGE_WORDS << BLOCK_BITS));
    this.#counts.push(0);
    this.#depths.push(depth);
    return page;
  }

  find(path: string): number {
    const hash = textHash(path);
    const page = this.#directory[hash >>> this.#shift];
    const words = this.#blocks[page >>> BLOCK_BITS];
    const first = firstWord(page);
    for (let at = homePosition(hash); ; at = after(at)) {
      const slot = words[first + at + 1];
      if (slot === 0) return this.#overflow.size === 0 ? 0 : (this.#overflow.get(path) ?? 0);
      if (words[first + at] === hash && this.#isPath(slot, path)) return slot;
    }
  }

  /**
   * Adds a path with its hash. Returns false and changes nothing if it already exists, or if `path` is null and either
   * another path has the same hash or the page is full.
   */
  add(hash: number, slot: number, path: string | null): boolean {
    let page = this.#directory[hash >>> this.#shift];
    while (this.#counts[page] === THRESHOLDS.indexPageEntries && this.#depths[page] < MAX_DEPTH) {
      this.#split(page, hash);
      page = this.#directory[hash >>> this.#shift];
    }
    const words = this.#blocks[page >>> BLOCK_BITS];
    const first = firstWord(page);
    let at = homePosition(hash);
    for (; words[first + at + 1] !== 0; at = after(at))
      if (words[first + at] === hash && (path === null || this.#isPath(words[first + at + 1], path))) return false;
    const isFull = this.#counts[page] === THRESHOLDS.indexPageEntries;
    if (path === null ? isFull || this.#overflow.size > 0 : this.#overflow.size > 0 && this.#overflow.has(path))
      return false;
    this.size++;
    if (isFull && path !== null) {
      this.#overflow.set(path, slot);
      return true;
    }
    this.#counts[page]++;
    words[first + at] = hash;
    words[first + at + 1] = slot;
    return true;
  }

  remove(path: string, slot: number): void {
    this.size--;
    if (this.#overflow.size > 0 && this.#overflow.delete(path)) return;
    const hash = textHash(path);
    const page = this.#directory[hash >>> this.#shift];
    const words = this.#blocks[page >>> BLOCK_BITS];
    const first = firstWord(page);
    let gap = homePosition(hash);
    while (words[first + gap + 1] !== slot) gap = after(gap);
    this.#counts[page]--;
    // Shift back the entries that probed past this position.
    for (let at = after(gap); words[first + at + 1] !== 0; at = after(at)) {
      // Leave an entry in place if its home position lies after the gap, cyclically.
      if (distance(homePosition(words[first + at]), at) < distance(gap, at)) continue;
      words[first + gap] = words[first + at];
      words[first + gap + 1] = words[first + at + 1];
      gap = at;
    }
    words[first + gap + 1] = 0;
  }

  /** Moves the entries whose hashes have the next bit set from a full page to a new one. */
  #split(page: number, hash: number): void {
    const depth = ++this.#depths[page];
    if (32 - depth < this.#shift) {
      const pages = this.#directory;
      this.#directory = new Int32Array(2 * pages.length).map((_, i) => pages[i >>> 1]);
      this.#shift--;
    }
    const other = this.#newPage(depth);
    const positions = 1 << (32 - depth - this.#shift);
    const start = ((hash >>> this.#shift) & -(2 * positions)) + positions;
    this.#directory.fill(other, start, start + positions);
    const first = firstWord(page);
    const words = this.#blocks[page >>> BLOCK_BITS];
    const entries = this.#entries;
    entries.set(words.subarray(first, first + PAGE_WORDS));
    words.fill(0, first, first + PAGE_WORDS);
    this.#counts[page] = 0;
    for (let at = 0; at < PAGE_WORDS; at += 2) if (entries[at + 1] !== 0) this.#put(entries[at], entries[at + 1]);
  }

  /** Adds an entry to a page that has capacity for it. */
  #put(hash: number, slot: number): void {
    const page = this.#directory[hash >>> this.#shift];
    const words = this.#blocks[page >>> BLOCK_BITS];
    const first = firstWord(page);
    let at = homePosition(hash);
    while (words[first + at + 1] !== 0) at = after(at);
    words[first + at] = hash;
    words[first + at + 1] = slot;
    this.#counts[page]++;
  }
}

/** Where a page begins in its block. */
const firstWord = (page: number): number => (page & ((1 << BLOCK_BITS) - 1)) * PAGE_WORDS;

/** The home position of a hash in its page. */
const homePosition = (hash: number): number => (hash << 1) & (PAGE_WORDS - 1);

const after = (position: number): number => (position + 2) & (PAGE_WORDS - 1);

const distance = (from: number, to: number): number => (to - from) & (PAGE_WORDS - 1);
