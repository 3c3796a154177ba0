import type Long from 'long';
import { CreateFlag, Err, isSequential, isTtlFlag, Op, Perms } from '../base/model/codes.ts';
import {
  type CloseSessionTxn,
  type CreateRequest,
  type CreateTxn,
  type DeleteContainerRequest,
  type DeleteRequest,
  type Id,
  isMultiOp,
  type LeaderRequest,
  type MultiOp,
  type MultiRequest,
  type ReconfigRequest,
  type SetAclRequest,
  type SetDataRequest,
  type Txn,
  type TxnBody,
} from '../base/model/records.ts';
import { compareZxid } from '../base/model/zxid.ts';
import { assert } from '../base/util/assert.ts';
import { allocBytes, type Octets, octetsFromText, readUtf8, writeUtf8 } from '../base/util/bytes.ts';
import { Fifo } from '../base/util/fifo.ts';
import { LongMap } from '../base/util/long-map.ts';
import { checkAcl, fixAcl } from './acl.ts';
import { type AclRules, PLAIN_RULES } from './acl-schemes.ts';
import type { Creation } from './budget/bookkeeping.ts';
import { isNeededToFree } from './budget/bookkeeping.ts';
import { listOf } from './closed-paths.ts';
import { GrowthLimit } from './growth-limit.ts';
import type { IncrementContext } from './increments.ts';
import { MultiParts } from './multi-parts.ts';
import { Outstanding, type PendingZnode } from './outstanding.ts';
import {
  CONFIG_PATH,
  depthProblem,
  inner,
  isRootQuota,
  isSpecial,
  outer,
  parentOf,
  pathProblem,
  sequenceSuffix,
} from './paths.ts';
import { PendingTree } from './pending-tree.ts';
import { prepareSections } from './prepare-sections.ts';
import { PreparedCreate, PreparedDigest, PreparedHeader, PreparedSetData, PreparedTxn } from './prepared-txn.ts';
import { type ProcedureCall, parseCall } from './procedure-call.ts';
import { type ProcedureRunner, prepareCall } from './procedure-runner.ts';
import { ProposedUsage, QUOTA_SLACK } from './proposed-usage.ts';
import { givesWay, sectionsOf } from './sections.ts';
import {
  AVERSION,
  CVERSION,
  childCreated,
  childDeleted,
  dataSet,
  initRow,
  isDisposable,
  isWrittenContainer,
  MAX_TTL,
  OWNER,
  OwnerKind,
  ownerHigh,
  ownerKind,
  ownerLow,
  VERSION,
} from './store/row.ts';
import type { ZnodeTree } from './tree.ts';
import { QueueFinder } from './wait-queues.ts';

/*
 * The leader's first step for a write: turning a request into a transaction. A *request* is conditional, such as "set
 * /a if its version is 3". A *transaction* states the result, "/a has this data and version 4", so every server can
 * apply it without checks, and can apply it again in a replay (docs/internals/protocol/transactions.md).
 *
 * The leader prepares a request without waiting for earlier ones to commit. Their changes are *outstanding*: prepared,
 * but not yet in the tree. `Outstanding` lays them over the tree until `applied` is called, and rolls back the parts of
 * a multi that fails. The preparer does not change the tree itself.
 *
 * Every request is checked (docs/internals/protocol/znodes.md#checks-of-a-request) against the tree as it will be when
 * everything prepared earlier has been applied. Against the tree alone, two concurrent requests that both expect
 * version 3 would both succeed, and one update would be lost.
 *
 * No request makes the preparer throw. A request that fails becomes a transaction with its error, and consumes a zxid.
 */

export interface PrepareOptions {
  /**
   * Whether znodes can have a TTL; otherwise -6.
   * @default true
   */
  readonly extendedTypes?: boolean;
  /**
   * Whether the cleaner may not delete a container that was given data or an ACL after its creation.
   * @default true
   */
  readonly keepWrittenContainers?: boolean;
  /**
   * Whether hard quota limits reject a write (-125).
   * @default false
   */
  readonly enforceQuota?: boolean;
  /**
   * The memory budget in bytes, beyond which growth is rejected (-125).
   * @default null
   */
  readonly budget?: (() => number) | null;
  /** Turns every permission check off. @default false */
  readonly skipAcl?: boolean;
  /** @default no super user, and ZooKeeper's own schemes */
  readonly aclRules?: AclRules;
  /**
   * Whether transactions carry the tree's digest; the tree must then maintain one.
   * @default the tree's setting
   */
  readonly digest?: boolean;
  /**
   * The maximum bytes of data and paths in one request; a larger one fails with -8.
   * @default 1048575
   */
  readonly maxData?: number;
  /** Runs procedures; without it a call is a multi that fails. @default null */
  readonly procedures?: ProcedureRunner | null;
  /**
   * Reconfigures the ensemble; without it a reconfig fails with -123.
   * @default null
   */
  readonly reconfigure?: Reconfigure | null;
}

/** The configuration text that results from a request with the transaction `zxid`, or the error code. */
export type Reconfigure = (request: ReconfigRequest, zxid: Long) => string | number;

interface SessionChange {
  readonly id: Long;
  readonly open: boolean;
  readonly zxid: Long;
}

export class Preparer {
  readonly #tree: ZnodeTree;
  readonly #out: Outstanding;
  readonly #extendedTypes: boolean;
  readonly #keepsWrittenContainers: boolean;
  /** Null unless quotas are enforced. */
  readonly #usage: ProposedUsage | null;
  /** Null without a memory budget. */
  readonly #limit: GrowthLimit | null;
  readonly #skipAcl: boolean;
  readonly #aclRules: AclRules;
  readonly #digest: boolean;
  readonly #maxData: number;
  readonly #procedures: ProcedureRunner | null;
  readonly #reconfigure: Reconfigure | null;
  readonly #pending: PendingTree;
  readonly #queues: QueueFinder;
  readonly #parts: MultiParts;
  /**
   * Sessions whose state will differ from the tree's. `#sessionQueue` holds the same in the order
   * of the transactions.
   */
  readonly #sessions = new LongMap<SessionChange>();
  readonly #sessionQueue = new Fifo<SessionChange>();
  #scratch = allocBytes(256);
  /** How much a request can grow. Its transaction must fit into a frame, whatever `auth` and increments expand to. */
  readonly #room = { bytes: 0 };
  /**
   * The current request: session, identities, zxid, time and the reason for its failure (0: none).
   */
  #session: Long;
  #auth: readonly Id[] = [];
  #zxid: Long;
  #time = 0;
  #err = 0;

  constructor(tree: ZnodeTree, options: PrepareOptions = {}) {
    this.#tree = tree;
    this.#extendedTypes = options.extendedTypes ?? true;
    this.#keepsWrittenContainers = options.keepWrittenContainers ?? true;
    this.#usage = options.enforceQuota ? new ProposedUsage(tree) : null;
    this.#skipAcl = options.skipAcl ?? false;
    this.#aclRules = options.aclRules ?? PLAIN_RULES;
    this.#digest = options.digest ?? tree.digestOn;
    this.#maxData = options.maxData ?? 0xfffff;
    assert(tree.digestOn || !this.#digest, 'transaction digests require a tree with a digest');
    this.#procedures = options.procedures ?? null;
    this.#reconfigure = options.reconfigure ?? null;
    this.#out = new Outstanding(tree, this.#digest);
    this.#limit = options.budget ? new GrowthLimit(tree, this.#out, options.budget) : null;
    this.#pending = new PendingTree(tree, this.#out);
    this.#queues = new QueueFinder(this.#out, this.#pending);
    const preparePart = (op: MultiOp): TxnBody => this.#multiPart(op) ?? { type: Op.error, err: this.#err };
    this.#parts = new MultiParts(this.#out, this.#usage, this.#limit, preparePart);
    this.#zxid = this.#session = tree.lastZxid;
  }

  /**
   * Turns a request into its transaction. `zxid` follows the previous one and is always consumed. `time` is the wall
   * clock in ms, and `auth` holds the requester's identities. Session 0 is the server itself. A request from any other
   * session that is closed or closing fails with -112.
   */
  prepare(sessionId: Long, cxid: number, auth: readonly Id[], record: LeaderRequest, zxid: Long, time: number): Txn {
    this.#session = sessionId;
    this.#auth = auth;
    this.#zxid = zxid;
    this.#time = time;
    this.#room.bytes = this.#maxData / 2;
    this.#out.begin();
    let body: TxnBody | null;
    if (record.op === Op.multi) {
      body = this.#multi(record);
    } else {
      this.#err = 0;
      body = this.#prepareOne(record);
    }
    this.#limit?.end(sessionId, zxid);
    this.#out.end();
    body ??= { type: Op.error, err: this.#err };
    const digest = this.#digest && body.type !== Op.error ? new PreparedDigest(this.#out.sum.toLong()) : null;
    return new PreparedTxn(new PreparedHeader(sessionId, cxid, zxid, time, body.type), body, digest);
  }

  /** Call it after the tree has applied everything up to `zxid`. */
  applied(zxid: Long): void {
    this.#out.applied(zxid);
    this.#usage?.applied();
    this.#limit?.applied(zxid);
    const queue = this.#sessionQueue;
    while (queue.length > 0 && compareZxid(queue.at(0).zxid, zxid) <= 0) {
      const change = queue.shift() as SessionChange;
      if (this.#sessions.get(change.id) === change) this.#sessions.delete(change.id);
    }
  }

  /** Whether the deletion of the znode at this inner path has been prepared and not yet applied. */
  isDeleted(path: string): boolean {
    return this.#out.isDeleted(path);
  }

  /** Whether a transaction that is not yet applied creates an ephemeral znode of the session. */
  createsEphemerals(session: Long): boolean {
    return this.#out.createsEphemerals(session);
  }

  /** Whether a session will be open once everything prepared has been applied. */
  isOpen(sessionId: Long): boolean {
    return this.#sessions.get(sessionId)?.open ?? this.#tree.sessions.has(sessionId);
  }

  #fail(err: number): null {
    this.#err = err;
    return null;
  }

  #prepareOne(record: LeaderRequest): TxnBody | null {
    switch (record.op) {
      case Op.createSession:
        this.#setSession(true);
        return { type: Op.createSession, timeout: record.timeout };
      case Op.closeSession:
        return this.#closeSession();
      case Op.error:
        return this.#fail(record.err);
      case Op.deleteContainer:
        return this.#deleteContainer(record);
      case Op.check:
        // ZooKeeper 3.8.0 logs a bare check and cannot read it back, so it is allowed only within a
        // multi.
        return this.#fail(Err.unimplemented);
      case Op.multi:
        return this.#fail(Err.marshallingError);
    }
    if (!this.#sessionOk()) return this.#fail(Err.sessionExpired);
    if (record.op === Op.reconfig) return this.#reconfig(record);
    if (sizeOf(record) > this.#maxData) return this.#fail(Err.badArguments);
    if (record.op === Op.setAcl) return this.#setAcl(record);
    return this.#prepareOp(record);
  }

  #prepareOp(record: MultiOp): TxnBody | null {
    switch (record.op) {
      case Op.setData:
        return this.#setData(record);
      case Op.delete:
        return this.#delete(record);
      case Op.check: {
        const change = this.#findValid(record.path, Perms.READ);
        if (change === null || !this.#versionOk(change.words[VERSION], record.version)) return null;
        return { type: Op.check, path: record.path, version: (change.words[VERSION] + 1) | 0 };
      }
      case Op.create:
      case Op.create2:
      case Op.createContainer:
      case Op.createTtl:
        return this.#create(record, record.op);
    }
  }

  // ---- checks ----

  #sessionOk(): boolean {
    const id = this.#session;
    return (id.low === 0 && id.high === 0) || this.isOpen(id);
  }

  #allowed(change: PendingZnode, perm: number): boolean {
    if (this.#skipAcl || (this.#out.worldPerms(change) & perm) !== 0) return true;
    return checkAcl(this.#out.acl(change), perm, this.#auth, this.#aclRules);
  }

  /** The znode at a valid path on which the requester has `perm`; otherwise null, with the error recorded. */
  #findValid(path: string, perm: number): PendingZnode | null {
    if (pathProblem(path) !== null) return this.#fail(Err.badArguments);
    const change = this.#out.find(path === '/' ? '' : path);
    if (change === null) return this.#fail(Err.noNode);
    return this.#allowed(change, perm) ? change : this.#fail(Err.noAuth);
  }

  #versionOk(version: number, expected: number): boolean {
    if (expected === -1 || expected === version) return true;
    this.#err = Err.badVersion;
    return false;
  }

  /** Without some slack for its bookkeeping, a map or a queue that has filled its quota could never shrink. */
  #isOverQuota(path: string, data: Octets | null, bytes: number, count: number): boolean {
    if (!this.#usage?.exceeded(path, bytes, count)) return false;
    return (
      !isNeededToFree(path, data, this.#session, this.#out) || this.#usage.exceeded(path, bytes, count, QUOTA_SLACK)
    );
  }

  /** Whether a request of one operation exceeds the memory budget. A multi is judged when it ends. */
  #isOverBudget(): boolean {
    return !this.#parts.isOpen && this.#limit?.admit(this.#session) === false;
  }

  // ---- operations ----

  #setData({ path, data, version }: SetDataRequest): TxnBody | null {
    const change = this.#findValid(path, Perms.WRITE);
    return change && this.#setDataOf(change, data, version);
  }

  #setDataOf(change: PendingZnode, data: Octets | null, expected: number): TxnBody | null {
    if (isRootQuota(change.path)) return this.#fail(Err.badArguments);
    // Only quotas need the old data, which is rarely in the processor's cache.
    const more = this.#usage?.hasQuotas ? (data?.length ?? 0) - (change.data?.length ?? 0) : 0;
    if (this.#isOverQuota(change.path, data, more, 0)) return this.#fail(Err.quotaExceeded);
    if (!this.#versionOk(change.words[VERSION], expected)) return null;
    this.#limit?.dataSet(change, data);
    if (this.#isOverBudget()) return this.#fail(Err.quotaExceeded);
    this.#usage?.add(this.#zxid, change.path, more, 0);
    const version = (change.words[VERSION] + 1) | 0;
    this.#out.touch(change, this.#zxid);
    dataSet(change.words, 0, version, this.#zxid, this.#time);
    change.data = data;
    this.#out.redigest(change);
    return new PreparedSetData(outer(change.path), data, version);
  }

  /** `type` is the transaction's type: the request's operation, except within a multi. */
  #create(record: CreateRequest, type: CreateTxn['type']): CreateTxn | null {
    const err = this.#createModeProblem(record, type);
    if (err !== 0) return this.#fail(err);
    const { flags, data } = record;
    const slash = record.path.lastIndexOf('/');
    if (slash === -1 || record.path.includes('\0')) return this.#fail(Err.badArguments);
    const acl = fixAcl(record.acl, this.#auth, this.#room, this.#aclRules);
    if (acl === null) return this.#fail(Err.invalidAcl);
    const parent = this.#out.find(inner(record.path.slice(0, slash)));
    if (parent === null) return this.#fail(Err.noNode);
    if (!this.#allowed(parent, Perms.CREATE)) return this.#fail(Err.noAuth);
    const counter = parent.words[CVERSION];
    const path = this.#flat(isSequential(flags) ? record.path + sequenceSuffix(counter) : record.path);
    if (pathProblem(path) !== null) return this.#fail(Err.badArguments);
    if (this.#out.has(inner(path))) return this.#fail(Err.nodeExists);
    if (depthProblem(path) !== null || isRootQuota(path)) return this.#fail(Err.badArguments);
    if (ownerKind(parent.words[OWNER], parent.words[OWNER + 1]) === OwnerKind.session)
      return this.#fail(Err.noChildrenForEphemerals);
    if (this.#isOverQuota(path, data, data?.length ?? 0, 1)) return this.#fail(Err.quotaExceeded);
    const ephemeral =
      (type === Op.create || type === Op.create2) &&
      (flags === CreateFlag.ephemeral || flags === CreateFlag.ephemeralSequential);
    this.#limit?.created(path, data, acl, ephemeral ? 'ephemeral' : creationOf(type, flags), parent);
    if (this.#isOverBudget()) return this.#fail(Err.quotaExceeded);
    this.#usage?.add(this.#zxid, path, data?.length ?? 0, 1);

    const ttl = type === Op.createTtl ? record.ttl : 0;
    const parentCVersion = (counter + 1) | 0;
    this.#out.touch(parent, this.#zxid);
    parent.children++;
    childCreated(parent.words, 0, parentCVersion, this.#zxid);
    this.#out.redigest(parent);
    const change = this.#out.create(path, this.#zxid);
    const high = ownerHigh(type, ephemeral, this.#session, ttl);
    initRow(change.words, 0, this.#zxid, this.#time, high, ownerLow(type, ephemeral, this.#session, ttl));
    this.#out.setCreator(change, ephemeral ? this.#session : null);
    change.acl = acl;
    change.data = data;
    this.#out.redigest(change);
    return new PreparedCreate(type, path, data, acl, ephemeral, parentCVersion, ttl);
  }

  /** Validates the flags and TTL of a create (docs/internals/protocol/znodes.md#types): 0 if they are valid. */
  #createModeProblem(record: CreateRequest, type: number): number {
    const { flags } = record;
    if (!Number.isInteger(flags) || flags < 0 || flags > 6) return Err.badArguments;
    const wantsTtl = isTtlFlag(flags);
    if (wantsTtl && !this.#extendedTypes) return Err.unimplemented;
    // 3.8.0 writes a TTL transaction without a TTL for operation 21 with other flags and a negative
    // TTL. No server could apply it.
    if (wantsTtl !== (type === Op.createTtl)) return Err.badArguments;
    if (wantsTtl && !(record.ttl > 0 && record.ttl <= MAX_TTL)) return Err.badArguments;
    return 0;
  }

  /**
   * A copy of a path that shares memory with no other string. Otherwise the tree would keep the
   * application's larger strings alive.
   */
  #flat(path: string): string {
    if (this.#scratch.length < 3 * path.length) this.#scratch = allocBytes(6 * path.length);
    return readUtf8(this.#scratch, 0, writeUtf8(this.#scratch, path, 0));
  }

  #delete(record: DeleteRequest): TxnBody | null {
    const { path } = record;
    if (!path.includes('/') || path.includes('\0') || isSpecial(path)) return this.#fail(Err.badArguments);
    const parent = this.#out.find(inner(parentOf(path)));
    if (parent === null) return this.#fail(Err.noNode);
    if (!this.#allowed(parent, Perms.DELETE)) return this.#fail(Err.noAuth);
    const change = this.#out.find(path);
    if (change === null) return this.#fail(Err.noNode);
    if (!this.#versionOk(change.words[VERSION], record.version)) return null;
    if (change.children > 0) return this.#fail(Err.notEmpty);
    this.#remove(change, parent);
    return { type: Op.delete, path };
  }

  #remove(change: PendingZnode, parent: PendingZnode | null): void {
    if (parent !== null) {
      this.#out.touch(parent, this.#zxid);
      parent.children--;
      if (childDeleted(parent.words, 0, this.#zxid)) this.#out.redigest(parent);
    }
    this.#out.touch(change, this.#zxid);
    this.#usage?.add(this.#zxid, change.path, -(change.data?.length ?? 0), -1);
    this.#limit?.deleted(change);
    change.exists = false;
    change.acl = null;
    change.data = null;
    this.#out.redigest(change);
  }

  #setAcl(record: SetAclRequest): TxnBody | null {
    const { path } = record;
    if (pathProblem(path) !== null) return this.#fail(Err.badArguments);
    const acl = fixAcl(record.acl, this.#auth, this.#room, this.#aclRules);
    if (acl === null) return this.#fail(Err.invalidAcl);
    const change = this.#findValid(path, Perms.ADMIN);
    if (change === null || !this.#versionOk(change.words[AVERSION], record.version)) return null;
    this.#limit?.aclSet(path, acl);
    if (this.#isOverBudget()) return this.#fail(Err.quotaExceeded);
    const version = (change.words[AVERSION] + 1) | 0;
    this.#out.touch(change, this.#zxid);
    change.words[AVERSION] = version;
    change.acl = acl;
    this.#out.redigest(change);
    return { type: Op.setAcl, path, acl, version };
  }

  /**
   * The cleaner's deletion (docs/internals/protocol/znodes.md#types). Unlike in ZooKeeper, only the server itself can
   * request it, and the znode must still be removable: it might have changed since the cleaner chose it.
   */
  #deleteContainer(record: DeleteContainerRequest): TxnBody | null {
    const { path } = record;
    if (this.#session.low !== 0 || this.#session.high !== 0) return this.#fail(Err.badArguments);
    if (!path.includes('/') || path.includes('\0') || isSpecial(path)) return this.#fail(Err.badArguments);
    const change = this.#out.find(path);
    if (change === null) return this.#fail(Err.noNode);
    if (change.children > 0) return this.#fail(Err.notEmpty);
    if (!isDisposable(change.words, this.#time)) return this.#fail(Err.badVersion);
    if (this.#keepsWrittenContainers && isWrittenContainer(change.words, () => change.data !== null))
      return this.#fail(Err.badVersion);
    this.#remove(change, this.#out.find(inner(parentOf(path))));
    return { type: Op.deleteContainer, path };
  }

  /**
   * Permissions are checked last, as in ZooKeeper, so a client without them can still learn why the change is
   * impossible.
   */
  #reconfig(record: ReconfigRequest): TxnBody | null {
    const next = this.#reconfigure === null ? Err.reconfigDisabled : this.#reconfigure(record, this.#zxid);
    if (typeof next === 'number') return this.#fail(next);
    const change = this.#findValid(CONFIG_PATH, Perms.WRITE);
    if (change === null) return null;
    const data = octetsFromText(next);
    this.#out.touch(change, this.#zxid);
    dataSet(change.words, 0, -1, this.#zxid, this.#time);
    change.data = data;
    return { type: Op.reconfig, path: CONFIG_PATH, data, version: -1 };
  }

  #setSession(open: boolean): void {
    const change = { id: this.#session, open, zxid: this.#zxid };
    this.#sessions.set(change.id, change);
    this.#sessionQueue.push(change);
  }

  #closeSession(): CloseSessionTxn {
    this.#setSession(false);
    this.#limit?.advances.closed(this.#session);
    const paths = this.#out.ephemerals(this.#session);
    for (const path of paths) {
      const change = this.#out.find(path);
      if (change !== null) this.#remove(change, this.#out.find(parentOf(path)));
    }
    return { type: Op.closeSession, paths: listOf(paths, this.#maxData) };
  }

  // ---- multi ----

  #multi(record: MultiRequest): TxnBody {
    let size = 0;
    for (const op of record.ops) {
      if (!isMultiOp(op.op)) return { type: Op.error, err: Err.marshallingError };
      size += sizeOf(op);
    }
    if (size > this.#maxData) return { type: Op.error, err: Err.badArguments };
    const { ops } = record;
    if (ops.length === 0 && !this.#sessionOk()) return { type: Op.error, err: Err.sessionExpired };
    if (ops.length === 1 && ops[0].op === Op.check && this.#sessionOk())
      this.#limit?.advances.announce(this.#session, ops[0].path);
    const sections = sectionsOf(ops, this.#maxData - size);
    if (
      sections !== null &&
      this.#out.find(ops[0].path)?.isOwnedBy(this.#session) &&
      this.#limit?.holdBack(sections.verdictBytes) !== false
    )
      return { type: Op.multi, txns: prepareSections(this.#context(), ops, sections) };
    const call = this.#procedures === null || ops.length === 0 ? null : parseCall(record);
    if (call !== null) return { type: Op.multi, txns: this.#call(call) };
    const awaited = givesWay(ops) ? this.#queues.beside(ops[0].path, ops.length - 1)?.firstAwaited(ops) : undefined;
    return { type: Op.multi, txns: this.#parts.all(ops, this.#session, awaited) };
  }

  #context(): IncrementContext {
    return {
      parts: this.#parts,
      pending: this.#pending,
      queues: this.#queues,
      session: this.#session,
      zxid: this.#zxid,
      time: this.#time,
      room: this.#room,
      allows: (znode, perm) => this.#allowed(znode, perm),
      setData: (znode, data) => this.#setDataOf(znode, data, -1) ?? { type: Op.error, err: this.#err },
    };
  }

  #call(call: ProcedureCall): TxnBody[] {
    if (!this.#sessionOk()) return [{ type: Op.error, err: Err.sessionExpired }];
    const requester = { session: this.#session, identities: this.#auth, time: this.#time };
    return prepareCall(this.#parts, this.#session, (write) =>
      this.#procedures!.run(call, requester, this.#pending, write),
    );
  }

  /**
   * Within a multi, 3.8.0 decides by a create's flags and not by its operation: create2 becomes create, and a container
   * is identified by its flag.
   */
  #multiPart(op: MultiOp): TxnBody | null {
    if (!this.#sessionOk()) return this.#fail(Err.sessionExpired);
    if (op.op === Op.setData || op.op === Op.delete || op.op === Op.check) return this.#prepareOp(op);
    if (op.op === Op.createTtl && isTtlFlag(op.flags)) return this.#create(op, Op.createTtl);
    return this.#create(op, op.flags === CreateFlag.container ? Op.createContainer : Op.create);
  }
}

const creationOf = (type: number, flags: number): Creation =>
  type === Op.createContainer ? 'container' : isSequential(flags) ? 'item' : 'named';

function sizeOf(record: MultiOp | SetAclRequest): number {
  return record.path.length + ('data' in record && record.data !== null ? record.data.length : 0);
}
