import type Long from 'long';
import { makeZxid } from '../../base/model/zxid.ts';
import { asBytes, readInt } from '../../base/util/bytes.ts';
import { adler32 } from './adler32.ts';
import type { JuteWriter } from './jute.ts';

/*
 * Transaction log files (docs/internals/protocol/files.md#transaction-log): a 16-byte header, then records of checksum,
 * length, payload and an end byte, then zeros up to the preallocated size. The payload is opaque here except for its
 * zxid.
 */

export const LOG_HEADER_BYTES = 16;
/** What a record adds to its payload: 8 bytes of checksum, 4 of length, 1 at the end. */
export const RECORD_OVERHEAD = 13;
const LOG_MAGIC = 0x5a4b4c47;
const LOG_VERSION = 2;
const END_OF_RECORD = 0x42;
/** A TxnHeader has 32 bytes; its zxid is at offset 12, its time at 20 (docs/internals/protocol/transactions.md). */
const MIN_PAYLOAD = 32;
const ZXID_AT = 12;
const TIME_AT = 20;
/** Longer than any transaction: such a length indicates corruption. */
const MAX_PAYLOAD = 0x10000000;
/** The unit in which a disk loses part of a write. */
export const SECTOR = 512;
const ADLER_MODULUS = 65521;

/** The maximum size of one torn write. Log writers keep a batch well below this. */
export const MAX_TORN_BYTES = 0x1000000;

/** Appends the 16 bytes that a log file begins with. */
export function writeLogHeader(w: JuteWriter): void {
  w.int(LOG_MAGIC);
  w.int(LOG_VERSION);
  w.int(0);
  w.int(0);
}

/** Appends one record: `payload` is TxnHeader, txn and optional digest. */
export function appendRecord(w: JuteWriter, payload: Uint8Array): void {
  const length = payload.length;
  w.reserve(length + RECORD_OVERHEAD);
  const at = w.pos;
  w.buf.set(payload, at + 12);
  w.setInt(at, 0);
  w.setInt(at + 4, adler32(w.buf, at + 12, at + 12 + length));
  w.setInt(at + 8, length);
  w.buf[at + 12 + length] = END_OF_RECORD;
  w.pos = at + length + RECORD_OVERHEAD;
}

/** The zxid that a payload of at least 32 bytes carries. */
export const payloadZxid = (payload: Uint8Array): Long =>
  makeZxid(readInt(payload, ZXID_AT), readInt(payload, ZXID_AT + 4));

/** The time that a payload carries: the leader's wall clock, ms since 1970. */
export const payloadTime = (payload: Uint8Array): number =>
  readInt(payload, TIME_AT) * 0x100000000 + (readInt(payload, TIME_AT + 4) >>> 0);

/**
 * Whether `payload` can be a log record of `zxid`: long enough for a TxnHeader, and that header
 * names the zxid.
 */
export const payloadIsOf = (payload: Uint8Array, zxid: Long): boolean =>
  payload.length >= MIN_PAYLOAD &&
  readInt(payload, ZXID_AT) === zxid.high &&
  readInt(payload, ZXID_AT + 4) === zxid.low;

/**
 * Receives one intact record: `payload` is a view that keeps its chunk alive, and `offset` is where the record starts
 * in the file. Returning false stops reading.
 */
export type RecordSink = (zxid: Long, payload: Uint8Array, offset: number) => boolean;

/** How a log file ended. `offset` is where the first invalid record starts, or the end of the file for 'end'. */
export interface LogEnd {
  /**
   * - 'end': with the last record.
   * - 'padding': zeros follow the last record.
   * - 'torn': an interrupted write explains what follows; it can be truncated if this is the newest file.
   * - 'corrupt': corruption that no interrupted write explains.
   * - 'stopped': the sink returned false.
   */
  readonly kind: 'end' | 'padding' | 'torn' | 'corrupt' | 'stopped';
  readonly offset: number;
  /** What is wrong there; empty for 'end', 'padding' and 'stopped'. */
  readonly reason: string;
  /** For 'torn': the first and the last zxid that can still be read in the interrupted write. */
  readonly dropped?: readonly [first: Long, last: Long];
}

/**
 * Reads a log file in chunks of any size. Only intact records reach the sink, and none after the
 * first invalid one. The bytes from there on serve only to distinguish a torn write from corruption.
 */
export class LogReader {
  readonly #sink: RecordSink;
  #parts: Uint8Array[] = [];
  #held = 0;
  /** Bytes needed before the buffered data is worth examining again. */
  #need = LOG_HEADER_BYTES;
  /** File offset of the first byte held. */
  #offset = 0;
  #records = 0;
  #bad = '';
  #state: 'header' | 'records' | 'suspect' | 'stopped' = 'header';
  /** In 'suspect': end of the last non-zero byte, as file offset. */
  #contentEnd = 0;
  /** In 'suspect': the number of zeros after the buffered data. */
  #zeros = 0;
  /** In 'suspect': more data follows than one write could have left. */
  #beyond = false;

  /** With `from`, the first chunk starts with the record at that offset. */
  constructor(sink: RecordSink, from = 0) {
    this.#sink = sink;
    this.#offset = from;
    if (from > 0) this.#state = 'records';
  }

  /** Intact records so far. */
  get records(): number {
    return this.#records;
  }

  /** False when more bytes cannot change anything: the sink has stopped. */
  get wantsMore(): boolean {
    return this.#state !== 'stopped' && !this.#beyond;
  }

  /** Consumes the next bytes of the file. The chunk must not be modified afterwards. */
  push(chunk: Uint8Array): void {
    if (chunk.length === 0 || !this.wantsMore) return;
    if (this.#state === 'suspect') return this.#examine(chunk);
    this.#parts.push(chunk);
    this.#held += chunk.length;
    if (this.#held < this.#need) return;
    const bytes = this.#join();
    let at = 0;
    if (this.#state === 'header') {
      if (!isHeader(bytes)) return this.#suspect(bytes, 0, 'missing log header');
      at = LOG_HEADER_BYTES;
      this.#state = 'records';
    }
    this.#scan(bytes, at);
  }

  /** The file has ended; the last call. */
  end(): LogEnd {
    if (this.#state === 'stopped') return { kind: 'stopped', offset: this.#offset, reason: '' };
    if (this.#state !== 'suspect') {
      if (this.#held === 0 && this.#state === 'records') return { kind: 'end', offset: this.#offset, reason: '' };
      const reason = this.#state === 'header' ? 'the file ends inside its header' : 'the file ends inside a record';
      this.#suspect(this.#join(), 0, reason);
    }
    return this.#classify();
  }

  #join(): Uint8Array {
    const parts = this.#parts;
    const bytes = parts.length === 1 ? parts[0] : Buffer.concat(parts);
    this.#parts = [];
    this.#held = 0;
    return bytes;
  }

  #scan(bytes: Uint8Array, from: number): void {
    const size = bytes.length;
    const base = this.#offset;
    let at = from;
    while (true) {
      if (size - at < 12) {
        this.#need = 12;
        break;
      }
      const length = readInt(bytes, at + 8);
      if (length < MIN_PAYLOAD || length > MAX_PAYLOAD)
        return this.#suspect(bytes, at, lengthReason(bytes, at, length));
      const end = at + length + RECORD_OVERHEAD;
      if (end > size) {
        this.#need = end - at;
        break;
      }
      const reason = recordReason(bytes, at, length);
      if (reason !== '') return this.#suspect(bytes, at, reason);
      this.#records++;
      const payload = bytes.subarray(at + 12, end - 1);
      if (!this.#sink(payloadZxid(payload), payload, base + at)) {
        this.#state = 'stopped';
        this.#offset = base + at;
        return;
      }
      at = end;
    }
    this.#offset = base + at;
    if (at < size) {
      this.#parts.push(bytes.subarray(at));
      this.#held = size - at;
    }
  }

  /** The record at `at` in `bytes` is not intact: buffer it and what follows, to classify it at the end of the file. */
  #suspect(bytes: Uint8Array, at: number, reason: string): void {
    this.#state = 'suspect';
    this.#bad = reason;
    this.#offset += at;
    this.#contentEnd = this.#offset;
    this.#examine(bytes.subarray(at));
  }

  #examine(chunk: Uint8Array): void {
    let end = chunk.length;
    while (end > 0 && chunk[end - 1] === 0) end--;
    const seen = this.#held + this.#zeros;
    if (end === 0) {
      // Padding can be long: it is only counted until something follows it.
      this.#zeros += chunk.length;
      return;
    }
    this.#contentEnd = this.#offset + seen + end;
    this.#beyond = this.#contentEnd - this.#offset > MAX_TORN_BYTES;
    if (this.#beyond) return;
    if (this.#zeros > 0) this.#parts.push(new Uint8Array(this.#zeros));
    this.#parts.push(chunk);
    this.#held = seen + chunk.length;
    this.#zeros = 0;
  }

  /**
   * An interrupted write leaves a prefix of its bytes, in which entire sectors might have stayed zero. Anything else
   * was once intact and is corrupt. If it were truncated as a torn write, acknowledged transactions would be lost.
   */
  #classify(): LogEnd {
    const offset = this.#offset;
    if (this.#contentEnd === offset) {
      if (offset >= LOG_HEADER_BYTES) return { kind: 'padding', offset, reason: '' };
      return { kind: 'torn', offset, reason: this.#bad };
    }
    const where = this.#records === 0 ? '' : ` after ${this.#records} intact records`;
    if (this.#beyond)
      return {
        kind: 'corrupt',
        offset,
        reason: `${this.#bad}${where}, and more data follows than a torn write can leave`,
      };
    const bytes = this.#join();
    const end = this.#contentEnd - offset;
    if (offset === 0 && !isTornHeader(bytes)) return { kind: 'corrupt', offset, reason: this.#bad };
    const intact = findIntact(bytes, 1, end);
    if (intact >= 0 && !hasZeroSector(bytes, offset, intact)) {
      return {
        kind: 'corrupt',
        offset,
        reason: `${this.#bad}${where}, and an intact record follows at offset ${offset + intact}`,
      };
    }
    const objection = offset === 0 ? '' : whyNotTorn(bytes.subarray(0, end), offset);
    if (objection !== '') return { kind: 'corrupt', offset, reason: `${this.#bad}${where}, and ${objection}` };
    return { kind: 'torn', offset, reason: this.#bad, dropped: zxidsIn(bytes, offset, end, intact) };
  }
}

/**
 * Why no interrupted write explains the invalid record at the start of `b`; empty if one does. `b` starts at `offset`
 * in its file, and only zeros follow it.
 */
function whyNotTorn(b: Uint8Array, offset: number): string {
  const length = readInt(b, 8);
  // Lost bytes are zeros, so they cannot increase a number.
  if (readInt(b, 0) !== 0 || length < 0 || length > MAX_PAYLOAD) return 'its header is invalid';
  // Zeros in a value look like a lost sector, so this check must come before those for one.
  const flipped = flippedBytes(b).find((at) => !mayBeLost(b, offset, at));
  if (flipped !== undefined) return `one flipped bit at offset ${offset + flipped} explains it`;
  if (mayBeLost(b, offset, 8) || mayBeLost(b, offset, 11)) return '';
  if (length < MIN_PAYLOAD) return 'its length field was fully written';
  const mark = 12 + length;
  const isIncomplete = b[mark] === END_OF_RECORD ? hasZeroSector(b, offset, mark) : mayBeLost(b, offset, mark);
  return isIncomplete ? '' : 'it was fully written';
}

/** Whether byte `at` of `b` is beyond the content or in a sector of zeros. */
function mayBeLost(b: Uint8Array, offset: number, at: number): boolean {
  const from = at - ((offset + at) % SECTOR);
  return at >= b.length || b.subarray(Math.max(0, from), from + SECTOR).every((byte) => byte === 0);
}

/** The bytes of length, checksum and payload in which one flipped bit would make the first record intact. */
function flippedBytes(b: Uint8Array): number[] {
  const found: number[] = [];
  const length = readInt(b, 8);
  const fits = (size: number): boolean => size >= MIN_PAYLOAD && b[12 + size] === END_OF_RECORD;
  for (let bit = 0; bit < 31; bit++) {
    const other = length ^ (1 << bit);
    if (fits(other) && recordReason(b, 0, other) === '') found.push(11 - (bit >> 3));
  }
  if (!fits(length)) return found;
  const [stored, actual] = [readInt(b, 4), adler32(b, 12, 12 + length)];
  const differing = stored ^ actual;
  if ((differing & (differing - 1)) === 0) found.push(4 + (Math.clz32(differing) >> 3));
  // Adding d to the n-th byte from the end adds d to the lower half of an Adler-32, and n * d to the upper half.
  const [lower, upper] = [(stored & 0xffff) - (actual & 0xffff), (stored >>> 16) - (actual >>> 16)];
  for (let mask = 1; mask < 0x100; mask <<= 1) {
    if ((lower - mask) % ADLER_MODULUS !== 0 && (lower + mask) % ADLER_MODULUS !== 0) continue;
    for (let n = 1; n <= length; n++) {
      const at = 12 + length - n;
      const d = (b[at] ^ mask) - b[at];
      if ((lower - d) % ADLER_MODULUS === 0 && (upper - n * d) % ADLER_MODULUS === 0) found.push(at);
    }
  }
  return found;
}

/** The first and last readable zxid of a torn write, whose first intact record is at `intact`. */
function zxidsIn(b: Uint8Array, offset: number, end: number, intact: number): LogEnd['dropped'] {
  const isReadable =
    offset > 0 && [12 + ZXID_AT, 19 + ZXID_AT].every((at) => !mayBeLost(b.subarray(0, end), offset, at));
  const first = isReadable ? 0 : intact;
  if (first < 0) return undefined;
  let last = first;
  for (let at = intact; at >= 0; at = findIntact(b, at + readInt(b, at + 8) + RECORD_OVERHEAD, end)) last = at;
  return [payloadZxid(b.subarray(first + 12)), payloadZxid(b.subarray(last + 12))];
}

const isHeader = (b: Uint8Array): boolean => readInt(b, 0) === LOG_MAGIC && readInt(b, 4) === LOG_VERSION;

/** Whether `b` could be a partly written header. */
function isTornHeader(b: Uint8Array): boolean {
  const header = [0x5a, 0x4b, 0x4c, 0x47, 0, 0, 0, LOG_VERSION];
  let same = 0;
  while (same < header.length && same < b.length && b[same] === header[same]) same++;
  for (let i = same; i < Math.min(LOG_HEADER_BYTES, b.length); i++) if (b[i] !== 0) return false;
  return true;
}

function lengthReason(b: Uint8Array, at: number, length: number): string {
  const empty = length === 0 && readInt(b, at) === 0 && readInt(b, at + 4) === 0;
  return empty ? 'an empty record' : `a record of ${length} bytes`;
}

/** What is wrong with the complete record at `at`; empty when it is intact. */
function recordReason(b: Uint8Array, at: number, length: number): string {
  const end = at + 12 + length;
  if (b[end] !== END_OF_RECORD) return 'a missing end-of-record marker';
  if (readInt(b, at) !== 0 || readInt(b, at + 4) >>> 0 !== adler32(b, at + 12, end)) return 'a checksum mismatch';
  return '';
}

/** Where the first intact record starts in `b[from..end)`; -1 if there is none. */
function findIntact(view: Uint8Array, from: number, end: number): number {
  const b = asBytes(view);
  for (let at = from; at + MIN_PAYLOAD + RECORD_OVERHEAD <= end; at++) {
    if (b[at] !== 0 || b[at + 1] !== 0 || b[at + 2] !== 0 || b[at + 3] !== 0) continue;
    const length = readInt(b, at + 8);
    if (length < MIN_PAYLOAD || length > end - at - RECORD_OVERHEAD) continue;
    if (recordReason(b, at, length) === '') return at;
  }
  return -1;
}

/**
 * Whether an all-zero disk sector overlaps the first `length` bytes of `b`, which starts with a record at `offset` in
 * its file. Of the first sector only the part in `b` counts, and only if that is more than the upper half of the
 * checksum, which is zero in every record. The last sector can also hold those zeros of the next record.
 */
function hasZeroSector(b: Uint8Array, offset: number, length: number): boolean {
  let from = 0;
  while (from < length) {
    const to = from + SECTOR - ((offset + from) % SECTOR);
    let at = from;
    while (at < to && b[at] === 0) at++;
    if (at === to && to > 4) return true;
    from = to;
  }
  return false;
}
