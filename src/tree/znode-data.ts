import type Long from 'long';
import type { Stat } from '../base/model/records.ts';
import { makeZxid, sharedZxid } from '../base/model/zxid.ts';
import { type Octets, octetsToBytes, octetsToText, unpooledBytes } from '../base/util/bytes.ts';
import {
  AVERSION,
  CTIME,
  CVERSION,
  createdStat,
  joined,
  MTIME,
  MZXID,
  OWNER,
  PZXID,
  shownOwner,
  VERSION,
} from './store/row.ts';

/** Passed as the number of children for a znode that is unchanged since its creation. */
export const AS_CREATED = -1;
/** For data whose Stat already exists. */
const NO_WORDS = new Int32Array(4);

/**
 * A point-in-time copy of a znode's data and Stat. It does not reflect later changes to the tree, and modifying it does
 * not change the tree. Reads copy plain integers, and the Stat object is created on first use, because creating it
 * costs more than the read.
 */
export class ZnodeData {
  readonly #czxidHigh: number;
  readonly #czxidLow: number;
  readonly #ctimeHigh: number;
  readonly #ctimeLow: number;
  /** The rest of the Stat; null if it follows from the zxid and time of the creation. */
  readonly #changed: ChangedStat | null;
  #stat: Stat | undefined;
  #bytes: Uint8Array | null | undefined;

  /**
   * `octets` is the data as a byte string, or null for a znode without data. The stat words are in `words` at `at`;
   * with `AS_CREATED`, only the zxid and the time of the creation are.
   * @internal
   */
  constructor(
    /**
     * The data as a byte string; use `data` or `text()`.
     * @internal
     */
    readonly octets: Octets | null,
    words: Int32Array,
    at: number,
    children: number,
  ) {
    // The constructor is short, so that V8 can inline it.
    const time = children === AS_CREATED ? at + 2 : at + CTIME;
    this.#czxidHigh = words[at];
    this.#czxidLow = words[at + 1];
    this.#ctimeHigh = words[time];
    this.#ctimeLow = words[time + 1];
    this.#changed = children === AS_CREATED ? null : new ChangedStat(words, at, children);
    this.#stat = undefined;
    this.#bytes = undefined;
  }

  /**
   * Wraps the data and Stat that a server sent.
   * @internal
   */
  static of(octets: Octets | null, stat: Stat): ZnodeData {
    const data = withoutStat(octets);
    data.#stat = stat;
    return data;
  }

  /** The znode's metadata. */
  get stat(): Stat {
    this.#stat ??= this.#makeStat();
    return this.#stat;
  }

  #makeStat(): Stat {
    const czxid = makeZxid(this.#czxidHigh, this.#czxidLow);
    const ctime = joined(this.#ctimeHigh, this.#ctimeLow);
    const dataLength = this.octets === null ? 0 : this.octets.length;
    return this.#changed === null
      ? createdStat(czxid, ctime, dataLength)
      : this.#changed.toStat(czxid, ctime, dataLength);
  }

  /**
   * The data as bytes (a Buffer in Node.js), or null for a znode without data. It is a private copy, created on first
   * access. A small Buffer keeps the pool of Node.js alive, so copy it with `new Uint8Array(data)` to cache it.
   */
  get data(): Uint8Array | null {
    if (this.#bytes === undefined) this.#bytes = this.octets === null ? null : octetsToBytes(this.octets);
    return this.#bytes;
  }

  /** Keeps `data` out of the Buffer pool, for a znode that is retained. @internal */
  unpooled(): this {
    this.#bytes = this.octets === null ? null : unpooledBytes(this.octets);
    return this;
  }

  /** The data decoded as UTF-8; '' for null data. */
  text(): string {
    return this.octets === null ? '' : octetsToText(this.octets);
  }

  /** The data parsed as JSON; null for null data. Throws SyntaxError when the data is not JSON. */
  json(): unknown {
    return this.octets === null ? null : JSON.parse(this.text());
  }
}

/** The Stat fields that can change after a znode's creation. */
class ChangedStat {
  readonly #mzxidHigh: number;
  readonly #mzxidLow: number;
  readonly #pzxidHigh: number;
  readonly #pzxidLow: number;
  readonly #mtimeHigh: number;
  readonly #mtimeLow: number;
  readonly #version: number;
  readonly #cversion: number;
  readonly #aversion: number;
  readonly #ownerHigh: number;
  readonly #ownerLow: number;
  readonly #children: number;

  constructor(words: Int32Array, at: number, children: number) {
    this.#mzxidHigh = words[at + MZXID];
    this.#mzxidLow = words[at + MZXID + 1];
    this.#pzxidHigh = words[at + PZXID];
    this.#pzxidLow = words[at + PZXID + 1];
    this.#mtimeHigh = words[at + MTIME];
    this.#mtimeLow = words[at + MTIME + 1];
    this.#version = words[at + VERSION];
    this.#cversion = words[at + CVERSION];
    this.#aversion = words[at + AVERSION];
    this.#ownerHigh = words[at + OWNER];
    this.#ownerLow = words[at + OWNER + 1];
    this.#children = children;
  }

  toStat(czxid: Long, ctime: number, dataLength: number): Stat {
    return {
      czxid,
      mzxid: sharedZxid(this.#mzxidHigh, this.#mzxidLow, czxid),
      ctime,
      mtime: joined(this.#mtimeHigh, this.#mtimeLow),
      version: this.#version,
      cversion: (2 * this.#cversion - this.#children) | 0,
      aversion: this.#aversion,
      ephemeralOwner: shownOwner(this.#ownerHigh, this.#ownerLow),
      dataLength,
      numChildren: this.#children,
      pzxid: sharedZxid(this.#pzxidHigh, this.#pzxidLow, czxid),
    };
  }
}

/** Outside the class: esbuild renames a class that refers to itself, and `console.log` shows that name. */
const withoutStat = (octets: Octets | null): ZnodeData => new ZnodeData(octets, NO_WORDS, 0, AS_CREATED);
