import { THRESHOLDS } from '../../base/util/thresholds.ts';

/*
 * Adler-32, the checksum of logs and snapshots (docs/internals/protocol/files.md). Below, `a` is the sum of
 * all bytes and `b` the sum of all values that `a` has had. With `| 0` at each step V8 stays in
 * 32-bit integers.
 */

const BASE = 65521;
/**
 * About as many bytes as two signed 32-bit sums can take before they must be reduced (zlib's 5552
 * is for unsigned sums).
 */
const RUN = 3776;
const BLOCK = 32;

/** Adler-32 of `bytes[start..end)`, continued from `seed` (1 for a fresh sum); unsigned. */
export function adler32(bytes: Uint8Array, start: number, end: number, seed = 1): number {
  const view =
    end - start < THRESHOLDS.checksumViewBytes ? null : new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let sum = seed;
  for (let at = start; at < end; at += RUN) {
    const stop = Math.min(end, at + RUN);
    const whole = view === null ? at : stop - ((stop - at) % BLOCK);
    if (view !== null) sum = ofBlocks(view, at, whole, sum);
    sum = ofBytes(bytes, whole, stop, sum);
  }
  return sum;
}

function ofBytes(bytes: Uint8Array, start: number, end: number, seed: number): number {
  let a = seed & 0xffff;
  let b = seed >>> 16;
  let i = start | 0;
  const whole = (end - 7) | 0;
  for (; i < whole; i = (i + 8) | 0) {
    a = (a + bytes[i]) | 0;
    b = (b + a) | 0;
    a = (a + bytes[i + 1]) | 0;
    b = (b + a) | 0;
    a = (a + bytes[i + 2]) | 0;
    b = (b + a) | 0;
    a = (a + bytes[i + 3]) | 0;
    b = (b + a) | 0;
    a = (a + bytes[i + 4]) | 0;
    b = (b + a) | 0;
    a = (a + bytes[i + 5]) | 0;
    b = (b + a) | 0;
    a = (a + bytes[i + 6]) | 0;
    b = (b + a) | 0;
    a = (a + bytes[i + 7]) | 0;
    b = (b + a) | 0;
  }
  for (; i < end; i = (i + 1) | 0) {
    a = (a + bytes[i]) | 0;
    b = (b + a) | 0;
  }
  return joined(a, b);
}

/**
 * The fast path of the checksum: reads four-byte words and adds two bytes at a time, each in its half of an integer.
 * The loop over eight words is unrolled by hand, because V8 does not unroll it.
 */
function ofBlocks(view: DataView, start: number, end: number, seed: number): number {
  let a = seed & 0xffff;
  let b = seed >>> 16;
  for (let i = start | 0; i < end; i = (i + BLOCK) | 0) {
    // The sums of the first and third bytes of the words, of the second and fourth bytes, and of
    // what both were before each word.
    let even = 0;
    let odd = 0;
    let before = 0;
    let word = view.getInt32(i, true);
    even = (even + (word & 0xff00ff)) | 0;
    odd = (odd + ((word >>> 8) & 0xff00ff)) | 0;
    word = view.getInt32(i + 4, true);
    before = (before + even + odd) | 0;
    even = (even + (word & 0xff00ff)) | 0;
    odd = (odd + ((word >>> 8) & 0xff00ff)) | 0;
    word = view.getInt32(i + 8, true);
    before = (before + even + odd) | 0;
    even = (even + (word & 0xff00ff)) | 0;
    odd = (odd + ((word >>> 8) & 0xff00ff)) | 0;
    word = view.getInt32(i + 12, true);
    before = (before + even + odd) | 0;
    even = (even + (word & 0xff00ff)) | 0;
    odd = (odd + ((word >>> 8) & 0xff00ff)) | 0;
    word = view.getInt32(i + 16, true);
    before = (before + even + odd) | 0;
    even = (even + (word & 0xff00ff)) | 0;
    odd = (odd + ((word >>> 8) & 0xff00ff)) | 0;
    word = view.getInt32(i + 20, true);
    before = (before + even + odd) | 0;
    even = (even + (word & 0xff00ff)) | 0;
    odd = (odd + ((word >>> 8) & 0xff00ff)) | 0;
    word = view.getInt32(i + 24, true);
    before = (before + even + odd) | 0;
    even = (even + (word & 0xff00ff)) | 0;
    odd = (odd + ((word >>> 8) & 0xff00ff)) | 0;
    word = view.getInt32(i + 28, true);
    before = (before + even + odd) | 0;
    even = (even + (word & 0xff00ff)) | 0;
    odd = (odd + ((word >>> 8) & 0xff00ff)) | 0;
    const first = even & 0xffff;
    const second = odd & 0xffff;
    const third = even >>> 16;
    const fourth = odd >>> 16;
    const words = (before & 0xffff) + (before >>> 16);
    b = (b + (a << 5) + ((words + first) << 2) + (third << 1) + (second << 1) + second + fourth) | 0;
    a = (a + first + second + third + fourth) | 0;
  }
  return joined(a, b);
}

const joined = (a: number, b: number): number => (((b % BASE) << 16) | (a % BASE)) >>> 0;
