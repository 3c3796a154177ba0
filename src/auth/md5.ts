import type { Octets } from '../util/bytes.ts';

/** How far each step rotates: four in turn, for each of the four rounds. */
const ROTATIONS = [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21];
/** What each of the 64 steps adds. */
const ADDENDS = [
  0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501, 0x698098d8,
  0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821, 0xf61e2562, 0xc040b340,
  0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8, 0x21e1cde6, 0xc33707d6, 0xf4d50d87,
  0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a, 0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c,
  0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70, 0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039,
  0xe6db99e5, 0x1fa27cf8, 0xc4ac5665, 0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92,
  0xffeff47d, 0x85845dd1, 0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb,
  0xeb86d391,
];

/** One block of 16 words into the state `h`. */
function mixBlock(h: Int32Array, words: Int32Array): void {
  let [a, b, c, d] = h;
  for (let i = 0; i < 64; i++) {
    const round = i >> 4;
    const f =
      round === 0 ? (b & c) | (~b & d) : round === 1 ? (d & b) | (~d & c) : round === 2 ? b ^ c ^ d : c ^ (b | ~d);
    const at = round === 0 ? i : round === 1 ? 5 * i + 1 : round === 2 ? 3 * i + 5 : 7 * i;
    const sum = (a + f + ADDENDS[i] + words[at & 15]) | 0;
    const bits = ROTATIONS[4 * round + (i & 3)];
    a = d;
    d = c;
    c = b;
    b = (b + ((sum << bits) | (sum >>> (32 - bits)))) | 0;
  }
  h[0] += a;
  h[1] += b;
  h[2] += c;
  h[3] += d;
}

/** MD5: 16 bytes. Only for SASL's DIGEST-MD5, which fixed the algorithm; not for anything new. */
export function md5(octets: Octets): Octets {
  const n = octets.length;
  const blocks = ((n + 8) >>> 6) + 1;
  const h = Int32Array.of(0x67452301, 0xefcdab89 | 0, 0x98badcfe | 0, 0x10325476);
  const words = new Int32Array(16);
  for (let block = 0; block < blocks; block++) {
    words.fill(0);
    for (let at = block * 64; at < (block + 1) * 64 && at <= n; at++) {
      words[(at >> 2) & 15] |= (at < n ? octets.charCodeAt(at) : 0x80) << (8 * (at & 3));
    }
    if (block === blocks - 1) {
      words[14] = n << 3;
      words[15] = Math.floor(n / 0x20000000);
    }
    mixBlock(h, words);
  }
  let out = '';
  for (let i = 0; i < 16; i++) out += String.fromCharCode((h[i >> 2] >>> (8 * (i & 3))) & 0xff);
  return out as Octets;
}

/** MD5 as 32 lower-case hexadecimal digits. */
export function md5Hex(octets: Octets): Octets {
  let out = '';
  for (const letter of md5(octets)) out += letter.charCodeAt(0).toString(16).padStart(2, '0');
  return out as Octets;
}
