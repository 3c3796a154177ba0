import { messageOf, orElse, orUndefined } from '../../base/util/exceptions.ts';
import { type Codec, checkOf, encoded, roundTrip, type Stored, text, unstorable } from './codecs.ts';
import { FunctionResult } from './function-result.ts';
import type { StoredJson } from './json-fields.ts';
import { OldValue } from './old-value.ts';

/* Encodes a value that a function has derived from the stored one. Each function throws BAD_ARGUMENTS. */

type Data = Uint8Array | string;

/** For an update. The `old` data is null for a missing value. */
export function updated<T, Input>(
  codec: Codec<T, Input>,
  old: () => Data | null,
  value: Input | FunctionResult<Input>,
  path: string,
): Stored<T> {
  return revised(codec, old, value, path, true);
}

/** For a write that replaces the whole value, and so the fields of the `old` data that the schema ignores. */
export function replaced<Input>(
  codec: Codec<unknown, Input>,
  old: Data | undefined,
  value: Input,
  path: string,
  room: number,
): Data {
  return old === undefined ? encoded(codec, value, path, room) : revised(codec, () => old, value, path, false).data;
}

function revised<T, Input>(
  codec: Codec<T, Input>,
  oldData: () => Data | null,
  result: Input | FunctionResult<Input>,
  path: string,
  keepsUnseen: boolean,
): Stored<T> {
  const value = result instanceof FunctionResult ? result.value : result;
  const check = checkOf(codec);
  const data = check === undefined ? null : oldData();
  if (check === undefined || data === null) return roundTrip(codec, value, path);
  const old = orUndefined(() => OldValue.of(check, typeof data === 'string' ? data : text.decode(data)));
  if (old === undefined) return roundTrip(codec, value, path);
  const canCopy = !(result instanceof FunctionResult) || result.canCopy;
  const written = roundTrip(codec, canCopy ? inputFor(old, value, path) : value, path);
  return {
    ...written,
    data: orElse(() => old.restore(value, written as StoredJson, keepsUnseen, canCopy), written.data),
  };
}

function inputFor<Input>(old: OldValue, value: Input, path: string): Input {
  try {
    return old.inputFor(value) as Input;
  } catch (cause) {
    // The codec has the better message for a cycle.
    if (cause instanceof RangeError) return value;
    throw unstorable(path, messageOf(cause), cause);
  }
}
