import type Long from 'long';
import { STAT_BYTES } from '../base/model/encoded-znode.ts';
import type { SnapshotDigest, SnapshotHead, SnapshotSource, ZnodeRecord } from '../base/model/records.ts';
import { sharedZxid, ZXID_NONE } from '../base/model/zxid.ts';
import { THRESHOLDS } from '../base/util/thresholds.ts';
import {
  AVERSION,
  CTIME,
  CVERSION,
  CZXID,
  longAt,
  MTIME,
  MZXID,
  numberAt,
  OWNER,
  PZXID,
  STAT_WORDS,
  VERSION,
  zxidAt,
} from './store/row.ts';
import { ACL_KEY, type Walk, type ZnodeTable } from './store/znode-table.ts';

const long = (word: number): number[] => [word, word + 1];
/** The stat words in snapshot order (docs/internals/protocol/files.md#snapshots). */
const STORED_ORDER = [
  ...[CZXID, MZXID, CTIME, MTIME].flatMap(long),
  VERSION,
  CVERSION,
  AVERSION,
  ...[OWNER, PZXID].flatMap(long),
];

/** A walk over the table in slices, while transactions continue. */
export class TreeSnapshot implements SnapshotSource {
  readonly #walk: Walk;
  /** Ephemerals that were deleted ahead of the walk, and that a replay needs. */
  readonly #early: ZnodeRecord[] = [];

  constructor(
    readonly table: ZnodeTable,
    readonly zxid: Long,
    readonly head: SnapshotHead,
    readonly digest: () => SnapshotDigest | null,
  ) {
    this.#walk = table.walk(table.find(''), (slot) => this.#early.push(recordOf(table, slot)));
  }

  next(limit: number): readonly ZnodeRecord[] {
    const out = this.#early.splice(0, limit);
    for (let bytes = 0; out.length < limit && bytes < THRESHOLDS.snapshotSliceBytes;) {
      const slot = this.table.step(this.#walk);
      if (slot === 0) break;
      const znode = recordOf(this.table, slot);
      bytes += znode.path.length + (znode.data === null ? 0 : znode.data.length);
      out.push(znode);
    }
    return out;
  }

  encode(bytes: Uint8Array, start: number, end: number): number {
    const { table } = this;
    const view = new DataView(bytes.buffer, bytes.byteOffset, end);
    let at = start;
    for (let slot = this.#walk.slot; slot !== 0; slot = this.#walk.slot) {
      const stat = table.encodeTexts(slot, view, at, end - STAT_BYTES);
      if (stat === -1) break;
      const aclKey = table.get(slot, ACL_KEY);
      view.setInt32(stat, aclKey >> 31);
      view.setInt32(stat + 4, aclKey);
      const words = table.words(slot);
      for (let i = 0; i < STAT_WORDS; i++) view.setInt32(stat + 8 + 4 * i, words[STORED_ORDER[i]]);
      at = stat + STAT_BYTES;
      table.step(this.#walk);
    }
    return at;
  }

  close(): void {
    this.table.close(this.#walk);
  }
}

export function recordOf(table: ZnodeTable, slot: number): ZnodeRecord {
  const words = table.words(slot);
  const czxid = zxidAt(words, CZXID);
  return {
    path: table.path(slot),
    data: table.data(slot),
    aclKey: table.get(slot, ACL_KEY),
    czxid,
    mzxid: sharedZxid(words[MZXID], words[MZXID + 1], czxid),
    ctime: numberAt(words, CTIME),
    mtime: numberAt(words, MTIME),
    version: words[VERSION],
    cversion: words[CVERSION],
    aversion: words[AVERSION],
    ephemeralOwner: (words[OWNER] | words[OWNER + 1]) === 0 ? ZXID_NONE : longAt(words, OWNER),
    pzxid: sharedZxid(words[PZXID], words[PZXID + 1], czxid),
  };
}
