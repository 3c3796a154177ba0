import type { JsonOf } from '../../api/procedures.ts';
import { ZabError } from '../../base/model/errors.ts';
import { DECIMAL, INT, LONG, type NumberFormat } from '../../base/model/number-formats.ts';
import { isAscii, type Octets, octetsFromBytes, octetsToBytes, unpooledBytes } from '../../base/util/bytes.ts';
import { messageOf, orElse, orUndefined, ownMessageOf } from '../../base/util/exceptions.ts';
import { losslessJson } from '../../base/util/lossless-json.ts';
import { isThenable } from '../../base/validation/rules.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { copyOfData } from '../../client/session/copies.ts';
import { withDefaults } from './defaults.ts';
import { isSameValue } from './fingerprint.ts';
import { suspectsIn, withoutIgnored } from './ignored-fields.ts';
import type { Check, StoredJson } from './json-fields.ts';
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
  /** What `decode` applies to the parsed JSON. */
  readonly check?: Check;
  readonly format?: NumberFormat;
  /** What the codec was made from, if another object can be the same codec. */
  readonly origin?: object;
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
 * ArkType. The schema's input is written, and stored with the defaults that the schema adds and without the fields that it
 * ignores. Its output is read. It runs on the parsed JSON in both cases.
 */
export function json<T, Input = T>(schema: StandardSchema<T, Input>): SchemaCodec<T, Input>;
/**
 * JSON that `check` validates after parsing, on writing and on reading: it returns the value as a `T` or throws. The
 * fields that it ignores are not stored.
 */
export function json<T>(check: (value: unknown) => T): Codec<T>;
/**
 * JSON that is not validated. A `T` is written, and its {@link JsonOf} is read, in which a `Date` is a string. Every
 * form of `json` refuses a value that JSON would lose, such as `NaN`, an `Error`, a `Map`, a `Long` or bytes.
 */
export function json<T>(): [JsonOf<T>] extends [T] ? Codec<T> : SchemaCodec<JsonOf<T>, T | JsonOf<T>>;
export function json(validator?: StandardSchema<unknown> | ((value: unknown) => unknown)): Codec<unknown> {
  if (validator === undefined) {
    const codec = withTraits({ isPlain: true, origin: ANY_VALUE }, { encode: anyJson, decode: parse });
    return Object.defineProperty(codec, 'standardSchema', { value: ANY_VALUE });
  }
  // ArkType's schemas are functions too.
  const isSchema = isStandardSchema(validator);
  if (!isSchema && typeof validator !== 'function')
    throw badArgument(`json() takes a Standard Schema or a function, not ${show(validator)}`);
  const check: Check = isSchema
    ? Object.assign((value: unknown) => validated(validator, value), { isSchema })
    : (value) => definite(validator(value), value);
  const encode = (value: unknown): string => {
    const written = losslessJson(value);
    return storedJson(check, written, check(JSON.parse(written))).data;
  };
  const decode = (data: Uint8Array): unknown => check(parse(data));
  return withTraits({ check, origin: validator }, { encode, decode, ...(isSchema && { standardSchema: validator }) });
}

/** What to store for the `input` that `check` has turned into `output`. Throws if each reader would get another value. */
function storedJson(check: Check, input: string, output: unknown): StoredJson {
  if (orElse(() => JSON.stringify(output) === input, false)) return { data: input, value: output };
  const root: unknown = JSON.parse(input);
  if (isSameValue(root, output)) return { data: input, value: output };
  const suspects = suspectsIn(root, output, [], []);
  const filled = withDefaults(check, input, output, root);
  return { data: withoutIgnored(check, filled, suspects), value: filled.value };
}

const anyJson = (value: unknown): string => losslessJson(value);

const ANY_VALUE: StandardSchema<unknown> = { '~standard': { version: 1, validate: (value) => ({ value }) } };

const parse = (data: Uint8Array): unknown => JSON.parse(strict.decode(data));

function numeric(format: NumberFormat): Codec<number> {
  const encode = (value: number): Uint8Array | string => {
    if (typeof value !== 'number' || !format.holds(value))
      throw new RangeError(`${show(value)} is not ${format.range}`);
    const data = format.write(value);
    if (format === DECIMAL) return data;
    // A small array stays in V8's heap, unlike a Buffer.
    const bytes = new Uint8Array(data.length);
    for (let i = 0; i < data.length; i++) bytes[i] = data.charCodeAt(i);
    return bytes;
  };
  const decode = (data: Uint8Array): number => format.read(octetsFromBytes(data));
  return Object.freeze(withTraits({ isPlain: true, format }, { encode, decode }));
}

/** A number as decimal text, as kazoo's `Counter` stores it. */
export const decimal: Codec<number> = numeric(DECIMAL);

/** A 32-bit integer, as Curator's `SharedCount` stores it. */
export const int: Codec<number> = numeric(INT);

/**
 * A 64-bit integer, as Curator's `DistributedAtomicLong` stores it. Only safe integers (up to 2^53 - 1) are supported.
 */
export const long: Codec<number> = numeric(LONG);

/** Undefined unless the codec is `int`, `long` or `decimal`. */
export const numberFormatOf = (codec: object): NumberFormat | undefined => traitsOf(codec).format;

function checkedBytes(value: Uint8Array): Uint8Array {
  if (!(value instanceof Uint8Array)) throw new TypeError(`${show(value)} is not a Uint8Array`);
  return value;
}

/** Returns `codec`, or throws BAD_ARGUMENTS if it is not a codec. A schema of Zod has `encode` and `decode` too. */
export function checkedCodec<T, Input>(codec: Codec<T, Input>): Codec<T, Input> {
  if (isStandardSchema(codec)) throw badArgument('option codec is a schema: pass json(schema)');
  if (typeof codec?.encode === 'function' && typeof codec.decode === 'function') return codec;
  throw badArgument(`option codec must be json(), text or another object with encode and decode, not ${show(codec)}`);
}

const RETURN_THE_VALUE = 'it must return the value, and throw if that is invalid';

/** Refuses the verdict of a predicate, and the result of an assertion. */
function definite(value: unknown, parsed: unknown): unknown {
  if (value !== undefined && (typeof value !== 'boolean' || value === parsed)) return synchronous(value);
  throw new TypeError(`the check of json() returned ${value}: ${RETURN_THE_VALUE}`);
}

/** Calls `decode`. In every recipe `undefined` stands for a missing value. */
function decodedBy<T>(codec: Pick<Codec<T>, 'decode'>, data: Uint8Array): T {
  const value = codec.decode(data);
  if (value === undefined) throw new TypeError(`the codec decoded it as undefined: ${RETURN_THE_VALUE}`);
  return synchronous(value);
}

export const isPlainJson = ({ decode }: Pick<Codec<unknown>, 'decode'>): boolean => decode === parse;

/** Whether one codec can stand for the other. */
export const isSameCodec = (a: object, b: object): boolean => (traitsOf(a).origin ?? a) === (traitsOf(b).origin ?? b);

/** What `json` with a schema or a check applies to the parsed JSON. */
export const checkOf = (codec: object): Check | undefined => traitsOf(codec).check;

/** Whether this is `json` with a schema or a check, which can omit fields of the data. */
export const isCheckedJson = (codec: object): boolean => traitsOf(codec).check !== undefined;

/** Whether data that a codec has rejected violates a built-in format, so that no schema or check would accept it. */
export function isMalformed(codec: object, data: Uint8Array): boolean {
  if (!isCheckedJson(codec)) return traitsOf(codec).isPlain === true;
  return orUndefined(() => parse(data)) === undefined;
}

/** A private copy of the bytes that a reader receives. */
export const bytesOf = (data: Uint8Array | string): Uint8Array =>
  typeof data === 'string' ? utf8.encode(data) : new Uint8Array(data ?? []);

/**
 * Encodes a value into a private copy of its data. Throws BAD_ARGUMENTS if the codec rejects the value, or would reject
 * the data. Plain JSON that needs more than `room` bytes can be refused before it is built.
 */
export function encoded<Input>(
  codec: Codec<unknown, Input>,
  value: Input,
  path: string,
  room?: number,
): Uint8Array | string {
  const data = unverified(codec, value, path, room);
  return traitsOf(codec).isPlain ? data : verified(codec, data, path).data;
}

/** Like {@link encoded}, with the value that readers get. */
export function roundTrip<T, Input>(codec: Codec<T, Input>, value: Input, path: string): Stored<T> {
  const data = unverified(codec, value, path);
  if (!traitsOf(codec).isPlain) return verified(codec, data, path);
  return { value: isPlainJson(codec) ? JSON.parse(data as string) : value, data };
}

function verified<T>(codec: Codec<T, never>, data: Uint8Array | string, path: string): Stored<T> {
  let value: T;
  try {
    value = decodedBy(codec, bytesOf(data));
  } catch (cause) {
    throw unstorable(path, `readers would reject it: ${reasonOf(cause)}`, cause);
  }
  const { check } = traitsOf(codec);
  if (check === undefined || typeof data !== 'string') return { value, data };
  try {
    return storedJson(check, data, value) as Stored<T>;
  } catch (cause) {
    throw unstorable(path, reasonOf(cause), cause);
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

function unverified<Input>(
  codec: Codec<unknown, Input>,
  value: Input,
  path: string,
  room?: number,
): Uint8Array | string {
  try {
    if (isThenable(value)) throw new TypeError('it is a promise: await it first');
    if (codec.encode === anyJson) return losslessJson(value, room);
    // The caller decodes the data, which runs the check. That can drop fields, so the size is still unknown.
    const data: Uint8Array | string | undefined = isCheckedJson(codec) ? losslessJson(value) : codec.encode(value);
    if (data === undefined || isThenable(data))
      throw new TypeError(`the codec returned ${data === undefined ? data : 'a promise'} instead of data`);
    return copyOfData(data);
  } catch (cause) {
    throw unstorable(path, reasonOf(cause), cause);
  }
}

export const unstorable = (path: string, reason: string, cause: unknown): ZabError =>
  new ZabError('BAD_ARGUMENTS', `BAD_ARGUMENTS ${path}: the value cannot be stored: ${reason}`, 'not-done', path, {
    cause,
  });

/** An async `decode` or check could not stop a write, and readers would get its promise. */
function synchronous<T>(value: T): T {
  if (!isThenable(value)) return value;
  value.then(undefined, () => {});
  throw new TypeError('the codec is asynchronous: do asynchronous validation before the write');
}

/** Decodes data. Throws MARSHALLING_ERROR if the codec rejects it. */
export function decoded<T>(codec: Pick<Codec<T>, 'decode'>, data: Uint8Array, path: string): T {
  try {
    return decodedBy(codec, data);
  } catch (cause) {
    throw undecodable(path, cause);
  }
}

export function undecodable(path: string, cause: unknown): ZabError {
  const what = `MARSHALLING_ERROR ${path}: the data cannot be read: ${reasonOf(cause)}`;
  return new ZabError('MARSHALLING_ERROR', what, 'not-done', path, { cause });
}

/** `decode` for data as the tree stores it. ASCII is its own text, so JSON rarely needs a detour through bytes. */
export function octetsDecoder<T>(codec: Codec<T, never>): (data: Octets) => T {
  const { format, isPlain, check } = traitsOf(codec);
  if (format !== undefined) return format.read as (data: Octets) => T;
  // The application's codec can keep a view of the data inside an instance, where a map cannot replace it by a copy.
  const toBytes = isPlain || check !== undefined ? octetsToBytes : unpooledBytes;
  return (data) => (isPlainJson(codec) && isAscii(data) ? JSON.parse(data) : decodedBy(codec, toBytes(data)));
}

const reasonOf = (cause: unknown): string => orUndefined(() => ownMessageOf(cause)) ?? messageOf(cause);
