import { type Codec, encoded, roundTrip, type Stored } from './codecs.ts';
import { withUnknownFields } from './unknown-fields.ts';

type Data = Uint8Array | string;

/** Encodes the result of an update of the `old` data, which is null for a missing value. Throws BAD_ARGUMENTS. */
export function updated<T, Input>(
  codec: Codec<T, Input>,
  old: () => Data | null,
  value: Input,
  path: string,
): Stored<T> {
  const stored = roundTrip(codec, value, path);
  return { value: stored.value, data: withUnknownFields(codec, old, stored) };
}

/** Encodes a value that replaces the `old` data, from which it can have been derived. Throws BAD_ARGUMENTS. */
export function replaced<Input>(
  codec: Codec<unknown, Input>,
  _old: Data | undefined,
  value: Input,
  path: string,
): Data {
  return encoded(codec, value, path);
}
