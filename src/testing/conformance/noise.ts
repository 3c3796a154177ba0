/**
 * Returns bytes that neither repeat nor compress, so that every shift or swap of pieces changes them. `mark` selects
 * the sequence. They are a view into a larger buffer, like most bytes that a node sends.
 */
export function noise(length: number, mark = 0): Uint8Array {
  const words = new Int32Array((length >>> 2) + 3);
  let state = Math.imul(2 * mark + 1, 0x9e3779b1);
  for (let i = 0; i < words.length; i++) {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    words[i] = state;
  }
  return new Uint8Array(words.buffer, 5, length);
}

/** Says how bytes that are too many to print differ, or returns undefined if they are equal. */
export function bytesDifference(actual: Uint8Array, expected: Uint8Array): string | undefined {
  if (actual.length !== expected.length) return `${actual.length} bytes instead of ${expected.length}`;
  for (let i = equalWords(actual, expected); i < actual.length; i++)
    if (actual[i] !== expected[i]) return `byte ${i} is ${actual[i]} instead of ${expected[i]}`;
  return undefined;
}

/** Returns the offset of the first four bytes that differ. The suites compare many MiB, for which bytes are too slow. */
function equalWords(a: Uint8Array, b: Uint8Array): number {
  const x = new DataView(a.buffer, a.byteOffset);
  const y = new DataView(b.buffer, b.byteOffset);
  const last = a.length - 4;
  let at = 0;
  while (at <= last && x.getInt32(at, true) === y.getInt32(at, true)) at += 4;
  return at;
}
