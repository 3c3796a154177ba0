declare const octetsBrand: unique symbol;

/**
 * A byte string: an immutable JavaScript string in which every UTF-16 unit is one byte (0..255). Znode data is stored
 * in this form: V8 keeps it as one small heap object (a 100-byte value takes 120 bytes, a Buffer about 300), it pins no
 * socket chunk, and an application can never modify it.
 */
export type Octets = string & { readonly [octetsBrand]: true };

/** The transcoders behind `toString` and `write`, which skip the parsing of arguments. */
interface NativeBuffer extends Uint8Array {
  latin1Slice(start: number, end: number): string;
  latin1Write(text: string, offset: number): number;
  utf8Slice(start: number, end: number): string;
  utf8Write(text: string, offset: number): number;
}

type ViewConstructor = new (memory: ArrayBufferLike, at: number, length: number) => Uint8Array;

/** A new unpooled Buffer of `size` bytes, which is not zeroed. */
export const allocBytes = (size: number): Uint8Array => Buffer.allocUnsafeSlow(size);

/**
 * `count` zeroed words, for long-lived tables. They use shared memory, because V8 collects its entire heap after each
 * 64 MB of other buffers.
 */
export const allocWords = (count: number): Int32Array => new Int32Array(new SharedArrayBuffer(4 * count));

/** The big-endian int32 at `at`. */
export const readInt = (b: Uint8Array, at: number): number =>
  (b[at] << 24) | (b[at + 1] << 16) | (b[at + 2] << 8) | b[at + 3];

/** A Buffer over the same memory, which the functions in this file need. */
export const asBytes = (view: Uint8Array): Uint8Array =>
  'latin1Slice' in view ? view : Buffer.from(view.buffer, view.byteOffset, view.byteLength);

/** Node.js has a constructor for views that performs no checks in JavaScript. In Bun and Deno it is `Buffer` itself. */
const View: ViewConstructor = Reflect.get(Buffer, Symbol.species);
/** A part of `memory` as {@link asBytes} would return it. Faster than `subarray`. */
export const viewOf: (memory: ArrayBufferLike, at: number, length: number) => Uint8Array =
  View === (Buffer as unknown) ? Buffer.from : (memory, at, length) => new View(memory, at, length);

/** Bytes `start..end` of `b` as {@link Octets}. `b` must come from {@link allocBytes} or {@link asBytes}. */
export const readOctets = (b: Uint8Array, start: number, end: number): Octets =>
  (b as NativeBuffer).latin1Slice(start, end) as Octets;

/**
 * Writes `octets` into `b` at `at`; the caller has reserved `octets.length` bytes. Short values skip the native call.
 */
export function writeOctets(b: Uint8Array, octets: string, at: number): void {
  if (octets.length > 24) return void (b as NativeBuffer).latin1Write(octets, at);
  for (let i = 0; i < octets.length; i++) b[at + i] = octets.charCodeAt(i);
}

/** Bytes `start..end` of `b` decoded as UTF-8 (malformed input becomes U+FFFD). */
export const readUtf8 = (b: Uint8Array, start: number, end: number): string =>
  (b as NativeBuffer).utf8Slice(start, end);

/** Writes `text` as UTF-8 at `at` and returns the number of bytes. The caller has reserved `3 * text.length` bytes. */
export function writeUtf8(b: Uint8Array, text: string, at: number): number {
  const length = text.length;
  if (length <= 48) {
    let i = 0;
    for (; i < length; i++) {
      const c = text.charCodeAt(i);
      if (c > 0x7f) break;
      b[at + i] = c;
    }
    if (i === length) return length;
  }
  return (b as NativeBuffer).utf8Write(text, at);
}

/** The bytes of a view as {@link Octets}: a copy, independent of the view from then on. */
export function octetsFromBytes(view: Uint8Array): Octets {
  // The native call needs the `buffer`, which makes V8 move a small array out of its heap.
  if (view.length <= 16) return String.fromCharCode.apply(null, view as unknown as number[]) as Octets;
  return readOctets(asBytes(view), 0, view.byteLength);
}

export const isAscii = (text: string): boolean => !/[\u0080-\uffff]/.test(text);

/** V8 makes a string of this length or more a view of the strings that it was sliced or joined from. */
const SHORTEST_VIEW = 13;

/** An equal string that keeps no other string alive: for retaining a string from the application. */
export const unsliced = (text: string): string =>
  text.length < SHORTEST_VIEW ? text : [text[0], text.slice(1)].join('');

/** From this length on, the native encoder is faster than a loop. */
const NATIVE_TEXT = 64;

/** The UTF-8 form of a text as {@link Octets}. It keeps no other string alive. */
export function octetsFromText(text: string): Octets {
  if (text.length >= NATIVE_TEXT) return octetsFromBytes(Buffer.from(text));
  for (let i = 0; i < text.length; i++) {
    if (text.charCodeAt(i) > 0x7f) return octetsFromBytes(Buffer.from(text));
  }
  return unsliced(text) as Octets;
}

/**
 * A new Buffer with the value of `octets`, for brief use. A small one is a view of the process's pool. That costs a
 * tenth as much as an allocation, but keeps 64 KiB alive.
 */
export const octetsToBytes = (octets: Octets): Uint8Array => Buffer.from(octets, 'latin1');

/** Like {@link octetsToBytes}, for a Buffer that is retained. It keeps no other memory alive. */
export function unpooledBytes(octets: Octets): Uint8Array {
  const bytes = allocBytes(octets.length);
  writeOctets(bytes, octets, 0);
  return bytes;
}

const decoder = new TextDecoder();

/** `octets` decoded as UTF-8. */
export function octetsToText(octets: Octets): string {
  return isAscii(octets) ? octets : decoder.decode(octetsToBytes(octets));
}
