import type Long from 'long';
import type { CallOptions, MultiResult, ReadOperation, ReadOptions, ReadResult } from '../../../api/operations.ts';
import type { SessionState } from '../../../api/session.ts';
import type { Watcher } from '../../../api/watches.ts';
import { Err, Op, Perms } from '../../../base/model/codes.ts';
import { withoutStack, ZabError } from '../../../base/model/errors.ts';
import type { Acl, Id, LeaderRequest, MultiOp, Request, Stat, SyncRequest, Txn } from '../../../base/model/records.ts';
import { frozenLong, frozenZxid, ZXID_NONE } from '../../../base/model/zxid.ts';
import { octetsFromBytes, octetsFromText } from '../../../base/util/bytes.ts';
import { detached } from '../../../base/util/detached.ts';
import type { MemoryAccount } from '../../../base/util/memory-account.ts';
import type { Access } from '../../../client/session/access.ts';
import { checkedPath, checkedPrefix, checkedString } from '../../../client/session/arguments.ts';
import type { Audit } from '../../../client/session/audit.ts';
import { type Authentication, namesOf } from '../../../client/session/authentication.ts';
import { BaseSession, DETACHED, TAKEN_OVER } from '../../../client/session/base-session.ts';
import { checkOptions, type Usage } from '../../../client/session/call-options.ts';
import {
  Call,
  CallKind,
  type CallKindCode,
  lostError,
  nextCxid,
  notServing,
  stoppedError,
} from '../../../client/session/calls.ts';
import type { Drain } from '../../../client/session/drain.ts';
import type { ListenerErrors } from '../../../client/session/listeners.ts';
import { checkSize, readOperations, sizeBound } from '../../../client/session/operations.ts';
import { sessionPassword } from '../../../client/session/session-id.ts';
import type { ReadMessages } from '../../../client/session/topic-messages.ts';
import { USAGES } from '../../../client/session/usages.ts';
import { WatchOwner } from '../../../client/session/watch-owner.ts';
import type { Watches } from '../../../client/session/watches.ts';
import { requestBody } from '../../../io/wire/requests.ts';
import type { Clock } from '../../../seams/clock.ts';
import type { Logger } from '../../../seams/logger.ts';
import type { Random } from '../../../seams/random.ts';
import { copyOfAcl } from '../../../tree/acl.ts';
import { modeOf, type ZnodeMode } from '../../../tree/create-mode.ts';
import { CONFIG_PATH, EMBARGO_PATH, inner } from '../../../tree/paths.ts';
import type { TxnResult } from '../../../tree/tree.ts';
import { restorePoint } from '../../../tree/tree-diff.ts';
import type { ZnodeData } from '../../../tree/znode-data.ts';
import type { HolderHost, ReplicaControl } from '../../replica/hooks.ts';
import { CallQueue } from './call-queue.ts';
import { Failover, type RequestDraft } from './failover.ts';
import type { OutstandingCalls } from './outstanding-calls.ts';
import { ReadPacer } from './read-pacer.ts';
import {
  ACL_SIZE,
  CHILDREN_SIZE,
  ifLarge,
  type ReadSize,
  sizeOfData,
  sizeOfEphemerals,
  sizeOfReads,
} from './read-sizes.ts';

/** The parts of this process that a session uses. */
export interface SessionHost {
  readonly control: ReplicaControl;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly watches: Watches;
  /** Receives listener errors if the session has no `listenerError` listener. */
  readonly listenerFailed: ListenerErrors;
  readonly maxRequestBytes: number;
  readonly access: Access;
  readonly authentication: Authentication;
  readonly audit: Audit | null;
  readonly outstanding: OutstandingCalls;
  readonly account: MemoryAccount;
  readonly drain: Drain;
  readonly explainQuota: HolderHost['explainQuota'];
  readonly readMessages: ReadMessages;
  /** Rejects a call that `control` has not accepted. */
  refuse(path: string, signal: AbortSignal | undefined): Promise<never>;
  /** Null until the node has stopped. */
  readonly stopped: { readonly cause: Error | null } | null;
  stateChanged(session: LocalSession, state: SessionState): void;
}

/** The validated options of a session. */
export interface SessionSettings {
  readonly timeout: number;
  readonly defaultAcl: readonly Acl[];
  readonly transparentFailover: boolean;
}

/** The initial identity of every in-process session: the loopback address. */
const IN_PROCESS: Id = Object.freeze({ scheme: 'ip', id: '127.0.0.1' });

/** An own property, so that a spread copies it. */
const PASSWORD: PropertyDescriptor = {
  enumerable: true,
  get(this: LocalSession): Uint8Array {
    this.saved?.();
    return sessionPassword(this.id);
  },
};

/**
 * An in-process session. It submits requests to the local replica and settles calls in order with a {@link CallQueue}.
 */
export class LocalSession extends BaseSession {
  readonly id: Long;
  readonly timeout: number;
  declare readonly password: Uint8Array;
  readonly readOnly = false;
  /** Called when the application reads the password or detaches, and so might resume the session elsewhere. */
  saved: (() => void) | undefined;
  protected readonly watchOwner: WatchOwner;
  readonly #host: SessionHost;
  readonly #calls: CallQueue;
  /** Null without the option `transparentFailover`. */
  readonly #failover: Failover | null;
  readonly #pacer: ReadPacer;
  #auth: readonly Id[] = [IN_PROCESS];
  #lastCxid: number;
  /** The tree's zxid when the session was last connected. */
  #connectedUntil: Long = ZXID_NONE;

  /** The first request gets the cxid after `lastCxid`, which is 0 only for a new session. */
  constructor(
    host: SessionHost,
    id: Long,
    { timeout, defaultAcl, transparentFailover }: SessionSettings,
    lastCxid: number,
  ) {
    const { clock, random, maxRequestBytes, listenerFailed, drain, logger } = host;
    super({
      state: 'connected',
      isInProcess: true,
      isResumed: lastCxid !== 0,
      clock,
      random,
      defaultAcl,
      maxRequestBytes,
      transparentFailover,
      listenerFailed,
      drain,
      contact: host.control.contact,
      account: host.account,
      isStopped: () => host.stopped !== null,
      hasZnode: (path) => host.control.tree.has(path),
      peek: (path) =>
        host.access.permits(path, Perms.READ, this.#auth) === false ? undefined : host.control.tree.getData(path),
      readMessages: (query) =>
        host.readMessages({ ...query, mayRead: (acl) => host.access.permitsBy(acl, Perms.READ, this.#auth) }),
      logger,
    });
    this.#host = host;
    this.id = frozenLong(id);
    this.timeout = timeout;
    Object.defineProperty(this, 'password', PASSWORD);
    this.#lastCxid = lastCxid;
    this.lease.isAssured = host.control.hasLeases === true;
    if (host.control.holds !== undefined) this.lease.keptSince = Number.NEGATIVE_INFINITY;
    this.watchOwner = new WatchOwner(host.watches, this.listenerFailed);
    const release = (call: Call): void => host.outstanding.remove(call);
    const admit = (call: Call): void => host.outstanding.add(call);
    this.#calls = new CallQueue(release, (path) => host.explainQuota?.(path, this.#auth) ?? '');
    const send = ({ op, auth, record, body }: RequestDraft): number => this.#send(op, auth, record, body);
    this.#failover = transparentFailover
      ? new Failover({ control: host.control, calls: this.#calls, settler: this.settler, send, admit, release })
      : null;
    this.#pacer = new ReadPacer(clock, host.account, () => this.#earlierCalls());
  }

  get lastZxid(): Long {
    return frozenZxid(this.#host.control.tree.lastZxid);
  }

  protected override get liveZxid(): Long {
    return this.currentState === 'connected' ? this.lastZxid : this.#connectedUntil;
  }

  /** The number of calls that are not settled yet. */
  get #pendingCalls(): number {
    return this.#calls.length + (this.#failover?.length ?? 0);
  }

  get hasPendingWrites(): boolean {
    return [...this.#calls, ...(this.#failover?.unsent ?? [])].some(
      (call) => call.isWrite && call.kind !== CallKind.close,
    );
  }

  get #hasReserve(): boolean {
    return this.usesReserve || this.#pendingCalls === 0;
  }

  // ---- closing ----

  protected startClose(): Promise<void> {
    const before = this.#pendingCalls;
    const closing = this.#submit<void>(CallKind.close, '', { op: Op.closeSession }, undefined);
    if (this.#pendingCalls !== before) this.ending = closing;
    this.closeCalled.abort(null);
    return closing;
  }

  /** Neither blocks nor fails without a quorum, because the node closes the session once it has a quorum again. */
  override async [Symbol.asyncDispose](): Promise<void> {
    const closing = this.close().catch((error: unknown) => {
      if (!(error instanceof ZabError) || error.code !== 'CONNECTION_LOSS') throw error;
    });
    await (this.#failover === null ? closing : Promise.race([closing, this.#failover.suspension()]));
  }

  protected startDetach(): Promise<void> {
    const isIdle = this.#pendingCalls === 0;
    const excess = isIdle ? null : this.#host.outstanding.refusal(0, false, undefined);
    if (excess !== null) return Promise.reject(excess);
    this.endReason = DETACHED;
    this.saved?.();
    if (isIdle) {
      this.#completeDetach();
      return this.settler.now(undefined);
    }
    const answered = this.#queueRead('', () => undefined, undefined);
    // The earlier calls have also settled if the replica lost its quorum.
    const leave = (): void => this.#completeDetach();
    this.ending = answered.then(leave, leave);
    return this.ending;
  }

  #completeDetach(): void {
    if (this.isFinal) return;
    this.watchOwner.end();
    this.#setState('closed', (call) => this.endError('not-done', call.path));
  }

  // ---- writes ----

  protected write<T>(
    kind: CallKindCode,
    path: string,
    options: CallOptions | undefined,
    request: () => LeaderRequest | SyncRequest,
  ): Promise<T> {
    try {
      return this.#submit(kind, path, request(), this.signalOf(options));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  protected writeMulti(ops: readonly MultiOp[], options: CallOptions | undefined): Promise<MultiResult[]> {
    return this.#submit(CallKind.multi, ops[0].path, { op: Op.multi, ops }, this.signalOf(options));
  }

  /** Sends a request and queues its call. */
  #submit<T>(
    kind: CallKindCode,
    path: string,
    record: LeaderRequest | SyncRequest,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    if (this.sets.claimsCall()) {
      const size = record.op === Op.sync ? 0 : sizeBound(record);
      return this.sets.add(path, signal, size, () => this.#submit(kind, path, record, signal));
    }
    const refusal = this.refusal(path, signal, this.#failover !== null);
    if (refusal !== null) return Promise.reject(refusal);
    const host = this.#host;
    if (record.op !== Op.sync) checkSize(record, path, host.maxRequestBytes);
    const bytes = record.op === Op.sync ? 0 : sizeBound(record);
    const excess = kind === CallKind.close ? null : host.outstanding.refusal(bytes, this.#hasReserve, path);
    if (excess !== null) return Promise.reject(excess);
    const { op } = record;
    const body = op === Op.reconfig ? requestBody(record) : null;
    const decoded = op === Op.reconfig ? null : record;
    const ops = op === Op.multi ? record.ops : null;
    if (this.#failover !== null) {
      return this.#failover.add({
        kind,
        path,
        run: null,
        draft: { op, auth: this.#auth, record: decoded, body },
        ops,
        bytes,
        signal,
      });
    }
    const cxid = this.#send(op, this.#auth, decoded, body);
    if (cxid === 0) return host.refuse(path, signal);
    return new Promise<T>((resolve, reject) => {
      const call = new Call(kind, cxid, path, null, resolve as (value: never) => void, reject, this.settler);
      call.ops = ops;
      call.bytes = bytes;
      host.outstanding.add(call);
      if (signal !== undefined) call.listen(signal);
      this.#calls.push(call);
    });
  }

  /** Sends a request under the next cxid and returns that; 0 if the replica has not accepted it. */
  #send(op: Request['op'], auth: Request['auth'], record: Request['record'], body: Request['body']): number {
    const cxid = nextCxid(this.#lastCxid);
    const request: Request = { sessionId: this.id, cxid, op, auth, record, body };
    if (!this.#host.control.submit(request)) return 0;
    this.#host.audit?.sent(request, true);
    this.#lastCxid = cxid;
    return cxid;
  }

  protected admitWaiting(call: Call): ZabError | null {
    const excess = this.#host.outstanding.refusal(call.bytes, this.usesReserve, call.path);
    if (excess === null) this.#host.outstanding.add(call);
    return excess;
  }

  protected override releaseWaiting(call: Call): void {
    this.#host.outstanding.remove(call);
  }

  protected override pauseWaiting(): Promise<void> | undefined {
    return this.#pacer.isFull ? detached(() => this.#pacer.pause()) : undefined;
  }

  async #earlierCalls(): Promise<void> {
    if (this.#pendingCalls > 0) await this.#queueRead('', () => {}, undefined).catch(() => {});
  }

  protected override refusal(path: string, signal: AbortSignal | undefined, canWait: boolean): ZabError | null {
    const { stopped } = this.#host;
    return stopped === null ? super.refusal(path, signal, canWait) : stoppedError('not-done', stopped.cause, path);
  }

  protected watchRefusal(path: string): ZabError | null {
    const { stopped } = this.#host;
    if (stopped !== null) return stoppedError('not-done', stopped.cause, path);
    return this.isFinal ? this.endError('not-done', path) : null;
  }

  protected suspendedError(path: string): ZabError {
    return notServing(path);
  }

  protected isEmbargoed(): boolean {
    return this.#host.control.tree.has(EMBARGO_PATH);
  }

  protected lastRestore(): Long {
    return restorePoint(this.#host.control.tree.table);
  }

  protected suspensionReason(): string {
    return 'the replica has no quorum';
  }

  // ---- reads ----

  exists(path: string, options?: ReadOptions): Promise<Stat | null> {
    const watch = options?.watch;
    return this.runLocally(USAGES.exists, path, options, () => {
      const { access, control } = this.#host;
      if (access.permits(path, Perms.READ, this.#auth) === false) throw ZabError.fromNumber(Err.noAuth, path);
      const stat = control.tree.exists(path);
      if (stat === undefined) checkedPath(path);
      this.#watch('data', path, watch);
      return stat ?? null;
    });
  }

  getData(path: string, options?: ReadOptions): Promise<ZnodeData> {
    const watch = options?.watch;
    const read = (): ZnodeData => {
      const data = this.#dataOf(path);
      this.#watch('data', path, watch);
      return data;
    };
    return this.runLocally(USAGES.getData, path, options, read, sizeOfData(this.#host.control.tree));
  }

  getChildren(path: string, options?: ReadOptions): Promise<{ children: string[]; stat: Stat }> {
    const watch = options?.watch;
    const read = (): { children: string[]; stat: Stat } => {
      this.#requirePermission(path, Perms.READ);
      const { tree } = this.#host.control;
      const result = { children: tree.getChildren(path)!, stat: tree.exists(path)! };
      this.#watch('child', path, watch);
      return result;
    };
    return this.runLocally(USAGES.getChildren, path, options, read, CHILDREN_SIZE);
  }

  getAllChildrenNumber(path: string, options?: CallOptions): Promise<number> {
    return this.runLocally(USAGES.getAllChildrenNumber, path, options, () => {
      this.#requirePermission(path, Perms.READ);
      return this.#host.control.tree.getAllChildrenNumber(path)!;
    });
  }

  getEphemerals(prefix = '/', options?: CallOptions): Promise<string[]> {
    const read = (): string[] => this.#host.control.tree.getEphemerals(this.id, checkedPrefix(prefix));
    return this.runLocally(USAGES.getEphemerals, prefix, options, read, sizeOfEphemerals(this.id));
  }

  getAcl(path: string, options?: CallOptions): Promise<{ acl: readonly Acl[]; stat: Stat }> {
    const read = (): { acl: readonly Acl[]; stat: Stat } => {
      this.#requirePermission(path, Perms.READ | Perms.ADMIN);
      const { tree } = this.#host.control;
      const slot = tree.table.find(inner(path));
      return { acl: copyOfAcl(this.#host.access.shownAcl(slot, this.#auth)), stat: tree.stat(slot) };
    };
    return this.runLocally(USAGES.getAcl, path, options, read, ACL_SIZE);
  }

  readMode(path: string, options: CallOptions): Promise<ZnodeMode> {
    return this.runLocally(USAGES.set, path, options, () => {
      this.#requirePermission(path, Perms.READ);
      const { table } = this.#host.control.tree;
      return modeOf(table.words(table.find(inner(path))));
    });
  }

  multiRead(operations: readonly ReadOperation[], options?: CallOptions): Promise<ReadResult[]> {
    try {
      const copy = readOperations(operations).map(({ type, path }) => ({ type, path: checkedString(path) }));
      const read = (one: ReadOperation): ReadResult =>
        this.#host.control.tree.has(one.path) ? this.#readOne(one) : withoutStack(() => this.#readOne(one));
      return this.runLocally(USAGES.multiRead, '', options, () => copy.map(read), sizeOfReads(copy));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  protected readConfigZnode(options: CallOptions | undefined): Promise<ZnodeData> {
    return this.runLocally(USAGES.getConfig, CONFIG_PATH, options, () => this.#dataOf(CONFIG_PATH));
  }

  #readOne({ type, path }: ReadOperation): ReadResult {
    try {
      if (type === 'getData') return { type, value: this.#dataOf(path) };
      this.#requirePermission(path, Perms.READ);
      return { type, children: this.#host.control.tree.getChildren(path)! };
    } catch (error) {
      if (error instanceof ZabError) return { type: 'error', error };
      throw error;
    }
  }

  #dataOf(path: string): ZnodeData {
    this.#requirePermission(path, Perms.READ);
    return this.#host.control.tree.getData(path)!;
  }

  /** Registers the one-shot watch of a read, if it has one. */
  #watch(table: 'data' | 'child', path: string, watch: Watcher | undefined): void {
    if (watch) this.watchOwner.once(table, path, this.#failover?.watchOfRead(watch) ?? watch);
  }

  /** Throws unless the znode exists and the session has a permission of `perm` on it. */
  #requirePermission(path: string, perm: number): void {
    const allowed = this.#host.access.permits(path, perm, this.#auth);
    if (allowed === undefined) throw ZabError.fromNumber(Err.noNode, checkedPath(path));
    if (!allowed) throw ZabError.fromNumber(Err.noAuth, path);
  }

  /**
   * Runs a read immediately, or after the calls in flight. The path is validated only if the lookup misses. A read
   * whose result can be large has `size`.
   */
  protected runLocally<T>(
    usage: Usage,
    path: string,
    options: CallOptions | undefined,
    run: () => T,
    size?: ReadSize,
  ): Promise<T> {
    let signal: AbortSignal | undefined;
    let bytes: number;
    try {
      checkOptions(usage, options, path);
      signal = this.signalOf(options);
      const { sets } = this;
      if (sets.claimsCall()) return this.#readAfterSets(usage, path, signal, run, size);
      const refusal = this.refusal(path, signal, this.#failover !== null);
      if (refusal !== null) return Promise.reject(refusal);
      const isImmediate = (this.#calls.length === 0 || this.readsAtOnce) && !this.#failover?.isBlocked;
      bytes = size === undefined || this.readsAtOnce ? 0 : this.#countedSize(size, path, isImmediate);
      // If the queue is not empty, it has made this call itself, and has already paused.
      if (bytes !== 0 && this.#pacer.isFull && sets.isEmpty) return this.#readAfterSets(usage, path, signal, run, size);
      if (bytes !== 0 && isImmediate) this.#pacer.ran(bytes);
      if (isImmediate) return this.settler.now(run());
    } catch (error) {
      return Promise.reject(error);
    }
    const excess = this.#host.outstanding.refusal(size?.request ?? 0, this.#hasReserve, path);
    if (excess !== null) return Promise.reject(excess);
    return this.#queueRead(path, bytes === 0 ? run : this.#pacer.queue(bytes, run), signal, size?.request);
  }

  /** The size of a result as it counts for the {@link ReadPacer}. Each pending call of the process can add to it. */
  #countedSize(size: ReadSize, path: string, isImmediate: boolean): number {
    const { control, outstanding } = this.#host;
    return typeof path === 'string' ? ifLarge(size.result(control.tree, path, isImmediate ? 0 : outstanding.count)) : 0;
  }

  #readAfterSets<T>(
    usage: Usage,
    path: string,
    signal: AbortSignal | undefined,
    run: () => T,
    size: ReadSize | undefined,
  ): Promise<T> {
    return this.sets.add(path, signal, size?.request ?? 0, () => this.runLocally(usage, path, { signal }, run, size));
  }

  #queueRead<T>(path: string, run: () => T, signal: AbortSignal | undefined, bytes = 0): Promise<T> {
    if (this.#failover !== null)
      return this.#failover.add({ kind: CallKind.read, path, run, draft: null, ops: null, bytes, signal });
    return new Promise<T>((resolve, reject) => {
      const call = new Call(CallKind.read, 0, path, run, resolve as (value: never) => void, reject, this.settler);
      call.bytes = bytes;
      this.#host.outstanding.add(call);
      if (signal !== undefined) call.listen(signal);
      this.#calls.push(call);
    });
  }

  // ---- identities ----

  protected authenticate(scheme: string, credential: string | Uint8Array): Promise<void> {
    if (this.isFinal) return Promise.reject(this.endError('not-done', ''));
    if (!(typeof credential === 'string' || credential instanceof Uint8Array)) {
      return Promise.reject(
        new ZabError('AUTH_FAILED', `AUTH_FAILED (${Err.authFailed}): the credential must be a string or bytes`),
      );
    }
    const octets = typeof credential === 'string' ? octetsFromText(credential) : octetsFromBytes(credential);
    // Only network clients can add the scheme `ip`, where it has no effect, as in ZooKeeper.
    const proven =
      scheme === 'ip' ? null : this.#host.authentication.prove(scheme, octets, this.#auth, { address: IN_PROCESS.id });
    if (proven === null) {
      const why = `scheme ${String(scheme)} is unknown or rejected the credential, or the session has too many identities`;
      return Promise.reject(new ZabError('AUTH_FAILED', `AUTH_FAILED (${Err.authFailed}): ${why}`));
    }
    this.#auth = proven;
    return Promise.resolve();
  }

  /** Replaces the identities of the session, so that it acts on behalf of another caller. */
  actAs(ids: readonly Id[]): void {
    this.#auth = ids;
  }

  whoAmI(options?: CallOptions): Promise<Id[]> {
    return this.runLocally(USAGES.whoAmI, '', options, () => namesOf(this.#auth).map((id) => ({ ...id })));
  }

  // ---- replica events, forwarded by Sessions ----

  /** A transaction of this session is about to be applied. */
  applying(cxid: number): void {
    this.#failover?.checkTree();
    this.#calls.settleBefore(cxid);
  }

  endWatches(): void {
    this.watchOwner.end();
  }

  /** A transaction of this session was applied, and all its events are delivered. */
  applied(txn: Txn, result: TxnResult): void {
    if (this.#failover?.isStale(result.err)) return;
    const answered = this.#calls.settleWrite(txn, result);
    if (answered?.kind === CallKind.close) this.ending = null;
    if (txn.header.type === Op.closeSession) this.#wasClosed(answered !== null);
    else if (answered !== null && result.err === Err.sessionMoved) this.moved();
    else if (answered === null && this.#failover?.hasGapBefore(txn.header.cxid)) this.moved();
    else this.#failover?.flush();
  }

  /** A sync of this session has completed. */
  synced(cxid: number): void {
    if (this.#failover?.isBarrier(cxid)) return this.#passedBarrier(this.#failover.isValid);
    this.#calls.settleSync(cxid);
    this.#failover?.flush();
  }

  #passedBarrier(isValid: boolean): void {
    if (isValid) this.#resume();
    else if (!this.#host.control.tree.sessions.has(this.id)) this.#wasClosed(false);
    // A close succeeds with the transaction that the leader is about to propose.
    else if (this.ending === null) this.#expired();
  }

  /**
   * The replica has lost its quorum. Calls in flight fail, unless the session has `transparentFailover`. The session
   * might recover or expire.
   */
  suspend(): void {
    this.#failover?.suspend();
    if (this.isFinal || this.currentState === 'suspended') return;
    this.watchOwner.hold();
    this.#setState('suspended', this.#failover === null ? lostError : null);
  }

  /** The replica serves again. The session stays suspended until the leader has revalidated it. */
  revalidate(): void {
    // The request tells the leader that the session's holds are in doubt, and can end an embargo.
    if (!this.#host.control.tree.sessions.has(this.id)) this.lease.withdraw();
    this.#host.control.revalidate(this.id, this.timeout);
    this.#failover?.sendBarrier();
  }

  revalidated(isValid: boolean): void {
    if (this.#failover !== null && this.currentState === 'suspended') this.#failover.isValid = isValid;
    else if (isValid) this.#resume();
    else this.#expired();
  }

  /** The leader has confirmed that the session is alive. It has missed nothing: the buffered events follow. */
  #resume(): void {
    if (this.currentState !== 'suspended') return;
    this.currentState = 'connected';
    this.lease.isAssured = this.#host.control.hasLeases === true;
    this.#failover?.resume();
    // Repeat a `close()` that might have been lost, or the node would keep the session alive forever.
    if (this.closeCalled.signal.aborted) this.close().catch(() => {});
    this.watchOwner.release();
    this.#host.stateChanged(this, 'connected');
    this.readyCalls.succeed();
  }

  /** The session no longer exists. */
  #expired(): void {
    if (this.isFinal) return;
    this.endReason = null;
    this.watchOwner.lose(this.#host.control.tree.lastZxid);
    // The leader received all earlier requests before it decided to close the session, and it rejects later ones. So
    // the calls that are still pending were not applied.
    this.#setState('expired', (call) => this.endError('not-done', call.path));
    this.watchOwner.release();
  }

  /**
   * Another handle, in this process or elsewhere, has taken over the session. This handle is no longer usable and must
   * not close the session.
   */
  moved(): void {
    if (this.isFinal) return;
    this.endReason = TAKEN_OVER;
    this.watchOwner.lose(this.#host.control.tree.lastZxid);
    this.#setState('closed', (call) => this.endError(call.outcome, call.path));
    this.watchOwner.release();
  }

  /**
   * The session's closeSession transaction was applied. Either it is the response to this handle's `close`
   * (`isOwnClose`), or the leader has expired the session, or another handle has closed it. A `close` in flight succeeds
   * in any case.
   */
  #wasClosed(isOwnClose: boolean): void {
    if (this.isFinal) return;
    if (!isOwnClose && this.ending === null) return this.#expired();
    this.#failover?.end();
    this.#calls.succeed(CallKind.close);
    this.watchOwner.end();
    this.#setState('closed', (call) => this.endError('not-done', call.path));
  }

  /** The node has stopped. The session is not closed: it stays open until it expires or another handle resumes it. */
  stop(cause: Error | null): void {
    if (this.isFinal) return;
    this.watchOwner.end();
    this.readyCalls.fail(() => stoppedError('not-done', cause));
    this.#setState('suspended', (call) => stoppedError(call.outcome, cause, call.path));
    this.lease.withdraw();
  }

  /** Changes the state and fails all pending calls, or leaves them pending if `errorOf` is null. */
  #setState(state: SessionState, errorOf: ((call: Call) => Error) | null): void {
    const before = this.currentState;
    if (before === 'connected') [this.suspendedAt, this.#connectedUntil] = [this.#host.clock.now(), this.lastZxid];
    this.currentState = state;
    if (errorOf !== null) {
      this.ending = null;
      this.#failover?.end();
      this.#calls.failAll(errorOf);
    }
    if (this.isFinal) this.readyCalls.fail(() => this.endError('not-done', ''));
    if (before !== state) this.#host.stateChanged(this, state);
  }
}
