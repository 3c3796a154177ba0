import type Long from 'long';
import type { CallOptions, MultiResult, ReadOperation, ReadOptions, ReadResult } from '../../api/operations.ts';
import type { SessionState } from '../../api/session.ts';
import { Err, Op } from '../../base/model/codes.ts';
import { TlsError, type TlsFault, ZabError } from '../../base/model/errors.ts';
import type { Acl, Id, LeaderRequest, MultiOp, Stat, SyncRequest } from '../../base/model/records.ts';
import { frozenLong, frozenZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import {
  decodeWatcherEvent,
  type ReplyHeader,
  readAclAndStat,
  readChildrenAndStat,
  readStat,
} from '../../io/wire/client-replies.ts';
import { Xid } from '../../io/wire/client-requests.ts';
import { FeedEvent, readFeedRecord } from '../../io/wire/feed.ts';
import type { JuteReader } from '../../io/wire/jute.ts';
import type { Logger } from '../../seams/logger.ts';
import { MODE_PATH, type ZnodeMode } from '../../tree/create-mode.ts';
import { CONFIG_PATH, EMBARGO_PATH, inner, outer } from '../../tree/paths.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { checkedPath, checkedPrefix, pathError } from '../session/arguments.ts';
import { BaseSession, DETACHED, type EndReason, TAKEN_OVER } from '../session/base-session.ts';
import { checkOptions, type Usage } from '../session/call-options.ts';
import { Call, CallKind, type CallKindCode, nextCxid, overloaded } from '../session/calls.ts';
import { INTERNALS } from '../session/internals.ts';
import { logListenerErrors } from '../session/listeners.ts';
import { clientAddresses, membersIn } from '../session/members.ts';
import { readOperations } from '../session/operations.ts';
import type { FeedListener, SubtreeFeed } from '../session/subtree-feed.ts';
import { USAGES } from '../session/usages.ts';
import { WatchOwner } from '../session/watch-owner.ts';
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
  type RequestedWatch,
  replyTooLong,
  resultOf,
} from './remote-calls.ts';
import { RemoteFeeds } from './remote-feeds.ts';
import { RemoteWatches, type WatchHost } from './remote-watches.ts';
import * as replies from './replies.ts';
import type { ServerConnection } from './server-connection.ts';

const CLOSED: EndReason = { code: 'SESSION_EXPIRED', why: 'the session is closed' };

/**
 * A session over the network. It sends calls to the server that the {@link SessionKeeper} found and settles them in
 * order.
 */
export class RemoteSession extends BaseSession implements KeeperHost, WatchHost {
  readonly chroot: Chroot;
  readonly logger: Logger;
  protected readonly watchOwner: WatchOwner;
  readonly #options: ResolvedConnectOptions;
  readonly #keeper: SessionKeeper;
  readonly #identities: Identities;
  readonly #remoteWatches: RemoteWatches;
  readonly #feeds = new RemoteFeeds(this);
  readonly #calls = new RemoteCalls();
  /** Called once, when the session is open or has failed to open. */
  #opened: ((error: ZabError | null) => void) | null;
  #connection: ServerConnection | null = null;
  #freeOfEmbargo: ServerConnection | null = null;
  #lastRestore: Long | undefined;
  #lastXid: number;
  /** Set at the start of `#finish`, before the state changes. */
  #hasEnded = false;

  constructor(options: ResolvedConnectOptions, opened: (error: ZabError | null) => void) {
    super({
      state: 'suspended',
      isInProcess: false,
      isResumed: options.resume !== null,
      clock: options.clock,
      random: options.random,
      defaultAcl: options.defaultAcl,
      maxRequestBytes: options.maxRequestBytes,
      transparentFailover: false,
      logger: options.logger,
      account: options.account,
      listenerFailed: logListenerErrors(options.logger),
    });
    this.#options = options;
    this.#opened = opened;
    this.logger = options.logger;
    // Requests of an earlier handle of this session might still be applied. A random starting xid avoids collisions
    // with them.
    this.#lastXid = options.resume === null ? 0 : options.random.below(0x40000000);
    this.chroot = new Chroot(options.chroot);
    this.#keeper = new SessionKeeper(options, this);
    this.#identities = new Identities(options.auth);
    this.#remoteWatches = new RemoteWatches(this);
    this.watchOwner = new WatchOwner(this.#remoteWatches, this.listenerFailed);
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

  protected override get assuredTimeout(): number {
    return this.#keeper.assuredTimeout;
  }

  override get isFinal(): boolean {
    return this.#hasEnded;
  }

  get readOnly(): boolean {
    return this.#keeper.readOnly;
  }

  get lastZxid(): Long {
    return frozenZxid(this.#keeper.lastZxid);
  }

  /** Starts connecting to a server. */
  start(): void {
    this.#keeper.start();
  }

  /** The known reasons why there is no connection. */
  get failureReasons(): string {
    return this.#keeper.failureReasons;
  }

  /** Why TLS fails on every server. */
  get fault(): TlsFault | undefined {
    return this.#keeper.fault;
  }

  /** Whether a server might have created the session although none has responded. */
  get hasSentHandshake(): boolean {
    return this.#keeper.hasSentHandshake;
  }

  /** Abandons a session that is not open yet. */
  abandon(): void {
    this.#opened = null;
    this.#finish('closed', { code: 'SESSION_EXPIRED', why: 'it was never opened' });
  }

  // ---- writes ----

  protected write<T>(
    kind: CallKindCode,
    path: string,
    options: CallOptions | undefined,
    request: () => LeaderRequest | SyncRequest,
  ): Promise<T> {
    // The chroot applies neither to procedures nor to reconfigurations.
    if (kind === CallKind.procedure) return this.#submit(kind, path, request, replies.procedure(path), options, null);
    if (kind === CallKind.reconfig) return this.#submit(kind, path, request, replies.data, options, null);
    return this.#submit(kind, path, () => this.chroot.request(request()), this.#replyOf(kind), options, null);
  }

  #replyOf(kind: CallKindCode): ReadReply {
    if (kind === CallKind.create) return replies.created(this.chroot);
    return kind === CallKind.setData || kind === CallKind.setAcl ? readStat : replies.nothing;
  }

  protected writeMulti(ops: readonly MultiOp[], options: CallOptions | undefined): Promise<MultiResult[]> {
    const request = (): ClientRequest => this.chroot.request({ op: Op.multi, ops });
    return this.#submit(CallKind.multi, ops[0].path, request, replies.multi(this.chroot, ops), options, null);
  }

  // ---- closing ----

  /** Never rejects. Without a connection, the session is left to expire. */
  protected startClose(): Promise<void> {
    if (this.#connection === null) {
      this.#finish('closed', CLOSED);
      return Promise.resolve();
    }
    const request = (): ClientRequest => ({ op: Op.closeSession });
    const closing = this.#submit<void>(CallKind.close, '', request, replies.nothing, undefined, null);
    this.ending = closing;
    this.closeCalled.abort(null);
    return closing;
  }

  protected startDetach(): Promise<void> {
    const leave = (): void => this.#finish('closed', DETACHED);
    if (this.currentState === 'suspended') {
      leave();
      return Promise.resolve();
    }
    const overload = this.#overload('');
    if (overload !== null) return Promise.reject(overload);
    // Any small read works. Its reply follows the replies to all earlier calls, and it is the last request that keeps
    // the session alive.
    const request = (): ClientRequest => ({ op: Op.getAcl, path: '/' });
    this.ending = this.#submit(CallKind.read, '', request, replies.nothing, undefined, null).then(leave, leave);
    this.endReason = DETACHED;
    return this.ending;
  }

  // ---- reads ----

  exists(path: string, options?: ReadOptions): Promise<Stat | null> {
    return this.#watchingRead(USAGES.exists, Op.exists, path, 'data', options, readStat);
  }

  getData(path: string, options?: ReadOptions): Promise<ZnodeData> {
    return this.#watchingRead(USAGES.getData, Op.getData, path, 'data', options, replies.data);
  }

  getChildren(path: string, options?: ReadOptions): Promise<{ children: string[]; stat: Stat }> {
    return this.#watchingRead(USAGES.getChildren, Op.getChildren2, path, 'child', options, readChildrenAndStat);
  }

  getAllChildrenNumber(path: string, options?: CallOptions): Promise<number> {
    const request = (): ClientRequest => ({ op: Op.getAllChildrenNumber, path: this.#serverPath(path) });
    return this.#read(USAGES.getAllChildrenNumber, path, options, request, replies.number);
  }

  getEphemerals(prefix = '/', options?: CallOptions): Promise<string[]> {
    const request = (): ClientRequest => ({
      op: Op.getEphemerals,
      prefix: this.chroot.toServer(checkedPrefix(prefix)),
    });
    return this.#read(USAGES.getEphemerals, prefix, options, request, replies.ephemerals(this.chroot));
  }

  getAcl(path: string, options?: CallOptions): Promise<{ acl: readonly Acl[]; stat: Stat }> {
    const request = (): ClientRequest => ({ op: Op.getAcl, path: this.#serverPath(path) });
    return this.#read(USAGES.getAcl, path, options, request, readAclAndStat);
  }

  async readMode(path: string, options: CallOptions): Promise<ZnodeMode> {
    const request = (): ClientRequest => ({
      op: Op.getData,
      path: MODE_PATH + inner(this.#serverPath(path)),
      watch: false,
    });
    return JSON.parse((await this.#read<ZnodeData>(USAGES.set, path, options, request, replies.data)).text());
  }

  multiRead(operations: readonly ReadOperation[], options?: CallOptions): Promise<ReadResult[]> {
    try {
      checkOptions(USAGES.multiRead, options);
      const parts = readOperations(operations).map(({ type, path }) => ({
        type,
        path,
        error: pathError(path),
      }));
      const validParts = parts.filter(({ error }) => error === null);
      if (validParts.length === 0)
        return this.runLocally(USAGES.multiRead, '', options, () =>
          parts.map(({ error }) => ({ type: 'error', error: error! })),
        );
      const ops = validParts.map(({ type, path }) => ({
        op: type === 'getData' ? Op.getData : Op.getChildren,
        path: this.#serverPath(path),
      }));
      return this.#read(
        USAGES.multiRead,
        '',
        options,
        () => ({ op: Op.multiRead, ops }),
        replies.multiRead(this.chroot, parts),
      );
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** The configuration znode is outside the chroot. */
  protected readConfigZnode(options: CallOptions | undefined): Promise<ZnodeData> {
    const request = (): ClientRequest => ({ op: Op.getData, path: CONFIG_PATH, watch: false });
    return this.#read(USAGES.getConfig, CONFIG_PATH, options, request, replies.data);
  }

  /** The protocol does not tell a client how far its server is behind, nor how long a message has waited unread. */
  protected override staleness(): number {
    return this[INTERNALS].clock.now() - (this.#connection?.confirmedAt ?? Number.NEGATIVE_INFINITY);
  }

  /** An embargo begins only while no server has a leader, so one read per connection rules it out. */
  protected isEmbargoed(): boolean | Promise<boolean> {
    const connection = this.#connection;
    if (connection !== null && connection === this.#freeOfEmbargo) return false;
    const request = (): ClientRequest => ({ op: Op.exists, path: EMBARGO_PATH, watch: false });
    return this.#read<Stat | null>(USAGES.exists, EMBARGO_PATH, undefined, request, readStat).then((stat) => {
      if (stat === null) this.#freeOfEmbargo = connection;
      return stat !== null;
    });
  }

  protected async lastRestore(): Promise<Long> {
    const request = (): ClientRequest => ({ op: Op.exists, path: CONFIG_PATH, watch: false });
    this.#lastRestore ??=
      (await this.#read<Stat | null>(USAGES.exists, CONFIG_PATH, undefined, request, readStat))?.pzxid ?? ZXID_NONE;
    return this.#lastRestore;
  }

  #serverPath(path: string): string {
    return this.chroot.toServer(checkedPath(path));
  }

  #read<T>(
    usage: Usage,
    path: string,
    options: CallOptions | undefined,
    request: () => ClientRequest,
    reply: ReadReply,
  ): Promise<T> {
    const checked = (): ClientRequest => {
      checkOptions(usage, options, path);
      return request();
    };
    return this.#submit(CallKind.read, path, checked, reply, options, null);
  }

  #watchingRead<T>(
    usage: Usage,
    op: typeof Op.exists | typeof Op.getData | typeof Op.getChildren2,
    path: string,
    table: 'data' | 'child',
    options: ReadOptions | undefined,
    reply: ReadReply,
  ): Promise<T> {
    const callback = options?.watch;
    if (!callback)
      return this.#read(usage, path, options, () => ({ op, path: this.#serverPath(path), watch: false }), reply);
    const request = (): ClientRequest => {
      checkOptions(usage, options, path);
      return { op, path: this.#serverPath(path), watch: !this.#remoteWatches.isRegistered(outer(path)) };
    };
    return this.#submit(CallKind.read, path, request, reply, options, { table, path, callback });
  }

  // ---- identities ----

  protected authenticate(scheme: string, credential: string | Uint8Array): Promise<void> {
    const refusal = this.refusal('', undefined, false);
    if (refusal !== null) return Promise.reject(refusal);
    return this.#identities.add(this.#connection!, scheme, credential);
  }

  whoAmI(options?: CallOptions): Promise<Id[]> {
    return this.#read(USAGES.whoAmI, '', options, () => ({ op: Op.whoAmI }), replies.identities);
  }

  // ---- watches ----

  protected watchRefusal(path: string): ZabError | null {
    return this.isFinal || this.ending !== null ? this.endError('not-done', path) : null;
  }

  protected override openFeed(path: string, listener: FeedListener): SubtreeFeed {
    return this.#feeds.open(path, listener);
  }

  sendRequest(record: ClientRequest, done: (answer: Long | Error) => void): void {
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
    this.logger('error', 'the server rejected a persistent watch, so the watch was removed', { path, error });
    this.watchOwner.endPersistent(path);
  }

  // ---- calls ----

  /** Sends a request and queues its call. If `request` throws for an invalid argument, the call rejects. */
  #submit<T>(
    kind: CallKindCode,
    path: string,
    request: () => ClientRequest,
    reply: ReadReply,
    options: CallOptions | undefined,
    watch: RequestedWatch | null,
  ): Promise<T> {
    if (this.sets.claimsCall()) return this.#submitAfterSets(kind, path, request, reply, options, watch);
    return new Promise<T>((resolve, reject) => {
      const record = request();
      const signal = this.signalOf(options);
      // A session is still suspended while it authenticates on a new connection, which can already carry its close.
      const refusal = kind === CallKind.close ? null : (this.refusal(path, signal, false) ?? this.#overload(path));
      if (refusal !== null) return reject(refusal);
      const call = new RemoteCall(
        kind,
        nextCxid(this.#lastXid),
        path,
        record.op,
        reply,
        resolve as (value: never) => void,
        reject,
        this.settler,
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

  #submitAfterSets<T>(
    kind: CallKindCode,
    path: string,
    request: () => ClientRequest,
    reply: ReadReply,
    options: CallOptions | undefined,
    watch: RequestedWatch | null,
  ): Promise<T> {
    try {
      // The record copies the arguments. Whether a read must set its watch on the server is known only when it is sent.
      const record = request();
      const later = watch === null ? (): ClientRequest => record : request;
      const signal = this.signalOf(options);
      return this.sets.add(path, signal, 0, () => this.#submit(kind, path, later, reply, { signal }, watch));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  protected admitWaiting({ path }: Call, waiting: number): ZabError | null {
    return this.#overload(path, waiting);
  }

  protected runLocally<T>(usage: Usage, path: string, options: CallOptions | undefined, run: () => T): Promise<T> {
    let signal: AbortSignal | undefined;
    try {
      checkOptions(usage, options, path);
      signal = this.signalOf(options);
    } catch (error) {
      return Promise.reject(error);
    }
    if (this.sets.claimsCall())
      return this.sets.add(path, signal, 0, () => this.runLocally(usage, path, { signal }, run));
    return new Promise<T>((resolve, reject) => {
      const refusal = this.refusal(path, signal, false) ?? this.#overload(path);
      if (refusal !== null) return reject(refusal);
      const call = new Call(CallKind.read, 0, path, run, resolve as (value: never) => void, reject, this.settler);
      if (this.#calls.length === 0) return call.runLocal();
      if (signal !== undefined) call.listen(signal);
      this.#calls.push(call);
    });
  }

  protected suspendedError(path: string): ZabError {
    return notSent(path, 'the session has no connection to a server');
  }

  protected suspensionReason(): string {
    return `no server is reachable (${this.failureReasons})`;
  }

  #overload(path: string, waiting = 0): ZabError | null {
    const limit = (this.usesReserve ? 2 : 1) * this.#options.maxOutstanding;
    return this.#calls.length + waiting >= limit ? overloaded(path) : null;
  }

  // ---- keeper events ----

  connected(connection: ServerConnection): void {
    this.#connection = connection;
    this.#identities.authenticate(connection);
    this.#remoteWatches.restore();
    this.#feeds.restore();
    // Only a request shows whether the credentials admit the client. Its reply follows theirs.
    if (connection.isOffered)
      this.sendRequest({ op: Op.whoAmI }, () => this.#connection === connection && this.#becomeConnected());
    else if (this.#identities.isAuthenticated) this.#becomeConnected();
  }

  received(header: ReplyHeader, body: JuteReader): void {
    if (header.xid === Xid.notification) return this.#onEvent(header.zxid, body);
    this.#remoteWatches.noEvent();
    if (header.xid === Xid.auth) this.#onAuthReply(header.err);
    else this.#onReply(header, body);
  }

  #onEvent(zxid: Long, body: JuteReader): void {
    const { type, path } = decodeWatcherEvent(body);
    const record = readFeedRecord(body, type, path);
    if (record !== undefined) return this.#feeds.record(record);
    if (type === FeedEvent.probe) return this.#feeds.probed();
    if (type === FeedEvent.delayed) return this.#feeds.delayed();
    if (type === FeedEvent.end) {
      const before = this.#keeper.lastZxid;
      this.#keeper.seen(zxid);
      return this.#feeds.ended(before);
    }
    if (path === CONFIG_PATH && this.#options.followMembers) this.#followMembers();
    this.#remoteWatches.event(type, path, zxid);
  }

  dropped(header: ReplyHeader, body: JuteReader, bytes: number): void {
    if (header.xid === Xid.notification && body.int() === FeedEvent.written) return this.#feeds.record(null);
    const call = this.#calls.callFor(header);
    this.#remoteWatches.noEvent();
    // The server has set the watch, but a failed call leaves none.
    if (call.watch !== null) this.#remoteWatches.hasRead(outer(call.watch.path), false);
    this.#calls.settle(replyTooLong(call, bytes, this.#options.maxReplyBytes));
  }

  #onAuthReply(err: number): void {
    const failure = this.#identities.onResponse(err);
    if (failure !== null) this.#finish('closed', { code: 'AUTH_FAILED', why: failure });
    else if (this.#identities.isAuthenticated && !this.#connection?.isOffered) this.#becomeConnected();
  }

  #onReply(header: ReplyHeader, body: JuteReader): void {
    const call = this.#calls.callFor(header);
    const result = resultOf(call, header, body, this.chroot.root);
    if (call.watch !== null) this.#registerWatch(call, call.watch, header.err);
    if (call.kind === CallKind.close) return this.#finish('closed', CLOSED);
    this.#calls.settle(result);
    if (header.err === Err.sessionMoved) this.#finish('closed', TAKEN_OVER);
  }

  /** As in ZooKeeper, a failed read leaves no watch, except an `exists` for a missing znode. */
  #registerWatch(call: RemoteCall, { table, path, callback }: RequestedWatch, err: number): void {
    const isAbsent = err === Err.noNode && call.op === Op.exists;
    if (!call.settled && (err === Err.ok || isAbsent)) this.watchOwner.once(table, path, callback);
    this.#remoteWatches.hasRead(outer(path), isAbsent || (err === Err.ok ? false : null));
  }

  /** Enters the state `connected`, unless the session is being closed. */
  #becomeConnected(): void {
    if (this.currentState === 'connected' || this.ending !== null) return;
    const opened = this.#opened;
    this.#opened = null;
    this.#setState('connected');
    this.readyCalls.succeed();
    opened?.(null);
    if (this.#options.followMembers) this.#followMembers();
  }

  /** Reads the membership and sets a watch on it. */
  #followMembers(): void {
    const path = this.chroot.toClient(CONFIG_PATH);
    const watch = path === undefined || !this.#remoteWatches.isRegistered(path);
    const request = (): ClientRequest => ({ op: Op.getData, path: CONFIG_PATH, watch });
    this.#submit<ZnodeData>(CallKind.read, CONFIG_PATH, request, replies.data, undefined, null).then(
      (data) => {
        const servers = clientAddresses(membersIn(data));
        if (servers.length > 0) this.#keeper.follow(servers);
      },
      // The read is repeated on the next connection.
      (error) => this.logger('debug', 'could not read the membership of the ensemble', { error }),
    );
  }

  lost(connection: ServerConnection, reason: string): void {
    this.#connection = null;
    this.#remoteWatches.lost();
    this.#feeds.lost();
    this.#identities.lost(connection);
    const isClosing = this.closeCalled.signal.aborted;
    if (isClosing) this.#calls.succeed(CallKind.close);
    this.#calls.failAll((call) => lostCall(call, connection, reason));
    if (isClosing) this.#finish('closed', CLOSED);
    else this.#setState('suspended');
  }

  /** Fails a session that is still opening. An open one keeps retrying, because certificates might be in rotation. */
  tlsFailed(fault: TlsFault): void {
    const opened = this.#opened;
    if (opened === null) return;
    const error = new TlsError(fault, `no server can be used (${this.failureReasons})`);
    this.abandon();
    opened(error);
  }

  expired(reason: string): void {
    this.#finish('expired', { code: 'SESSION_EXPIRED', why: reason });
  }

  authFailed(reason: string): void {
    this.#finish('closed', { code: 'AUTH_FAILED', why: reason });
  }

  /** Enters a final state and fails all pending calls. */
  #finish(state: 'expired' | 'closed', reason: EndReason): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.endReason = reason;
    this.#calls.succeed(CallKind.close);
    this.#connection = null;
    this.ending = null;
    this.#remoteWatches.lost();
    this.#feeds.lost();
    const isLost = state === 'expired' || (reason.code !== 'SESSION_EXPIRED' && reason !== DETACHED);
    if (isLost) this.watchOwner.lose(this.lastZxid);
    else this.watchOwner.end();
    this.#keeper.stop();
    this.#identities.end(this.endError('not-done', ''));
    this.#calls.failAll((call) => this.endError(call.kind === CallKind.read ? 'not-done' : 'unknown', call.path));
    this.readyCalls.fail(() => this.endError('not-done', ''));
    const opened = this.#opened;
    this.#opened = null;
    this.#setState(state);
    if (isLost) this.watchOwner.release();
    opened?.(this.endError('not-done', ''));
  }

  #setState(state: SessionState): void {
    if (this.currentState === state) return;
    if (state === 'suspended') this.suspendedAt = this.#options.clock.now();
    this.currentState = state;
    this.emit('state', state);
  }
}
