import Long from 'long';
import type { Stat } from '../model/records.ts';
import { type Octets, octetsToBytes, octetsToText } from '../util/bytes.ts';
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
  sharedLong,
  shownOwner,
  VERSION,
} from './store/row.ts';

/** Stands for the number of children of a znode that is as it was created. */
export const AS_CREATED = -1;
/** For data with a Stat that exists already. */
const NO_WORDS = new Int32Array(4);

/**
 * A znode's data and Stat at one moment. Later changes of the tree do not show, and changing the
 * result does not change the tree. Reads copy plain integers, and the Stat object is made when it
 * is first used, because making it costs more than the read.
 */
export class ZnodeData {
  readonly #czxidHigh: number;
  readonly #czxidLow: number;
  readonly #ctimeHigh: number;
  readonly #ctimeLow: number;
  /** The rest of the Stat; null while it follows from zxid and time of the creation. */
  readonly #changed: ChangedStat | null;
  #stat: Stat | undefined;
  #bytes: Uint8Array | null | undefined;

  /**
   * `octets` is the data as a byte string, null for a znode without data; the stat words stand in
   * `words` from `at` on. With {@link AS_CREATED} only the zxid and the time of the creation do.
   */
  constructor(
    readonly octets: Octets | null,
    words: Int32Array,
    at: number,
    children: number,
  ) {
    // Short, so that V8 can put it into its callers.
    const time = children === AS_CREATED ? at + 2 : at + CTIME;
    this.#czxidHigh = words[at];
    this.#czxidLow = words[at + 1];
    this.#ctimeHigh = words[time];
    this.#ctimeLow = words[time + 1];
    this.#changed = children === AS_CREATED ? null : new ChangedStat(words, at, children);
    this.#stat = undefined;
    this.#bytes = undefined;
  }

  /** Data and Stat as a server sent them. */
  static of(octets: Octets | null, stat: Stat): ZnodeData {
    const data = withoutStat(octets);
    data.#stat = stat;
    return data;
  }

  get stat(): Stat {
    this.#stat ??= this.#makeStat();
    return this.#stat;
  }

  #makeStat(): Stat {
    const czxid = new Long(this.#czxidLow, this.#czxidHigh, true);
    const ctime = joined(this.#ctimeHigh, this.#ctimeLow);
    const dataLength = this.octets === null ? 0 : this.octets.length;
    return this.#changed === null
      ? createdStat(czxid, ctime, dataLength)
      : this.#changed.toStat(czxid, ctime, dataLength);
  }

  /**
   * The data as bytes (in Node a Buffer), or null for a znode without data. It is a private copy,
   * made at the first access.
   */
  get data(): Uint8Array | null {
    if (this.#bytes === undefined) this.#bytes = this.octets === null ? null : octetsToBytes(this.octets);
    return this.#bytes;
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

/** What changes of a znode have left in its Stat. */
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
      mzxid: sharedLong(this.#mzxidHigh, this.#mzxidLow, czxid),
      ctime,
      mtime: joined(this.#mtimeHigh, this.#mtimeLow),
      version: this.#version,
      cversion: (2 * this.#cversion - this.#children) | 0,
      aversion: this.#aversion,
      ephemeralOwner: shownOwner(this.#ownerHigh, this.#ownerLow),
      dataLength,
      numChildren: this.#children,
      pzxid: sharedLong(this.#pzxidHigh, this.#pzxidLow, czxid),
    };
  }
}

/** Outside of the class: esbuild renames a class that names itself, and `console.log` shows it. */
const withoutStat = (octets: Octets | null): ZnodeData => new ZnodeData(octets, NO_WORDS, 0, AS_CREATED);
