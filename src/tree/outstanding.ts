import type Long from 'long';
import type { Acl } from '../base/model/records.ts';
import { compareZxid } from '../base/model/zxid.ts';
import type { Octets } from '../base/util/bytes.ts';
import { clearArray } from '../base/util/clear-array.ts';
import { LongMap } from '../base/util/long-map.ts';
import { SteadyMap } from '../base/util/steady-map.ts';
import { THRESHOLDS } from '../base/util/thresholds.ts';
import { CLOSED_ACL, isOpenList, worldPerms } from './acl.ts';
import { isDigested, NodeDigester, Sum64 } from './digest.ts';
import { parentOf } from './paths.ts';
import { OWNER, STAT_WORDS } from './store/row.ts';
import { ACL_KEY, CRC } from './store/znode-table.ts';
import type { ZnodeTree } from './tree.ts';

/**
 * A znode as it will be once everything proposed has been applied. Objects are reused, because each
 * write needs several.
 */
export class PendingZnode {
  path = '';
  exists = false;
  /** The stat words, laid out as in the tree. */
  readonly words = new Int32Array(STAT_WORDS);
  children = 0;
  /** The ACL's key in the tree, or the list itself when it comes with an outstanding change. */
  aclKey = 0;
  acl: readonly Acl[] | null = null;
  data: Octets | null = null;
  crc = 0;
  /** The last change, or null while the znode is unchanged. */
  zxid: Long | null = null;
  /** The session that has created it as an ephemeral znode, in an outstanding change. */
  creator: Long | null = null;
  /** The number of the last multi or section that has saved this znode for its rollback. */
  savedIn = 0;

  copy(other: PendingZnode): void {
    this.path = other.path;
    this.exists = other.exists;
    this.words.set(other.words);
    this.children = other.children;
    this.aclKey = other.aclKey;
    this.acl = other.acl;
    this.data = other.data;
    this.crc = other.crc;
    this.zxid = other.zxid;
    this.creator = other.creator;
  }

  isOwnedBy(session: Long): boolean {
    return this.exists && this.words[OWNER] === session.high && this.words[OWNER + 1] === session.low;
  }
}

/**
 * An overlay on the tree with the changes that are proposed but not yet applied. The leader checks a request against
 * the state that it will encounter, not the current one (docs/internals/protocol/znodes.md#checks-of-a-request). Paths
 * are in inner form.
 */
export class Outstanding {
  readonly #tree: ZnodeTree;
  readonly #digest: boolean;
  readonly #changes = new SteadyMap<string, PendingZnode>();
  /**
   * The entries of `#changes` by parent path, maintained from the first query for children until everything is applied.
   */
  #byParent: Map<string, Set<PendingZnode>> | null = null;
  /** The entries of `#changes` by `creator`, so that closing a session need not search all of them. */
  readonly #created = new LongMap<Set<PendingZnode>>();
  /**
   * Each znode that a transaction changed, in the order of the transactions, with its zxid. The
   * ones before `#head` are done.
   */
  #queue: PendingZnode[] = [];
  #zxids: Long[] = [];
  #head = 0;
  readonly #pool: PendingZnode[] = [];
  /** What the current request has read. Unchanged objects return to the pool. */
  readonly #seen: PendingZnode[] = [];
  /** The tree's digest after everything proposed. */
  readonly sum = new Sum64();
  readonly #digester = new NodeDigester();
  /**
   * For the current multi: each znode that it changed, and its state before (null: as in the tree).
   */
  #undo: { change: PendingZnode; before: PendingZnode | null }[] | null = null;
  #undoQueue = 0;
  /** Counts the calls of {@link beginMulti}. */
  #multis = 0;
  readonly #undoSum = new Sum64();

  constructor(tree: ZnodeTree, digest: boolean) {
    this.#tree = tree;
    this.#digest = digest;
  }

  /**
   * Whether a transaction that has been proposed and not yet applied deletes the znode at `path`.
   */
  isDeleted(path: string): boolean {
    return this.#changes.get(path)?.exists === false;
  }

  /**
   * The znode at `path` as it will be, or null. It is valid only during the current request and
   * must not be changed before {@link touch}.
   */
  find(path: string): PendingZnode | null {
    const change = this.#changes.get(path);
    if (change !== undefined) return change.exists ? change : null;
    const slot = this.#tree.table.find(path);
    return slot === 0 ? null : this.#fromTree(path, slot);
  }

  /**
   * The state of the znode at `path` if a proposed transaction has changed it, also when it deletes
   * it. It is valid until the next request and must not be changed.
   */
  changeOf(path: string): PendingZnode | undefined {
    return this.#changes.get(path);
  }

  /** Like {@link changeOf}, for every changed direct child of `path`. */
  changesBelow(path: string): Iterable<PendingZnode> {
    if (this.#byParent === null) {
      this.#byParent = new Map();
      for (const change of this.#changes.values()) this.#link(change, this.#byParent);
    }
    return this.#byParent.get(path) ?? [];
  }

  #link(change: PendingZnode, below: Map<string, Set<PendingZnode>>): void {
    if (change.path === '') return;
    const parent = parentOf(change.path);
    const siblings = below.get(parent);
    if (siblings === undefined) below.set(parent, new Set([change]));
    else siblings.add(change);
  }

  #enter(change: PendingZnode): void {
    this.#changes.set(change.path, change);
    if (this.#byParent !== null) this.#link(change, this.#byParent);
  }

  #leave(change: PendingZnode): void {
    this.#changes.delete(change.path);
    this.setCreator(change, null);
    if (this.#byParent === null) return;
    const parent = parentOf(change.path);
    const siblings = this.#byParent.get(parent);
    if (siblings?.delete(change) && siblings.size === 0) this.#byParent.delete(parent);
  }

  #fromTree(path: string, slot: number): PendingZnode {
    const { table } = this.#tree;
    const change = this.#pool.pop() ?? new PendingZnode();
    change.path = path;
    change.exists = true;
    change.children = table.copyStat(slot, change.words);
    change.aclKey = table.get(slot, ACL_KEY);
    change.acl = null;
    change.data = table.data(slot);
    change.crc = table.get(slot, CRC);
    change.zxid = null;
    this.#seen.push(change);
    return change;
  }

  has(path: string): boolean {
    const change = this.#changes.get(path);
    return change === undefined ? this.#tree.table.find(path) !== 0 : change.exists;
  }

  /** The permissions that every client has on the znode. */
  worldPerms(change: PendingZnode): number {
    if (change.acl === null) return this.#tree.acls.worldPerms(change.aclKey);
    return isOpenList(change.acl) ? 31 : worldPerms(change.acl);
  }

  /** The znode's ACL. If the list is unknown, clients have no rights. */
  acl(change: PendingZnode): readonly Acl[] {
    return change.acl ?? this.#tree.acls.get(change.aclKey) ?? CLOSED_ACL;
  }

  /**
   * Announces a change by the transaction `zxid`. Call it before the change, with the same object
   * throughout a transaction.
   */
  touch(change: PendingZnode, zxid: Long): void {
    if (this.#undo !== null && change.savedIn !== this.#multis) {
      this.#undo.push({ change, before: change.zxid === null ? null : this.#cloneOf(change) });
      change.savedIn = this.#multis;
    }
    if (change.zxid === zxid) return;
    if (change.zxid === null) this.#enter(change);
    change.zxid = zxid;
    this.#queue.push(change);
    this.#zxids.push(zxid);
  }

  /** A blank, already touched state for a znode that `zxid` creates at `path`. */
  create(path: string, zxid: Long): PendingZnode {
    let change = this.#changes.get(path);
    if (change === undefined) {
      change = this.#pool.pop() ?? new PendingZnode();
      this.#seen.push(change);
      change.path = path;
      change.exists = false;
      change.crc = 0;
      change.zxid = null;
    }
    this.touch(change, zxid);
    change.exists = true;
    change.children = 0;
    return change;
  }

  /** Recomputes a changed znode's digest; if `change.exists` is false, removes it from the sum. */
  redigest(change: PendingZnode): void {
    if (!this.#digest || !isDigested(change.path)) return;
    this.sum.subtract(change.crc);
    change.crc = change.exists ? this.#digester.digest(change.path, change.data, change.words, 0) : 0;
    this.sum.add(change.crc);
  }

  /** Records the owner of a newly created znode; null unless it is ephemeral. */
  setCreator(change: PendingZnode, session: Long | null): void {
    if (change.creator !== null) {
      const others = this.#created.get(change.creator);
      if (others?.delete(change) && others.size === 0) this.#created.delete(change.creator);
    }
    change.creator = session;
    if (session !== null)
      this.#created.set(session, (this.#created.get(session) ?? new Set<PendingZnode>()).add(change));
  }

  createsEphemerals(session: Long): boolean {
    return this.#created.has(session);
  }

  /** The paths of the ephemerals that `session` will have. */
  ephemerals(session: Long): string[] {
    const out: string[] = [];
    for (const slot of this.#tree.owners.of(session) ?? []) {
      const path = this.#tree.table.path(slot);
      const change = this.#changes.get(path);
      if (change === undefined || (change.creator === null && change.isOwnedBy(session))) out.push(path);
    }
    for (const change of this.#created.get(session) ?? []) if (change.exists) out.push(change.path);
    return out;
  }

  // ---- request lifecycle ----

  begin(): void {
    if (this.#digest && this.#changes.size === 0) this.sum.copy(this.#tree.sum);
  }

  /** Returns the objects that the request only read to the pool. */
  end(): void {
    // V8 sets the length of an array by a call into its runtime, and drops the array's memory.
    for (let change = this.#seen.pop(); change !== undefined; change = this.#seen.pop())
      if (change.zxid === null) this.#recycle(change);
  }

  /** Starts a multi, or the next section of one. */
  beginMulti(): void {
    this.#multis++;
    this.#undo = [];
    this.#undoQueue = this.#queue.length;
    this.#undoSum.copy(this.sum);
  }

  endMulti(): void {
    for (const { before } of this.#undo ?? []) if (before !== null) this.#recycle(before);
    this.#undo = null;
  }

  /** Restores the state at {@link beginMulti}. */
  rollBack(): void {
    // A procedure can stop its own node, which resets everything.
    if (this.#undo === null) return;
    for (const { change, before } of this.#undo) {
      if (before !== null) {
        this.setCreator(change, before.creator);
        change.copy(before);
      } else {
        this.#leave(change);
        change.zxid = null;
      }
    }
    this.#queue.length = this.#undoQueue;
    this.#zxids.length = this.#undoQueue;
    this.sum.copy(this.#undoSum);
  }

  #cloneOf(change: PendingZnode): PendingZnode {
    const clone = this.#pool.pop() ?? new PendingZnode();
    clone.copy(change);
    return clone;
  }

  #recycle(change: PendingZnode): void {
    change.acl = null;
    change.data = null;
    change.zxid = null;
    change.creator = null;
    if (this.#pool.length < 4096) this.#pool.push(change);
  }

  /** Drops the changes of transactions up to `zxid`, which the tree now has. */
  applied(zxid: Long): void {
    const queue = this.#queue;
    const zxids = this.#zxids;
    let head = this.#head;
    for (; head < queue.length && compareZxid(zxids[head], zxid) <= 0; head++) {
      const change = queue[head];
      if (change.zxid !== zxids[head]) continue;
      this.#leave(change);
      this.#recycle(change);
    }
    if (head === queue.length) {
      clearArray(queue);
      clearArray(zxids);
      head = 0;
      this.#byParent = null;
    } else if (head > THRESHOLDS.queueSlack && head * 2 > queue.length) {
      this.#queue = queue.slice(head);
      this.#zxids = zxids.slice(head);
      head = 0;
    }
    this.#head = head;
  }
}
