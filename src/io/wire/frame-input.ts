import { allocBytes, asBytes, readInt } from '../../base/util/bytes.ts';

/** The initial capacity for an incomplete frame, in bytes. */
const FIRST_BYTES = 1024;

const EMPTY = asBytes(new Uint8Array(0));

/**
 * The unconsumed bytes received on one connection. Complete frames in a chunk are read in place; the rest of a chunk is
 * copied, because the chunk can be reused.
 */
export class FrameInput {
  buf: Uint8Array = EMPTY;
  pos = 0;
  end = 0;
  /** Whether `buf` is a private buffer, as opposed to a network chunk. */
  #own = false;
  /** The number of future bytes to drop. */
  #skip = 0;

  get length(): number {
    return this.end - this.pos;
  }

  /** Adds a chunk; {@link keep} must be called before the end of the turn. */
  push(chunk: Uint8Array): void {
    if (this.#skip > 0) {
      const dropped = Math.min(this.#skip, chunk.length);
      this.#skip -= dropped;
      chunk = chunk.subarray(dropped);
    }
    if (this.pos === this.end) {
      this.buf = asBytes(chunk);
      this.pos = 0;
      this.end = chunk.length;
      this.#own = false;
      return;
    }
    this.#reserve(chunk.length);
    this.buf.set(chunk, this.end);
    this.end += chunk.length;
  }

  /** Copies the remaining bytes into a private buffer. */
  keep(): void {
    if (this.pos === this.end) {
      this.buf = EMPTY;
      this.pos = this.end = 0;
      this.#own = false;
    } else if (!this.#own) {
      this.#reserve(0);
    }
  }

  /** Reserves `more` bytes after the current content, in a private buffer. */
  #reserve(more: number): void {
    const { length } = this;
    if (this.#own && this.buf.length - this.end >= more) return;
    const fits = this.#own && this.buf.length >= length + more;
    const target = fits ? this.buf : allocBytes(Math.max(FIRST_BYTES, 2 * (length + more)));
    target.set(this.buf.subarray(this.pos, this.end));
    this.buf = target;
    this.pos = 0;
    this.end = length;
    this.#own = true;
  }

  /** The int32 at `offset`; four bytes must be available there. */
  peekInt(offset: number): number {
    return readInt(this.buf, this.pos + offset);
  }

  /** Drops the next `n` bytes, including those that have not arrived yet. */
  skip(n: number): void {
    const dropped = Math.min(n, this.length);
    this.pos += dropped;
    this.#skip = n - dropped;
  }

  clear(): void {
    this.#skip = 0;
    this.pos = this.end;
    this.keep();
  }
}
