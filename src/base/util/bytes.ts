/**
 * The only adapter around the host's byte primitives, so that the layers above run in Node.js and in a browser. In
 * Node.js, `Buffer`'s native string transcoders do the work; elsewhere plain loops and TextEncoder do.
 */
declare const octetsBrand: unique symbol;

/**
 * A byte string: an immutable JavaScript string in which every UTF-16 unit is one byte (0..255). Znode data is stored
 * in this form: V8 keeps it as one small heap object (a 100-byte value takes 120 bytes, a Buffer about 300), it pins no
 * socket chunk, and an application can never modify it.
 */
export type Octets = string & { readonly [octetsBrand]: true };

interface NativeBuffer extends Uint8Array {
  latin1Slice(start: number, end: number): string;
  latin1Write(text: string, offset: number): number;
  utf8Slice(start: number, end: number): string;
  utf8Write(text: string, offset: number): number;
}

type ViewConstructor = new (memory: ArrayBufferLike, at: number, length: number) => Uint8Array;

const host = globalThis as unknown as {
  Buffer?: {
    allocUnsafeSlow(n: number): NativeBuffer;
    from: {
      (b: ArrayBufferLike, o: number, n: number): NativeBuffer;
      (text: string, encoding: 'latin1' | 'utf8'): NativeBuffer;
    };
    prototype: object;
    [Symbol.species]?: ViewConstructor;
  };
  process?: { getBuiltinModule?(name: 'node:zlib'): { crc32?(bytes: Uint8Array): number } };
};
const native = host.Buffer !== undefined && 'latin1Slice' in host.Buffer.prototype ? host.Buffer : undefined;

/** A new byte array of `size` bytes. In Node.js it is an unpooled Buffer and is not zeroed. */
export function allocBytes(size: number): Uint8Array {
  return native === undefined ? new Uint8Array(size) : native.allocUnsafeSlow(size);
}

/**
 * `count` zeroed words, for long-lived tables. They use shared memory where it is available (some web pages forbid it),
 * because V8 collects its entire heap after each 64 MB of other buffers.
 */
export function allocWords(count: number): Int32Array {
  return typeof SharedArrayBuffer === 'undefined'
    ? new Int32Array(count)
    : new Int32Array(new SharedArrayBuffer(4 * count));
}

/** The big-endian int32 at `at`. */
export const readInt = (b: Uint8Array, at: number): number =>
  (b[at] << 24) | (b[at + 1] << 16) | (b[at + 2] << 8) | b[at + 3];

/** A view over the same memory that the functions in this file can work on: in Node.js, a Buffer. */
export function asBytes(view: Uint8Array): Uint8Array {
  if (native === undefined || 'latin1Slice' in view) return view;
  return native.from(view.buffer, view.byteOffset, view.byteLength);
}

/** `Buffer` has a constructor for views that performs no checks in JavaScript. */
const View = native?.[Symbol.species];
/** A part of `memory` as {@link asBytes} would return it. Faster than `subarray`. */
export const viewOf: (memory: ArrayBufferLike, at: number, length: number) => Uint8Array =
  View === undefined || View === (native as unknown)
    ? (memory, at, length) => asBytes(new Uint8Array(memory, at, length))
    : (memory, at, length) => new View(memory, at, length);

const sliceLatin1Native = (b: Uint8Array, start: number, end: number): string =>
  (b as NativeBuffer).latin1Slice(start, end);
function sliceLatin1Portable(b: Uint8Array, start: number, end: number): string {
  let text = '';
  for (let at = start; at < end; at += 8192) {
    text += String.fromCharCode(...b.subarray(at, Math.min(end, at + 8192)));
  }
  return text;
}
/**
 * Bytes `start..end` of `b` as {@link Octets}. `b` must come from {@link allocBytes} or {@link
 * asBytes}.
 */
export const readOctets = (native ? sliceLatin1Native : sliceLatin1Portable) as (
  b: Uint8Array,
  start: number,
  end: number,
) => Octets;

const writeLatin1Native = (b: Uint8Array, text: string, at: number): void =>
  void (b as NativeBuffer).latin1Write(text, at);
function writeLatin1Portable(b: Uint8Array, text: string, at: number): void {
  for (let i = 0; i < text.length; i++) b[at + i] = text.charCodeAt(i);
}
const writeLatin1 = native ? writeLatin1Native : writeLatin1Portable;
/**
 * Writes `octets` into `b` at `at`; the caller has reserved `octets.length` bytes. Short values skip the native call.
 */
export function writeOctets(b: Uint8Array, octets: string, at: number): void {
  if (octets.length > 24) return writeLatin1(b, octets, at);
  for (let i = 0; i < octets.length; i++) b[at + i] = octets.charCodeAt(i);
}

const decoder = new TextDecoder();
const encoder = new TextEncoder();
/** Bytes `start..end` of `b` decoded as UTF-8 (malformed input becomes U+FFFD). */
export const readUtf8: (b: Uint8Array, start: number, end: number) => string = native
  ? (b, start, end) => (b as NativeBuffer).utf8Slice(start, end)
  : (b, start, end) => decoder.decode(b.subarray(start, end));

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
  if (native) return (b as NativeBuffer).utf8Write(text, at);
  return encoder.encodeInto(text, b.subarray(at)).written;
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
export const detached = (text: string): string =>
  text.length < SHORTEST_VIEW ? text : [text[0], text.slice(1)].join('');

/** From this length on, the native encoder is faster than a loop. */
const NATIVE_TEXT = 64;

/** The UTF-8 form of a text as {@link Octets}. It keeps no other string alive. */
export function octetsFromText(text: string): Octets {
  if (native !== undefined && text.length >= NATIVE_TEXT) return octetsFromBytes(native.from(text, 'utf8'));
  for (let i = 0; i < text.length; i++) {
    if (text.charCodeAt(i) > 0x7f) return octetsFromBytes(encoder.encode(text));
  }
  return detached(text) as Octets;
}

/**
 * A new byte array with the value of `octets`. In Node.js it is a Buffer like those from `Buffer.from`: small ones
 * share an 8 KiB pool, which costs a third as much as a separate allocation.
 */
export const octetsToBytes: (octets: Octets) => Uint8Array = native
  ? (octets) => native.from(octets, 'latin1')
  : (octets) => {
      const out = allocBytes(octets.length);
      writeOctets(out, octets, 0);
      return out;
    };

/** `octets` decoded as UTF-8. */
export function octetsToText(octets: Octets): string {
  return isAscii(octets) ? octets : decoder.decode(octetsToBytes(octets));
}

/** Two lower-case hexadecimal digits for each byte. */
export const toHex = (bytes: Uint8Array): string =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');

/** The host's CRC-32, unsigned. Node.js has it since 20.16; it is synchronous and uses no thread pool. */
export const hostCrc32: ((bytes: Uint8Array) => number) | undefined =
  host.process?.getBuiltinModule?.('node:zlib').crc32;
