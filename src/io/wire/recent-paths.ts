import { readUtf8 } from '../../base/util/bytes.ts';
import { asciiHash } from '../../base/util/text-hash.ts';
import type { JuteReader } from './jute.ts';

const SLOTS = 1024;
/** For a longer path, the hash and the comparison would take longer than they save. */
const MAX_BYTES = 96;

const hashes = new Int32Array(SLOTS);
const paths: string[] = new Array(SLOTS).fill('');

/**
 * Like `r.text()`, but returns the same string again for a path that recurs. V8 interns each new string that a `Map`
 * looks up, which is a large part of applying a small write. A path is kept only from its second occurrence, so one that
 * never recurs stays cheap to collect.
 */
export function readRecentPath(r: JuteReader): string {
  const length = r.length();
  const { buf: bytes, pos: at } = r;
  if (length < 0 || length > MAX_BYTES || length > r.remaining) {
    r.pos -= 4;
    return r.text();
  }
  r.pos += length;
  const hash = asciiHash(bytes, at, length);
  const slot = hash & (SLOTS - 1);
  const recurs = hashes[slot] === hash;
  if (recurs && isEncodedAt(paths[slot], bytes, at, length)) return paths[slot];
  const path = readUtf8(bytes, at, at + length);
  hashes[slot] = hash;
  if (recurs) paths[slot] = path;
  return path;
}

/** Only ASCII can match. */
function isEncodedAt(text: string, bytes: Uint8Array, at: number, length: number): boolean {
  if (text.length !== length) return false;
  for (let i = 0; i < length; i++) if (text.charCodeAt(i) !== bytes[at + i] || bytes[at + i] > 0x7f) return false;
  return true;
}
