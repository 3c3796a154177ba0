import type Long from 'long';
import { Err, EventType, type EventTypeCode, Op } from '../base/model/codes.ts';
import type {
  Acl,
  CloseSessionTxn,
  CreateTxn,
  MultiTxn,
  SetAclTxn,
  SetDataTxn,
  SnapshotDigest,
  SnapshotSource,
  Stat,
  Txn,
  TxnBody,
  TxnDigest,
  TxnHeader,
} from '../base/model/records.ts';
import { compareZxid, ZXID_NONE, zxidEquals } from '../base/model/zxid.ts';
import type { Octets } from '../base/util/bytes.ts';
import { LongMap } from '../base/util/long-map.ts';
import { CLOSED_ACL, copyOfAcl, READ_ACL } from './acl.ts';
import { AclTable, OPEN_KEY } from './acl-table.ts';
import { DIGEST_VERSION, isDigested, NodeDigester, Sum64 } from './digest.ts';
import { Owners } from './owners.ts';
import { CONFIG_PATH, inner, isBelowRoot, outer } from './paths.ts';
import { isResponsePath } from './procedure-call.ts';
import { Quotas } from './quota.ts';
import { TreeSnapshot } from './snapshot-source.ts';
import {
  AVERSION,
  CTIME,
  childCreated,
  childDeleted,
  dataSet,
  isDisposable,
  isWrittenContainer,
  numberAt,
  ownerHigh,
  ownerLow,
} from './store/row.ts';
import { ACL_KEY, CHILDREN, CRC, FIRST_CHILD, NEXT, ZnodeTable } from './store/znode-table.ts';
import { TreeComparison } from './tree-comparison.ts';
import type { ZnodeData } from './znode-data.ts';

/*
 * The tree is the state machine that the protocol replicates. The leader validates a request and turns it into a
 * transaction (prepare.ts), and every server applies the committed transactions here, in zxid order. A transaction
 * carries its zxid, its time and the resulting versions, so applying it needs no clock and no check of permissions.
 *
 * A znode is a row of the `ZnodeTable`, and its *slot* is the number of that row. Slot 0 means that there is no such
 * znode. The table is keyed by *inner* paths, in which the root is "" instead of "/". The *digest* is a running sum of
 * the znodes' checksums, which reveals a tree that differs from the leader's.
 *
 * A snapshot is *fuzzy*: it is written while transactions continue, so it can contain parts of those after its zxid.
 * Each change below must therefore reach the same result whether or not the tree already shows it. For example, a
 * snapshot can contain /a from before the deletion of /a/b, and yet lack /a/b. If the replayed deletion stopped at the
 * missing znode, the pzxid of /a would differ from that on the other servers.
 */

/**
 * The result of one part of a multi (docs/internals/protocol/client-port.md#multi). `type` is `Op.error`, or one of
 * `Op.create`, `create2`, `delete`, `setData` and `check`.
 * @internal
 */
export interface OpResult {
  readonly type: number;
  readonly err: number;
  readonly path: string | null;
  readonly stat: Stat | null;
}

/**
 * The result of applying a transaction. `path` is the znode's (with its sequence number), and `stat` is its Stat right
 * after a create, setData or setACL. A multi has `results`, even when it failed; `err` is then the first error among
 * them.
 * @internal
 */
export interface TxnResult {
  readonly zxid: Long;
  readonly err: number;
  readonly path: string | null;
  readonly stat: Stat | null;
  readonly results: readonly OpResult[] | null;
}

/** @internal */
export interface SessionInfo {
  readonly id: Long;
  /** ms */
  readonly timeout: number;
}

/** @internal */
export interface TreeOptions {
  /**
   * Whether to maintain the tree's digest (docs/internals/protocol/transactions.md#digest).
   * @default false
   */
  readonly digest?: boolean;
  /**
   * Omits the built-in znodes, for loading a snapshot.
   * @default false
   */
  readonly blank?: boolean;
  /**
   * The tree that this one will replace, for an incremental comparison.
   * @default null
   */
  readonly before?: ZnodeTree | null;
}

/**
 * Called for each change as it is applied, in ZooKeeper's order (docs/internals/protocol/watches.md). Must not throw or
 * change the tree. `path` is "/" for the root; `acl` is the znode's.
 * @internal
 */
export type TreeListener = (type: EventTypeCode, path: string, zxid: Long, acl: readonly Acl[]) => void;

/** A {@link TreeListener} that also takes what was written. The published declarations omit that argument. */
export type WriteListener = (...event: [...Parameters<TreeListener>, write?: ZnodeWrite]) => void;

/** What a create or a setData has stored. */
export interface ZnodeWrite {
  readonly data: Octets | null;
  readonly version: number;
  readonly mzxid: Long;
  readonly mtime: number;
  /** Undefined for a setData. */
  readonly czxid: Long | undefined;
}

const sizeOf = (data: Octets | null): number => (data === null ? 0 : data.length);

/**
 * The replicated state: znodes, sessions and ACLs (docs/internals/protocol/znodes.md). Everything is synchronous. Only
 * {@link apply} changes it. It never rejects a transaction, and replay is idempotent: replaying the log over a fuzzy
 * snapshot gives exactly the tree that the log alone gives, including Stat fields.
 * @internal
 */
export class ZnodeTree {
  /** The rows themselves: for the other parts of this layer. */
  readonly table = new ZnodeTable();
  readonly acls = new AclTable();
  readonly owners = new Owners();
  readonly quotas = new Quotas(this.table);
  readonly digestOn: boolean;
  /** The digest's running sum. */
  readonly sum = new Sum64();
  readonly #digester = new NodeDigester();
  /** The sessions that are open, by id. */
  readonly sessions = new LongMap<SessionInfo>();
  /** The last transaction applied. */
  lastZxid: Long = ZXID_NONE;
  /** The time of that transaction, unless it came in a snapshot. */
  appliedAt?: number;
  onEvent: TreeListener | null = null;
  /** The comparison with the tree that this one will replace, if one is needed. */
  comparison?: TreeComparison;
  /**
   * Called when the digest after `zxid` differs from the one in the transaction or the snapshot. Replication continues.
   */
  onDigestMismatch: ((zxid: Long, expected: Long, actual: Long) => void) | null = null;
  digestMismatches = 0;
  /** False while parts of later transactions may still be in the tree, after a fuzzy snapshot. */
  #exact = true;
  #snapshotDigest: SnapshotDigest | null = null;
  /** Slot that the last applied part created or changed, for its result. */
  #touched = 0;

  /**
   * Creates a new server's tree: the root, /zookeeper, /zookeeper/quota and /zookeeper/config, all with zxid 0
   * (docs/internals/protocol/znodes.md#stat-fields, docs/internals/protocol/configuration.md#dynamic-configuration).
   */
  constructor(options: TreeOptions = {}) {
    this.digestOn = options.digest ?? false;
    if (options.before) {
      this.comparison = new TreeComparison(options.before.table, this.table);
      this.onEvent = this.comparison.onEvent;
    }
    if (options.blank === true) return;
    this.#addBuiltIn('', 0);
    this.addMissingBuiltIns();
  }

  #addBuiltIn(path: string, parent: number): number {
    const slot = this.table.insert(path, parent, '' as Octets);
    this.table.set(slot, ACL_KEY, OPEN_KEY);
    this.redigest(slot);
    return slot;
  }

  /** Adds the missing built-in znodes. The root must exist. */
  addMissingBuiltIns(): void {
    const { table } = this;
    const top = table.find('/zookeeper') || this.#addBuiltIn('/zookeeper', table.find(''));
    if (table.find('/zookeeper/quota') === 0) this.#addBuiltIn('/zookeeper/quota', top);
    if (table.find(CONFIG_PATH) !== 0) return;
    const config = this.#addBuiltIn(CONFIG_PATH, top);
    table.set(config, ACL_KEY, this.acls.acquire(READ_ACL));
    table.set(config, AVERSION, -1);
  }

  /**
   * Sets the text of /zookeeper/config, which each server does locally at startup, without a transaction
   * (docs/internals/protocol/configuration.md#dynamic-configuration). `version` is the configuration's, and `time` is
   * in ms.
   */
  setConfig(text: Octets, version: Long, time: number): void {
    const slot = this.table.find(CONFIG_PATH);
    this.table.setData(slot, text);
    const { stats } = this.table;
    const row = this.table.change(slot);
    dataSet(stats.page(row), stats.at(row), -1, version, time);
  }

  // ---- reads: "/" or "" is the root; a path without a znode gives undefined ----

  /**
   * Number of znodes, the built-in ones included. (ZooKeeper's own report counts the root twice.)
   */
  get nodeCount(): number {
    return this.table.size;
  }

  has(path: string): boolean {
    return this.table.find(inner(path)) !== 0;
  }

  getData(path: string): ZnodeData | undefined {
    const slot = this.table.find(path === '/' ? '' : path);
    return slot === 0 ? undefined : this.table.read(slot);
  }

  exists(path: string): Stat | undefined {
    const slot = this.table.find(inner(path));
    return slot === 0 ? undefined : this.stat(slot);
  }

  /** The Stat of a row. */
  stat(slot: number): Stat {
    return this.table.stat(slot);
  }

  /** Names of the children, in no particular order. */
  getChildren(path: string): string[] | undefined {
    const slot = this.table.find(inner(path));
    return slot === 0 ? undefined : this.table.childNames(slot);
  }

  /** How many znodes are below `path`. */
  getAllChildrenNumber(path: string): number | undefined {
    const slot = this.table.find(inner(path));
    return slot === 0 ? undefined : this.table.countBelow(slot);
  }

  getAcl(path: string): { acl: readonly Acl[]; stat: Stat } | undefined {
    const slot = this.table.find(inner(path));
    return slot === 0 ? undefined : { acl: copyOfAcl(this.aclOf(slot)), stat: this.stat(slot) };
  }

  /** The ACL of a row, shared with other rows. If the list is unknown, clients have no rights. */
  aclOf(slot: number): readonly Acl[] {
    return this.acls.get(this.table.get(slot, ACL_KEY)) ?? CLOSED_ACL;
  }

  /**
   * Paths of a session's ephemerals that begin with the text `prefix`; all for null, "" and "/".
   */
  getEphemerals(session: Long, prefix: string | null = null): string[] {
    const all = prefix === null || prefix.trim() === '' || prefix.trim() === '/';
    const out: string[] = [];
    for (const slot of this.owners.of(session) ?? []) {
      const path = this.table.path(slot);
      if (all || path.startsWith(prefix as string)) out.push(path);
    }
    return out;
  }

  /**
   * Sessions that own ephemerals but are not open: none, unless a log or snapshot of a faulty
   * server was loaded.
   */
  orphanedSessions(): Long[] {
    const out: Long[] = [];
    for (const slots of this.owners.sets()) {
      for (const slot of slots) {
        const owner = this.stat(slot).ephemeralOwner;
        if (!this.sessions.has(owner)) out.push(owner);
        break;
      }
    }
    return out;
  }

  /**
   * Iterates over the subtree of `path`, parents before children, each in its state when it is reached. The tree can
   * change in the meantime. A znode that exists throughout appears exactly once; a new or deleted one might appear. End
   * the walk with `return()` (as `for..of` does) or run it to its end.
   */
  *walk(path: string): Generator<[path: string, data: ZnodeData]> {
    const walk = this.table.walk(this.table.find(inner(path)));
    try {
      for (let slot = this.table.step(walk); slot !== 0; slot = this.table.step(walk))
        yield [outer(this.table.path(slot)), this.table.read(slot)];
    } finally {
      this.table.close(walk);
    }
  }

  /** The children of a znode, in no particular order. The tree can change between two steps. */
  *eachChild(path: string): Generator<[name: string, children: number, ctime: number]> {
    const { table } = this;
    const parent = table.find(inner(path));
    if (parent === 0) return;
    const skip = table.path(parent).length + 1;
    const walk = table.walk(parent);
    try {
      for (table.step(walk); walk.slot !== 0;) {
        const child = walk.slot;
        walk.slot = table.get(child, NEXT);
        yield [table.path(child).slice(skip), table.get(child, CHILDREN), numberAt(table.words(child), CTIME)];
      }
    } finally {
      table.close(walk);
    }
  }

  /**
   * Whether the leader's cleaner should delete a znode (docs/internals/protocol/znodes.md#types): a container that had
   * children and has none, or an expired TTL znode. `now` is the leader's wall clock, in ms. `keepsWritten` is the
   * option `keepWrittenContainers`.
   */
  isCleanable(slot: number, now: number, keepsWritten: boolean): boolean {
    const words = this.table.words(slot);
    if (words[CHILDREN] !== 0 || !isDisposable(words, now)) return false;
    return !(keepsWritten && isWrittenContainer(words, () => this.table.data(slot) !== null));
  }

  // ---- changes ----

  /**
   * Applies a transaction. Returns null if `wantResult` is false. A failed one (`Op.error`, or a multi with an error)
   * only advances `lastZxid`. During a replay a change might already be applied, or its znode be gone: that is
   * expected, and `err` reports it.
   */
  apply(txn: Txn, wantResult: boolean): TxnResult | null {
    const { header, body } = txn;
    let results: OpResult[] | null = null;
    let err: number;
    if (body.type === Op.multi) {
      if (wantResult) results = [];
      err = this.#applyMulti(header, body, results);
    } else {
      err = this.#applyPart(header, body);
    }
    // Only after all parts of a multi. If a snapshot's zxid covered half of one, a restart would
    // lose the other half (ZOOKEEPER-3127).
    if (compareZxid(header.zxid, this.lastZxid) > 0) this.lastZxid = header.zxid;
    this.appliedAt = header.time;
    if (this.digestOn) this.#checkDigest(header.zxid, txn.digest);
    if (!wantResult) return null;
    if (results !== null) return { zxid: header.zxid, err, path: null, stat: null, results };
    const stat = this.#touched === 0 ? null : this.stat(this.#touched);
    return { zxid: header.zxid, err, path: 'path' in body ? body.path : null, stat, results };
  }

  #applyMulti(header: TxnHeader, body: MultiTxn, results: OpResult[] | null): number {
    let failed = false;
    for (const part of body.txns) if (part.type === Op.error) failed = true;
    let first = 0;
    for (const part of body.txns) {
      let err: number;
      if (part.type === Op.error) err = part.err;
      else err = failed ? 0 : this.#applyPart(header, part);
      if (first === 0) first = err;
      if (results === null) continue;
      // A procedure's response must reach its caller, whatever the outcome of the other parts.
      if (failed)
        results.push({
          type: Op.error,
          err,
          path: part.type === Op.check && isResponsePath(part.path) ? part.path : null,
          stat: null,
        });
      else results.push(this.#partResult(part, err));
    }
    return first;
  }

  #partResult(part: TxnBody, err: number): OpResult {
    if (err !== 0) return { type: Op.error, err, path: null, stat: null };
    const path = 'path' in part ? part.path : null;
    const type = part.type === Op.createContainer || part.type === Op.createTtl ? Op.create2 : part.type;
    const withStat = type === Op.create || type === Op.create2 || type === Op.setData;
    return { type, err, path, stat: withStat && this.#touched !== 0 ? this.stat(this.#touched) : null };
  }

  #applyPart(header: TxnHeader, body: TxnBody): number {
    this.#touched = 0;
    switch (body.type) {
      case Op.setData:
      case Op.reconfig:
        return this.#setData(header, body);
      case Op.create:
      case Op.create2:
      case Op.createContainer:
      case Op.createTtl:
        return this.#create(header, body);
      case Op.delete:
      case Op.deleteContainer:
        return this.#delete(inner(body.path), header.zxid);
      case Op.setAcl:
        return this.#setAcl(body);
      case Op.createSession:
        this.sessions.set(header.clientId, { id: header.clientId, timeout: body.timeout });
        return Err.ok;
      case Op.closeSession:
        this.#closeSession(header, body);
        return Err.ok;
      case Op.error:
        return body.err;
      case Op.check:
      case Op.multi:
        // The leader has evaluated a check, and a multi cannot be nested.
        return Err.ok;
      default:
        body satisfies never;
        return Err.ok;
    }
  }

  #create(header: TxnHeader, body: CreateTxn): number {
    const { table } = this;
    const path = body.path;
    const parent = table.findParent(path);
    if (parent === 0 || !isBelowRoot(path)) return Err.noNode;
    const { stats } = table;
    const row = table.change(parent);
    childCreated(stats.page(row), stats.at(row), body.parentCVersion, header.zxid);
    const slot = table.insert(path, parent, body.data);
    if (slot === 0) {
      this.#createAgain(table.find(path), header, body);
      this.#redigest(parent, stats.page(row), stats.at(row));
      return Err.nodeExists;
    }
    const high = ownerHigh(body.type, body.ephemeral, header.clientId, body.ttl);
    const low = ownerLow(body.type, body.ephemeral, header.clientId, body.ttl);
    table.setCreated(slot, header.zxid, header.time, high, low);
    table.set(slot, ACL_KEY, this.acls.acquire(body.acl));
    if ((high | low) !== 0) this.owners.add(table, slot);
    this.#redigest(parent, stats.page(row), stats.at(row));
    if (this.digestOn) this.#redigest(slot, table.words(slot), 0, path, body.data);
    this.quotas.created(slot, path);
    this.#touched = slot;
    if (this.onEvent !== null) {
      const write = { data: body.data, version: 0, mzxid: header.zxid, mtime: header.time, czxid: header.zxid };
      (this.onEvent as WriteListener)(EventType.nodeCreated, path, header.zxid, body.acl, write);
      this.onEvent(EventType.nodeChildrenChanged, outer(table.path(parent)), header.zxid, this.aclOf(parent));
    }
    return Err.ok;
  }

  /** Replays the creation of a znode that the fuzzy snapshot already has. */
  #createAgain(slot: number, header: TxnHeader, { path, data, acl }: CreateTxn): void {
    // The snapshot's ACL table is older than its znodes and may lack the list.
    this.#replaceAcl(slot, acl);
    const { czxid, mzxid, aversion } = this.stat(slot);
    if (!zxidEquals(czxid, header.zxid)) return;
    // If the closeSession of an earlier ephemeral at this path did not list it, the replay has
    // applied that znode's changes to this one, and no deletion has undone them.
    if (aversion !== 0) this.#setAcl({ type: Op.setAcl, path, acl, version: 0 });
    if (compareZxid(mzxid, czxid) < 0) this.#setData(header, { type: Op.setData, path, data, version: 0 });
    this.#touched = 0;
  }

  #delete(path: string, zxid: Long): number {
    const { table } = this;
    if (!isBelowRoot(path)) return Err.badArguments;
    const parent = table.findParent(path);
    if (parent === 0) return Err.noNode;
    // The fuzzy snapshot can have the parent from before this deletion and lack the child. pzxid must advance
    // regardless (ZOOKEEPER-3145).
    const { stats } = table;
    const row = table.change(parent);
    if (childDeleted(stats.page(row), stats.at(row), zxid)) this.#redigest(parent, stats.page(row), stats.at(row));
    const slot = table.find(path);
    if (slot === 0) return Err.noNode;
    // Only a replay over a fuzzy snapshot meets children here. They belong to a later znode of this
    // name, which will be created again.
    for (let leaf = slot; table.get(slot, FIRST_CHILD) !== 0; leaf = slot) {
      while (table.get(leaf, FIRST_CHILD) !== 0) leaf = table.get(leaf, FIRST_CHILD);
      this.#delete(table.path(leaf), zxid);
    }
    const bytes = table.dataLength(slot);
    if (this.digestOn) this.sum.subtract(table.get(slot, CRC));
    this.owners.remove(table, slot);
    const acl = this.aclOf(slot);
    this.acls.release(table.get(slot, ACL_KEY));
    table.remove(slot, path);
    this.quotas.deleted(path, bytes);
    if (this.onEvent !== null) {
      this.onEvent(EventType.nodeDeleted, path, zxid, acl);
      this.onEvent(EventType.nodeChildrenChanged, outer(table.path(parent)), zxid, this.aclOf(parent));
    }
    return Err.ok;
  }

  #setData(header: TxnHeader, body: SetDataTxn): number {
    const { table } = this;
    const path = body.path === '/' ? '' : body.path;
    const slot = table.find(path);
    if (slot === 0) return Err.noNode;
    if (this.quotas.any) this.quotas.adjust(path, sizeOf(body.data) - table.dataLength(slot), 0);
    table.setData(slot, body.data);
    const row = table.change(slot);
    const page = table.stats.page(row);
    const at = table.stats.at(row);
    dataSet(page, at, body.version, header.zxid, header.time);
    this.#redigest(slot, page, at, path, body.data);
    this.#touched = slot;
    if (this.onEvent !== null) {
      const write = {
        data: body.data,
        version: body.version,
        mzxid: header.zxid,
        mtime: header.time,
        czxid: undefined,
      };
      (this.onEvent as WriteListener)(EventType.nodeDataChanged, body.path, header.zxid, this.aclOf(slot), write);
    }
    return Err.ok;
  }

  #setAcl(body: SetAclTxn): number {
    const slot = this.table.find(inner(body.path));
    if (slot === 0) return Err.noNode;
    this.table.set(slot, AVERSION, body.version);
    this.#replaceAcl(slot, body.acl);
    this.redigest(slot);
    this.#touched = slot;
    return Err.ok;
  }

  #replaceAcl(slot: number, acl: readonly Acl[]): void {
    const old = this.table.get(slot, ACL_KEY);
    this.table.set(slot, ACL_KEY, this.acls.acquire(acl));
    this.acls.release(old);
  }

  #closeSession(header: TxnHeader, body: CloseSessionTxn): void {
    this.sessions.delete(header.clientId);
    for (const path of body.paths ?? []) this.#delete(inner(path), header.zxid);
    const left = this.owners.of(header.clientId);
    if (left === undefined) return;
    // The list was truncated or is missing. A replay can find these znodes only in its snapshot, and needs one under
    // each parent to update that parent's pzxid.
    this.table.visitEarly(left);
    // Sorted, because the order of the set differs between replicas.
    for (const path of [...left].map((slot) => this.table.path(slot)).sort()) this.#delete(path, header.zxid);
  }

  // ---- digest ----

  /** Recomputes a row's node digest after it has changed. */
  redigest(slot: number): void {
    if (this.digestOn) this.#redigest(slot, this.table.words(slot), 0);
  }

  /** Like {@link redigest}, given the stat words in `words` at `at`, and the path and data if they are known. */
  #redigest(slot: number, words: Int32Array, at: number, itsPath?: string, itsData?: Octets | null): void {
    if (!this.digestOn) return;
    const { table } = this;
    const path = itsPath ?? table.path(slot);
    if (!isDigested(path)) return;
    const data = itsData === undefined ? table.data(slot) : itsData;
    this.sum.subtract(table.get(slot, CRC));
    const crc = this.#digester.digest(path, data, words, at);
    table.set(slot, CRC, crc);
    this.sum.add(crc);
  }

  /**
   * Sum of the node digests (docs/internals/protocol/transactions.md#digest); meaningless when digests are
   * off.
   */
  digest(): Long {
    return this.sum.toLong();
  }

  /** The digest for a transaction or a snapshot; null when digests are off. */
  txnDigest(): TxnDigest | null {
    return this.digestOn ? { version: DIGEST_VERSION, value: this.sum.toLong() } : null;
  }

  /** The same sum computed from all znodes, to verify the running one. */
  recomputeDigest(): Long {
    const { table } = this;
    const sum = new Sum64();
    const top = table.find('');
    for (let slot = top; slot !== 0; slot = table.following(slot, top)) {
      const path = table.path(slot);
      if (isDigested(path)) sum.add(this.#digester.digest(path, table.data(slot), table.words(slot), 0));
    }
    return sum.toLong();
  }

  /**
   * Compares digests where that is meaningful. In the fuzzy range after a snapshot the sum matches
   * no transaction.
   */
  #checkDigest(zxid: Long, digest: TxnDigest | null): void {
    const block = this.#snapshotDigest;
    if (block !== null && compareZxid(zxid, block.zxid) >= 0) {
      this.#exact = true;
      this.#snapshotDigest = null;
      if (compareZxid(zxid, block.zxid) === 0) this.#compareDigest(zxid, block);
    }
    if (digest === null || digest.version !== DIGEST_VERSION) return;
    if (this.#exact) this.#compareDigest(zxid, digest);
    else if (block === null && this.sum.equals(digest.value)) this.#exact = true;
  }

  #compareDigest(zxid: Long, digest: TxnDigest): void {
    if (digest.version !== DIGEST_VERSION || this.sum.equals(digest.value)) return;
    this.digestMismatches++;
    this.onDigestMismatch?.(zxid, digest.value, this.sum.toLong());
  }

  // ---- snapshots ----

  /** Starts a fuzzy snapshot of the tree. */
  openSnapshot(): SnapshotSource {
    const sessions = [...this.sessions.values()];
    return new TreeSnapshot(this.table, this.lastZxid, { sessions, acls: this.acls.entries() }, () => {
      const digest = this.txnDigest();
      if (digest === null) return null;
      // ZooKeeper's snapshot of an empty history says 0.
      const none = compareZxid(this.lastZxid, ZXID_NONE) === 0;
      return { ...digest, value: none ? ZXID_NONE : digest.value, zxid: this.lastZxid };
    });
  }

  /**
   * Records that the tree now holds a snapshot of `zxid`. The digest block `digest` determines from where on digests
   * are compared.
   */
  loaded(zxid: Long, digest: SnapshotDigest | null): void {
    this.lastZxid = zxid;
    // A block with zxid 0 means none. ZooKeeper writes it while it has no digest: in its first snapshot and in that of
    // a first synchronisation.
    const known = digest === null || digest.zxid.isZero() ? null : digest;
    this.#exact = zxid.isZero() && known === null;
    if (known === null || !this.digestOn) return;
    this.#snapshotDigest = known;
    if (compareZxid(known.zxid, zxid) <= 0) this.#checkDigest(known.zxid, null);
  }
}

/**
 * The time of the last transaction; undefined for a new tree. A snapshot does not store it, so until the next
 * transaction this scans all znodes for the last one that was written.
 */
export function lastTimeOf(tree: ZnodeTree): number | undefined {
  if (tree.appliedAt !== undefined) return tree.appliedAt;
  // Each server stamps the configuration with its own clock.
  const config = tree.table.find(CONFIG_PATH);
  let last: Stat | undefined;
  for (let slot = 1; slot < tree.table.end; slot++) {
    if (slot === config || !tree.table.isUsed(slot)) continue;
    const stat = tree.stat(slot);
    if (stat.mtime > 0 && (last === undefined || compareZxid(stat.mzxid, last.mzxid) > 0)) last = stat;
  }
  return last?.mtime;
}
