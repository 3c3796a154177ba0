import Long from 'long';
import { makeZxid } from '../../base/model/zxid.ts';
import {
  allocBytes,
  asBytes,
  type Octets,
  readOctets,
  readUtf8,
  writeOctets,
  writeUtf8,
} from '../../base/util/bytes.ts';
import { setErrorName } from '../../base/util/error-name.ts';

/** The bytes do not follow the format. `offset` is the position in the buffer at which that was detected. */
export class JuteError extends Error {
  declare readonly name: 'JuteError';

  constructor(
    message: string,
    readonly offset: number,
  ) {
    super(`${message} at byte ${offset}`);
  }
}
setErrorName(JuteError, 'JuteError');

/** There are not enough bytes yet. A stream reader retries when it has more. */
export class JuteUnderflow extends JuteError {}

const TWO_32 = 4294967296;

/** Appends jute primitives (docs/internals/protocol/encoding.md) to one growing buffer. */
export class JuteWriter {
  buf: Uint8Array;
  pos = 0;

  constructor(capacity = 1024) {
    this.buf = allocBytes(capacity);
  }

  /** Ensures capacity for `n` more bytes. */
  reserve(n: number): void {
    if (this.pos + n <= this.buf.length) return;
    const grown = allocBytes(Math.max(this.buf.length * 2, this.pos + n));
    grown.set(this.buf.subarray(0, this.pos));
    this.buf = grown;
  }

  /** Writes a signed byte. */
  byte(v: number): void {
    this.reserve(1);
    this.buf[this.pos++] = v;
  }

  /** Writes a boolean. */
  bool(v: boolean): void {
    this.byte(v ? 1 : 0);
  }

  /** Writes a 32-bit integer. */
  int(v: number): void {
    this.reserve(4);
    this.setInt(this.pos, v);
    this.pos += 4;
  }

  /** Overwrites the int at `at`, for lengths known only afterwards. */
  setInt(at: number, v: number): void {
    const b = this.buf;
    b[at] = v >>> 24;
    b[at + 1] = v >>> 16;
    b[at + 2] = v >>> 8;
    b[at + 3] = v;
  }

  /** Overwrites a 64-bit integer that was already written. */
  setLong(at: number, v: Long): void {
    this.setInt(at, v.high);
    this.setInt(at + 4, v.low);
  }

  /** Like `setLong`, for a safe integer. */
  setNumber(at: number, v: number): void {
    this.setInt(at, Math.floor(v / TWO_32) | 0);
    this.setInt(at + 4, v | 0);
  }

  /** Writes a 64-bit integer. */
  long(v: Long): void {
    this.reserve(8);
    this.setLong(this.pos, v);
    this.pos += 8;
  }

  /** Writes a 64-bit field from a plain number (times, ids): any integer that a double represents exactly. */
  longNumber(v: number): void {
    this.reserve(8);
    this.setNumber(this.pos, v);
    this.pos += 8;
  }

  /** Writes a length-prefixed buffer, or null. */
  octets(v: Octets | null): void {
    if (v === null) return this.int(-1);
    this.reserve(4 + v.length);
    this.setInt(this.pos, v.length);
    writeOctets(this.buf, v, this.pos + 4);
    this.pos += 4 + v.length;
  }

  /** A buffer field: length, then the bytes. */
  bytes(v: Uint8Array | null): void {
    if (v === null) return this.int(-1);
    this.int(v.length);
    this.raw(v);
  }

  /** Writes bytes without a length prefix. */
  raw(v: Uint8Array): void {
    this.reserve(v.length);
    this.buf.set(v, this.pos);
    this.pos += v.length;
  }

  /** Writes a length-prefixed UTF-8 string, or null. */
  string(v: string | null): void {
    if (v === null) return this.int(-1);
    this.reserve(4 + 3 * v.length);
    const n = writeUtf8(this.buf, v, this.pos + 4);
    this.setInt(this.pos, n);
    this.pos += 4 + n;
  }

  /** Writes a length-prefixed list, or null. */
  vector<T>(items: readonly T[] | null, write: (w: JuteWriter, item: T) => void): void {
    if (items === null) return this.int(-1);
    this.int(items.length);
    for (const item of items) write(this, item);
  }

  /** What has been written, as a view; valid until the next write. */
  view(): Uint8Array {
    return this.buf.subarray(0, this.pos);
  }

  /** What has been written, as an independent copy. */
  copy(): Uint8Array {
    const out = allocBytes(this.pos);
    out.set(this.view());
    return out;
  }

  /** Discards what was written, so that the writer can be reused. */
  reset(): void {
    this.pos = 0;
  }
}

/**
 * Reads jute primitives from `buf[pos..end)`. Throws {@link JuteError} at the end of the bytes and for
 * invalid lengths.
 */
export class JuteReader {
  buf: Uint8Array;
  pos: number;
  end: number;

  /** `maxLength` bounds a single string, buffer or vector count. */
  constructor(
    buf: Uint8Array,
    pos = 0,
    end = buf.length,
    readonly maxLength = 0x7fffffff,
  ) {
    this.buf = asBytes(buf);
    this.pos = pos;
    this.end = end;
  }

  get remaining(): number {
    return this.end - this.pos;
  }

  #take(n: number): number {
    const at = this.pos;
    if (at + n > this.end) throw new JuteUnderflow(`${n} bytes needed, but only ${this.end - at} left`, at);
    this.pos = at + n;
    return at;
  }

  /** Reads a signed byte. */
  byte(): number {
    return this.buf[this.#take(1)];
  }

  /** Reads a boolean. */
  bool(): boolean {
    return this.byte() !== 0;
  }

  /** Reads a 32-bit integer. */
  int(): number {
    const at = this.#take(4);
    const b = this.buf;
    return (b[at] << 24) | (b[at + 1] << 16) | (b[at + 2] << 8) | b[at + 3];
  }

  /** A 64-bit value, unsigned, such as a session id. */
  long(): Long {
    const high = this.int();
    return new Long(this.int(), high, true);
  }

  /** The same, but returns the object `likely` if it has that value. */
  longLike(likely: Long): Long {
    const high = this.int();
    const low = this.int();
    return low === likely.low && high === likely.high ? likely : new Long(low, high, true);
  }

  /** A signed 64-bit field as a number; beyond 2^53 it is rounded. */
  longNumber(): number {
    const high = this.int();
    return high * TWO_32 + (this.int() >>> 0);
  }

  /**
   * The length of a string or buffer, or the count of a vector. -1 means null; a smaller value or one above the limit
   * is an error.
   */
  length(): number {
    const at = this.pos;
    const n = this.int();
    if (n < -1 || n > this.maxLength) throw new JuteError(`length ${n} out of range`, at);
    return n;
  }

  /** Reads a length-prefixed buffer as {@link Octets}, or null. */
  octets(): Octets | null {
    const n = this.length();
    if (n === -1) return null;
    const at = this.#take(n);
    return readOctets(this.buf, at, at + n);
  }

  /** A buffer field as an independent copy, so that it keeps no socket chunk alive. */
  bytes(): Uint8Array | null {
    const view = this.bytesView();
    if (view === null) return null;
    const copy = allocBytes(view.length);
    copy.set(view);
    return copy;
  }

  /** A buffer field as a view into the same memory. */
  bytesView(): Uint8Array | null {
    const n = this.length();
    if (n === -1) return null;
    const at = this.#take(n);
    return this.buf.subarray(at, at + n);
  }

  /** Skips `bytes` if they come next; returns false if something else does. */
  skip(bytes: Uint8Array): boolean {
    const { buf, pos } = this;
    const { length } = bytes;
    if (pos + length > this.end) return false;
    for (let i = 0; i < length; i++) if (buf[pos + i] !== bytes[i]) return false;
    this.pos = pos + length;
    return true;
  }

  /** Skips a string or a buffer; returns false if it is null. */
  skipBytes(): boolean {
    const n = this.length();
    if (n > 0) this.#take(n);
    return n !== -1;
  }

  /** Reads a length-prefixed UTF-8 string, or null. */
  string(): string | null {
    const n = this.length();
    if (n === -1) return null;
    const at = this.#take(n);
    return readUtf8(this.buf, at, at + n);
  }

  /** A string that must not be null. */
  text(): string {
    const at = this.pos;
    const s = this.string();
    if (s === null) throw new JuteError('null string', at);
    return s;
  }

  /** A vector's element count, checked against the remaining bytes. -1 means null. */
  count(): number {
    const at = this.pos;
    const n = this.length();
    if (n > this.remaining) throw new JuteUnderflow(`${n} elements exceed the remaining bytes`, at);
    return n;
  }

  /** Reads a length-prefixed list, or null. */
  vector<T>(read: (r: JuteReader) => T): T[] | null {
    const n = this.count();
    if (n === -1) return null;
    const out: T[] = [];
    for (let i = 0; i < n; i++) out.push(read(this));
    return out;
  }
}

/** Like `r.long()`, for a zxid. */
export const readZxid = (r: JuteReader): Long => makeZxid(r.int(), r.int());

/** `readText` and `writeText` are the codec of each element in a vector<ustring> without nulls. */
export const readText = (r: JuteReader): string => r.text();
export const writeText = (w: JuteWriter, text: string): void => w.string(text);
