import type Long from 'long';
import type { EncodedZnode } from '../../base/model/encoded-znode.ts';
import type { Stat, StoredStat } from '../../base/model/records.ts';
import { zxidEquals } from '../../base/model/zxid.ts';
import type { Octets } from '../../base/util/bytes.ts';
import { asciiHash } from '../../base/util/text-hash.ts';
import { AS_CREATED, ZnodeData } from '../znode-data.ts';
import { makeRoom, PAGE_BITS, PAGE_ROWS } from './column.ts';
import { PathIndex } from './path-index.ts';
import {
  created,
  createdStat,
  initRow,
  numberAt,
  putLong,
  putNumber,
  putStat,
  STAT_WORDS,
  statOf,
  zxidAt,
} from './row.ts';
import type { Slots } from './slot-set.ts';
import { BELOW, BYTES_BELOW, CHILDREN, FIRST_CHILD, StatTable } from './stat-table.ts';
import { ZnodeTexts } from './znode-texts.ts';

/*
 * The words of a znode after its stat words. A slot is a znode's number, and 0 means none. A znode's children form a
 * doubly linked list that grows at its front, so a walk never meets a child that is newer than the walk, and terminates.
 */
export { CHILDREN, FIRST_CHILD };
export const ACL_KEY = STAT_WORDS + 2;
export const PARENT = STAT_WORDS + 3;
export const NEXT = STAT_WORDS + 4;
export const PREVIOUS = STAT_WORDS + 5;
/** The node digest; 0 when digests are disabled or the znode is excluded. */
export const CRC = STAT_WORDS + 6;
const WORDS = STAT_WORDS + 7;
/** The parent of a slot whose znode was deleted. */
const DELETED = -1;
/** Fewer children than this can be listed in a few milliseconds. */
const MANY_CHILDREN = 1000;

/** The row field that holds the znode's row in the StatTable; 0 while the znode is unchanged. */
const STAT = 0;
/** The reference to its path and data, see {@link ZnodeTexts}. */
const TEXTS = 1;
/** The zxid and the time of the creation, which determine the entire Stat until the first change. */
const CREATED = 2;
const ROW_WORDS = 11;
/** Each word's offset in a znode's row; 0 for words that are stored in the StatTable. */
const ROW_OFFSETS = new Int32Array(WORDS);
ROW_OFFSETS[ACL_KEY] = 6;
ROW_OFFSETS[PARENT] = 7;
ROW_OFFSETS[NEXT] = 8;
ROW_OFFSETS[PREVIOUS] = 9;
ROW_OFFSETS[CRC] = 10;

/** The offset of a slot's row within its page. */
const rowOffset = (slot: number): number => (slot & (PAGE_ROWS - 1)) * ROW_WORDS;

/**
 * Stores the znodes: an index from path to slot, the paths and data, and rows of eleven int32 words in pages that are
 * allocated one at a time. Most znodes of a large tree are only created and read, so only those that were changed, have
 * an owner or had children also have a 20-word row for their Stat. Paths are in inner form.
 * @internal
 */
export class ZnodeTable {
  readonly #pages: Int32Array[] = [];
  /** The Stats that have changed since creation: see {@link change}. */
  readonly stats = new StatTable();
  /** The most recently requested words. */
  readonly #words = new Int32Array(WORDS);
  readonly #texts = new ZnodeTexts();
  readonly #index = new PathIndex((slot, path) => this.#texts.isPath(this.#textsOf(slot), path));
  readonly #walks: Walk[] = [];
  /** The znodes with at least {@link MANY_CHILDREN}. */
  readonly #largeParents = new Set<number>();
  /**
   * The names of the children of the last of those that was listed, until they change. Many callers list one znode at
   * the same moment, and a copy is far cheaper than a walk. All lists share one holder, because the target of each
   * `WeakRef` stays alive until the current job ends.
   */
  #listed: WeakRef<{ names: string[] }> | undefined;
  /** The parent of those names; 0 if they are outdated. */
  #listedSlot = 0;
  #end = 1;
  /** The head of the free list of slots, chained by NEXT. */
  #free = 0;
  /** The most recently looked-up parent. */
  #parent = 0;
  #parentPath = '';
  /** The size of all paths and data, counting one byte per path character. */
  #bytes = 0;

  /** The approximate size of the znodes: the lengths of their paths and data. */
  get bytes(): number {
    return this.#bytes;
  }

  get size(): number {
    return this.#index.size;
  }

  /** The slot after the last one. */
  get end(): number {
    return this.#end;
  }

  /** Stores all further znodes in the representation for large trees. */
  expectMany(): void {
    this.#index.expectMany();
    this.#texts.strings = Math.min(this.#texts.strings, this.#end);
  }

  /** The slot of `path`, 0 when there is none. */
  find(path: string): number {
    return this.#index.find(path);
  }

  /**
   * The slot of the parent of `path`, an inner path other than the root; 0 when there is none. Cached, because
   * consecutive znodes often share a parent.
   */
  findParent(path: string): number {
    // `lastIndexOf` is a call into V8's runtime.
    let end = path.length - 1;
    while (end >= 0 && path[end] !== '/') end--;
    const last = this.#parentPath;
    if (this.#parent === 0 || last.length !== end || !path.startsWith(last)) {
      this.#parentPath = path.slice(0, end);
      this.#parent = this.find(this.#parentPath);
    }
    return this.#parent;
  }

  /** The stat words and {@link CHILDREN} of a znode. The next call overwrites them. */
  words(slot: number): Int32Array {
    const words = this.#words;
    words[CHILDREN] = this.copyStat(slot, words);
    return words;
  }

  /** Copies the stat words of a znode into `words` and returns how many children it has. */
  copyStat(slot: number, words: Int32Array): number {
    const page = this.#pages[slot >>> PAGE_BITS];
    const at = rowOffset(slot);
    const row = page[at + STAT];
    if (row === 0) {
      created(words, page, at + CREATED);
      return 0;
    }
    const stats = this.stats.page(row);
    const from = this.stats.at(row);
    for (let i = 0; i < STAT_WORDS; i++) words[i] = stats[from + i];
    return stats[from + CHILDREN];
  }

  /** What a client reads of a znode. */
  read(slot: number): ZnodeData {
    const data = this.data(slot);
    const page = this.#pages[slot >>> PAGE_BITS];
    const at = rowOffset(slot);
    const row = page[at + STAT];
    if (row === 0) return new ZnodeData(data, page, at + CREATED, AS_CREATED);
    const stats = this.stats.page(row);
    const from = this.stats.at(row);
    return new ZnodeData(data, stats, from, stats[from + CHILDREN]);
  }

  /** The Stat that a client sees. */
  stat(slot: number): Stat {
    const dataLength = this.dataLength(slot);
    const page = this.#pages[slot >>> PAGE_BITS];
    const at = rowOffset(slot);
    const row = page[at + STAT];
    if (row === 0) return createdStat(zxidAt(page, at + CREATED), numberAt(page, at + CREATED + 2), dataLength);
    const stats = this.stats.page(row);
    const from = this.stats.at(row);
    return statOf(stats, from, dataLength, stats[from + CHILDREN]);
  }

  /** The row in {@link stats} where the stat words of the znode can be changed. */
  change(slot: number): number {
    const page = this.#pages[slot >>> PAGE_BITS];
    const at = rowOffset(slot) + STAT;
    if (page[at] === 0) page[at] = this.stats.add(this.words(slot));
    return page[at];
  }

  /** Sets a new znode's Stat to that of its creation. */
  setCreated(slot: number, zxid: Long, time: number, ownerHigh: number, ownerLow: number): void {
    if ((ownerHigh | ownerLow) !== 0) {
      const row = this.change(slot);
      initRow(this.stats.page(row), this.stats.at(row), zxid, time, ownerHigh, ownerLow);
      return;
    }
    const page = this.#pages[slot >>> PAGE_BITS];
    const at = rowOffset(slot) + CREATED;
    putLong(page, at, zxid);
    putNumber(page, at + 2, time);
  }

  /** Sets a znode's Stat from a stored one. */
  setStat(slot: number, stat: StoredStat): void {
    if (this.#statRow(slot) === 0 && isAsCreated(stat)) {
      this.setCreated(slot, stat.czxid, stat.ctime, 0, 0);
      return;
    }
    const row = this.change(slot);
    putStat(this.stats.page(row), this.stats.at(row), stat);
  }

  /** Whether the slot has a znode. */
  isUsed(slot: number): boolean {
    return this.get(slot, PARENT) !== DELETED;
  }

  /** One word of a znode: a stat word, or one such as {@link PARENT}. */
  get(slot: number, word: number): number {
    const offset = ROW_OFFSETS[word];
    if (offset !== 0) return this.#pages[slot >>> PAGE_BITS][rowOffset(slot) + offset];
    return word === FIRST_CHILD ? this.#firstChild(slot) : this.words(slot)[word];
  }

  set(slot: number, word: number, value: number): void {
    const offset = ROW_OFFSETS[word];
    if (offset !== 0) {
      this.#pages[slot >>> PAGE_BITS][rowOffset(slot) + offset] = value;
      return;
    }
    const row = this.change(slot);
    this.stats.page(row)[this.stats.at(row) + word] = value;
  }

  #firstChild(slot: number): number {
    const row = this.#statRow(slot);
    return row === 0 ? 0 : this.stats.page(row)[this.stats.at(row) + FIRST_CHILD];
  }

  /** The row of the znode's Stat; 0 while the znode is unchanged. */
  #statRow(slot: number): number {
    return this.#pages[slot >>> PAGE_BITS][rowOffset(slot) + STAT];
  }

  #textsOf(slot: number): number {
    // Avoids reading the row, so that the CPU can load both in parallel.
    if (slot < this.#texts.strings) return -slot;
    return this.#pages[slot >>> PAGE_BITS][rowOffset(slot) + TEXTS];
  }

  path(slot: number): string {
    return slot === this.#parent ? this.#parentPath : this.#texts.path(this.#textsOf(slot));
  }

  data(slot: number): Octets | null {
    return this.#texts.data(this.#textsOf(slot));
  }

  /** The data length; 0 for null data. */
  dataLength(slot: number): number {
    return this.#texts.dataLength(this.#textsOf(slot));
  }

  /** See {@link ZnodeTexts.encode}. */
  encodeTexts(slot: number, target: DataView, at: number, end: number): number {
    return this.#texts.encode(this.#textsOf(slot), target, at, end);
  }

  setData(slot: number, data: Octets | null): void {
    const texts = this.#textsOf(slot);
    const more = (data === null ? 0 : data.length) - this.#texts.dataLength(texts);
    this.#bytes += more;
    if (more !== 0) this.#countAbove(slot, 0, more);
    this.#pages[slot >>> PAGE_BITS][rowOffset(slot) + TEXTS] = this.#texts.setData(slot, texts, data);
  }

  /**
   * Adds a znode under the slot `parent` (0 for the root) and returns its slot. All its words but the
   * links are 0. Returns 0 and changes nothing if there is one at `path`.
   */
  insert(path: string, parent: number, data: Octets | null): number {
    const slot = this.#free === 0 ? this.#end : this.#free;
    if (!this.#index.add(path, slot)) return 0;
    const at = rowOffset(slot);
    if (slot === this.#free) {
      this.#free = this.get(slot, NEXT);
      this.#pages[slot >>> PAGE_BITS].fill(0, at, at + ROW_WORDS);
    } else this.#grow();
    this.#pages[slot >>> PAGE_BITS][at + TEXTS] = this.#texts.add(slot, path, data);
    this.#bytes += path.length + (data === null ? 0 : data.length);
    if (parent !== 0) this.#link(slot, parent);
    return slot;
  }

  /**
   * Adds an unchanged znode below the most recently looked-up parent. Returns 0 and changes nothing if it has another
   * parent, or if it must be added by {@link insert}.
   */
  insertEncoded(znode: EncodedZnode): number {
    const slot = this.#end;
    if (slot < this.#texts.strings || this.#free !== 0 || this.#parent === 0) return 0;
    if (!znode.isAsCreated || !znode.isChildOf(this.#parentPath)) return 0;
    const texts = this.#texts.addEncoded(znode);
    if (texts === 0) return 0;
    if (!this.#index.addHashed(asciiHash(znode.bytes, znode.path, znode.pathLength), slot)) {
      this.#texts.remove(texts);
      return 0;
    }
    this.#grow();
    const page = this.#pages[slot >>> PAGE_BITS];
    const at = rowOffset(slot);
    page[at + TEXTS] = texts;
    znode.putCreation(page, at + CREATED);
    this.#bytes += znode.pathLength + Math.max(0, znode.dataLength);
    this.#link(slot, this.#parent);
    return slot;
  }

  /** Adds capacity for one more slot. */
  #grow(): void {
    makeRoom(this.#pages, this.#end++, ROW_WORDS);
  }

  #link(slot: number, parent: number): void {
    const row = this.change(parent);
    const page = this.stats.page(row);
    const at = this.stats.at(row);
    const first = page[at + FIRST_CHILD];
    this.set(slot, PARENT, parent);
    this.set(slot, NEXT, first);
    if (first !== 0) this.set(first, PREVIOUS, slot);
    page[at + FIRST_CHILD] = slot;
    if (this.#listedSlot === parent) this.#listedSlot = 0;
    if (++page[at + CHILDREN] === MANY_CHILDREN) this.#largeParents.add(parent);
    this.#countAbove(slot, 1, this.dataLength(slot));
  }

  /** Updates the subtree totals of all ancestors of `slot`. */
  #countAbove(slot: number, znodes: number, bytes: number): void {
    for (let above = this.get(slot, PARENT); above !== 0; above = this.get(above, PARENT)) {
      const row = this.#statRow(above);
      const page = this.stats.page(row);
      const at = this.stats.at(row);
      page[at + BELOW] += znodes;
      putNumber(page, at + BYTES_BELOW, numberAt(page, at + BYTES_BELOW) + bytes);
    }
  }

  /** The number of a znode's descendants. */
  countBelow(slot: number): number {
    const row = this.#statRow(slot);
    return row === 0 ? 0 : this.stats.page(row)[this.stats.at(row) + BELOW];
  }

  /** The slots of the znodes that have many children. */
  get largeParents(): ReadonlySet<number> {
    return this.#largeParents;
  }

  /** The largest number of children that a znode has; 0 if none has many. */
  get maxChildren(): number {
    let max = 0;
    for (const slot of this.#largeParents) max = Math.max(max, this.get(slot, CHILDREN));
    return max;
  }

  /** The data size of a znode's descendants. */
  bytesBelow(slot: number): number {
    const row = this.#statRow(slot);
    return row === 0 ? 0 : numberAt(this.stats.page(row), this.stats.at(row) + BYTES_BELOW);
  }

  #unlink(slot: number): void {
    const parent = this.get(slot, PARENT);
    const next = this.get(slot, NEXT);
    const previous = this.get(slot, PREVIOUS);
    if (next !== 0) this.set(next, PREVIOUS, previous);
    if (previous !== 0) this.set(previous, NEXT, next);
    if (parent === 0) return;
    this.#countAbove(slot, -1, -this.dataLength(slot));
    const row = this.change(parent);
    const page = this.stats.page(row);
    const at = this.stats.at(row);
    if (previous === 0) page[at + FIRST_CHILD] = next;
    if (this.#listedSlot === parent) this.#listedSlot = 0;
    if (page[at + CHILDREN]-- === MANY_CHILDREN) this.#largeParents.delete(parent);
  }

  /** Removes a znode that has no children. Walks positioned on it advance. */
  remove(slot: number, path = this.path(slot)): void {
    for (const walk of this.#walks) if (walk.slot === slot) walk.slot = this.#after(slot, walk.top);
    this.#unlink(slot);
    const row = this.#statRow(slot);
    if (row !== 0) this.stats.remove(row);
    // Clearing the Stat row also clears the owner.
    this.#pages[slot >>> PAGE_BITS][rowOffset(slot) + STAT] = 0;
    this.#index.remove(path, slot);
    this.#bytes -= path.length + this.dataLength(slot);
    this.#texts.remove(this.#textsOf(slot));
    this.set(slot, PARENT, DELETED);
    this.set(slot, NEXT, this.#free);
    this.#free = slot;
    if (slot === this.#parent) this.#parent = 0;
  }

  /** Names of the children, in the order in which they were added. A snapshot does not keep that order. */
  childNames(slot: number): string[] {
    if (this.get(slot, CHILDREN) < MANY_CHILDREN) return this.#walkNames(slot);
    let listed = this.#listed?.deref();
    if (listed === undefined) this.#listed = new WeakRef((listed = { names: this.#walkNames(slot) }));
    else if (this.#listedSlot !== slot) listed.names = this.#walkNames(slot);
    this.#listedSlot = slot;
    return listed.names.slice();
  }

  #walkNames(slot: number): string[] {
    let left = this.get(slot, CHILDREN);
    const names = new Array<string>(left);
    const skip = this.path(slot).length + 1;
    for (let child = this.#firstChild(slot); child !== 0; child = this.get(child, NEXT))
      names[--left] = this.#texts.name(this.#textsOf(child), skip);
    return names;
  }

  /**
   * Starts a walk over the subtree of `top`, parents before children. It must be closed or run to its end. For
   * `onEarly` see {@link visitEarly}.
   */
  walk(top: number, onEarly?: (slot: number) => void): Walk {
    const walk = new Walk(top, onEarly);
    if (top !== 0) this.#walks.push(walk);
    return walk;
  }

  /** Returns the walk's current slot and advances it; 0 at the end. */
  step(walk: Walk): number {
    const slot = walk.slot;
    if (slot === 0) return 0;
    const child = this.#firstChild(slot);
    walk.slot = child !== 0 ? child : this.#after(slot, walk.top);
    if (walk.slot === 0) this.close(walk);
    return slot;
  }

  /**
   * Call it before these leaves are removed. For each parent that a walk has visited, its `onEarly`
   * gets one of the leaves that it has not reached, if there is one.
   */
  visitEarly(leaves: Slots): void {
    for (const { slot, top, onEarly } of this.#walks) {
      if (onEarly === undefined || slot === 0) continue;
      const parents = new Set(Array.from(leaves, (leaf) => this.get(leaf, PARENT)));
      for (let level = slot; level !== top; level = this.get(level, PARENT)) {
        if (!parents.has(this.get(level, PARENT))) continue;
        let ahead = level;
        while (ahead !== 0 && !leaves.has(ahead)) ahead = this.get(ahead, NEXT);
        if (ahead !== 0) onEarly(ahead);
      }
    }
  }

  close(walk: Walk): void {
    walk.slot = 0;
    const at = this.#walks.indexOf(walk);
    if (at !== -1) this.#walks.splice(at, 1);
  }

  /** The slot that follows the whole subtree of `slot` in a walk of `top`. */
  #after(slot: number, top: number): number {
    for (let s = slot; s !== top; s = this.get(s, PARENT)) {
      const next = this.get(s, NEXT);
      if (next !== 0) return next;
    }
    return 0;
  }

  /**
   * The slot that follows `slot` itself in a walk of `top`; 0 at the end. For walks during which
   * nothing changes.
   */
  following(slot: number, top: number): number {
    const child = this.#firstChild(slot);
    return child !== 0 ? child : this.#after(slot, top);
  }
}

/** Whether a znode is unchanged since its creation, and has never had an owner or children. */
const isAsCreated = ({
  czxid,
  mzxid,
  pzxid,
  ctime,
  mtime,
  version,
  cversion,
  aversion,
  ephemeralOwner,
}: StoredStat): boolean =>
  version === 0 &&
  cversion === 0 &&
  aversion === 0 &&
  mtime === ctime &&
  zxidEquals(mzxid, czxid) &&
  zxidEquals(pzxid, czxid) &&
  ephemeralOwner.isZero();

/**
 * A walk's position: the next znode. It survives changes to the table.
 * @internal
 */
export class Walk {
  slot: number;
  constructor(
    readonly top: number,
    readonly onEarly?: (slot: number) => void,
  ) {
    this.slot = top;
  }
}
