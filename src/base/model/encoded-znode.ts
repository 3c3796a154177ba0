/* Offsets of the fields after the data, and their total size (docs/internals/protocol/files.md#snapshots). */
const CZXID = 8;
const MZXID = 16;
const CTIME = 24;
const MTIME = 32;
const VERSION = 40;
const PZXID = 60;
export const STAT_BYTES = 68;
const SLASH = 0x2f;

/**
 * A view of a znode's bytes in a snapshot. A large tree loads most znodes directly from these bytes, which allocates no
 * strings or objects. One instance is reused for many znodes.
 * @internal
 */
export class EncodedZnode {
  bytes: Uint8Array = new Uint8Array(0);
  /** A view of `bytes`, for faster word reads. */
  #view = new DataView(this.bytes.buffer);
  /** The offsets of the path and the data. */
  path = 0;
  data = 0;
  pathLength = 0;
  /** -1 for none. */
  dataLength = 0;
  /** The offset of the other fields. */
  #stat = 0;

  /**
   * Points at the znode at `at` and returns where it ends; -1 if that is beyond `end`, or if it is not a znode below
   * the root.
   */
  read(bytes: Uint8Array, at: number, end: number): number {
    if (at + 4 > end) return -1;
    if (bytes !== this.bytes) {
      this.bytes = bytes;
      this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    }
    const view = this.#view;
    const pathLength = view.getInt32(at);
    const data = at + 8 + pathLength;
    if (pathLength < 2 || data > end) return -1;
    const dataLength = view.getInt32(data - 4);
    const stat = data + Math.max(0, dataLength);
    if (dataLength < -1 || stat + STAT_BYTES > end) return -1;
    this.path = at + 4;
    this.pathLength = pathLength;
    this.data = data;
    this.dataLength = dataLength;
    this.#stat = stat;
    return stat + STAT_BYTES;
  }

  /** Whether it is a direct child of `parent`, and the path is ASCII. */
  isChildOf(parent: string): boolean {
    const { bytes, path, pathLength } = this;
    const { length } = parent;
    if (pathLength < length + 2 || bytes[path + length] !== SLASH) return false;
    for (let i = 0; i < length; i++)
      if (bytes[path + i] !== parent.charCodeAt(i) || bytes[path + i] > 0x7f) return false;
    for (let i = length + 1; i < pathLength; i++) if (bytes[path + i] === SLASH || bytes[path + i] > 0x7f) return false;
    return true;
  }

  /** Whether it is unchanged since its creation, and has never had an owner or children. */
  get isAsCreated(): boolean {
    const view = this.#view;
    const at = this.#stat;
    let other = 0;
    for (let i = 0; i < 8; i += 4) {
      const zxid = view.getInt32(at + CZXID + i);
      other |= zxid ^ view.getInt32(at + MZXID + i);
      other |= zxid ^ view.getInt32(at + PZXID + i);
      other |= view.getInt32(at + CTIME + i) ^ view.getInt32(at + MTIME + i);
    }
    for (let i = VERSION; i < PZXID; i += 4) other |= view.getInt32(at + i);
    return other === 0;
  }

  get aclKey(): number {
    return this.#view.getInt32(this.#stat) * 2 ** 32 + this.#view.getUint32(this.#stat + 4);
  }

  /** Writes the zxid and the time of the creation as four words. */
  putCreation(words: Int32Array, at: number): void {
    const view = this.#view;
    const from = this.#stat;
    words[at] = view.getInt32(from + CZXID);
    words[at + 1] = view.getInt32(from + CZXID + 4);
    words[at + 2] = view.getInt32(from + CTIME);
    words[at + 3] = view.getInt32(from + CTIME + 4);
  }
}
