/** Differs in each process, so that texts which collide by chance do not collide on every server. */
const SEED = Math.floor(Math.random() * 2 ** 32) | 0;

/**
 * A 32-bit hash in which every bit depends on every character. It is not cryptographic: collisions can be constructed,
 * so a table must bound its work for them, as tree/store/path-index.ts does.
 */
export function textHash(text: string): number {
  const { length } = text;
  let hash = SEED ^ length;
  let i = 0;
  // Four at a time, because each multiplication waits for the one before it.
  for (; i + 3 < length; i += 4) {
    const even = text.charCodeAt(i) | (text.charCodeAt(i + 2) << 16);
    const odd = text.charCodeAt(i + 1) | (text.charCodeAt(i + 3) << 16);
    // A character beyond ASCII would overlap its neighbour, so the rest is mixed one by one.
    if (((even | odd) & 0xff80ff80) !== 0) break;
    hash = Math.imul(hash ^ even ^ (odd << 8), 0x9e3779b1) ^ (hash >>> 15);
  }
  for (; i < length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x9e3779b1) ^ (hash >>> 15);
  return mixed(hash);
}

/** The hash of the text encoded in `length` ASCII bytes. */
export function asciiHash(bytes: Uint8Array, at: number, length: number): number {
  const end = at + length;
  let hash = SEED ^ length;
  let i = at;
  for (; i + 3 < end; i += 4) {
    const four = bytes[i] ^ (bytes[i + 1] << 8) ^ (bytes[i + 2] << 16) ^ (bytes[i + 3] << 24);
    hash = Math.imul(hash ^ four, 0x9e3779b1) ^ (hash >>> 15);
  }
  for (; i < end; i++) hash = Math.imul(hash ^ bytes[i], 0x9e3779b1) ^ (hash >>> 15);
  return mixed(hash);
}

function mixed(hash: number): number {
  let h = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return h ^ (h >>> 16);
}
