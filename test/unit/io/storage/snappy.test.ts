import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { ZXID_NONE } from '../../../../src/base/model/zxid.ts';
import { SnappyDecoder } from '../../../../src/io/storage/snappy.ts';
import { SnapshotError, SnapshotFileReader } from '../../../../src/io/wire/snapshot.ts';
import { unpack } from './datadirs.ts';
import { framed, SNAPPY_HEADER, snappyStream } from './snappy.ts';

function decode(stream: Uint8Array, chunkBytes = stream.length): Uint8Array[] {
  const blocks: Uint8Array[] = [];
  const decoder = new SnappyDecoder((block) => blocks.push(block));
  for (let at = 0; at < stream.length; at += chunkBytes) decoder.push(stream.subarray(at, at + chunkBytes));
  decoder.end();
  return blocks;
}

/** Why the stream is not a valid snapshot; undefined if it is one. */
function faultOf(stream: Uint8Array): SnapshotError | undefined {
  const reader = new SnapshotFileReader(ZXID_NONE, { begin() {}, nodes() {}, end() {} });
  try {
    for (const block of decode(stream)) reader.push(block);
    reader.end();
    return undefined;
  } catch (error) {
    if (error instanceof SnapshotError) return error;
    throw error;
  }
}

const [apache] = [...unpack('standalone-snappy')]
  .flatMap(([name, bytes]) => (name.endsWith('.snappy') ? [bytes] : []))
  .sort((a, b) => b.length - a.length);

it.each([1, 7, 0x4000])('decompresses block by block from chunks of %i bytes', (chunkBytes) => {
  const noise = (length: number): Buffer => createHash('shake256', { outputLength: length }).digest();
  const bytes = Buffer.concat([noise(70), Buffer.alloc(5000), noise(40_000), Buffer.alloc(25_000, 'abc')]);
  const blocks = decode(snappyStream(bytes), chunkBytes);
  expect(blocks.map(({ length }) => length)).toEqual([32_768, 32_768, 4534]);
  expect(Buffer.concat(blocks).equals(bytes)).toBe(true);
});

it('decodes a literal with a four-byte length and a copy with a four-byte offset', () => {
  const block = Buffer.from('05fc0100000061620b02000000', 'hex');
  expect(Buffer.concat(decode(Buffer.concat([SNAPPY_HEADER, framed(block)]))).toString()).toBe('ababa');
});

it('reports a truncated snapshot of Apache ZooKeeper as incomplete', () => {
  expect(faultOf(apache)).toBeUndefined();
  const lengths = [0, 5, 15, 16, 18, 20, 21, apache.length >> 1, apache.length - 1];
  expect(lengths.filter((length) => faultOf(apache.subarray(0, length))?.incomplete !== true)).toEqual([]);
});

it('never reads different content from a snapshot with a changed byte', () => {
  const content = Buffer.concat(decode(apache));
  for (let at = 0; at < apache.length; at += 3) {
    const changed = Buffer.from(apache);
    changed[at] ^= 1 << (at % 8);
    if (faultOf(changed) === undefined) expect(Buffer.concat(decode(changed)).equals(content), `${at}`).toBe(true);
  }
});

const withBlock = (hex: string, length?: number): Buffer =>
  Buffer.concat([SNAPPY_HEADER, framed(Buffer.from(hex, 'hex'), length)]);

it.each([
  ['another format', Buffer.from('packed'), 'incorrect header'],
  ['a later version', Buffer.concat([SNAPPY_HEADER.subarray(0, 15), Buffer.of(2)]), 'unknown version 2'],
  ['an empty block', withBlock(''), 'a block length of 0 bytes at offset 16'],
  ['a block of 4 GiB', withBlock('00', 0xffffffff), 'a block length of 4294967295 bytes at offset 16'],
  ['a declared size of 2 GiB', withBlock('ffffffff070061'), 'the block at offset 20 is corrupt'],
  ['less content than declared', withBlock('020061'), 'the block at offset 20 is corrupt'],
  ['more content than declared', withBlock('01046162'), 'the block at offset 20 is corrupt'],
  [
    'a block that expands beyond the limit',
    snappyStream(Buffer.alloc(2 << 20), 2 << 20),
    'the block at offset 20 is corrupt',
  ],
  ['a copy from before the block', withBlock('0500610102'), 'the block at offset 20 is corrupt'],
  ['a copy without an offset', withBlock('05006101'), 'the block at offset 20 is corrupt'],
  ['a negative literal length', withBlock('00fcfaffffff'), 'the block at offset 20 is corrupt'],
])('reports %s as corruption', (_, stream, reason) => {
  expect(faultOf(stream)).toMatchObject({ incomplete: false, message: `invalid Snappy data: ${reason}` });
});
