import { orElse } from '../../base/util/exceptions.ts';
import { type JsonLimits, parseLimitedJson } from '../../base/util/json.ts';
import { type Codec, json, text } from './codecs.ts';

/* The JSON that recipes store for themselves. Any client can overwrite it, and every participant then reads it. */

/** A record is a single value or a flat object. The limits leave room for later releases. */
const LIMITS: JsonLimits = { depth: 8, containers: 1000 };

/** Throws a SyntaxError if the text is not JSON, or exceeds the limits. */
export const parseRecord = (data: string): unknown => parseLimitedJson(data, LIMITS);

export const recordCodec = <T>(): Codec<T> => ({
  encode: json<T>().encode,
  decode: (data) => parseRecord(text.decode(data)) as T,
});

/** Empty for a record that is missing or corrupt. */
export const fieldsIn = (data: string | undefined): Readonly<Record<string, unknown>> =>
  orElse(() => Object(data && parseRecord(data)), {});
