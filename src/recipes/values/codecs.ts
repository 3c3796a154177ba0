import { ZabError } from '../../model/errors.ts';
import { badArgument, show } from '../../session/arguments.ts';
import { copyOfData } from '../../session/copies.ts';

/** Converts values to znode data and back. */
export interface Codec<T> {
  /** Throws for a value that cannot be stored. */
  encode(value: T): Uint8Array | string;
  /** Throws for invalid data. Empty data is passed as an empty array. */
  decode(data: Uint8Array): T;
}

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Raw bytes. */
export const bytes: Codec<Uint8Array> = Object.freeze<Codec<Uint8Array>>({
  encode: checkedBytes,
  decode: (data) => data,
});

/** UTF-8 text. */
export const text: Codec<string> = Object.freeze<Codec<string>>({
  encode: (value) => {
    if (typeof value !== 'string') throw new TypeError(`${show(value)} is not a string`);
    return value;
  },
  decode: (data) => strict.decode(data),
});

/**
 * JSON. `check` validates the parsed value: it returns it as a `T` or throws. Without `check` the data is assumed to be
 * a `T`.
 */
export function json<T>(check: (value: unknown) => T = (value) => value as T): Codec<T> {
  return {
    encode: (value) => {
      const written: string | undefined = JSON.stringify(value);
      if (written === undefined || (typeof value === 'number' && written === 'null')) {
        throw new TypeError(`${show(value)} cannot be represented in JSON`);
      }
      if (written.includes('{}')) JSON.stringify(value, refuseOpaque);
      return written;
    },
    decode: (data) => check(JSON.parse(strict.decode(data))),
  };
}

/** A number as decimal text, as kazoo's `Counter` stores it. */
export const decimal: Codec<number> = Object.freeze<Codec<number>>({
  encode: (value) => String(checkedNumber(value)),
  decode: (data) => {
    const digits = strict.decode(data).trim();
    if (!/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(digits)) throw new TypeError('it is not a decimal number');
    return checkedNumber(Number(digits));
  },
});

/** A 32-bit integer, as Curator's `SharedCount` stores it. */
export const int: Codec<number> = Object.freeze<Codec<number>>({
  encode: (value) => {
    if (typeof value !== 'number' || (value | 0) !== value)
      throw new RangeError(`${show(value)} is not a 32-bit integer`);
    return filled(4, (view) => view.setInt32(0, value));
  },
  decode: (data) => viewOf(data, 4).getInt32(0),
});

/**
 * A 64-bit integer, as Curator's `DistributedAtomicLong` stores it. Only safe integers (up to 2^53 - 1) are supported.
 */
export const long: Codec<number> = Object.freeze<Codec<number>>({
  encode: (value) => {
    if (!Number.isSafeInteger(value)) throw new RangeError(`${show(value)} is not a safe integer (at most 2^53 - 1)`);
    return filled(8, (view) => view.setBigInt64(0, BigInt(value)));
  },
  decode: (data) => {
    const value = viewOf(data, 8).getBigInt64(0);
    if (!Number.isSafeInteger(Number(value))) throw new RangeError(`${value} is above 2^53 - 1`);
    return Number(value);
  },
});

export const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function';

/** A replacer that throws for objects that JSON would serialize as `{}`, losing their content. */
function refuseOpaque(key: string, value: unknown): unknown {
  const where = key === '' ? 'it' : `its property ${show(key)}`;
  if (isThenable(value)) throw new TypeError(`${where} is a promise: await it first`);
  if (value instanceof Map && value.size > 0)
    throw new TypeError(`${where} is a Map, which cannot be represented in JSON: use an object`);
  if (value instanceof Set && value.size > 0)
    throw new TypeError(`${where} is a Set, which cannot be represented in JSON: use an array`);
  return value;
}

function checkedBytes(value: Uint8Array): Uint8Array {
  if (!(value instanceof Uint8Array)) throw new TypeError(`${show(value)} is not a Uint8Array`);
  return value;
}

function checkedNumber(value: number): number {
  const isExact = Number.isInteger(value) ? Number.isSafeInteger(value) : Number.isFinite(value);
  if (!isExact) throw new RangeError(`${show(value)} is not a finite number in the safe range`);
  return value;
}

function filled(size: number, fill: (view: DataView) => void): Uint8Array {
  const data = new Uint8Array(size);
  fill(new DataView(data.buffer));
  return data;
}

function viewOf(data: Uint8Array, size: number): DataView {
  if (data.length !== size) throw new RangeError(`it has ${data.length} bytes instead of ${size}`);
  return new DataView(data.buffer, data.byteOffset, size);
}

/** Returns `codec`, or throws BAD_ARGUMENTS if it is not a codec. */
export function checkedCodec<T>(codec: Codec<T>): Codec<T> {
  if (typeof codec?.encode === 'function' && typeof codec.decode === 'function') return codec;
  throw badArgument(`option codec must be json(), text or another object with encode and decode, not ${show(codec)}`);
}

/** Encodes a value into a private copy of its data. Throws BAD_ARGUMENTS if the codec rejects the value. */
export function encoded<T>(codec: Codec<T>, value: T, path: string): Uint8Array | string {
  try {
    if (isThenable(value)) throw new TypeError('it is a promise: await it first');
    const data: Uint8Array | string | undefined = codec.encode(value);
    if (data === undefined || isThenable(data))
      throw new TypeError(`the codec returned ${data === undefined ? data : 'a promise'} instead of data`);
    return copyOfData(data);
  } catch (cause) {
    throw new ZabError(
      'BAD_ARGUMENTS',
      `BAD_ARGUMENTS ${path}: the value cannot be stored: ${reasonOf(cause)}`,
      'not-done',
      path,
      {
        cause,
      },
    );
  }
}

/** Decodes data. Throws MARSHALLING_ERROR if the codec rejects it. */
export function decoded<T>(codec: Codec<T>, data: Uint8Array, path: string): T {
  try {
    return codec.decode(data);
  } catch (cause) {
    const what = `MARSHALLING_ERROR ${path}: the data cannot be read: ${reasonOf(cause)}`;
    throw new ZabError('MARSHALLING_ERROR', what, 'not-done', path, { cause });
  }
}

const reasonOf = (cause: unknown): string => (cause instanceof Error ? cause.message : String(cause));
