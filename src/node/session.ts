import type Long from 'long';
import type { Members, MembersChange, ReconfigureOptions } from '../api/members.ts';
import type {
  CallOptions,
  CreateOptions,
  DataInput,
  MultiOperation,
  MultiResult,
  ReadOperation,
  ReadOptions,
  ReadResult,
  VersionOptions,
} from '../api/operations.ts';
import type { ProcedureResult } from '../api/procedures.ts';
import type { Session, SessionEvents, SessionState } from '../api/session.ts';
import type { WatchEvent, Watcher, WatchKind, WatchOptions } from '../api/watches.ts';
import { Err, Op, Perms } from '../model/codes.ts';
import { ZabError } from '../model/errors.ts';
import type { Acl, Id, LeaderRequest, Request, Stat, SyncRequest, Txn } from '../model/records.ts';
import { frozenLong } from '../model/zxid.ts';
import type { ReplicaControl } from '../replica/hooks.ts';
import type { Clock } from '../seams/clock.ts';
import type { Access } from '../session/access.ts';
import {
  type CallName,
  checkedKind,
  checkedList,
  checkedPath,
  checkedPrefix,
  checkedText,
  checkOptions,
  signalOf,
} from '../session/arguments.ts';
import type { Audit } from '../session/audit.ts';
import type { Authentication } from '../session/authentication.ts';
import { namesOf } from '../session/authentication.ts';
import {
  abortError,
  Call,
  CallKind,
  type CallKindCode,
  LEFT,
  lostError,
  nextCxid,
  notServing,
  stoppedError,
  untilAborted,
} from '../session/calls.ts';
import { INTERNALS, type SessionInternals } from '../session/internals.ts';
import { GuardedEmitter, type ListenerErrors } from '../session/listeners.ts';
import { membersIn, reconfigure } from '../session/members.ts';
import {
  checkSize,
  createRequest,
  deleteRequest,
  multiOps,
  setAclRequest,
  setDataRequest,
  sizeBound,
  syncRequest,
} from '../session/operations.ts';
import { procedureRequest } from '../session/procedures.ts';
import { ReadyCalls } from '../session/ready.ts';
import { sessionPassword } from '../session/session-id.ts';
import { Answers } from '../session/settling.ts';
import { createPath, deleteTree } from '../session/subtrees.ts';
import { INSPECT, sessionSummary } from '../session/summary.ts';
import { WatchOwner, watchOf } from '../session/watch-owner.ts';
import type { Watches } from '../session/watches.ts';
import { copyOfAcl } from '../tree/acl.ts';
import { CONFIG_PATH, inner } from '../tree/paths.ts';
import type { TxnResult } from '../tree/tree.ts';
import type { ZnodeData } from '../tree/znode-data.ts';
import { octetsFromBytes, octetsFromText } from '../util/bytes.ts';
import { requestBody } from '../wire/requests.ts';
import { CallQueue } from './call-queue.ts';
import { type Draft, Failover } from './failover.ts';
import type { OutstandingCalls } from './outstanding-calls.ts';

/** The parts of this process that a session uses. */
export interface SessionHost {
  readonly control: ReplicaControl;
  readonly clock: Clock;
  readonly watches: Watches;
  /** Takes errors of listeners if the session has no `listenerError` listener. */
  readonly listenerFailed: ListenerErrors;
  readonly maxRequestBytes: number;
  readonly access: Access;
  readonly authentication: Authentication;
  readonly audit: Audit | null;
  readonly outstanding: OutstandingCalls;
  /** Rejects a call that `control` has not accepted. */
  refuse(path: string, signal: AbortSignal | undefined): Promise<never>;
  /** Null until the node has stopped. */
  readonly stopped: { readonly cause: Error | null } | null;
  stateChanged(session: LocalSession, state: SessionState): void;
}

/** The checked options that a session keeps. */
export interface SessionSettings {
  readonly timeout: number;
  readonly defaultAcl: readonly Acl[];
  readonly transparentFailover: boolean;
}

/** The identity of every session in this process: the loopback address. */
const IN_PROCESS: Id = Object.freeze({ scheme: 'ip', id: '127.0.0.1' });

/**
 * A session of this process. It sends its requests, and answers its calls in order with a {@link
 * CallQueue}.
 */
export class LocalSession extends GuardedEmitter<SessionEvents> implements Session {
  readonly id: Long;
  readonly timeout: number;
  readonly password: Uint8Array;
  readonly readOnly = false;
  readonly [INTERNALS]: SessionInternals;
  readonly #host: SessionHost;
  readonly #defaultAcl: readonly Acl[];
  readonly #watches: WatchOwner;
  readonly #calls: CallQueue;
  /** Null without the option `transparentFailover`. */
  readonly #failover: Failover | null;
  readonly #answers = new Answers();
  readonly #ready = new ReadyCalls();
  readonly #closeCalled = new AbortController();
  #state: SessionState = 'connected';
  #auth: readonly Id[] = [IN_PROCESS];
  #lastCxid: number;
  #suspendedAt = 0;
  #closing: Promise<void> | null = null;
  /** Why calls are refused once the state is final. */
  #finalCode: 'SESSION_EXPIRED' | 'SESSION_MOVED' = 'SESSION_EXPIRED';
  #movedWhy = '';

  /** `lastCxid` is the number before that of the first request. */
  constructor(
    host: SessionHost,
    id: Long,
    { timeout, defaultAcl, transparentFailover }: SessionSettings,
    lastCxid: number,
  ) {
    super(host.listenerFailed);
    this.#host = host;
    this.id = frozenLong(id);
    this.timeout = timeout;
    this.#defaultAcl = defaultAcl;
    this.password = sessionPassword(id);
    this.#lastCxid = lastCxid;
    this.#watches = new WatchOwner(host.watches, this.listenerFailed);
    const release = (call: Call): void => host.outstanding.remove(call);
    const admit = (call: Call): void => host.outstanding.add(call);
    this.#calls = new CallQueue(release);
    const send = ({ op, auth, record, body }: Draft): number => this.#send(op, auth, record, body);
    this.#failover = transparentFailover
      ? new Failover({ control: host.control, calls: this.#calls, answers: this.#answers, send, admit, release })
      : null;
    const trouble = (): string | undefined => (this.#state === 'suspended' ? 'the replica has no quorum' : undefined);
    this[INTERNALS] = {
      clock: host.clock,
      closing: this.#closeCalled.signal,
      keepsCalls: transparentFailover,
      suspendedAt: () => this.#suspendedAt,
      trouble,
    };
  }

  get state(): SessionState {
    return this.#state;
  }

  get lastZxid(): Long {
    return frozenLong(this.#host.control.tree.lastZxid);
  }

  get isFinal(): boolean {
    return this.#state === 'closed' || this.#state === 'expired';
  }

  /** Calls that are not answered yet. */
  get pendingCalls(): number {
    return this.#calls.length + (this.#failover?.length ?? 0);
  }

  ready(options?: CallOptions): Promise<void> {
    return this.#ready.ask(options, (signal) => this.#refusal('', signal, false));
  }

  // ---- writes ----

  create(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{ path: string; stat: Stat }> {
    return this.#write(CallKind.create, path, options, () =>
      createRequest(path, data, options, Op.create2, this.#defaultAcl),
    );
  }

  createPath(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{ path: string }> {
    return createPath(this, path, data, options);
  }

  deleteTree(path: string, options?: CallOptions): Promise<void> {
    return deleteTree(this, path, options, this.#host.maxRequestBytes);
  }

  delete(path: string, options?: VersionOptions): Promise<void> {
    return this.#write(CallKind.delete, path, options, () => deleteRequest(path, options));
  }

  setData(path: string, data: DataInput, options?: VersionOptions): Promise<Stat> {
    return this.#write(CallKind.setData, path, options, () => setDataRequest(path, data, options));
  }

  setAcl(path: string, acl: readonly Acl[], options?: VersionOptions): Promise<Stat> {
    return this.#write(CallKind.setAcl, path, options, () => setAclRequest(path, acl, options));
  }

  multi(operations: readonly MultiOperation[], options?: CallOptions): Promise<MultiResult[]> {
    try {
      const ops = multiOps(operations, options, this.#defaultAcl);
      if (ops.length === 0) return this.#read('multi', '', options, () => []);
      return this.#submit(CallKind.multi, ops[0].path, { op: Op.multi, ops }, signalOf(options));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  call<Result = unknown>(procedure: string, args?: unknown, options?: CallOptions): Promise<ProcedureResult<Result>> {
    return this.#write(CallKind.procedure, procedure, options, () =>
      procedureRequest(procedure, args, options, true, this.#defaultAcl),
    );
  }

  async getConfig(options?: CallOptions): Promise<Members> {
    return membersIn(await this.#read('getConfig', CONFIG_PATH, options, () => this.#dataOf(CONFIG_PATH)));
  }

  reconfigure(change: MembersChange, options?: ReconfigureOptions): Promise<Members> {
    return reconfigure(this, change, options, (request, call) =>
      this.#write(CallKind.reconfig, CONFIG_PATH, call, () => request),
    );
  }

  sync(path = '/', options?: CallOptions): Promise<void> {
    return this.#write(CallKind.sync, path, options, () => syncRequest(path, options));
  }

  close(options?: CallOptions): Promise<void> {
    return untilAborted(this.#close(), signalOf(options));
  }

  #close(): Promise<void> {
    if (this.isFinal) return Promise.resolve();
    if (this.#closing !== null) return this.#closing;
    const before = this.pendingCalls;
    const closing = this.#submit<void>(CallKind.close, '', { op: Op.closeSession }, undefined);
    if (this.pendingCalls !== before) this.#closing = closing;
    this.#closeCalled.abort(null);
    return closing;
  }

  /**
   * Neither waits for a lost ensemble nor fails without it, because the session is closed when the ensemble is back.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const closing = this.close().catch((error: unknown) => {
      if (!(error instanceof ZabError) || error.code !== 'CONNECTION_LOSS') throw error;
    });
    await (this.#failover === null ? closing : Promise.race([closing, this.#failover.suspension()]));
  }

  detach(options?: CallOptions): Promise<void> {
    return untilAborted(this.#detach(), signalOf(options));
  }

  #detach(): Promise<void> {
    if (this.isFinal) return Promise.resolve();
    if (this.#closing !== null) return this.#closing;
    const isIdle = this.pendingCalls === 0;
    const excess = isIdle ? null : this.#host.outstanding.refusal(0, false, undefined);
    if (excess !== null) return Promise.reject(excess);
    this.#finalCode = 'SESSION_MOVED';
    this.#movedWhy = LEFT;
    if (isIdle) {
      this.#leave();
      return this.#answers.now(undefined);
    }
    const answered = this.#queueRead('', () => undefined, undefined);
    // The calls have also ended if the replica has lost its ensemble.
    const leave = (): void => this.#leave();
    this.#closing = answered.then(leave, leave);
    return this.#closing;
  }

  #leave(): void {
    if (this.isFinal) return;
    this.#watches.end();
    this.#become('closed', (call) => this.#endError('not-done', call.path));
  }

  toJSON(): object {
    return sessionSummary(this);
  }

  [INSPECT](): object {
    return sessionSummary(this);
  }

  /** `request` may throw an error for bad arguments. */
  #write<T>(
    kind: CallKindCode,
    path: string,
    options: CallOptions | undefined,
    request: () => LeaderRequest | SyncRequest,
  ): Promise<T> {
    try {
      return this.#submit(kind, path, request(), signalOf(options));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Sends a request and queues its call. */
  #submit<T>(
    kind: CallKindCode,
    path: string,
    record: LeaderRequest | SyncRequest,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    const refusal = this.#refusal(path, signal);
    if (refusal !== null) return Promise.reject(refusal);
    const host = this.#host;
    if (record.op !== Op.sync) checkSize(record, path, host.maxRequestBytes);
    const bytes = record.op === Op.sync ? 0 : sizeBound(record);
    const excess = kind === CallKind.close ? null : host.outstanding.refusal(bytes, this.pendingCalls === 0, path);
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
      const call = new Call(kind, cxid, path, null, resolve as (value: never) => void, reject, this.#answers);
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

  /** Why a new call is refused; null if it is accepted. */
  #refusal(path: string, signal: AbortSignal | undefined, mayWait = this.#failover !== null): ZabError | null {
    const { stopped } = this.#host;
    if (stopped !== null) return stoppedError('not-done', stopped.cause, path);
    if (this.isFinal || this.#closing !== null) return this.#endError('not-done', path);
    if (this.#state === 'suspended' && !mayWait) return notServing(path);
    if (signal?.aborted) return abortError(signal, path, 'not-done');
    return null;
  }

  #endError(outcome: 'not-done' | 'unknown', path: string): ZabError {
    const why = this.#finalCode === 'SESSION_MOVED' ? this.#movedWhy : `the session is ${this.#describe()}`;
    return new ZabError(this.#finalCode, `${this.#finalCode} ${path}: ${why}`, outcome, path);
  }

  #describe(): string {
    return this.#closing !== null && !this.isFinal ? 'being closed' : this.#state;
  }

  // ---- reads ----

  exists(path: string, options?: ReadOptions): Promise<Stat | null> {
    const watch = options?.watch;
    return this.#read('exists', path, options, () => {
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
    return this.#read('getData', path, options, () => {
      const data = this.#dataOf(path);
      this.#watch('data', path, watch);
      return data;
    });
  }

  getChildren(path: string, options?: ReadOptions): Promise<{ children: string[]; stat: Stat }> {
    const watch = options?.watch;
    return this.#read('getChildren', path, options, () => {
      this.#demand(path, Perms.READ);
      const { tree } = this.#host.control;
      const result = { children: tree.getChildren(path)!, stat: tree.exists(path)! };
      this.#watch('child', path, watch);
      return result;
    });
  }

  getAllChildrenNumber(path: string, options?: CallOptions): Promise<number> {
    return this.#read('getAllChildrenNumber', path, options, () => {
      this.#demand(path, Perms.READ);
      return this.#host.control.tree.getAllChildrenNumber(path)!;
    });
  }

  getEphemerals(prefix = '/', options?: CallOptions): Promise<string[]> {
    return this.#read('getEphemerals', prefix, options, () =>
      this.#host.control.tree.getEphemerals(this.id, checkedPrefix(prefix)),
    );
  }

  getAcl(path: string, options?: CallOptions): Promise<{ acl: readonly Acl[]; stat: Stat }> {
    return this.#read('getAcl', path, options, () => {
      this.#demand(path, Perms.READ | Perms.ADMIN);
      const { tree } = this.#host.control;
      const slot = tree.table.find(inner(path));
      return { acl: copyOfAcl(this.#host.access.shownAcl(slot, this.#auth)), stat: tree.stat(slot) };
    });
  }

  multiRead(operations: readonly ReadOperation[], options?: CallOptions): Promise<ReadResult[]> {
    try {
      const copy = checkedList('multiRead', operations).map(({ type, path }) => ({ type, path: checkedText(path) }));
      return this.#read('multiRead', '', options, () => copy.map((operation) => this.#readOne(operation)));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #readOne({ type, path }: ReadOperation): ReadResult {
    try {
      if (type === 'getData') return { type, value: this.#dataOf(path) };
      this.#demand(path, Perms.READ);
      return { type, children: this.#host.control.tree.getChildren(path)! };
    } catch (error) {
      if (error instanceof ZabError) return { type: 'error', error };
      throw error;
    }
  }

  #dataOf(path: string): ZnodeData {
    this.#demand(path, Perms.READ);
    return this.#host.control.tree.getData(path)!;
  }

  /** Registers the one-shot watch of a read, if it has one. */
  #watch(table: 'data' | 'child', path: string, watch: Watcher | undefined): void {
    if (watch) this.#watches.once(table, path, this.#failover?.watchOfRead(watch) ?? watch);
  }

  /** Throws unless the znode exists and the session has a permission of `perm` on it. */
  #demand(path: string, perm: number): void {
    const allowed = this.#host.access.permits(path, perm, this.#auth);
    if (allowed === undefined) throw ZabError.fromNumber(Err.noNode, checkedPath(path));
    if (!allowed) throw ZabError.fromNumber(Err.noAuth, path);
  }

  /**
   * Runs a read at once, or after the calls that are under way. The path is checked only if the
   * read finds no znode there.
   */
  #read<T>(name: CallName, path: string, options: CallOptions | undefined, run: () => T): Promise<T> {
    const signal = signalOf(options);
    try {
      if (options !== undefined) checkOptions(name, options, path);
      const refusal = this.#refusal(path, signal);
      if (refusal !== null) return Promise.reject(refusal);
      if (this.#calls.length === 0 && !this.#failover?.isBlocked) return this.#answers.now(run());
    } catch (error) {
      return Promise.reject(error);
    }
    const excess = this.#host.outstanding.refusal(0, this.pendingCalls === 0, path);
    return excess === null ? this.#queueRead(path, run, signal) : Promise.reject(excess);
  }

  #queueRead<T>(path: string, run: () => T, signal: AbortSignal | undefined): Promise<T> {
    if (this.#failover !== null)
      return this.#failover.add({ kind: CallKind.read, path, run, draft: null, ops: null, bytes: 0, signal });
    return new Promise<T>((resolve, reject) => {
      const call = new Call(CallKind.read, 0, path, run, resolve as (value: never) => void, reject, this.#answers);
      this.#host.outstanding.add(call);
      if (signal !== undefined) call.listen(signal);
      this.#calls.push(call);
    });
  }

  // ---- identities ----

  addAuth(scheme: string, credential: string | Uint8Array): Promise<void> {
    if (this.isFinal) return Promise.reject(this.#endError('not-done', ''));
    if (!(typeof credential === 'string' || credential instanceof Uint8Array)) {
      return Promise.reject(
        new ZabError('AUTH_FAILED', `AUTH_FAILED (${Err.authFailed}): the credential must be text or bytes`),
      );
    }
    const octets = typeof credential === 'string' ? octetsFromText(credential) : octetsFromBytes(credential);
    // Over the network an address may be "added" without effect, as with ZooKeeper.
    const proven =
      scheme === 'ip' ? null : this.#host.authentication.prove(scheme, octets, this.#auth, { address: IN_PROCESS.id });
    if (proven === null) {
      const why = `scheme ${String(scheme)} is unknown or refuses the credential, or the session has too many identities`;
      return Promise.reject(new ZabError('AUTH_FAILED', `AUTH_FAILED (${Err.authFailed}): ${why}`));
    }
    this.#auth = proven;
    return Promise.resolve();
  }

  /** Its requests are made by somebody else, with these identities. */
  actAs(ids: readonly Id[]): void {
    this.#auth = ids;
  }

  whoAmI(): Promise<Id[]> {
    return this.#read('whoAmI', '', undefined, () => namesOf(this.#auth).map((id) => ({ ...id })));
  }

  // ---- watches ----

  watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
  watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
  watch(
    path: string,
    listener?: ((event: WatchEvent) => void) | WatchOptions,
    options?: WatchOptions,
  ): (() => void) | AsyncIterableIterator<WatchEvent> {
    const { stopped } = this.#host;
    if (stopped !== null) throw stoppedError('not-done', stopped.cause, path);
    if (this.isFinal) throw this.#endError('not-done', path);
    return watchOf(this.#watches, path, listener, options);
  }

  removeWatches(path: string, kind: WatchKind = 'any'): Promise<void> {
    return this.#read('removeWatches', path, undefined, () => {
      if (!this.#watches.remove(path, checkedKind(kind, path)))
        throw ZabError.fromNumber(Err.noWatcher, checkedPath(path));
    });
  }

  // ---- what the replica tells (called by Sessions) ----

  /** A transaction of this session is about to be applied. */
  applying(cxid: number): void {
    this.#failover?.checkTree();
    this.#calls.answerBefore(cxid);
  }

  endWatches(): void {
    this.#watches.end();
  }

  /** A transaction of this session was applied, and all its events are delivered. */
  applied(txn: Txn, result: TxnResult): void {
    if (this.#failover?.isStale(result.err)) return;
    const answered = this.#calls.answerWrite(txn, result);
    if (answered?.kind === CallKind.close) this.#closing = null;
    if (txn.header.type === Op.closeSession) this.#wasClosed(answered !== null);
    else if (answered !== null && result.err === Err.sessionMoved) this.moved();
    else if (answered === null && this.#failover?.hasGapBefore(txn.header.cxid)) this.moved();
    else this.#failover?.flush();
  }

  /** A sync of this session has come back. */
  synced(cxid: number): void {
    if (this.#failover?.isBarrier(cxid)) return this.#passedBarrier(this.#failover.isValid);
    this.#calls.answerSync(cxid);
    this.#failover?.flush();
  }

  #passedBarrier(isValid: boolean): void {
    if (isValid) this.#resume();
    else if (!this.#host.control.tree.sessions.has(this.id)) this.#wasClosed(false);
    // A close succeeds with the transaction that the leader is about to propose.
    else if (this.#closing === null) this.#expired();
  }

  /**
   * The replica has lost its ensemble. Calls in flight are lost, unless the session has
   * `transparentFailover`. It may live on or expire.
   */
  suspend(): void {
    this.#failover?.suspend();
    if (this.isFinal || this.#state === 'suspended') return;
    this.#watches.hold();
    this.#become('suspended', this.#failover === null ? lostError : null);
  }

  /** The replica serves again. The session stays suspended until the leader has answered. */
  revalidate(): void {
    this.#host.control.revalidate(this.id, this.timeout);
    this.#failover?.sendBarrier();
  }

  revalidated(isValid: boolean): void {
    if (this.#failover !== null && this.#state === 'suspended') this.#failover.isValid = isValid;
    else if (isValid) this.#resume();
    else this.#expired();
  }

  /**
   * The leader has confirmed that the session lives. It has missed nothing, and the events that
   * were held back follow.
   */
  #resume(): void {
    if (this.#state !== 'suspended') return;
    this.#state = 'connected';
    this.#failover?.resume();
    // Otherwise the node would keep a session alive for ever whose `close()` was lost.
    if (this.#closeCalled.signal.aborted) this.close().catch(() => {});
    this.#watches.release();
    this.#host.stateChanged(this, 'connected');
    this.#ready.succeed();
  }

  /** The session does not exist any more. */
  #expired(): void {
    if (this.isFinal) return;
    this.#finalCode = 'SESSION_EXPIRED';
    this.#watches.lose(this.#host.control.tree.lastZxid);
    // The leader received all earlier requests before it decided to close the session, and it
    // refuses later ones. So calls that still wait are not done.
    this.#become('expired', (call) => this.#endError('not-done', call.path));
    this.#watches.release();
  }

  /**
   * Another handle, here or elsewhere, has taken the session over. This one can't be used any more,
   * and must not close the session.
   */
  moved(): void {
    if (this.isFinal) return;
    this.#finalCode = 'SESSION_MOVED';
    this.#movedWhy = 'another handle has taken the session over';
    this.#watches.lose(this.#host.control.tree.lastZxid);
    this.#become('closed', (call) => this.#endError(call.outcome, call.path));
    this.#watches.release();
  }

  /**
   * The session's closeSession transaction was applied. It answers the `close` of this handle
   * (`isAnswer`), or the leader has expired the session, or another handle has closed it. A `close`
   * under way succeeds in any case.
   */
  #wasClosed(isAnswer: boolean): void {
    if (this.isFinal) return;
    if (!isAnswer && this.#closing === null) return this.#expired();
    this.#failover?.end();
    this.#calls.succeed(CallKind.close);
    this.#watches.end();
    this.#become('closed', (call) => this.#endError('not-done', call.path));
  }

  /**
   * The node has stopped. The session is not closed: it lives on until it expires or another handle
   * resumes it.
   */
  stop(cause: Error | null): void {
    if (this.isFinal) return;
    this.#watches.end();
    this.#ready.fail(() => stoppedError('not-done', cause));
    this.#become('suspended', (call) => stoppedError(call.outcome, cause, call.path));
  }

  /** Changes the state and fails all calls that wait. With null they continue to wait. */
  #become(state: SessionState, errorOf: ((call: Call) => Error) | null): void {
    const before = this.#state;
    if (before === 'connected') this.#suspendedAt = this.#host.clock.now();
    this.#state = state;
    if (errorOf !== null) {
      this.#closing = null;
      this.#failover?.end();
      this.#calls.failAll(errorOf);
    }
    if (this.isFinal) this.#ready.fail(() => this.#endError('not-done', ''));
    if (before !== state) this.#host.stateChanged(this, state);
  }
}
