/** One value in DER, the encoding of certificates and of their stores. */
export interface DerValue {
  /** The first byte: class, whether it is constructed, and number. */
  readonly tag: number;
  readonly content: Uint8Array;
  /** All its bytes: tag, length and content. */
  readonly bytes: Uint8Array;
}

/**
 * The consecutive values in `bytes`, such as the content of a SEQUENCE. Throws a RangeError if the bytes are truncated
 * or not valid DER.
 */
export function readDer(bytes: Uint8Array): DerValue[] {
  const values: DerValue[] = [];
  for (let at = 0; at < bytes.length;) {
    const [start, length] = readLength(bytes, at + 1);
    const end = start + length;
    // A tag number of more than one byte occurs in no certificate.
    if (!(end <= bytes.length) || (bytes[at] & 0x1f) === 0x1f) throw new RangeError('is truncated or not valid DER');
    values.push({ tag: bytes[at], content: bytes.subarray(start, end), bytes: bytes.subarray(at, end) });
    at = end;
  }
  return values;
}

/**
 * The value at a path of indexes: the first among the values in `bytes`, each further one within the previous value.
 * Throws a RangeError if there is none.
 */
export function derAt(bytes: Uint8Array, ...path: readonly number[]): DerValue {
  let value: DerValue | undefined;
  for (const position of path) {
    value = readDer(value?.content ?? bytes)[position];
    if (value === undefined) throw new RangeError('does not have the expected structure');
  }
  return value as DerValue;
}

/** The offset and length of the content; the length is NaN if it is invalid. */
function readLength(bytes: Uint8Array, at: number): [start: number, length: number] {
  const first = bytes[at];
  if (first < 0x80) return [at + 1, first];
  const count = first - 0x80;
  if (!(count >= 1 && count <= 4)) return [at, Number.NaN];
  let length = 0;
  for (let i = 1; i <= count; i++) length = length * 256 + bytes[at + i];
  return [at + 1 + count, length];
}

/** Encodes one value, whose content is `parts` and has less than 64 KiB. */
export function writeDer(tag: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const content = parts.flatMap((part) => [...part]);
  const { length } = content;
  const long = length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Uint8Array.from([tag, ...(length < 0x80 ? [length] : long), ...content]);
}
