import { Op } from '../base/model/codes.ts';
import { octetsFromText, readInt, unpooledBytes } from '../base/util/bytes.ts';
import { inner } from './paths.ts';

/**
 * Offsets in a transaction of its type, and of the length and bytes of its first path
 * (docs/internals/protocol/transactions.md).
 */
const TYPE_AT = 28;
const LENGTH_AT = 32;
const PATH_AT = 36;
const SLASH = 0x2f;

/** Selects one znode, or a subtree. */
export class PathFilter {
  /** The root is "". */
  readonly #path: string;
  /** What the paths of the selected descendants begin with; null if there are none. */
  readonly #prefix: string | null;
  /** The path as transactions encode it. */
  readonly #bytes: Uint8Array;

  constructor(path: string, isRecursive: boolean) {
    this.#path = inner(path);
    this.#prefix = isRecursive ? `${this.#path}/` : null;
    this.#bytes = unpooledBytes(octetsFromText(path));
  }

  has(path: string): boolean {
    return (this.#prefix !== null && path.startsWith(this.#prefix)) || inner(path) === this.#path;
  }

  /** Whether an encoded transaction is worth decoding. Most are not, and this takes a tenth of the time. */
  mayConcern(txn: Uint8Array): boolean {
    const type = readInt(txn, TYPE_AT);
    if (type === Op.createSession || type === Op.error) return false;
    if (type === Op.closeSession) return true;
    if (type !== Op.multi) return this.#beginsAt(txn, PATH_AT, PATH_AT + readInt(txn, LENGTH_AT));
    for (let at = txn.indexOf(SLASH, PATH_AT); at >= 0; at = txn.indexOf(SLASH, at + 1)) {
      if (this.#beginsAt(txn, at, txn.length)) return true;
    }
    return false;
  }

  /** Whether the path, or one with it as a prefix, is at that offset. */
  #beginsAt(txn: Uint8Array, at: number, end: number): boolean {
    const bytes = this.#bytes;
    if (at + bytes.length > end) return false;
    for (let i = 0; i < bytes.length; i++) if (txn[at + i] !== bytes[i]) return false;
    return true;
  }
}
