import { allocBytes, viewOf } from '../util/bytes.ts';
import { THRESHOLDS } from '../util/thresholds.ts';

/**
 * Makes small copies that share blocks of 64 KiB. Memory of its own costs about a microsecond per
 * copy in Node, a share of a block a tenth of that; in return a copy that is kept keeps its block
 * alive. So it is for things that are dropped in about the order they were made: log entries,
 * requests.
 */
export class ByteBlocks {
  #block: ArrayBufferLike = new ArrayBuffer(0);
  #used = 0;
  #size = 0;
  /** The last bytes that were copied from, and where they are: to ask for that takes as long as a copy. */
  #source: Uint8Array | null = null;
  #sourceMemory = this.#block;
  #sourceAt = 0;

  /** A copy of `bytes[start..end)`. Large ones get memory of their own. */
  copy(bytes: Uint8Array, start: number, end: number): Uint8Array {
    const length = end - start;
    if (bytes !== this.#source) {
      this.#source = bytes;
      this.#sourceMemory = bytes.buffer;
      this.#sourceAt = bytes.byteOffset;
    }
    const copy = length > THRESHOLDS.copyBlockBytes / 4 ? allocBytes(length) : this.#take(length);
    copy.set(new Uint8Array(this.#sourceMemory, this.#sourceAt + start, length));
    return copy;
  }

  #take(length: number): Uint8Array {
    if (this.#used + length > this.#size) {
      this.#block = allocBytes(THRESHOLDS.copyBlockBytes).buffer;
      this.#size = THRESHOLDS.copyBlockBytes;
      this.#used = 0;
    }
    this.#used += length;
    return viewOf(this.#block, this.#used - length, length);
  }
}
