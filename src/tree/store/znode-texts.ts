import type { EncodedZnode } from '../../base/model/encoded-znode.ts';
import { type Octets, readOctets, writeOctets } from '../../base/util/bytes.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { Column } from './column.ts';
import { Slabs } from './slabs.ts';

/** A record begins with a word: the length of the path, and one more than that of the data. */
const HEAD = 4;
const DATA_SHIFT = 16;
const PATH_MASK = (1 << DATA_SHIFT) - 1;

/**
 * The path and data of each znode. Znodes in the first slots use strings. The others use a byte record outside V8's
 * heap, unless they are too long or the path has characters beyond Latin-1. Strings are faster to read, but those of a
 * large tree would cause long garbage collection pauses.
 *
 * A reference to a record is positive. A reference to strings is the negated row, which for the first slots equals the
 * slot.
 */
export class ZnodeTexts {
  readonly #paths = new Column('');
  readonly #data = new Column<Octets | null>(null);
  /** Every write needs the length of the old data, which is rarely in the processor's cache. */
  readonly #lengths = new Column(0);
  /** Free rows in the columns, beyond those of the first slots. */
  readonly #free: number[] = [];
  readonly #records = new Slabs();

  /**
   * `strings`: the first slot that does not use strings. It can be lowered as long as no slot from there on is in use.
   */
  constructor(public strings = THRESHOLDS.largeTree) {}

  /**
   * Stores the path and data of the znode in `slot` and returns the reference. Slots are first used in ascending order.
   */
  add(slot: number, path: string, data: Octets | null): number {
    const record = slot < this.strings ? 0 : this.#addRecord(path, data);
    if (record !== 0) return record;
    const row = slot < this.strings ? slot : (this.#free.pop() ?? this.#paths.length);
    if (row === this.#paths.length) {
      this.#paths.push(path);
      this.#data.push(data);
      this.#lengths.push(data?.length ?? 0);
    } else {
      this.#paths.set(row, path);
      this.#setString(row, data);
    }
    return -row;
  }

  #setString(row: number, data: Octets | null): void {
    this.#data.set(row, data);
    this.#lengths.set(row, data?.length ?? 0);
  }

  /** Returns 0 if this cannot be a record. */
  #addRecord(path: string, data: Octets | null): number {
    const size = HEAD + path.length + (data === null ? 0 : data.length);
    if (size > THRESHOLDS.slabRecordBytes) return 0;
    const records = this.#records;
    const record = records.alloc(size);
    if (record === 0) return 0;
    const bytes = records.bytes(record);
    const at = records.at(record) + HEAD;
    let bits = 0;
    for (let i = 0; i < path.length; i++) {
      const unit = path.charCodeAt(i);
      bits |= unit;
      bytes[at + i] = unit;
    }
    if (bits > 0xff) {
      records.free(record);
      return 0;
    }
    this.#putData(record, path.length, data);
    return record;
  }

  /** Stores an encoded znode as a record, for a slot without strings. Returns 0 if it cannot be a record. */
  addEncoded({ bytes, path, pathLength, data, dataLength }: EncodedZnode): number {
    const end = data + Math.max(0, dataLength);
    const size = HEAD + pathLength + end - data;
    const records = this.#records;
    const record = size > THRESHOLDS.slabRecordBytes ? 0 : records.alloc(size);
    if (record === 0) return 0;
    const target = records.bytes(record);
    const at = records.at(record);
    for (let i = 0; i < pathLength; i++) target[at + HEAD + i] = bytes[path + i];
    if (dataLength > 0) target.set(bytes.subarray(data, end), at + HEAD + pathLength);
    records.words(record)[at >>> 2] = pathLength | ((dataLength + 1) << DATA_SHIFT);
    return record;
  }

  #putData(record: number, pathLength: number, data: Octets | null): void {
    const records = this.#records;
    const at = records.at(record);
    records.words(record)[at >>> 2] = pathLength | ((data === null ? 0 : data.length + 1) << DATA_SHIFT);
    if (data !== null) writeOctets(records.bytes(record), data, at + HEAD + pathLength);
  }

  remove(ref: number): void {
    if (ref > 0) return this.#records.free(ref);
    this.#paths.set(-ref, '');
    this.#setString(-ref, null);
    if (-ref >= this.strings) this.#free.push(-ref);
  }

  isPath(ref: number, path: string): boolean {
    if (ref <= 0) return this.#paths.get(-ref) === path;
    const { length } = path;
    if ((this.#head(ref) & PATH_MASK) !== length) return false;
    const bytes = this.#records.bytes(ref);
    const at = this.#records.at(ref) + HEAD;
    // Paths differ most often at their ends.
    for (let i = length - 1; i >= 0; i--) if (bytes[at + i] !== path.charCodeAt(i)) return false;
    return true;
  }

  #head(record: number): number {
    return this.#records.words(record)[this.#records.at(record) >>> 2];
  }

  path(ref: number): string {
    return ref <= 0 ? this.#paths.get(-ref) : this.#pathFrom(ref, 0);
  }

  /** The path without its first `skip` characters. */
  name(ref: number, skip: number): string {
    return ref <= 0 ? this.#paths.get(-ref).slice(skip) : this.#pathFrom(ref, skip);
  }

  #pathFrom(record: number, skip: number): string {
    const at = this.#records.at(record) + HEAD;
    return readOctets(this.#records.bytes(record), at + skip, at + (this.#head(record) & PATH_MASK));
  }

  data(ref: number): Octets | null {
    if (ref <= 0) return this.#data.get(-ref);
    const head = this.#head(ref);
    const length = (head >>> DATA_SHIFT) - 1;
    if (length < 0) return null;
    const at = this.#records.at(ref) + HEAD + (head & PATH_MASK);
    return readOctets(this.#records.bytes(ref), at, at + length);
  }

  /**
   * Writes the path and data into `target[at..end)` in snapshot format, and returns where they end; -1 if they do not
   * fit or are strings, or if the path is not ASCII.
   */
  encode(ref: number, target: DataView, at: number, end: number): number {
    if (ref <= 0) return -1;
    const head = this.#head(ref);
    const pathLength = head & PATH_MASK;
    const dataLength = (head >>> DATA_SHIFT) - 1;
    const data = at + 8 + pathLength;
    const after = data + Math.max(0, dataLength);
    if (after > end) return -1;
    const source = this.#records.view(ref);
    const path = this.#records.at(ref) + HEAD;
    if (!copyBytes(source, path, target, at + 4, pathLength)) return -1;
    copyBytes(source, path + pathLength, target, data, after - data);
    target.setInt32(at, pathLength);
    target.setInt32(data - 4, dataLength);
    return after;
  }

  /** The data length; 0 for null data. */
  dataLength(ref: number): number {
    if (ref > 0) return Math.max(0, (this.#head(ref) >>> DATA_SHIFT) - 1);
    return this.#lengths.get(-ref);
  }

  /** Returns the reference for the znode in `slot`, which might have changed. */
  setData(slot: number, ref: number, data: Octets | null): number {
    if (ref <= 0) {
      this.#setString(-ref, data);
      return ref;
    }
    const pathLength = this.#head(ref) & PATH_MASK;
    if (this.#records.fits(ref, HEAD + pathLength + (data === null ? 0 : data.length))) {
      this.#putData(ref, pathLength, data);
      return ref;
    }
    const path = this.path(ref);
    this.remove(ref);
    return this.add(slot, path, data);
  }
}

/** Returns whether they are ASCII. For the few bytes of most znodes a loop is faster than a call of `set`. */
function copyBytes(source: DataView, from: number, target: DataView, to: number, length: number): boolean {
  let bits = 0;
  let i = 0;
  for (; i + 4 <= length; i += 4) {
    const word = source.getInt32(from + i, true);
    bits |= word;
    target.setInt32(to + i, word, true);
  }
  for (; i < length; i++) {
    const byte = source.getUint8(from + i);
    bits |= byte;
    target.setUint8(to + i, byte);
  }
  return (bits & 0x80808080) === 0;
}
