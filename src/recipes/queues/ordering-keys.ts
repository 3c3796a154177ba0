import { hash } from 'node:crypto';
import { MAX_KEY_LENGTH } from '../../base/model/map-keys.ts';
import { orUndefined } from '../../base/util/exceptions.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { text } from '../values/codecs.ts';
import { type ElementName, KEY_PREFIX } from './layout.ts';

/*
 * The format of an element with an ordering key. Its name starts with a hash of the key, so the size of a listing does
 * not depend on the keys. Its data starts with a *header*, which is a line that has the key in JSON.
 */

const HASH_BYTES = 8;
const QUOTE = 0x22;
const NEWLINE = 0x0a;
/** The most bytes of a header. JSON needs up to six for a code unit. */
const MAX_HEADER = 6 * MAX_KEY_LENGTH + 3;

/** An ordering key as it is stored. */
export interface StoredKey {
  /** The start of the element's name. */
  readonly keyPrefix: string;
  readonly header: string;
}

/** What a producer has put. */
export interface Payload {
  readonly orderingKey: string | undefined;
  /** The encoded value. */
  readonly data: Uint8Array;
}

/** Throws BAD_ARGUMENTS. */
export function storedKey(key: string, path: string): StoredKey {
  if (typeof key !== 'string') throw badArgument(`the orderingKey must be a string, not ${show(key)}`, path);
  if (key.length > MAX_KEY_LENGTH)
    throw badArgument(`an orderingKey of ${key.length} characters exceeds the limit of ${MAX_KEY_LENGTH}`, path);
  const header = `${JSON.stringify(key)}\n`;
  return { keyPrefix: `${KEY_PREFIX}${hash('sha1', header).slice(0, 2 * HASH_BYTES)}-`, header };
}

/** The result is no view of the Buffer pool, because many puts can be pending. */
export const withHeader = ({ header }: StoredKey, encoded: Uint8Array | string): Uint8Array | string =>
  typeof encoded === 'string' ? header + encoded : new Uint8Array(Buffer.concat([Buffer.from(header), encoded]));

/** Splits an element's data. If an operator has replaced the header too, all of the data is the value. */
export function payloadOf(entry: Pick<ElementName, 'keyPrefix'> | undefined, stored: Uint8Array | null): Payload {
  const data = stored ?? new Uint8Array();
  const end = entry?.keyPrefix && data[0] === QUOTE ? data.subarray(0, MAX_HEADER).indexOf(NEWLINE) : -1;
  const orderingKey = end < 0 ? undefined : orUndefined((): string => JSON.parse(text.decode(data.subarray(0, end))));
  return { orderingKey, data: orderingKey === undefined ? data : data.subarray(end + 1) };
}
