import type Long from 'long';
import type { Members, MembersChange, ReconfigureOptions } from '../../api/members.ts';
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
} from '../../api/operations.ts';
import type { ProcedureResult } from '../../api/procedures.ts';
import type { Session, SessionEvents, SessionState } from '../../api/session.ts';
import type { WatchEvent, WatchKind, WatchOptions } from '../../api/watches.ts';
import { Err, Op } from '../../base/model/codes.ts';
import { type Outcome, ZabError } from '../../base/model/errors.ts';
import type {
  Acl,
  DeleteRequest,
  Id,
  LeaderRequest,
  MultiOp,
  SetDataRequest,
  Stat,
  SyncRequest,
} from '../../base/model/records.ts';
import { hostProcess } from '../../base/util/host-process.ts';
import { monotonicNow } from '../../base/util/host-timers.ts';
import type { MemoryAccount } from '../../base/util/memory-account.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Random } from '../../seams/random.ts';
import type { ZnodeMode } from '../../tree/create-mode.ts';
import { CONFIG_PATH } from '../../tree/paths.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { announced, currentPayer } from './announcements.ts';
import { checkedKind, checkedPath } from './arguments.ts';
import { checkOptions, type Usage } from './call-options.ts';
import { CallSettler } from './call-settler.ts';
import { abortError, type Call, CallKind, type CallKindCode, untilAborted } from './calls.ts';
import type { Contact } from './contact.ts';
import { copyOfData, copyOfOperation } from './copies.ts';
import { inSteps, signalOf } from './deadline.ts';
import type { Drain } from './drain.ts';
import { INTERNALS, type SessionInternals } from './internals.ts';
import { recordCall, type Written, writtenBy } from './late-calls.ts';
import { currentWorks, isLate, type Works } from './late-work.ts';
import { LeaseTerms } from './lease-terms.ts';
import { GuardedEmitter, type ListenerErrors } from './listeners.ts';
import { membersIn, reconfigure } from './members.ts';
import {
  createRequest,
  deleteRequest,
  multiOps,
  setAclRequest,
  setDataRequest,
  sizeBound,
  syncRequest,
} from './operations.ts';
import { procedureRequest } from './procedures.ts';
import { ReadyCalls } from './ready.ts';
import { markWrites } from './repeatable.ts';
import { setOperation, setRequest } from './set.ts';
import { type CallLimits, SetQueue, type Task } from './set-queue.ts';
import type { FeedListener, SubtreeFeed } from './subtree-feed.ts';
import { createPath, deleteTree } from './subtrees.ts';
import { INSPECT, sessionSummary } from './summary.ts';
import { SESSION_WRITES, USAGES } from './usages.ts';
import { type WatchOwner, watchOf } from './watch-owner.ts';

/*
 * The facade that in-process sessions (`LocalSession`) and network sessions (`RemoteSession`) share, so that both
 * accept the same arguments and fail with the same errors. It validates arguments, builds write requests and tracks the
 * end of the session. A subclass delivers the requests and implements the reads. Recipes reach the session's clock,
 * lease and other private parts through `INTERNALS`.
 *
 * A session is *suspended* while it has no server that serves it, *ending* while a `close` or `detach` is in progress,
 * and *final* once it is closed or expired. `refusal` maps these states to the error of a new call. Its outcome is
 * always `not-done`, because nothing has been sent.
 *
 * A session's requests take effect in the order of its calls. A `set` can need several requests, so later calls wait
 * behind it in the `SetQueue`, including `close`. Otherwise a `set` of a missing znode, followed at once by `close`,
 * could end the session before the znode is created. `createPath` and `deleteTree` hold back no later call, and a
 * late write (late-work.ts) holds back only those of its own work.
 */

/** Why a session rejects calls while it is ending and after it has ended. */
export interface EndReason {
  readonly code: 'SESSION_EXPIRED' | 'SESSION_MOVED' | 'AUTH_FAILED';
  readonly why: string;
}

export const DETACHED: EndReason = { code: 'SESSION_MOVED', why: 'this handle was detached from the session' };
export const TAKEN_OVER: EndReason = { code: 'SESSION_MOVED', why: 'another handle has taken over the session' };

export interface BaseSessionOptions {
  readonly state: SessionState;
  readonly clock: Clock;
  readonly random: Random;
  readonly defaultAcl: readonly Acl[];
  readonly maxRequestBytes: number;
  /** Whether the session reads the result of a procedure directly from the transaction, without a client port. */
  readonly isInProcess: boolean;
  readonly isResumed: boolean;
  readonly transparentFailover: boolean;
  readonly drain?: Drain;
  readonly contact?: Contact;
  readonly account?: MemoryAccount;
  readonly isStopped?: SessionInternals['isStopped'];
  readonly hasZnode?: SessionInternals['hasZnode'];
  readonly peek?: SessionInternals['peek'];
  readonly readMessages?: SessionInternals['readMessages'];
  readonly logger: Logger;
  /** Receives listener errors if the session has no `listenerError` listener. */
  readonly listenerFailed: ListenerErrors;
}

export abstract class BaseSession extends GuardedEmitter<SessionEvents> implements Session {
  abstract readonly id: Long;
  abstract readonly password: Uint8Array;
  abstract readonly timeout: number;
  abstract readonly readOnly: boolean;
  abstract readonly lastZxid: Long;
  readonly [INTERNALS]: SessionInternals;
  readonly lease = new LeaseTerms();
  protected readonly settler = new CallSettler();
  readonly #limits: CallLimits = {
    admit: (call, waiting) => this.admitWaiting(call, waiting),
    release: (call) => this.releaseWaiting(call),
    pause: () => this.pauseWaiting(),
    parentBytes: (path) =>
      sizeBound({ op: Op.create, path, data: null, acl: this.#options.defaultAcl, flags: 0, ttl: 0 }),
  };
  readonly #sets: SetQueue = new SetQueue(this, this.settler, this.#limits);
  /** The queue of each lost work that has written. Undefined before the first. */
  #lateQueues: WeakMap<Works, SetQueue> | undefined;
  protected readonly readyCalls = new ReadyCalls();
  protected readonly closeCalled = new AbortController();
  protected currentState: SessionState;
  protected suspendedAt = 0;
  /** See {@link SessionInternals.withReserve}. */
  protected usesReserve = false;
  /** See {@link SessionInternals.atOnce}. */
  protected readsAtOnce = false;
  /** The `close` or `detach` in progress. */
  protected ending: Promise<void> | null = null;
  /** Why the session rejects calls. Null if the state itself is the reason. */
  protected endReason: EndReason | null = null;
  protected abstract readonly watchOwner: WatchOwner;
  readonly #options: BaseSessionOptions;
  /** The calls of `close` and `detach` that wait for a `set`. */
  #queuedEnds = 0;

  constructor(options: BaseSessionOptions) {
    super(options.listenerFailed);
    this.#options = options;
    this.currentState = options.state;
    this[INTERNALS] = {
      clock: options.clock,
      random: options.random,
      closing: this.closeCalled.signal,
      loss: () =>
        this.isFinal && !this.closeCalled.signal.aborted && this.endReason !== DETACHED
          ? this.endError('not-done', '')
          : undefined,
      drain: options.drain,
      retainsCalls: options.transparentFailover,
      logger: options.logger,
      lease: this.lease,
      catchUps: new Set(),
      openFeed: (path, listener) => this.openFeed?.(path, listener),
      contact: options.contact,
      account: options.account,
      maxRequestBytes: options.maxRequestBytes,
      isStopped: options.isStopped,
      hasZnode: options.hasZnode,
      peek: options.peek,
      readMessages: options.readMessages,
      isResumed: options.isResumed,
      readMode: (path) => this.readMode(path, {}),
      processName: options.clock.now === monotonicNow ? hostProcess() : undefined,
      staleness: () => this.staleness(),
      liveZxid: () => this.liveZxid,
      isEmbargoed: () => this.isEmbargoed(),
      lastRestore: () => this.lastRestore(),
      withReserve: (call) => this.#withReserve(call),
      atOnce: (call) => this.#atOnce(call),
      assuredTimeout: () => this.assuredTimeout,
      suspendedAt: () => this.suspendedAt,
      unavailableReason: () => (this.currentState === 'suspended' ? this.suspensionReason() : undefined),
    };
  }

  protected openFeed?(path: string, listener: FeedListener): SubtreeFeed;

  get state(): SessionState {
    return this.currentState;
  }

  /** A subclass passes a call to this queue if the queue {@link SetQueue.claimsCall | claims} the call. */
  protected get sets(): SetQueue {
    const works = this.#lateQueues && currentWorks();
    const late = works && this.#lateQueues!.get(works);
    return late === undefined || late.isEmpty ? this.#sets : late;
  }

  protected staleness(): number {
    return this.#options.contact?.staleness ?? Number.POSITIVE_INFINITY;
  }

  protected get liveZxid(): Long {
    return this.lastZxid;
  }

  protected get assuredTimeout(): number {
    return this.timeout;
  }

  get isFinal(): boolean {
    return this.currentState === 'closed' || this.currentState === 'expired';
  }

  ready(options?: CallOptions): Promise<void> {
    return this.#inSteps(options, (steps) => this.readyCalls.wait(steps, (signal) => this.refusal('', signal, false)));
  }

  #withReserve<T>(call: () => T): T {
    this.usesReserve = true;
    try {
      return call();
    } finally {
      this.usesReserve = false;
    }
  }

  #atOnce<T>(call: () => T): T {
    this.readsAtOnce = this.currentState === 'connected';
    try {
      return call();
    } finally {
      this.readsAtOnce = false;
    }
  }

  /** The signal that ends a call, including its `timeout`. Throws BAD_ARGUMENTS. */
  protected signalOf(options: CallOptions | undefined): AbortSignal | undefined {
    return options === undefined ? undefined : signalOf(options, this.#options.clock, this);
  }

  /** Runs a call with options whose `timeout` covers all its steps. */
  #inSteps<Options extends CallOptions | undefined, T>(
    options: Options,
    run: (options: Options) => Promise<T>,
  ): Promise<T> {
    return inSteps(options, this.#options.clock, this, run);
  }

  /**
   * Runs a write of several requests, for which a shutdown waits. A write that comes too late for that still runs,
   * because it can be a step of an accepted write.
   */
  #writeInSteps<Options extends CallOptions | undefined, T>(
    options: Options,
    run: (options: Options) => Promise<T>,
  ): Promise<T> {
    const finished = this.#options.drain?.enterWrite();
    const result = this.#inSteps(options, run);
    return finished === undefined ? result : result.finally(finished);
  }

  toJSON(): object {
    return sessionSummary(this);
  }

  [INSPECT](): object {
    return sessionSummary(this);
  }

  // ---- writes ----

  create(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{ path: string; stat: Stat }> {
    const creating = this.#store<{ path: string; stat: Stat }>(CallKind.create, path, options, () =>
      createRequest(path, data, checkOptions(USAGES.create, options, path), Op.create2, this.#options.defaultAcl),
    );
    return this.#recorded(currentWorks(), creating, (created) => [[created.path, created.stat]]);
  }

  createPath(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{ path: string }> {
    return this.#writeInSteps(options, (steps) => createPath(this, path, data, steps));
  }

  delete(path: string, options?: VersionOptions): Promise<void> {
    const request = (): DeleteRequest => deleteRequest(path, checkOptions(USAGES.delete, options, path));
    const works = currentWorks();
    if (works === undefined || !isLate(works)) return this.write(CallKind.delete, path, options, request);
    const version = options?.version;
    return this.#writeLate(works, path, options, request, (signal) => ({
      run: (steps) => steps.delete(path, { version, signal }),
    }));
  }

  deleteTree(path: string, options?: CallOptions): Promise<void> {
    return this.#writeInSteps(options, (steps) => deleteTree(this, path, steps, this.#options.maxRequestBytes));
  }

  set(path: string, data: DataInput, options?: CreateOptions & CallOptions): Promise<{ created: boolean }> {
    try {
      const request = setRequest(path, data, checkOptions(USAGES.set, options, path), this.#options.defaultAcl);
      const [works, set] = [currentWorks(), setOperation(path, data, options)];
      if (works === undefined || !isLate(works))
        return this.#asJob(() => this.sets.add(path, this.signalOf(options), sizeBound(request), set));
      return this.#writeLate(
        works,
        path,
        options,
        () => request,
        () => set,
      );
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Counts a call that waits for a `set` and returns null, or returns OVERLOADED. `waiting` calls are before it. */
  protected abstract admitWaiting(call: Call, waiting: number): ZabError | null;

  /** A call that {@link admitWaiting} has counted no longer waits. */
  protected releaseWaiting(_call: Call): void {}

  /** See {@link CallLimits.pause}. */
  protected pauseWaiting(): Promise<void> | undefined {
    return undefined;
  }

  setData(path: string, data: DataInput, options?: VersionOptions): Promise<Stat> {
    const request = (): SetDataRequest => setDataRequest(path, data, checkOptions(USAGES.setData, options, path));
    const works = currentWorks();
    if (works === undefined) return this.#store(CallKind.setData, path, options, request);
    if (!isLate(works))
      return this.#recorded(works, this.#store<Stat>(CallKind.setData, path, options, request), (stat) => [
        [path, stat],
      ]);
    const [copy, version] = [copyOfData(data), options?.version];
    return this.#writeLate(works, path, options, request, (signal) => ({
      run: (steps) => steps.setData(path, copy, { version, signal }),
    }));
  }

  setAcl(path: string, acl: readonly Acl[], options?: VersionOptions): Promise<Stat> {
    return this.write(CallKind.setAcl, path, options, () => setAclRequest(path, acl, options));
  }

  multi(operations: readonly MultiOperation[], options?: CallOptions): Promise<MultiResult[]> {
    try {
      const ops = multiOps(operations, options, this.#options.defaultAcl);
      if (ops.length === 0) return this.runLocally(USAGES.multi, '', options, () => []);
      const works = currentWorks();
      if (works === undefined || !isLate(works)) {
        const writing = this.#asJob(() => this.writeMulti(ops, options));
        return works === undefined ? writing : this.#recorded(works, writing, (results) => writtenBy(ops, results));
      }
      const copies = operations.map(copyOfOperation);
      const request = (): LeaderRequest => ({ op: Op.multi, ops });
      return this.#writeLate(works, ops[0].path, options, request, (signal) => ({
        run: (steps) => steps.multi(copies, { signal }),
      }));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  call<Result = unknown>(procedure: string, args?: unknown, options?: CallOptions): Promise<ProcedureResult<Result>> {
    return this.#store(CallKind.procedure, procedure, options, () =>
      procedureRequest(procedure, args, options, this.#options.isInProcess, this.#options.defaultAcl),
    );
  }

  sync(path = '/', options?: CallOptions): Promise<void> {
    return this.write(CallKind.sync, path, options, () => syncRequest(path, options));
  }

  /** {@link write} for a request that can add data. */
  #store<T>(
    kind: CallKindCode,
    path: string,
    options: CallOptions | undefined,
    request: () => LeaderRequest,
  ): Promise<T> {
    return this.#asJob(() => this.write(kind, path, options, request));
  }

  /** Returns `writing`, and tells `works` what it has written before the caller learns of that. */
  #recorded<T>(works: Works | undefined, writing: Promise<T>, written: (result: T) => Written[]): Promise<T> {
    if (works === undefined) return writing;
    return writing.then((result) => {
      recordCall(works, this, () => written(result));
      return result;
    });
  }

  /** Runs a late write after the earlier calls of its work. `request` checks its arguments, and gives its size. */
  #writeLate<T>(
    works: Works,
    path: string,
    options: CallOptions | undefined,
    request: () => LeaderRequest,
    taskOf: (signal: AbortSignal | undefined) => Task,
  ): Promise<T> {
    try {
      const [bytes, signal] = [sizeBound(request()), this.signalOf(options)];
      const queue = (this.#lateQueues ??= new WeakMap<Works, SetQueue>()).getOrInsertComputed(
        works,
        () => new SetQueue(this, this.settler, this.#limits, works),
      );
      const finished = this.#options.drain?.enterWrite();
      return queue.add<T>(path, signal, bytes, taskOf(signal)).finally(finished);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Tells the leader which job makes a write, if that job is short of space. */
  #asJob<T>(write: () => T): T {
    const payer = currentPayer();
    return payer?.announcesCalls ? announced(this, payer.path, write) : write();
  }

  /** Sends the request that `request` builds. If that throws for an invalid argument, the call rejects. */
  protected abstract write<T>(
    kind: CallKindCode,
    path: string,
    options: CallOptions | undefined,
    request: () => LeaderRequest | SyncRequest,
  ): Promise<T>;

  /** Sends a multi with at least one operation. */
  protected abstract writeMulti(ops: readonly MultiOp[], options: CallOptions | undefined): Promise<MultiResult[]>;

  /** Runs a call that needs no request, in order with the other calls. */
  protected abstract runLocally<T>(
    usage: Usage,
    path: string,
    options: CallOptions | undefined,
    run: () => T,
  ): Promise<T>;

  // ---- reads and identities ----

  abstract exists(path: string, options?: ReadOptions): Promise<Stat | null>;
  abstract getData(path: string, options?: ReadOptions): Promise<ZnodeData>;
  abstract getChildren(path: string, options?: ReadOptions): Promise<{ children: string[]; stat: Stat }>;
  abstract getAllChildrenNumber(path: string, options?: CallOptions): Promise<number>;
  abstract getEphemerals(prefix?: string, options?: CallOptions): Promise<string[]>;
  abstract getAcl(path: string, options?: CallOptions): Promise<{ acl: readonly Acl[]; stat: Stat }>;
  abstract multiRead(operations: readonly ReadOperation[], options?: CallOptions): Promise<ReadResult[]>;
  abstract whoAmI(options?: CallOptions): Promise<Id[]>;
  abstract readMode(path: string, options: CallOptions): Promise<ZnodeMode>;

  addAuth(scheme: string, credential: string | Uint8Array, options?: CallOptions): Promise<void> {
    return this.#inSteps(options, (steps) => {
      checkOptions(USAGES.addAuth, steps);
      const signal = this.signalOf(steps);
      if (signal?.aborted) throw abortError(signal, undefined, 'not-done');
      const copy = copyOfData(credential);
      const add = (): Promise<void> => untilAborted(this.authenticate(scheme, copy), signal);
      return this.sets.claimsCall() ? this.sets.add('', signal, 0, add) : add();
    });
  }

  protected abstract authenticate(scheme: string, credential: string | Uint8Array): Promise<void>;

  // ---- membership ----

  async getConfig(options?: CallOptions): Promise<Members> {
    return membersIn(await this.readConfigZnode(options));
  }

  reconfigure(change: MembersChange, options?: ReconfigureOptions): Promise<Members> {
    return this.#inSteps(options, (steps) =>
      reconfigure(this, change, steps, (request, call) =>
        this.write(CallKind.reconfig, CONFIG_PATH, call, () => request),
      ),
    );
  }

  protected abstract readConfigZnode(options: CallOptions | undefined): Promise<ZnodeData>;

  // ---- watches ----

  watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
  watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
  watch(
    path: string,
    listener?: ((event: WatchEvent) => void) | WatchOptions,
    options?: WatchOptions,
  ): (() => void) | AsyncIterableIterator<WatchEvent> {
    const refusal = this.watchRefusal(path);
    if (refusal !== null) throw refusal;
    return watchOf(this.watchOwner, path, listener, options);
  }

  removeWatches(path: string, kind: WatchKind = 'any', options?: CallOptions): Promise<void> {
    return this.runLocally(USAGES.removeWatches, path, options, () => {
      if (!this.watchOwner.remove(path, checkedKind(kind, path)))
        throw ZabError.fromNumber(Err.noWatcher, checkedPath(path));
    });
  }

  /** The error for a new persistent watch, or null if it is accepted. */
  protected abstract watchRefusal(path: string): ZabError | null;

  // ---- closing ----

  close(options?: CallOptions): Promise<void> {
    return this.#inSteps(options, (steps) => {
      checkOptions(USAGES.close, steps);
      const isFirst = this.#queuedEnds === 0;
      const closing = this.#end(() => this.startClose());
      // If the close is queued behind a `set`, tell the recipes now that the session is closing.
      if (isFirst && this.#queuedEnds !== 0 && !this.isFinal && this.ending === null) this.closeCalled.abort(null);
      return untilAborted(closing, this.signalOf(steps));
    });
  }

  detach(options?: CallOptions): Promise<void> {
    return this.#inSteps(options, (steps) => {
      const signal = this.signalOf(checkOptions(USAGES.detach, steps));
      const detaching = this.#end(() => this.startDetach());
      return untilAborted(detaching, signal);
    });
  }

  /** Starts to end the session after the earlier sets, unless it is already ending by then. */
  #end(start: () => Promise<void>): Promise<void> {
    const end = (): Promise<void> => (this.isFinal ? Promise.resolve() : (this.ending ?? start()));
    if (!this.sets.claimsCall()) return end();
    this.#queuedEnds++;
    return this.sets.add('', undefined, null, () => {
      this.#queuedEnds--;
      return end();
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Called only while the session is neither ending nor final. Sets `ending` unless it completes immediately. */
  protected abstract startClose(): Promise<void>;

  /** Like {@link startClose}, for `detach`. */
  protected abstract startDetach(): Promise<void>;

  /** The error for a new call, or null if it is accepted. With `canWait`, a suspended session accepts it too. */
  protected refusal(path: string, signal: AbortSignal | undefined, canWait: boolean): ZabError | null {
    if (this.isFinal || this.ending !== null) return this.endError('not-done', path);
    if (this.currentState === 'suspended' && !canWait) return this.suspendedError(path);
    if (signal?.aborted) return abortError(signal, path, 'not-done');
    return null;
  }

  /** The error for a call of a session that is ending or has ended. */
  protected endError(outcome: Outcome, path: string): ZabError {
    const code = this.endReason?.code ?? 'SESSION_EXPIRED';
    const why = this.endReason?.why ?? `the session is ${this.isFinal ? this.currentState : 'being closed'}`;
    return new ZabError(code, `${path === '' ? code : `${code} ${path}`}: ${why}`, outcome, path);
  }

  /** The error for a call that is rejected because the session is suspended. */
  protected abstract suspendedError(path: string): ZabError;

  protected abstract isEmbargoed(): boolean | Promise<boolean>;

  protected abstract lastRestore(): Long | Promise<Long>;

  /** Why the session is suspended, for the errors of recipes. */
  protected abstract suspensionReason(): string;
}
markWrites(BaseSession.prototype, ...SESSION_WRITES);
