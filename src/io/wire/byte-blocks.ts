import { allocBytes, viewOf } from '../../base/util/bytes.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';

/**
 * Creates small copies that share 64 KiB blocks. A separate allocation costs about a microsecond per copy in Node.js,
 * and a share of a block a tenth of that; in return, a retained copy keeps its block alive. So it suits data that is
 * dropped in roughly the order of creation: log entries and requests.
 */
export class ByteBlocks {
  #block: ArrayBufferLike = new ArrayBuffer(0);
  #used = 0;
  #size = 0;
  /** The last source and its location, cached because querying that takes as long as a copy. */
  #source: Uint8Array | null = null;
  #sourceMemory = this.#block;
  #sourceAt = 0;

  /** A copy of `bytes[start..end)`. Large ones get a separate allocation. */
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
