import type Long from 'long';
import type { KeptSession } from '../../../api/kept-session.ts';
import type { CallOptions } from '../../../api/operations.ts';
import type { Session, SessionEvents, SessionState } from '../../../api/session.ts';
import type { Watcher, WatchKind, WatchOptions } from '../../../api/watches.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { frozenZxid, ZXID_NONE } from '../../../base/model/zxid.ts';
import { detached } from '../../../base/util/detached.ts';
import { orElse } from '../../../base/util/exceptions.ts';
import { losslessJson } from '../../../base/util/lossless-json.ts';
import { SessionLoop } from '../../../client/kept/kept-session.ts';
import { isUnusable } from '../../../client/kept/session-state.ts';
import { checkOptions } from '../../../client/session/call-options.ts';
import { overloaded, untilAborted } from '../../../client/session/calls.ts';
import { copyOfData } from '../../../client/session/copies.ts';
import { signalOf, withDeadline } from '../../../client/session/deadline.ts';
import { currentWorks, inWorks } from '../../../client/session/late-work.ts';
import type { GuardedEmitter } from '../../../client/session/listeners.ts';
import { refusedWrite } from '../../../client/session/repeatable.ts';
import { SESSION_WRITES, USAGES } from '../../../client/session/usages.ts';
import { WatchOwner, watchOf } from '../../../client/session/watch-owner.ts';
import type { AbandonedSessions } from './abandoned.ts';
import type { Sessions } from './sessions.ts';

/** The calls of a session that return a promise. */
type CallName = {
  [Name in keyof Session]: Session[Name] extends (...args: never) => Promise<unknown> ? Name : never;
}[keyof Session];

/** The calls for which a shutdown waits even if no session is open yet. */
const WRITES = new Set<CallName>(SESSION_WRITES);

/** See `NodeSession`. It does not compile if it lacks a member of a session. */
export class KeptNodeSession extends SessionLoop implements Omit<Session, keyof KeptSession> {
  readonly create = this.#forward('create', 2);
  readonly createPath = this.#forward('createPath', 2);
  readonly delete = this.#forward('delete', 1);
  readonly deleteTree = this.#forward('deleteTree', 1);
  readonly set = this.#forward('set', 2);
  readonly setData = this.#forward('setData', 2);
  readonly setAcl = this.#forward('setAcl', 2);
  readonly multi = this.#forward('multi', 1);
  readonly call = this.#forward('call', 2);
  readonly exists = this.#forward('exists', 1);
  readonly getData = this.#forward('getData', 1);
  readonly getChildren = this.#forward('getChildren', 1);
  readonly getAllChildrenNumber = this.#forward('getAllChildrenNumber', 1);
  readonly getEphemerals = this.#forward('getEphemerals', 1);
  readonly getAcl = this.#forward('getAcl', 1);
  readonly multiRead = this.#forward('multiRead', 1);
  readonly sync = this.#forward('sync', 1);
  readonly getConfig = this.#forward('getConfig', 0);
  readonly reconfigure = this.#forward('reconfigure', 1);
  readonly whoAmI = this.#forward('whoAmI', 0);
  readonly readOnly = false;
  readonly #addAuth = this.#forward('addAuth', 2);
  readonly #removeWatches = this.#forward('removeWatches', 2);
  readonly #sessions: Sessions;
  /** The calls that wait for a session, in order. Each function sends one. */
  readonly #waiting = new Set<(session: Session) => void>();
  /** The persistent watches. They belong to no session, so they outlast each. */
  readonly #watches: WatchOwner;
  /** The accepted credentials, without duplicates. */
  readonly #credentials = new Map<string, readonly [scheme: string, credential: string | Uint8Array]>();
  /** The current session, or the one before it while the next is being opened. */
  #latest: Session | undefined;
  #state: SessionState = 'suspended';
  #isDetaching = false;
  #endReason: ZabError | null = null;

  constructor(sessions: Sessions, abandoned?: AbandonedSessions) {
    const open = async (signal: AbortSignal): Promise<Session> => {
      const session = await sessions.open({ transparentFailover: true, signal }, true);
      abandoned?.add(session.id);
      session.saved = () => abandoned?.spare(session.id);
      return session;
    };
    super(open, { clock: sessions.clock }, sessions);
    this.#sessions = sessions;
    this.#watches = new WatchOwner(sessions.watches, this.listenerFailed);
  }

  get id(): Long {
    return this.#latest?.id ?? ZXID_NONE;
  }

  get password(): Uint8Array {
    return this.#latest?.password ?? new Uint8Array(16);
  }

  get timeout(): number {
    return this.#latest?.timeout ?? 0;
  }

  get state(): SessionState {
    return this.#state;
  }

  get lastZxid(): Long {
    return frozenZxid(this.#sessions.control.tree.lastZxid);
  }

  // ---- the succession of sessions ----

  /** A listener would not do, because the application can remove all listeners. */
  override emit: SessionLoop['emit'] = (event, ...args) => {
    if (event === 'session') this.#adopt(args[0] as Session);
    return super.emit(event, ...args);
  };

  #adopt(session: Session): void {
    const isReplacement = this.#latest !== undefined;
    this.#latest = session;
    // In process this takes effect immediately, before any other call.
    for (const [scheme, credential] of this.#credentials.values())
      session.addAuth(scheme, credential).catch((error: unknown) => this.emit('failed', error));
    session.on('state', (state) => this.#follow(state));
    session.on('listenerError', (error, listener) => {
      if (session.listenerCount('listenerError') === 1) this.listenerFailed(error, listener);
    });
    this.#sendWaiting(session);
    if (isReplacement) this.#watches.overflow(this.lastZxid);
    this.#follow(session.state);
  }

  #follow(state: SessionState): void {
    if (this.#endReason !== null) return;
    if (this.#isDetaching && (state === 'closed' || state === 'expired')) return void this.end(detachedError());
    if (state !== 'connected') this.#watches.hold();
    this.#setState(state === 'connected' ? state : 'suspended');
  }

  #setState(state: SessionState): void {
    const before = this.#state;
    this.#state = state;
    if (state === 'connected') this.#watches.release();
    if (state !== before) (this as unknown as GuardedEmitter<SessionEvents>).emit('state', state);
  }

  // ---- closing ----

  override async close(options?: CallOptions): Promise<void> {
    const signal = signalOf(checkOptions(USAGES.close, options), this.#sessions.clock, this);
    await untilAborted(super.close(), signal);
  }

  async detach(options?: CallOptions): Promise<void> {
    const signal = signalOf(checkOptions(USAGES.detach, options), this.#sessions.clock, this);
    await untilAborted(this.#detach(), signal);
  }

  async #detach(): Promise<void> {
    const { current } = this;
    if (current !== undefined && !isUnusable(current)) {
      this.#isDetaching = true;
      await current.detach().finally(() => (this.#isDetaching = false));
    }
    await this.end(detachedError());
  }

  override end(reason: ZabError): Promise<void> {
    this.#endReason ??= reason;
    const done = super.end(reason);
    this.#watches.end();
    this.#setState('closed');
    return done;
  }

  // ---- identities and watches ----

  readonly addAuth: Session['addAuth'] = async (scheme, given, options) => {
    const credential = copyOfData(given);
    await this.#addAuth(scheme, credential, options);
    this.#credentials.set(JSON.stringify([scheme, credential]), [scheme, credential]);
  };

  readonly watch = ((path: string, listener?: Watcher | WatchOptions, options?: WatchOptions) => {
    if (this.#endReason !== null) throw this.#endReason;
    return watchOf(this.#watches, path, listener, options);
  }) as Session['watch'];

  readonly removeWatches = async (path: string, kind: WatchKind = 'any', options?: CallOptions): Promise<void> => {
    // A watch that is added while this call waits must stay.
    const persistent = kind === 'any' ? this.#watches.endersOf(path) : [];
    await this.#removeWatches(path, kind, options).catch((error: unknown) => {
      if (persistent.length === 0 || !(error instanceof ZabError && error.code === 'NO_WATCHER')) throw error;
    });
    for (const end of persistent) end();
  };

  // ---- calls ----

  /** `optionsAt` is the position of the call's options among its arguments. */
  #forward<N extends CallName>(name: N, optionsAt: number): Session[N] {
    const isWrite = WRITES.has(name);
    const forwarded = async (...args: unknown[]): Promise<unknown> => {
      const { current } = this;
      if (current !== undefined && !isUnusable(current)) {
        this.#sendWaiting(current);
        return Reflect.apply(current[name], current, args);
      }
      const copies = args.map((arg, i) => (name === 'call' && i === 1 ? copyOfJson(arg) : copyOfArgument(arg)));
      const options = withDeadline(copies[optionsAt] as CallOptions | undefined, this.#sessions.clock, this);
      copies[optionsAt] = options;
      const finished = isWrite ? this.#sessions.drain.enterWrite() : undefined;
      const works = currentWorks();
      const call = (session: Session): Promise<unknown> =>
        inWorks(works, () => Reflect.apply(session[name], session, copies));
      return this.#whenOpen(call, options?.signal).finally(finished);
    };
    return ((...args: unknown[]) =>
      (isWrite && refusedWrite(name)) || forwarded(...args).catch(this.#rethrow)) as Session[N];
  }

  /** A call of several steps finds its session closed if a shutdown comes between them. */
  readonly #rethrow = (error: unknown): never => {
    const isExpiry = error instanceof ZabError && error.code === 'SESSION_EXPIRED';
    if (!isExpiry || !this.#sessions.drain.signal.aborted) throw error;
    throw new ZabError('NODE_STOPPED', 'NODE_STOPPED: the node is shutting down', error.outcome, error.path, {
      cause: error,
    });
  };

  #whenOpen(call: (session: Session) => Promise<unknown>, signal: AbortSignal | undefined): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#waiting.size >= this.#sessions.maxOutstanding) return reject(overloaded());
      const send = (session: Session): void => resolve(call(session));
      this.#waiting.add(send);
      this.ready({ signal }).then(
        (session) => this.#sendWaiting(session),
        (error: unknown) => this.#waiting.delete(send) && reject(error),
      );
    });
  }

  #sendWaiting(session: Session): void {
    for (const send of this.#waiting) {
      this.#waiting.delete(send);
      // Send outside the current async context, which belongs to another caller.
      detached(() => send(session));
    }
  }
}

/** The caller can reuse its buffers, arrays and plain objects as soon as a call returns, as with a session. */
function copyOfArgument(value: unknown): unknown {
  if (value instanceof Uint8Array) return Uint8Array.from(value);
  if (Array.isArray(value)) return value.map(copyOfArgument);
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, copyOfArgument(field)]));
}

/** A value that is not JSON stays as it is, for the session to reject. */
const copyOfJson = (value: unknown): unknown => orElse(() => JSON.parse(losslessJson(value)), value);

const detachedError = (): ZabError => new ZabError('SESSION_MOVED', 'SESSION_MOVED: the kept session was detached');
