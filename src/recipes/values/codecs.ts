import { ZabError } from '../../base/model/errors.ts';
import { isAscii, type Octets, octetsToBytes } from '../../base/util/bytes.ts';
import { messageOf, orElse } from '../../base/util/exceptions.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { copyOfData } from '../../client/session/copies.ts';
import { withDefaults } from './defaults.ts';
import { isStandardSchema, type StandardSchema, validated } from './standard-schema.ts';

/**
 * Converts values to znode data and back. Recipes decode what they are about to write, and refuse it if `decode` throws.
 *
 * `T` is the type that is read, and `Input` the type that is written. They differ for a schema with defaults or
 * transformations.
 */
export interface Codec<T, Input = T> {
  /** Throws for a value that cannot be stored. */
  encode(value: Input): Uint8Array | string;
  /** Throws for invalid data. Empty data is passed as an empty array. */
  decode(data: Uint8Array): T;
}

/** The codec of a schema, whose two types recipes infer separately. */
export interface SchemaCodec<T, Input = T> extends Codec<T, Input> {
  readonly standardSchema: StandardSchema<T, Input>;
}

/** A value with its stored form. */
export interface Stored<T> {
  readonly value: T;
  readonly data: Uint8Array | string;
}

/** What this library knows about its own codecs. A codec that is derived from one by spreading does not inherit it. */
interface Traits {
  /** `decode` accepts whatever `encode` returns, and does not transform it. */
  readonly isPlain?: boolean;
  /** `encode` without its check, for a caller that decodes the data anyway. */
  readonly serialize?: (value: unknown) => string;
  /** What `decode` applies to the parsed JSON. */
  readonly check?: (value: unknown) => unknown;
}

const TRAITS: unique symbol = Symbol.for('zab-ensemble.codec-traits');

const withTraits = <T, Input>(traits: Traits, codec: Codec<T, Input>): Codec<T, Input> =>
  Object.defineProperty(codec, TRAITS, { value: traits });

const traitsOf = (codec: object): Traits => (codec as { readonly [TRAITS]?: Traits })[TRAITS] ?? {};

const plain = <T>(codec: Codec<T>): Codec<T> => Object.freeze(withTraits({ isPlain: true }, codec));

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const utf8 = new TextEncoder();

/** Raw bytes. */
export const bytes: Codec<Uint8Array> = plain<Uint8Array>({
  encode: checkedBytes,
  decode: (data) => data,
});

/** UTF-8 text. */
export const text: Codec<string> = plain<string>({
  encode: (value) => {
    if (typeof value !== 'string') throw new TypeError(`${show(value)} is not a string`);
    return value;
  },
  decode: (data) => strict.decode(data),
});

/**
 * JSON that is validated by a synchronous [Standard Schema](https://standardschema.dev), such as one of Zod, Valibot or
 * ArkType. The schema's input is written, and stored with the defaults that the schema adds. Its output is read. It runs
 * on the parsed JSON in both cases.
 */
export function json<T, Input = T>(schema: StandardSchema<T, Input>): SchemaCodec<T, Input>;
/**
 * JSON. `check` validates the parsed value, on writing and on reading: it returns it as a `T` or throws. Without `check`
 * the data is assumed to be a `T`.
 */
export function json<T>(check?: (value: unknown) => T): Codec<T>;
export function json(validator?: StandardSchema<unknown> | ((value: unknown) => unknown)): Codec<unknown> {
  if (validator === undefined) return withTraits({ isPlain: true }, { encode: serialize, decode: parse });
  // ArkType's schemas are functions too.
  const isSchema = isStandardSchema(validator);
  const check = isSchema ? (value: unknown): unknown => validated(validator, value) : validator;
  if (typeof check !== 'function')
    throw badArgument(`json() takes a Standard Schema or a function, not ${show(validator)}`);
  const encode = (value: unknown): string => {
    const written = serialize(value);
    const output = ignoreRejection(check(JSON.parse(written)));
    return isThenable(output) ? written : withDefaults(check, written, output).data;
  };
  const decode = (data: Uint8Array): unknown => check(parse(data));
  return withTraits({ serialize, check }, { encode, decode, ...(isSchema && { standardSchema: validator }) });
}

const parse = (data: Uint8Array): unknown => JSON.parse(strict.decode(data));

function serialize(value: unknown): string {
  const written: string | undefined = JSON.stringify(value);
  if (written === undefined || (typeof value === 'number' && written === 'null')) {
    throw new TypeError(`${show(value)} cannot be represented in JSON`);
  }
  if (written.includes('{}')) JSON.stringify(value, refuseOpaque);
  return written;
}

/** A number as decimal text, as kazoo's `Counter` stores it. */
export const decimal: Codec<number> = plain<number>({
  encode: (value) => String(checkedNumber(value)),
  decode: (data) => {
    const digits = strict.decode(data).trim();
    if (!/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(digits)) throw new TypeError('it is not a decimal number');
    return checkedNumber(Number(digits));
  },
});

/** A 32-bit integer, as Curator's `SharedCount` stores it. */
export const int: Codec<number> = plain<number>({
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
export const long: Codec<number> = plain<number>({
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

/** Integers pass through this memory, because a view of a small array makes V8 move that array out of its heap. */
const scratch = new Uint8Array(8);
const scratchView = new DataView(scratch.buffer);

function filled(size: number, fill: (view: DataView) => void): Uint8Array {
  fill(scratchView);
  return scratch.slice(0, size);
}

/** The view is valid until the next call. */
function viewOf(data: Uint8Array, size: number): DataView {
  if (data.length !== size) throw new RangeError(`it has ${data.length} bytes instead of ${size}`);
  scratch.set(data);
  return scratchView;
}

const BARE_SCHEMA = 'option codec is a schema: pass json(schema)';

/** Returns `codec`, or throws BAD_ARGUMENTS if it is not a codec. */
export function checkedCodec<T, Input>(codec: Codec<T, Input>): Codec<T, Input> {
  if (typeof codec?.encode === 'function' && typeof codec.decode === 'function') return codec;
  if (isStandardSchema(codec)) throw badArgument(BARE_SCHEMA);
  throw badArgument(`option codec must be json(), text or another object with encode and decode, not ${show(codec)}`);
}

/**
 * The codec for a recipe in which `undefined` stands for a missing value. It rejects that result, and the verdict of a
 * predicate that was passed to `json` as a check. Other recipes accept both, as their releases did. They also accept
 * a schema with `encode` and `decode`, as Zod's have, which works only if it converts bytes.
 */
export function definiteCodec<T, Input>(codec: Codec<T, Input>): Codec<T, Input> {
  if (isStandardSchema(codec)) throw badArgument(BARE_SCHEMA);
  const traits = traitsOf(checkedCodec(codec));
  if (traits.isPlain) return codec;
  const check = 'standardSchema' in codec ? undefined : traits.check;
  const advice = 'it must return the value, and throw if that is invalid';
  const checked = (parsed: unknown): T => {
    const value = check!(parsed);
    if (value === undefined || (typeof value === 'boolean' && value !== parsed))
      throw new TypeError(`the check of json() returned ${value}: ${advice}`);
    return value as T;
  };
  const decode = (data: Uint8Array): T => {
    const value = check ? checked(parse(data)) : codec.decode(data);
    if (value === undefined) throw new TypeError(`the codec decoded it as undefined: ${advice}`);
    return value;
  };
  return withTraits(traits, { encode: (value) => codec.encode(value), decode });
}

/** Whether this is `json` with a schema or a check, which can omit fields of the data. */
export const isCheckedJson = (codec: object): boolean => traitsOf(codec).check !== undefined;

/** Whether data that a codec has rejected violates a built-in format, so that no schema or check would accept it. */
export function isMalformed(codec: object, data: Uint8Array): boolean {
  if (!isCheckedJson(codec)) return traitsOf(codec).isPlain === true;
  return orElse(() => parse(data), undefined) === undefined;
}

/** A private copy of the bytes that a reader receives. */
export const bytesOf = (data: Uint8Array | string): Uint8Array =>
  typeof data === 'string' ? utf8.encode(data) : new Uint8Array(data ?? []);

/**
 * Encodes a value into a private copy of its data. Throws BAD_ARGUMENTS if the codec rejects the value, or would reject
 * the data.
 */
export function encoded<Input>(codec: Codec<unknown, Input>, value: Input, path: string): Uint8Array | string {
  return roundTrip(codec, value, path).data;
}

/** Like {@link encoded}, with the value as the codec's check returns it. */
export function roundTrip<T, Input>(codec: Codec<T, Input>, value: Input, path: string): Stored<T> {
  const data = unverified(codec, value, path);
  if (traitsOf(codec).isPlain) return { value: value as unknown as T, data };
  return verified(codec, data, path);
}

function verified<T>(codec: Codec<T, never>, data: Uint8Array | string, path: string): Stored<T> {
  let value: T;
  try {
    value = ignoreRejection(codec.decode(bytesOf(data)));
  } catch (cause) {
    throw unstorable(path, `readers would reject it: ${reasonOf(cause, codec)}`, cause);
  }
  const { check } = traitsOf(codec);
  if (check === undefined || typeof data !== 'string' || isThenable(value)) return { value, data };
  try {
    return withDefaults(check, data, value) as Stored<T>;
  } catch (cause) {
    throw unstorable(path, reasonOf(cause, codec), cause);
  }
}

/**
 * Like {@link encoded}, for the value that stands in for a missing one. Returns null for a placeholder that `decode`
 * rejects, which must not be stored. A schema allows none, because only it can turn an input into an output.
 */
export function encodedInitial<Input>(
  codec: Codec<unknown, Input>,
  value: Input,
  path: string,
): Uint8Array | string | null {
  if (traitsOf(codec).isPlain || 'standardSchema' in codec) return encoded(codec, value, path);
  const data = unverified(codec, value, path);
  return orElse(() => verified(codec, data, path).data, null);
}

function unverified<Input>(codec: Codec<unknown, Input>, value: Input, path: string): Uint8Array | string {
  try {
    if (isThenable(value)) throw new TypeError('it is a promise: await it first');
    const { serialize } = traitsOf(codec);
    const data: Uint8Array | string | undefined = serialize ? serialize(value) : codec.encode(value);
    if (data === undefined || isThenable(data))
      throw new TypeError(`the codec returned ${data === undefined ? data : 'a promise'} instead of data`);
    return copyOfData(data);
  } catch (cause) {
    throw unstorable(path, reasonOf(cause, codec), cause);
  }
}

const unstorable = (path: string, reason: string, cause: unknown): ZabError =>
  new ZabError('BAD_ARGUMENTS', `BAD_ARGUMENTS ${path}: the value cannot be stored: ${reason}`, 'not-done', path, {
    cause,
  });

/** An async `decode` or check reports only to readers, which await it. On writing, nothing would handle its promise. */
function ignoreRejection<T>(value: T): T {
  if (isThenable(value)) value.then(undefined, () => {});
  return value;
}

/** Decodes data. Throws MARSHALLING_ERROR if the codec rejects it. */
export function decoded<T>(codec: Pick<Codec<T>, 'decode'>, data: Uint8Array, path: string): T {
  try {
    return codec.decode(data);
  } catch (cause) {
    throw undecodable(path, cause, codec);
  }
}

export function undecodable(path: string, cause: unknown, codec: object = {}): ZabError {
  const what = `MARSHALLING_ERROR ${path}: the data cannot be read: ${reasonOf(cause, codec)}`;
  return new ZabError('MARSHALLING_ERROR', what, 'not-done', path, { cause });
}

/** `decode` for data as the tree stores it. ASCII is its own text, so JSON rarely needs a detour through bytes. */
export function octetsDecoder<T>(codec: Codec<T, never>): (data: Octets) => T {
  return (data) => (codec.decode === parse && isAscii(data) ? JSON.parse(data) : codec.decode(octetsToBytes(data)));
}

function reasonOf(cause: unknown, codec: object): string {
  const reason = orElse(() => String(cause instanceof Error ? cause.message : cause), undefined) ?? messageOf(cause);
  return isStandardSchema(codec) ? `${reason} (${BARE_SCHEMA})` : reason;
}
