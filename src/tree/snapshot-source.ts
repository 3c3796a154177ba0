import type Long from 'long';
import type { SnapshotDigest, SnapshotHead, SnapshotSource, ZnodeRecord } from '../model/records.ts';
import { ZXID_NONE } from '../model/zxid.ts';
import { AVERSION, CTIME, CVERSION, CZXID, longAt, MTIME, MZXID, numberAt, OWNER, PZXID, sharedLong, VERSION } from './row.ts';
import { ACL_KEY, type Walk, type ZnodeTable } from './znode-table.ts';

/** A slice ends when its paths and data are this long, because a znode may have a megabyte. */
const SLICE_BYTES = 0x20000;

/** A walk over the table in slices, while transactions go on. */
export class TreeSnapshot implements SnapshotSource {
  readonly #walk: Walk;

  constructor(
    readonly table: ZnodeTable,
    readonly zxid: Long,
    readonly head: SnapshotHead,
    readonly readDigest: () => SnapshotDigest | null,
  ) {
    this.#walk = table.walk(table.find(''));
  }

  next(limit: number): readonly ZnodeRecord[] {
    const out: ZnodeRecord[] = [];
    for (let bytes = 0; out.length < limit && bytes < SLICE_BYTES; ) {
      const slot = this.table.step(this.#walk);
      if (slot === 0) break;
      const znode = recordOf(this.table, slot);
      bytes += znode.path.length + (znode.data === null ? 0 : znode.data.length);
      out.push(znode);
    }
    return out;
  }

  digest(): SnapshotDigest | null {
    return this.readDigest();
  }

  close(): void {
    this.table.close(this.#walk);
  }
}

function recordOf(table: ZnodeTable, slot: number): ZnodeRecord {
  const words = table.words(slot);
  const czxid = longAt(words, CZXID);
  return {
    path: table.path(slot),
    data: table.data(slot),
    aclKey: table.get(slot, ACL_KEY),
    czxid,
    mzxid: sharedLong(words[MZXID], words[MZXID + 1], czxid),
    ctime: numberAt(words, CTIME),
    mtime: numberAt(words, MTIME),
    version: words[VERSION],
    cversion: words[CVERSION],
    aversion: words[AVERSION],
    ephemeralOwner: sharedLong(words[OWNER], words[OWNER + 1], ZXID_NONE),
    pzxid: sharedLong(words[PZXID], words[PZXID + 1], czxid),
  };
}
