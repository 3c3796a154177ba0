/** Differs in each process, so that an attacker cannot choose colliding strings. No result reveals it. */
const SEED = Math.floor(Math.random() * 2 ** 32) | 0;

/** A 32-bit hash in which every bit depends on every character. */
export function textHash(text: string): number {
  const { length } = text;
  let hash = SEED ^ length;
  let i = 0;
  // Four at a time, because each multiplication waits for the one before it.
  for (; i + 3 < length; i += 4) {
    const four =
      text.charCodeAt(i) ^
      (text.charCodeAt(i + 1) << 8) ^
      (text.charCodeAt(i + 2) << 16) ^
      (text.charCodeAt(i + 3) << 24);
    hash = Math.imul(hash ^ four, 0x9e3779b1) ^ (hash >>> 15);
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
