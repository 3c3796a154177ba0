import type Long from 'long';
import { Op } from '../base/model/codes.ts';
import type { SnapshotDigest, SnapshotHead, SnapshotSource, Txn, ZnodeRecord } from '../base/model/records.ts';
import { compareZxid } from '../base/model/zxid.ts';
import { DIGEST_VERSION, isDigested, NodeDigester, Sum64 } from './digest.ts';
import { inner } from './paths.ts';
import { recordOf } from './snapshot-source.ts';
import { CZXID, putStat, STAT_WORDS, zxidAt } from './store/row.ts';
import type { Walk } from './store/znode-table.ts';
import type { ZnodeTree } from './tree.ts';

const OPEN = new WeakMap<ZnodeTree, Set<ExactSnapshot>>();

/**
 * A snapshot of a tree exactly as it was when the snapshot was opened, for readers that get no log. It
 * is copy-on-write: a znode that changes before the walk reaches it is saved first. It always ends with
 * a digest, which proves that it is exact.
 */
export class ExactSnapshot implements SnapshotSource {
  readonly zxid: Long;
  readonly head: SnapshotHead;
  readonly #tree: ZnodeTree;
  readonly #walk: Walk;
  /** By slot: 1 if the znode was written or saved. */
  readonly #taken: Uint8Array;
  readonly #saved = new Map<number, ZnodeRecord>();
  /** After the walk: the saved znodes that it did not visit, children first. */
  #deleted: ZnodeRecord[] | undefined;
  readonly #sum = new Sum64();
  readonly #digester = new NodeDigester();
  readonly #words = new Int32Array(STAT_WORDS);

  /** With `root`, it has that subtree, and also some other znodes that change while it is open. */
  constructor(tree: ZnodeTree, root = '/') {
    this.zxid = tree.lastZxid;
    this.head = { sessions: [...tree.sessions.values()], acls: tree.acls.entries() };
    this.#tree = tree;
    this.#walk = tree.table.walk(tree.table.find(inner(root)));
    this.#taken = new Uint8Array(tree.table.end);
    OPEN.set(tree, (OPEN.get(tree) ?? new Set<ExactSnapshot>()).add(this));
  }

  /** Must be called before each transaction is applied to a tree that may have such snapshots. */
  static beforeApply(tree: ZnodeTree, { header, body }: Txn): void {
    const open = OPEN.get(tree);
    if (open === undefined) return;
    const parts = body.type === Op.multi ? body.txns : [body];
    const paths =
      body.type === Op.closeSession
        ? tree.getEphemerals(header.clientId)
        : parts.flatMap((part) => ('path' in part ? [inner(part.path)] : []));
    for (const snapshot of open) {
      for (const path of paths) {
        snapshot.#save(tree.table.find(path));
        if (path !== '') snapshot.#save(tree.table.findParent(path));
      }
    }
  }

  #save(slot: number): void {
    if (slot === 0 || this.#taken[slot] === 1 || this.#isNew(slot)) return;
    this.#taken[slot] = 1;
    this.#saved.set(slot, recordOf(this.#tree.table, slot));
  }

  #isNew(slot: number): boolean {
    return compareZxid(zxidAt(this.#tree.table.words(slot), CZXID), this.zxid) > 0;
  }

  /** One znode at a time, because each can hold a megabyte. */
  next(): readonly ZnodeRecord[] {
    const record = this.#nextPresent() ?? this.#nextDeleted();
    if (record === undefined) return [];
    putStat(this.#words, 0, record);
    if (isDigested(record.path)) this.#sum.add(this.#digester.digest(record.path, record.data, this.#words, 0));
    return [record];
  }

  #nextPresent(): ZnodeRecord | undefined {
    const { table } = this.#tree;
    let slot = table.step(this.#walk);
    while (slot !== 0 && this.#isNew(slot)) slot = table.step(this.#walk);
    if (slot === 0) return undefined;
    const record = this.#saved.get(slot) ?? recordOf(table, slot);
    this.#saved.delete(slot);
    this.#taken[slot] = 1;
    return record;
  }

  #nextDeleted(): ZnodeRecord | undefined {
    this.#deleted ??= [...this.#saved.values()].sort((a, b) => b.path.length - a.path.length);
    return this.#deleted.pop();
  }

  digest(): SnapshotDigest {
    return { zxid: this.zxid, version: DIGEST_VERSION, value: this.#sum.toLong() };
  }

  close(): void {
    this.#tree.table.close(this.#walk);
    const open = OPEN.get(this.#tree);
    if (open?.delete(this) && open.size === 0) OPEN.delete(this.#tree);
  }
}
