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
import type { WatchEvent, WatchKind, WatchOptions } from '../api/watches.ts';
import { Err, Op } from '../model/codes.ts';
import { TlsError, type TlsFault, ZabError } from '../model/errors.ts';
import type { Acl, Id, LeaderRequest, Stat, SyncRequest } from '../model/records.ts';
import { frozenLong } from '../model/zxid.ts';
import type { Logger } from '../seams/logger.ts';
import {
  type CallName,
  checkedKind,
  checkedList,
  checkedPath,
  checkedPrefix,
  checkOptions,
  pathError,
  signalOf,
} from '../session/arguments.ts';
import {
  abortError,
  Call,
  CallKind,
  type CallKindCode,
  LEFT,
  nextCxid,
  overloaded,
  untilAborted,
} from '../session/calls.ts';
import { INTERNALS, type SessionInternals } from '../session/internals.ts';
import { GuardedEmitter, logListenerErrors } from '../session/listeners.ts';
import { clientAddresses, membersIn, reconfigure } from '../session/members.ts';
import {
  createRequest,
  deleteRequest,
  multiOps,
  setAclRequest,
  setDataRequest,
  syncRequest,
} from '../session/operations.ts';
import { procedureRequest } from '../session/procedures.ts';
import { ReadyCalls } from '../session/ready.ts';
import { Answers } from '../session/settling.ts';
import { createPath, deleteTree } from '../session/subtrees.ts';
import { INSPECT, sessionSummary } from '../session/summary.ts';
import { WatchOwner, watchOf } from '../session/watch-owner.ts';
import { CONFIG_PATH, outer } from '../tree/paths.ts';
import type { ZnodeData } from '../tree/znode-data.ts';
import { decodeWatcherEvent, type ReplyHeader, readChildrenAndStat, readStat } from '../wire/client-replies.ts';
import { Xid } from '../wire/client-requests.ts';
import type { JuteReader } from '../wire/jute.ts';
import { Chroot, type ClientRequest } from './chroot.ts';
import { Identities } from './identities.ts';
import { type KeeperHost, SessionKeeper } from './keeper.ts';
import type { ResolvedConnectOptions } from './options.ts';
import {
  lostCall,
  notSent,
  type ReadReply,
  RemoteCall,
  RemoteCalls,
  replyTooLong,
  resultOf,
  type WantedWatch,
} from './remote-calls.ts';
import { RemoteWatches, type WatchHost } from './remote-watches.ts';
import * as replies from './replies.ts';
import type { ServerConnection } from './server-connection.ts';

/** The errors of calls to a session that is ending but has not ended yet. */
const ENDINGS = {
  closing: { code: 'SESSION_EXPIRED', why: 'the session is being closed' },
  leaving: { code: 'SESSION_MOVED', why: LEFT },
} as const;

/**
 * A session over the network. It sends its calls to the server that the {@link SessionKeeper} has
 * found, and settles them in order.
 */
export class RemoteSession extends GuardedEmitter<SessionEvents> implements Session, KeeperHost, WatchHost {
  readonly chroot: Chroot;
  readonly logger: Logger;
  readonly [INTERNALS]: SessionInternals;
  readonly #options: ResolvedConnectOptions;
  readonly #keeper: SessionKeeper;
  readonly #identities: Identities;
  readonly #remoteWatches: RemoteWatches;
  readonly #watches: WatchOwner;
  readonly #calls = new RemoteCalls();
  readonly #answers = new Answers();
  readonly #ready = new ReadyCalls();
  readonly #closeCalled = new AbortController();
  /** Called once, when the session is open or has failed to open. */
  #opened: ((error: ZabError | null) => void) | null;
  #connection: ServerConnection | null = null;
  #state: SessionState = 'suspended';
  #lastXid: number;
  #suspendedAt = 0;
  #closing: Promise<void> | null = null;
  #leaving: Promise<void> | null = null;
  /** Why calls are refused once the state is final. */
  #end: { readonly code: 'SESSION_EXPIRED' | 'SESSION_MOVED' | 'AUTH_FAILED'; readonly why: string } | null = null;

  constructor(options: ResolvedConnectOptions, opened: (error: ZabError | null) => void) {
    super(logListenerErrors(options.logger));
    this.#options = options;
    this.#opened = opened;
    this.logger = options.logger;
    // Requests of an earlier handle of this session may still be carried out. A random start keeps
    // their numbers apart from ours.
    this.#lastXid = options.resume === null ? 0 : options.random.below(0x40000000);
    this.chroot = new Chroot(options.chroot);
    this.#keeper = new SessionKeeper(options, this);
    this.#identities = new Identities(options.auth);
    this.#remoteWatches = new RemoteWatches(this);
    this.#watches = new WatchOwner(this.#remoteWatches, this.listenerFailed);
    const trouble = (): string | undefined =>
      this.#state === 'suspended' ? `no server can be reached (${this.trouble})` : undefined;
    this[INTERNALS] = {
      clock: options.clock,
      closing: this.#closeCalled.signal,
      suspendedAt: () => this.#suspendedAt,
      trouble,
    };
  }

  get id(): Long {
    return frozenLong(this.#keeper.id);
  }

  get password(): Uint8Array {
    return new Uint8Array(this.#keeper.password);
  }

  get timeout(): number {
    return this.#keeper.timeout;
  }

  get state(): SessionState {
    return this.#state;
  }

  get readOnly(): boolean {
    return this.#keeper.readOnly;
  }

  get lastZxid(): Long {
    return frozenLong(this.#keeper.lastZxid);
  }

  /** Starts to look for a server. */
  start(): void {
    this.#keeper.start();
  }

  /** The known reasons why there is no connection. */
  get trouble(): string {
    return this.#keeper.trouble;
  }

  /** Why TLS fails at every server. */
  get fault(): TlsFault | undefined {
    return this.#keeper.fault;
  }

  /** Whether a server may have created the session although none has answered. */
  get hasAsked(): boolean {
    return this.#keeper.hasAsked;
  }

  /** Gives up a session that is not open yet. */
  abandon(): void {
    this.#opened = null;
    this.#finish('closed', 'SESSION_EXPIRED', 'it was never opened');
  }

  ready(options?: CallOptions): Promise<void> {
    return this.#ready.ask(options, (signal) => this.#refusal('', signal));
  }

  // ---- writes ----

  create(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{ path: string; stat: Stat }> {
    return this.#write(
      CallKind.create,
      path,
      options,
      () => createRequest(path, data, options, Op.create2, this.#options.defaultAcl),
      replies.created(this.chroot),
    );
  }

  createPath(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{ path: string }> {
    return createPath(this, path, data, options);
  }

  deleteTree(path: string, options?: CallOptions): Promise<void> {
    return deleteTree(this, path, options, this.#options.maxRequestBytes);
  }

  delete(path: string, options?: VersionOptions): Promise<void> {
    return this.#write(CallKind.delete, path, options, () => deleteRequest(path, options), replies.nothing);
  }

  setData(path: string, data: DataInput, options?: VersionOptions): Promise<Stat> {
    return this.#write(CallKind.setData, path, options, () => setDataRequest(path, data, options), readStat);
  }

  setAcl(path: string, acl: readonly Acl[], options?: VersionOptions): Promise<Stat> {
    return this.#write(CallKind.setAcl, path, options, () => setAclRequest(path, acl, options), readStat);
  }

  multi(operations: readonly MultiOperation[], options?: CallOptions): Promise<MultiResult[]> {
    try {
      const ops = multiOps(operations, options, this.#options.defaultAcl);
      if (ops.length === 0) return this.#local('', () => [], options);
      return this.#write(
        CallKind.multi,
        ops[0].path,
        options,
        () => ({ op: Op.multi, ops }),
        replies.multi(this.chroot, ops),
      );
    } catch (error) {
      return Promise.reject(error);
    }
  }

  call<Result = unknown>(procedure: string, args?: unknown, options?: CallOptions): Promise<ProcedureResult<Result>> {
    const request = (): LeaderRequest => procedureRequest(procedure, args, options, false, this.#options.defaultAcl);
    return this.#submit(CallKind.procedure, procedure, request, replies.procedure(procedure), options, null);
  }

  /** The znode is outside the session's root. */
  async getConfig(options?: CallOptions): Promise<Members> {
    const request = (): ClientRequest => ({ op: Op.getData, path: CONFIG_PATH, watch: false });
    return membersIn(await this.#read('getConfig', CONFIG_PATH, options, request, replies.data));
  }

  reconfigure(change: MembersChange, options?: ReconfigureOptions): Promise<Members> {
    return reconfigure(this, change, options, (request, call) =>
      this.#submit(CallKind.reconfig, CONFIG_PATH, () => request, replies.data, call, null),
    );
  }

  sync(path = '/', options?: CallOptions): Promise<void> {
    return this.#write(CallKind.sync, path, options, () => syncRequest(path, options), replies.nothing);
  }

  /** `request` may throw an error for bad arguments. */
  #write<T>(
    kind: CallKindCode,
    path: string,
    options: CallOptions | undefined,
    request: () => LeaderRequest | SyncRequest,
    reply: ReadReply,
  ): Promise<T> {
    return this.#submit(kind, path, () => this.chroot.request(request()), reply, options, null);
  }

  /** Closes the session. Without a connection it is left to expire. Never rejects. */
  close(options?: CallOptions): Promise<void> {
    return untilAborted(this.#close(), signalOf(options));
  }

  #close(): Promise<void> {
    if (this.#end !== null) return Promise.resolve();
    const ending = this.#closing ?? this.#leaving;
    if (ending !== null) return ending;
    if (this.#connection === null) {
      this.#finish('closed', 'SESSION_EXPIRED', 'the session is closed');
      return Promise.resolve();
    }
    this.#closing = this.#submit<void>(
      CallKind.close,
      '',
      () => ({ op: Op.closeSession }),
      replies.nothing,
      undefined,
      null,
    );
    const closing = this.#closing;
    this.#closeCalled.abort(null);
    return closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  detach(options?: CallOptions): Promise<void> {
    return untilAborted(this.#detach(), signalOf(options));
  }

  #detach(): Promise<void> {
    if (this.#end !== null) return Promise.resolve();
    const ending = this.#closing ?? this.#leaving;
    if (ending !== null) return ending;
    const leave = (): void => this.#finish('closed', 'SESSION_MOVED', LEFT);
    if (this.#state === 'suspended') {
      leave();
      return Promise.resolve();
    }
    const overload = this.#overload('');
    if (overload !== null) return Promise.reject(overload);
    // Any small read will do. Its answer comes after the answers to all earlier calls, and it is
    // the last request that keeps the session alive.
    const question = (): ClientRequest => ({ op: Op.getAcl, path: '/' });
    this.#leaving = this.#submit(CallKind.read, '', question, replies.nothing, undefined, null).then(leave, leave);
    return this.#leaving;
  }

  toJSON(): object {
    return sessionSummary(this);
  }

  [INSPECT](): object {
    return sessionSummary(this);
  }

  // ---- reads ----

  exists(path: string, options?: ReadOptions): Promise<Stat | null> {
    return this.#watchingRead('exists', Op.exists, path, 'data', options, readStat);
  }

  getData(path: string, options?: ReadOptions): Promise<ZnodeData> {
    return this.#watchingRead('getData', Op.getData, path, 'data', options, replies.data);
  }

  getChildren(path: string, options?: ReadOptions): Promise<{ children: string[]; stat: Stat }> {
    return this.#watchingRead('getChildren', Op.getChildren2, path, 'child', options, readChildrenAndStat);
  }

  getAllChildrenNumber(path: string, options?: CallOptions): Promise<number> {
    const request = (): ClientRequest => ({ op: Op.getAllChildrenNumber, path: this.#onWire(path) });
    return this.#read('getAllChildrenNumber', path, options, request, replies.number);
  }

  getEphemerals(prefix = '/', options?: CallOptions): Promise<string[]> {
    const request = (): ClientRequest => ({
      op: Op.getEphemerals,
      prefix: this.chroot.toServer(checkedPrefix(prefix)),
    });
    return this.#read('getEphemerals', prefix, options, request, replies.ephemerals(this.chroot));
  }

  getAcl(path: string, options?: CallOptions): Promise<{ acl: readonly Acl[]; stat: Stat }> {
    return this.#read('getAcl', path, options, () => ({ op: Op.getAcl, path: this.#onWire(path) }), replies.acl);
  }

  multiRead(operations: readonly ReadOperation[], options?: CallOptions): Promise<ReadResult[]> {
    try {
      checkOptions('multiRead', options);
      const parts = checkedList('multiRead', operations).map(({ type, path }) => ({
        type,
        path,
        error: pathError(path),
      }));
      const asked = parts.filter(({ error }) => error === null);
      if (asked.length === 0)
        return this.#local('', () => parts.map(({ error }) => ({ type: 'error', error: error! })), options);
      const ops = asked.map(({ type, path }) => ({
        op: type === 'getData' ? Op.getData : Op.getChildren,
        path: this.#onWire(path),
      }));
      return this.#read(
        'multiRead',
        '',
        options,
        () => ({ op: Op.multiRead, ops }),
        replies.multiRead(this.chroot, parts),
      );
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #onWire(path: string): string {
    return this.chroot.toServer(checkedPath(path));
  }

  #read<T>(
    name: CallName,
    path: string,
    options: CallOptions | undefined,
    request: () => ClientRequest,
    reply: ReadReply,
  ): Promise<T> {
    const checked = (): ClientRequest => {
      checkOptions(name, options, path);
      return request();
    };
    return this.#submit(CallKind.read, path, checked, reply, options, null);
  }

  #watchingRead<T>(
    name: CallName,
    op: 3 | 4 | 12,
    path: string,
    table: 'data' | 'child',
    options: ReadOptions | undefined,
    reply: ReadReply,
  ): Promise<T> {
    const callback = options?.watch;
    if (!callback)
      return this.#read(name, path, options, () => ({ op, path: this.#onWire(path), watch: false }), reply);
    const request = (): ClientRequest => {
      checkOptions(name, options, path);
      return { op, path: this.#onWire(path), watch: !this.#remoteWatches.isRegistered(outer(path)) };
    };
    return this.#submit(CallKind.read, path, request, reply, options, { table, path, callback });
  }

  // ---- identities ----

  addAuth(scheme: string, credential: string | Uint8Array): Promise<void> {
    const refusal = this.#refusal('', undefined);
    if (refusal !== null) return Promise.reject(refusal);
    return this.#identities.add(this.#connection!, scheme, credential);
  }

  whoAmI(): Promise<Id[]> {
    return this.#read('whoAmI', '', undefined, () => ({ op: Op.whoAmI }), replies.identities);
  }

  // ---- watches ----

  watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
  watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
  watch(
    path: string,
    listener?: ((event: WatchEvent) => void) | WatchOptions,
    options?: WatchOptions,
  ): (() => void) | AsyncIterableIterator<WatchEvent> {
    if (this.#isEnding) throw this.#endError('not-done', path);
    return watchOf(this.#watches, path, listener, options);
  }

  removeWatches(path: string, kind: WatchKind = 'any'): Promise<void> {
    const remove = (): void => {
      if (!this.#watches.remove(path, checkedKind(kind, path)))
        throw ZabError.fromNumber(Err.noWatcher, checkedPath(path));
    };
    return this.#local(path, remove, undefined);
  }

  ask(record: ClientRequest, done: (answer: Long | Error) => void): void {
    const connection = this.#connection;
    if (connection === null) return;
    // Ignore the end of the connection: `lost` reports that to the watches.
    const failed = (error: unknown): void => {
      if (error instanceof ZabError && error.code !== 'CONNECTION_LOSS') done(error);
    };
    this.#lastXid = nextCxid(this.#lastXid);
    const call = new RemoteCall(
      CallKind.read,
      this.#lastXid,
      '',
      record.op,
      (_body, header) => header.zxid,
      done,
      failed,
      null,
    );
    call.index = connection.send(call.cxid, record);
    this.#calls.push(call);
  }

  unsupported(path: string, error: Error): void {
    this.logger('error', 'the server refused a persistent watch, so the watch has ended', { path, error });
    this.#watches.endPersistent(path);
  }

  // ---- calls ----

  /** Sends a request and queues its call. `request` may throw an error for bad arguments. */
  #submit<T>(
    kind: CallKindCode,
    path: string,
    request: () => ClientRequest,
    reply: ReadReply,
    options: CallOptions | undefined,
    watch: WantedWatch | null,
  ): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const record = request();
      const signal = signalOf(options);
      const refusal = this.#refusal(path, signal) ?? (kind === CallKind.close ? null : this.#overload(path));
      if (refusal !== null) return reject(refusal);
      const call = new RemoteCall(
        kind,
        nextCxid(this.#lastXid),
        path,
        record.op,
        reply,
        resolve as (value: never) => void,
        reject,
        this.#answers,
      );
      call.watch = watch;
      if (record.op === Op.multi) call.ops = record.ops;
      call.index = this.#connection!.send(call.cxid, record);
      this.#lastXid = call.cxid;
      if (watch !== null) this.#remoteWatches.reading(outer(path));
      if (signal !== undefined) call.listen(signal);
      this.#calls.push(call);
    });
  }

  /** Runs a call that needs no server once all earlier calls are settled. */
  #local<T>(path: string, run: () => T, options: CallOptions | undefined): Promise<T> {
    const signal = signalOf(options);
    return new Promise<T>((resolve, reject) => {
      const refusal = this.#refusal(path, signal) ?? this.#overload(path);
      if (refusal !== null) return reject(refusal);
      const call = new Call(CallKind.read, 0, path, run, resolve as (value: never) => void, reject, this.#answers);
      if (this.#calls.length === 0) return call.runLocal();
      if (signal !== undefined) call.listen(signal);
      this.#calls.push(call);
    });
  }

  /** Whether new calls are refused because the session is ending or has ended. */
  get #isEnding(): boolean {
    return this.#end !== null || this.#closing !== null || this.#leaving !== null;
  }

  /** Why a new call is refused; null if it is accepted. */
  #refusal(path: string, signal: AbortSignal | undefined): ZabError | null {
    if (this.#isEnding) return this.#endError('not-done', path);
    if (this.#state === 'suspended') return notSent(path, 'the session has no connection to a server');
    if (signal?.aborted) return abortError(signal, path, 'not-done');
    return null;
  }

  #overload(path: string): ZabError | null {
    return this.#calls.length >= this.#options.maxOutstanding ? overloaded(path) : null;
  }

  #endError(outcome: 'not-done' | 'unknown', path: string): ZabError {
    const ending = this.#leaving === null ? ENDINGS.closing : ENDINGS.leaving;
    const { code, why } = this.#end ?? ending;
    return new ZabError(code, `${code} ${path}: ${why}`, outcome, path);
  }

  // ---- what the keeper tells ----

  connected(connection: ServerConnection): void {
    this.#connection = connection;
    this.#identities.prove(connection);
    this.#remoteWatches.restore();
    if (this.#identities.isProven) this.#announce();
  }

  received(header: ReplyHeader, body: JuteReader): void {
    if (header.xid === Xid.notification) {
      const { type, path } = decodeWatcherEvent(body);
      if (path === CONFIG_PATH && this.#options.followMembers) this.#followMembers();
      return this.#remoteWatches.event(type, path, header.zxid);
    }
    this.#remoteWatches.noEvent();
    if (header.xid === Xid.auth) this.#authAnswered(header.err);
    else this.#answered(header, body);
  }

  dropped(header: ReplyHeader, bytes: number): void {
    const call = this.#calls.answered(header);
    this.#remoteWatches.noEvent();
    // The server has set the watch, but a failed call leaves none.
    if (call.watch !== null) this.#remoteWatches.hasRead(outer(call.watch.path), false);
    this.#calls.settle(replyTooLong(call, bytes, this.#options.maxReplyBytes));
  }

  #authAnswered(err: number): void {
    const failure = this.#identities.answered(err);
    if (failure !== null) this.#finish('closed', 'AUTH_FAILED', failure);
    else if (this.#identities.isProven) this.#announce();
  }

  #answered(header: ReplyHeader, body: JuteReader): void {
    const call = this.#calls.answered(header);
    const result = resultOf(call, header, body, this.chroot.root);
    if (call.watch !== null) this.#enterWatch(call, call.watch, header.err);
    if (call.kind === CallKind.close) return this.#closed();
    this.#calls.settle(result);
    if (header.err === Err.sessionMoved)
      this.#finish('closed', 'SESSION_MOVED', 'another handle has taken the session over');
  }

  /** As in ZooKeeper, a failed read leaves no watch, except an `exists` for a missing znode. */
  #enterWatch(call: RemoteCall, { table, path, callback }: WantedWatch, err: number): void {
    const isAbsent = err === Err.noNode && call.op === Op.exists;
    if (!call.settled && (err === Err.ok || isAbsent)) this.#watches.once(table, path, callback);
    this.#remoteWatches.hasRead(outer(path), isAbsent || (err === Err.ok ? false : null));
  }

  /** Enters the state `connected`. */
  #announce(): void {
    if (this.#state === 'connected') return;
    const opened = this.#opened;
    this.#opened = null;
    this.#become('connected');
    this.#ready.succeed();
    opened?.(null);
    if (this.#options.followMembers) this.#followMembers();
  }

  /** Asks who the members are, and to be told when they change. */
  #followMembers(): void {
    const path = this.chroot.toClient(CONFIG_PATH);
    const watch = path === undefined || !this.#remoteWatches.isRegistered(path);
    const request = (): ClientRequest => ({ op: Op.getData, path: CONFIG_PATH, watch });
    this.#submit<ZnodeData>(CallKind.read, CONFIG_PATH, request, replies.data, undefined, null).then(
      (data) => {
        const servers = clientAddresses(membersIn(data));
        if (servers.length > 0) this.#keeper.follow(servers);
      },
      // The next server is asked again.
      (error) => this.logger('debug', 'the members of the ensemble are not known', { error }),
    );
  }

  lost(connection: ServerConnection, reason: string): void {
    this.#connection = null;
    this.#remoteWatches.lost();
    this.#identities.lost(connection);
    if (this.#closing !== null) this.#calls.succeed(CallKind.close);
    this.#calls.failAll((call) => lostCall(call, connection, reason));
    if (this.#closing !== null) this.#closed();
    else this.#become('suspended');
  }

  /** An open session goes on looking: certificates are replaced at times. */
  distrusted(fault: TlsFault): void {
    const opened = this.#opened;
    if (opened === null) return;
    const error = new TlsError(fault, `no server can be used (${this.trouble})`);
    this.abandon();
    opened(error);
  }

  expired(reason: string): void {
    this.#finish('expired', 'SESSION_EXPIRED', reason);
  }

  loginFailed(reason: string): void {
    this.#finish('closed', 'AUTH_FAILED', reason);
  }

  /** Ends the session: the server has closed it, or can't be reached any more. */
  #closed(): void {
    this.#finish('closed', 'SESSION_EXPIRED', 'the session is closed');
  }

  /** Enters a final state and fails everything that still waits. */
  #finish(state: 'expired' | 'closed', code: 'SESSION_EXPIRED' | 'SESSION_MOVED' | 'AUTH_FAILED', why: string): void {
    if (this.#end !== null) return;
    this.#end = { code, why };
    this.#calls.succeed(CallKind.close);
    this.#connection = null;
    this.#closing = null;
    this.#remoteWatches.lost();
    const isLost = state === 'expired' || (code !== 'SESSION_EXPIRED' && why !== LEFT);
    if (isLost) this.#watches.lose(this.lastZxid);
    else this.#watches.end();
    this.#keeper.stop();
    this.#identities.end(this.#endError('not-done', ''));
    this.#calls.failAll((call) => this.#endError(call.kind === CallKind.read ? 'not-done' : 'unknown', call.path));
    this.#ready.fail(() => this.#endError('not-done', ''));
    const opened = this.#opened;
    this.#opened = null;
    this.#become(state);
    if (isLost) this.#watches.release();
    opened?.(this.#endError('not-done', ''));
  }

  #become(state: SessionState): void {
    if (this.#state === state) return;
    if (state === 'suspended') this.#suspendedAt = this.#options.clock.now();
    this.#state = state;
    this.emit('state', state);
  }
}
