import { type Octets, octetsFromBytes, octetsToBytes } from '../../base/util/bytes.ts';

/** Authentication failed, or the peer violated the SASL protocol. The message contains no secrets. */
export class SaslError extends Error {}

/** The directives of a message by name: the bytes of each value, without quotes. */
export type Directives = ReadonlyMap<string, Octets>;

/** The maximum message size in RFC 2831. */
const MAX_BYTES = 4096;
/** One directive, then a comma or the end: a quoted value with `\` before any byte, or a bare one. */
const DIRECTIVE = /[\s,]*([^\s=,"]+)\s*=\s*(?:"((?:[^"\\]|\\[\0-\xff])*)"|([^\s,"]*))\s*(?:,|$)/y;

/** Parses `name="value",name=value`. If a directive is repeated, the first one wins. */
export function readDirectives(message: Uint8Array): Directives {
  if (message.length > MAX_BYTES)
    throw new SaslError(`a message of ${message.length} bytes exceeds the limit of ${MAX_BYTES} for its directives`);
  const text = octetsFromBytes(message);
  const found = new Map<string, Octets>();
  DIRECTIVE.lastIndex = 0;
  for (let at = 0; at < text.length; at = DIRECTIVE.lastIndex) {
    const match = DIRECTIVE.exec(text);
    if (match === null)
      throw new SaslError(`the message of ${text.length} bytes has no valid directive at offset ${at}`);
    const [, name, quoted, bare] = match;
    if (!found.has(name)) found.set(name, (quoted?.replaceAll(/\\([\0-\xff])/g, '$1') ?? bare) as Octets);
  }
  return found;
}

/** A value in quotes. */
export const quote = (value: Octets): string => `"${value.replaceAll(/["\\]/g, '\\$&')}"`;

/** The message with these directives, whose values are written as they are. */
export function writeDirectives(directives: Readonly<Record<string, string>>): Uint8Array {
  const text = Object.entries(directives).map(([name, value]) => `${name}=${value}`);
  return octetsToBytes(text.join(',') as Octets);
}
