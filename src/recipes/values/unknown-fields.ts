import { bytesOf, type Codec, isCheckedJson, type Stored } from './codecs.ts';
import { isRecord, isSameValue } from './fingerprint.ts';

/* Many schemas strip the fields that they do not know. An update must not lose those that a newer program wrote. */

const utf8 = new TextDecoder();

/**
 * The data of an update, with the fields of the `old` data that the codec omits when it decodes that. They
 * are added only if they make no difference to this codec, so a field that it renames or interprets does not return.
 */
export function withUnknownFields<T>(
  codec: Codec<T, never>,
  old: () => Uint8Array | string | null,
  { data, value }: Stored<T>,
): Uint8Array | string {
  if (!isCheckedJson(codec) || typeof data !== 'string') return data;
  try {
    const written: unknown = JSON.parse(data);
    const before = bytesOf(old() ?? '');
    // The update's function can have changed the value that it got, so that is decoded again.
    if (before.length === 0 || !copyUnknown(JSON.parse(utf8.decode(before)), codec.decode(before), written))
      return data;
    const merged = JSON.stringify(written);
    return isSameValue(codec.decode(bytesOf(merged)), value) ? merged : data;
  } catch {
    return data;
  }
}

/** Returns whether it has added a field to `written`. The elements of arrays cannot be matched, so it skips them. */
function copyUnknown(old: unknown, seen: unknown, written: unknown): boolean {
  if (!isRecord(old) || !isRecord(seen) || !isRecord(written)) return false;
  let hasCopied = false;
  for (const [name, value] of Object.entries(old)) {
    if (Object.hasOwn(seen, name)) hasCopied = copyUnknown(value, seen[name], written[name]) || hasCopied;
    else if (!Object.hasOwn(written, name)) {
      // An assignment to `__proto__` would not create a field.
      Object.defineProperty(written, name, { value, enumerable: true });
      hasCopied = true;
    }
  }
  return hasCopied;
}
