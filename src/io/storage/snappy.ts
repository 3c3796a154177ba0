import { uncompress } from 'snappyjs';
import { allocBytes } from '../../base/util/bytes.ts';
import { SnapshotError } from '../wire/snapshot.ts';

/* The stream format of snappy-java, in which ZooKeeper compresses snapshots (docs/internals/protocol/files.md). */

const MAGIC = [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0];
/** The magic bytes, the version of the writer, and the lowest version that can read the stream. */
const HEADER_BYTES = 16;
const VERSION = 1;
const LENGTH_BYTES = 4;
/** The limit for a block, compressed or not. ZooKeeper's blocks hold 32 KiB. */
const MAX_BLOCK_BYTES = 1 << 20;

/** Whether the first bytes of a file are those of a Snappy stream. */
export const isSnappy = (start: ArrayLike<number>): boolean => start[0] === MAGIC[0] && start[1] === MAGIC[1];

const invalid = (reason: string, incomplete = false): SnapshotError =>
  new SnapshotError(`invalid Snappy data: ${reason}`, incomplete);

const uint32At = (bytes: Uint8Array, at: number): number =>
  new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getUint32(at);

/** Decompresses one stream, holding one block at a time. Throws {@link SnapshotError} for invalid data. */
export class SnappyDecoder {
  readonly #take: (chunk: Uint8Array) => void;
  #expected: 'header' | 'length' | 'block' = 'header';
  /** The part that is being collected, and its offset in the stream. */
  #part = allocBytes(HEADER_BYTES);
  #offset = 0;
  #filled = 0;

  /** `take` receives each decompressed block, and can keep it. */
  constructor(take: (chunk: Uint8Array) => void) {
    this.#take = take;
  }

  push(chunk: Uint8Array): void {
    for (let at = 0; at < chunk.length;) {
      const piece = chunk.subarray(at, at + this.#part.length - this.#filled);
      this.#part.set(piece, this.#filled);
      this.#filled += piece.length;
      at += piece.length;
      if (this.#filled === this.#part.length) this.#consume(this.#part);
    }
  }

  /** The format has no end marker, so only the snapshot itself shows whether entire blocks are missing. */
  end(): void {
    if (this.#expected === 'header') checkMagic(this.#part.subarray(0, this.#filled));
    if (this.#expected !== 'length' || this.#filled > 0)
      throw invalid(`unexpected end of file at offset ${this.#offset + this.#filled}`, true);
  }

  #consume(part: Uint8Array): void {
    let nextBytes = LENGTH_BYTES;
    if (this.#expected === 'header') checkHeader(part);
    else if (this.#expected === 'block') this.#take(decompressBlock(part, this.#offset));
    else {
      nextBytes = uint32At(part, 0);
      if (nextBytes === 0 || nextBytes > MAX_BLOCK_BYTES)
        throw invalid(`a block length of ${nextBytes} bytes at offset ${this.#offset}`);
    }
    this.#expected = this.#expected === 'length' ? 'block' : 'length';
    this.#offset += part.length;
    this.#part = allocBytes(nextBytes);
    this.#filled = 0;
  }
}

function checkMagic(start: Uint8Array): void {
  if (start.some((byte, i) => i < MAGIC.length && byte !== MAGIC[i])) throw invalid('incorrect header');
}

function checkHeader(header: Uint8Array): void {
  checkMagic(header);
  const required = uint32At(header, 12);
  if (required > VERSION) throw invalid(`unknown version ${required}`);
}

function decompressBlock(block: Uint8Array, offset: number): Uint8Array {
  const size = outputSize(block);
  try {
    const output = size <= MAX_BLOCK_BYTES ? uncompress(block, size) : undefined;
    if (output?.length === size) return output;
  } catch {
    // The library's errors do not say more than the one below.
  }
  throw invalid(`the block at offset ${offset} is corrupt`);
}

/**
 * Adds up the lengths of a block's elements; Infinity if one of them overruns the block. snappyjs does not compare this
 * with the declared size, and loops forever on a literal whose length is negative as a signed integer.
 */
function outputSize(block: Uint8Array): number {
  let size = 0;
  // The declared size is a varint.
  let at = block.findIndex((byte) => byte < 0x80) + 1;
  while (at < block.length) {
    const kind = block[at] & 3;
    let length = (block[at++] >>> 2) + 1;
    if (kind === 0) {
      // A long literal has its length in the next one to four bytes, in little-endian order.
      if (length > 60) {
        const end = at + length - 60;
        length = 1;
        for (let weight = 1; at < end; weight *= 256) length += block[at++] * weight;
      }
      at += length;
    } else {
      // A copy has an offset of one, two or four bytes.
      if (kind === 1) length = ((length - 1) & 7) + 4;
      at += 1 << (kind - 1);
    }
    size += length;
  }
  return at === block.length ? size : Number.POSITIVE_INFINITY;
}
