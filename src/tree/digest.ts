import { crc32 as hostCrc32 } from 'node:zlib';
import Long from 'long';
import { allocBytes, type Octets, writeOctets, writeUtf8 } from '../base/util/bytes.ts';
import { THRESHOLDS } from '../base/util/thresholds.ts';
import { STAT_WORDS } from './store/row.ts';

/** The only version of the digest (docs/internals/protocol/transactions.md#digest). */
export const DIGEST_VERSION = 2;

/** Sixteen tables of 256: entry `k * 256 + b` is the CRC-32 of byte b followed by k zero bytes. */
const TABLE = makeTable();

function makeTable(): Int32Array {
  const table = new Int32Array(4096);
  for (let b = 0; b < 256; b++) {
    let c = b;
    for (let i = 0; i < 8; i++) c = c & 1 ? (c >>> 1) ^ 0xedb88320 : c >>> 1;
    table[b] = c;
  }
  for (let i = 256; i < 4096; i++) {
    const c = table[i - 256];
    table[i] = (c >>> 8) ^ table[c & 255];
  }
  return table;
}

/** A word's contribution to the CRC when more zeros follow it: `from` is where their tables start. */
const wordPart = (table: Int32Array, word: number, from: number): number =>
  table[from + 768 + (word & 255)] ^
  table[from + 512 + ((word >>> 8) & 255)] ^
  (table[from + 256 + ((word >>> 16) & 255)] ^ table[from + (word >>> 24)]);

/**
 * CRC-32 (zip polynomial) of the first `length` bytes, as an int32. Of each sixteen bytes, only four depend on the
 * preceding ones.
 */
function crc32(view: DataView, length: number): number {
  // In the built package a module constant is a variable, which costs a lookup at each use.
  const table = TABLE;
  let c = -1;
  let i = 0;
  for (const end = length - 15; i < end; i += 16) {
    const second = wordPart(table, view.getInt32(i + 4, true), 2048);
    const third = wordPart(table, view.getInt32(i + 8, true), 1024);
    const fourth = wordPart(table, view.getInt32(i + 12, true), 0);
    c = wordPart(table, view.getInt32(i, true) ^ c, 3072) ^ (second ^ third ^ fourth);
  }
  for (const end = length - 3; i < end; i += 4) c = wordPart(table, view.getInt32(i, true) ^ c, 0);
  for (; i < length; i++) c = (c >>> 8) ^ table[(c ^ view.getUint8(i)) & 255];
  return ~c;
}

/**
 * Whether the znode is included in the digest. Those below /zookeeper are not, because each server maintains some of
 * their data locally.
 */
export const isDigested = (path: string): boolean => !path.startsWith('/zookeeper/');

/** Computes node digests, on one buffer that grows with the largest znode. */
export class NodeDigester {
  #bytes = allocBytes(1024);
  #view = viewOf(this.#bytes);

  /**
   * The node digest (docs/internals/protocol/transactions.md#digest) as an int32: path ("" for the root), data and the
   * stat words at `at`. Not for excluded paths.
   */
  digest(path: string, data: Octets | null, words: Int32Array, at: number): number {
    const maxBytes = 3 * path.length + (data === null ? 0 : data.length) + 4 * STAT_WORDS;
    if (maxBytes > this.#bytes.length) {
      this.#bytes = allocBytes(2 * maxBytes);
      this.#view = viewOf(this.#bytes);
    }
    let length = writeUtf8(this.#bytes, path, 0);
    if (data !== null) {
      writeOctets(this.#bytes, data, length);
      length += data.length;
    }
    const view = this.#view;
    for (let i = 0; i < STAT_WORDS; i++) view.setInt32(length + 4 * i, words[at + i]);
    length += 4 * STAT_WORDS;
    if (length >= THRESHOLDS.hostCrcBytes) return hostCrc32(this.#bytes.subarray(0, length)) | 0;
    return crc32(view, length);
  }
}

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);

/**
 * A sum modulo 2^64 of unsigned 32-bit numbers.
 * @internal
 */
export class Sum64 {
  high = 0;
  low = 0;

  add(n: number): void {
    const low = (this.low >>> 0) + (n >>> 0);
    if (low > 0xffffffff) this.high = (this.high + 1) | 0;
    this.low = low | 0;
  }

  subtract(n: number): void {
    const low = (this.low >>> 0) - (n >>> 0);
    if (low < 0) this.high = (this.high - 1) | 0;
    this.low = low | 0;
  }

  copy(other: Sum64): void {
    this.high = other.high;
    this.low = other.low;
  }

  toLong(): Long {
    return new Long(this.low, this.high, true);
  }

  equals(value: Long): boolean {
    return value.low === this.low && value.high === this.high;
  }
}
