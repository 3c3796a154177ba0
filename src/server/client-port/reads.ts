import type Long from 'long';
import { Err, Op, Perms } from '../../base/model/codes.ts';
import type { Id } from '../../base/model/records.ts';
import { octetsFromText } from '../../base/util/bytes.ts';
import type { Access } from '../../client/session/access.ts';
import { namesOf } from '../../client/session/authentication.ts';
import {
  type MultiReadResult,
  writeAclAndStat,
  writeClientInfos,
  writeDataAndStat,
  writeMultiReadResults,
  writeNames,
  writeStat,
} from '../../io/wire/client-replies.ts';
import {
  type MultiReadRequest,
  type ReadRequest,
  type WatchingReadRequest,
  WatchMode,
} from '../../io/wire/client-requests.ts';
import type { JuteWriter } from '../../io/wire/jute.ts';
import { MODE_PATH, modeOf } from '../../tree/create-mode.ts';
import { inner } from '../../tree/paths.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import type { WatchTable } from '../../tree/watches.ts';
import { ListingCache } from './listing-cache.ts';

/** The maximum size of a multiRead reply, in bytes. A small request can name a large znode thousands of times. */
const MAX_MULTI_READ = 16 << 20;

/** The approximate size of a result in a reply, in bytes. */
function sizeOf(result: MultiReadResult): number {
  if (result.type === Op.getData) return 80 + (result.data?.length ?? 0);
  let size = 13;
  if (result.type === Op.getChildren) for (const name of result.children) size += 4 + name.length;
  return size;
}

/** The session that reads. */
export interface ReadingSession {
  readonly sessionId: Long;
}

/**
 * Serves reads from the local tree, with the checks of docs/internals/protocol/znodes.md#checks-of-a-request. Paths are
 * not validated, because no znode has an invalid one.
 */
export class Reads<W extends ReadingSession> {
  readonly #tree: () => ZnodeTree;
  readonly #access: Access;
  readonly #watches: WatchTable<W>;
  readonly #listingShare: number;
  /** Weak, so that a replaced tree is freed. */
  readonly #listings = new WeakMap<ZnodeTree, ListingCache>();

  constructor(tree: () => ZnodeTree, access: Access, watches: WatchTable<W>, listingShare: number) {
    this.#listingShare = listingShare;
    this.#tree = tree;
    this.#access = access;
    this.#watches = watches;
  }

  /**
   * Writes the body of the reply to `w`. If it returns an error the caller discards what was
   * written.
   */
  answer(reader: W, record: ReadRequest, auth: readonly Id[], w: JuteWriter): number {
    switch (record.op) {
      case Op.getData:
      case Op.exists:
      case Op.getChildren:
      case Op.getChildren2:
        return this.#watching(reader, record, auth, w);
      case Op.getAcl:
        return this.#getAcl(record.path, auth, w);
      case Op.getAllChildrenNumber:
        return this.#getAllChildrenNumber(record.path, auth, w);
      case Op.getEphemerals:
        writeNames(w, this.#tree().getEphemerals(reader.sessionId, record.prefix));
        return Err.ok;
      case Op.multiRead:
        return this.#multiRead(record, auth, w);
      case Op.whoAmI:
        writeClientInfos(w, namesOf(auth));
        return Err.ok;
      case Op.checkWatches:
        return this.#watches.check(record.path, record.kind, reader) ? Err.ok : Err.noWatcher;
      case Op.removeWatches:
        return this.#watches.remove(record.path, record.kind, reader) ? Err.ok : Err.noWatcher;
      case Op.addWatch:
        this.#watches.addPersistent(record.path, reader, record.mode === WatchMode.persistentRecursive);
        // An ErrorResponse (docs/internals/protocol/encoding.md#operation-codes).
        w.int(Err.ok);
        return Err.ok;
      default:
        return Err.unimplemented;
    }
  }

  #watching(reader: W, record: WatchingReadRequest, auth: readonly Id[], w: JuteWriter): number {
    const { op, path, watch } = record;
    const tree = this.#tree();
    const slot = tree.table.find(inner(path));
    if (op === Op.exists) {
      // The only path that a read rejects.
      if (path.includes('\0')) return Err.badArguments;
      // As in ZooKeeper since 3.8.4 (ZOOKEEPER-2590): the existence and Stat of a znode can be secrets too.
      if (slot !== 0 && !this.#access.permitsSlot(slot, Perms.READ, auth)) return Err.noAuth;
      // A watch on a missing znode waits for its creation.
      if (watch) this.#watches.addData(path, reader);
      if (slot === 0) return Err.noNode;
      writeStat(w, tree.stat(slot));
      return Err.ok;
    }
    if (slot === 0) return op === Op.getData && path.startsWith(MODE_PATH) ? this.#getMode(path, auth, w) : Err.noNode;
    if (!this.#access.permitsSlot(slot, Perms.READ, auth)) return Err.noAuth;
    if (op === Op.getData) {
      if (watch) this.#watches.addData(path, reader);
      writeDataAndStat(w, tree.table.data(slot), tree.stat(slot));
      return Err.ok;
    }
    if (watch) this.#watches.addChild(path, reader);
    const stat = tree.stat(slot);
    this.#listingsOf(tree).write(w, slot, stat);
    if (op === Op.getChildren2) writeStat(w, stat);
    return Err.ok;
  }

  #getMode(path: string, auth: readonly Id[], w: JuteWriter): number {
    const tree = this.#tree();
    const slot = tree.table.find(path.slice(MODE_PATH.length));
    if (slot === 0) return Err.noNode;
    if (!this.#access.permitsSlot(slot, Perms.READ, auth)) return Err.noAuth;
    writeDataAndStat(w, octetsFromText(JSON.stringify(modeOf(tree.table.words(slot)))), tree.stat(slot));
    return Err.ok;
  }

  #listingsOf(tree: ZnodeTree): ListingCache {
    const listings = this.#listings.get(tree) ?? new ListingCache(tree, this.#listingShare);
    this.#listings.set(tree, listings);
    return listings;
  }

  #getAcl(path: string, auth: readonly Id[], w: JuteWriter): number {
    const tree = this.#tree();
    const slot = tree.table.find(inner(path));
    if (slot === 0) return Err.noNode;
    if (!this.#access.permitsSlot(slot, Perms.READ | Perms.ADMIN, auth)) return Err.noAuth;
    writeAclAndStat(w, this.#access.shownAcl(slot, auth), tree.stat(slot));
    return Err.ok;
  }

  #getAllChildrenNumber(path: string, auth: readonly Id[], w: JuteWriter): number {
    const allowed = this.#access.permits(path, Perms.READ, auth);
    if (allowed === undefined) return Err.noNode;
    if (!allowed) return Err.noAuth;
    w.int(this.#tree().getAllChildrenNumber(path)!);
    return Err.ok;
  }

  #multiRead({ ops }: MultiReadRequest, auth: readonly Id[], w: JuteWriter): number {
    const results: MultiReadResult[] = [];
    let size = 0;
    for (const { op, path } of ops) {
      const result = this.#readPart(op, path, auth);
      size += sizeOf(result);
      if (size > MAX_MULTI_READ) return Err.badArguments;
      results.push(result);
    }
    writeMultiReadResults(w, results);
    return Err.ok;
  }

  #readPart(op: number, path: string, auth: readonly Id[]): MultiReadResult {
    const tree = this.#tree();
    const slot = tree.table.find(inner(path));
    if (slot === 0) return { type: Op.error, err: Err.noNode };
    if (!this.#access.permitsSlot(slot, Perms.READ, auth)) return { type: Op.error, err: Err.noAuth };
    if (op === Op.getChildren) return { type: op, children: tree.table.childNames(slot) };
    return { type: Op.getData, data: tree.table.data(slot), stat: tree.stat(slot) };
  }
}
