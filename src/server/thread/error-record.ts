import { DataError, type ErrorCode, type Outcome, TlsError, type TlsFault, ZabError } from '../../base/model/errors.ts';
import { InvariantError } from '../../base/util/assert.ts';
import { asError, isError } from '../../base/util/exceptions.ts';

/** A serialised error. Structured cloning between threads preserves only the built-in error classes. */
export interface ErrorRecord {
  readonly type: 'DataError' | 'TlsError' | 'ZabError' | 'InvariantError' | 'Error';
  readonly name: string;
  readonly message: string;
  readonly stack: string | undefined;
  /** The error's own primitive properties, such as the `code` of a system error. */
  readonly fields: Readonly<Record<string, string | number | boolean>>;
  readonly cause: ErrorRecord | null;
}

const isPlain = (value: unknown): value is string | number | boolean =>
  ['string', 'number', 'boolean'].includes(typeof value);

function typeOf(error: Error): ErrorRecord['type'] {
  // Before ZabError, their base class.
  if (error instanceof TlsError) return 'TlsError';
  if (error instanceof DataError) return 'DataError';
  if (error instanceof ZabError) return 'ZabError';
  return error instanceof InvariantError ? 'InvariantError' : 'Error';
}

export function errorRecord(error: Error): ErrorRecord {
  const { name, message, stack, cause } = error;
  const fields = Object.fromEntries(Object.entries(error).filter(([, value]) => isPlain(value)));
  return {
    type: typeOf(error),
    name,
    message,
    stack,
    fields,
    cause: cause === undefined ? null : errorRecord(asError(cause)),
  };
}

/** Recreates an error, with its class if that is one that can stop a node. */
export function errorOf(record: ErrorRecord): Error {
  const { name, message, stack, fields, cause } = record;
  const options = cause === null ? undefined : { cause: errorOf(cause) };
  return Object.assign(ofClass(record, options), { name, message, stack }, fields);
}

function ofClass({ type, message, fields }: ErrorRecord, options: ErrorOptions | undefined): Error {
  const { code, outcome, path } = fields;
  if (type === 'DataError') return new DataError(code as DataError['code'], message, options);
  if (type === 'TlsError') return new TlsError(fields.fault as TlsFault, message, outcome as Outcome);
  if (type === 'ZabError')
    return new ZabError(code as ErrorCode, message, outcome as Outcome, path as string | undefined, options);
  return type === 'InvariantError' ? new InvariantError(message, options) : new Error(message, options);
}

interface SerializedError {
  readonly error: ErrorRecord;
}

type Fields = Readonly<Record<string, unknown>>;

/** Serialises the fields of a log line. */
export const serializeFields = (fields: Fields): Fields =>
  Object.fromEntries(
    Object.entries(fields).map(([name, value]) => {
      if (isError(value)) return [name, { error: errorRecord(value) }];
      return [name, isPlain(value) ? value : String(value)];
    }),
  );

/** Deserialises the fields of a log line, including their errors. */
export const deserializeFields = (fields: Fields): Fields =>
  Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      name,
      isPlain(value) ? value : errorOf((value as SerializedError).error),
    ]),
  );
