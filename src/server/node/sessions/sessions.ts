import type Long from 'long';
import type { SavedSession, SessionOptions, SessionState } from '../../../api/session.ts';
import { Err, Op } from '../../../base/model/codes.ts';
import { ZabError } from '../../../base/model/errors.ts';
import type { Request, Txn, TxnHeader } from '../../../base/model/records.ts';
import { LongMap } from '../../../base/util/long-map.ts';
import type { MemoryAccount } from '../../../base/util/memory-account.ts';
import { checkedCopy } from '../../../base/validation/rules.ts';
import type { Access } from '../../../client/session/access.ts';
import { checkedTimeout } from '../../../client/session/arguments.ts';
import type { Audit } from '../../../client/session/audit.ts';
import type { Authentication } from '../../../client/session/authentication.ts';
import { abortError, notServing, overloaded, stoppedError } from '../../../client/session/calls.ts';
import { checkedDefaultAcl } from '../../../client/session/default-acl.ts';
import { Drain } from '../../../client/session/drain.ts';
import type { ListenerErrors } from '../../../client/session/listeners.ts';
import { ReadyCalls } from '../../../client/session/ready.ts';
import { checkedSession } from '../../../client/session/saved-session.ts';
import { isSessionPassword } from '../../../client/session/session-id.ts';
import { fail } from '../../../client/session/settling.ts';
import type { Watches } from '../../../client/session/watches.ts';
import { type Abortable, listenToAbort, unlistenToAbort } from '../../../io/async/abort.ts';
import type { Clock } from '../../../seams/clock.ts';
import type { Logger } from '../../../seams/logger.ts';
import type { Random } from '../../../seams/random.ts';
import type { TxnResult } from '../../../tree/tree.ts';
import type { SessionTouch } from '../../../zab/messages.ts';
import type { ResolvedOptions } from '../../options/resolve.ts';
import { DEFAULT_SESSION_TICKS } from '../../options/settings.ts';
import { SESSION_RULES } from '../../options/tables.ts';
import type { HolderHost, ReplicaControl, SessionHolder } from '../../replica/hooks.ts';
import { type OpenSteps, openAcrossFailovers } from './failover-open.ts';
import { OutstandingCalls } from './outstanding-calls.ts';
import { LocalSession, type SessionHost, type SessionSettings } from './session.ts';

/**
 * An `openSession` in progress. It waits for its createSession transaction, or for the leader's verdict on a session to
 * resume.
 */
class PendingOpen implements Abortable {
  wasAborted = false;
  /** The leader's verdict on a session to resume. */
  valid = false;

  constructor(
    readonly id: Long,
    readonly settings: SessionSettings,
    readonly signal: AbortSignal | undefined,
    readonly resolve: (session: LocalSession) => void,
    readonly reject: (error: unknown) => void,
  ) {
    listenToAbort(signal, this);
  }

  aborted(): void {
    this.wasAborted = true;
    this.fail(abortError(this.signal!, undefined, 'unknown'));
  }

  succeed(session: LocalSession): void {
    unlistenToAbort(this.signal, this);
    this.resolve(session);
  }

  fail(error: unknown): void {
    unlistenToAbort(this.signal, this);
    fail(this.resolve, this.reject, error);
  }
}

/** The number of the createSession request (docs/internals/protocol/transactions.md). */
const OPENING_CXID = 0;

/** All sessions that the application has opened in this process. */
export class Sessions implements SessionHost, SessionHolder {
  readonly control: ReplicaControl;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly watches: Watches;
  readonly listenerFailed: ListenerErrors;
  readonly maxRequestBytes: number;
  readonly access: Access;
  readonly authentication: Authentication;
  readonly audit: Audit | null;
  readonly outstanding: OutstandingCalls;
  readonly account: MemoryAccount;
  readonly drain = new Drain();
  readonly explainQuota: SessionHost['explainQuota'];
  readonly readMessages: SessionHost['readMessages'];
  stopped: { readonly cause: Error | null } | null = null;
  readonly #options: ResolvedOptions;
  readonly #host: HolderHost;
  readonly #onState: (sessionId: Long, state: SessionState) => void;
  readonly #sessions = new LongMap<LocalSession>();
  readonly #creating = new LongMap<PendingOpen>();
  readonly #resuming = new LongMap<PendingOpen[]>();
  /** Rejected calls that wait until the replica has reported that it is not serving. */
  readonly #refused = new ReadyCalls();
  /** Calls of `openSession` that wait until the replica serves. */
  readonly #ready = new ReadyCalls();
  /** Unsettled calls of `openSession` with `transparentFailover`, which an outage does not end. */
  #transparentOpens = 0;

  /** `listenerFailed` takes the errors of listeners that no session handles. */
  constructor(
    options: ResolvedOptions,
    host: HolderHost & Pick<SessionHost, 'readMessages'>,
    watches: Watches,
    listenerFailed: ListenerErrors,
    onState: (sessionId: Long, state: SessionState) => void,
  ) {
    this.#options = options;
    this.#host = host;
    this.control = host.control;
    this.clock = options.clock;
    this.random = options.random;
    this.logger = options.applicationLogger;
    this.watches = watches;
    this.listenerFailed = listenerFailed;
    this.maxRequestBytes = options.maxRequestBytes;
    this.access = host.access;
    this.authentication = host.authentication;
    this.explainQuota = host.explainQuota;
    this.readMessages = host.readMessages;
    this.audit = host.audit;
    this.outstanding = new OutstandingCalls(options);
    this.account = options.account;
    this.#onState = onState;
  }

  get size(): number {
    return this.#sessions.size;
  }

  get maxOutstanding(): number {
    return this.#options.maxOutstanding;
  }

  /** The sessions that have not ended. */
  get all(): LocalSession[] {
    return [...this.#sessions.values()];
  }

  /** The number of pending calls. */
  get inFlight(): number {
    return this.outstanding.count;
  }

  /**
   * Rejects a call that the replica did not accept, but only once the node reports that it is not serving. Until then
   * `ready()` resolves immediately, so a retry loop would never yield to the event loop.
   */
  async refuse(path: string | undefined, signal: AbortSignal | undefined): Promise<never> {
    if (this.control.isWithdrawing) await this.#refused.wait({ signal }, () => notServing(path));
    throw notServing(path);
  }

  stateChanged(session: LocalSession, state: SessionState): void {
    if (session.isFinal) {
      this.#sessions.delete(session.id);
      this.control.holds?.(session.id, null);
    }
    session.emit('state', state);
    this.#onState(session.id, state);
  }

  // ---- opening ----

  /** `isOfNode` is set for a session of `node.session`, whose timeout is not negotiated. */
  open(options: SessionOptions | undefined, isOfNode = false): Promise<LocalSession> {
    checkedCopy(options ?? {}, SESSION_RULES);
    const signal = options?.signal;
    // This error ends a kept session, which would otherwise retry for ever.
    if (this.stopped?.cause === null && this.drain.signal.aborted) return Promise.reject(this.drain.signal.reason);
    if (this.stopped !== null) return Promise.reject(stoppedError('not-done', this.stopped.cause));
    if (signal?.aborted) return Promise.reject(abortError(signal, undefined, 'not-done'));
    const { tickTime, minSessionTimeout, maxSessionTimeout, sessionTimeout } = this.#options;
    const wanted = checkedTimeout(options?.timeout ?? DEFAULT_SESSION_TICKS * tickTime);
    const timeout = isOfNode ? sessionTimeout : Math.min(Math.max(wanted, minSessionTimeout), maxSessionTimeout);
    const defaultAcl = checkedDefaultAcl(options?.defaultAcl, this.#options.auth);
    const transparentFailover = options?.transparentFailover ?? this.#options.transparentFailover;
    const settings = { timeout, defaultAcl, transparentFailover };
    const saved = options?.resume === undefined ? null : checkedId(options.resume);
    if (!settings.transparentFailover)
      return saved === null ? this.#create(this.#newId(), settings, signal) : this.#resume(saved, settings, signal);
    if (this.#transparentOpens >= this.#options.maxOutstanding) return Promise.reject(overloaded());
    const steps: OpenSteps<LocalSession> = {
      refusal: () => this.#refusal(signal),
      ready: () => this.#ready.wait({ signal }, () => this.#refusal(signal)),
      newId: () => this.#newId(),
      create: (id) => this.#create(id, settings, signal),
      resume: (id) => this.#resume(id, settings, signal),
    };
    this.#transparentOpens++;
    return openAcrossFailovers(steps, saved, signal).finally(() => this.#transparentOpens--);
  }

  /** Why no session can be opened now; null if one can. */
  #refusal(signal: AbortSignal | undefined): ZabError | null {
    if (this.stopped !== null) return stoppedError('not-done', this.stopped.cause);
    if (signal?.aborted) return abortError(signal, undefined, 'not-done');
    return this.control.serving ? null : notServing();
  }

  #newId(): Long {
    const { sessions } = this.control.tree;
    return this.#host.ids.next((candidate) => sessions.has(candidate) || this.isLocal(candidate));
  }

  #create(id: Long, settings: SessionSettings, signal: AbortSignal | undefined): Promise<LocalSession> {
    const record = { op: Op.createSession, timeout: settings.timeout } as const;
    const request: Request = { sessionId: id, cxid: OPENING_CXID, op: Op.createSession, auth: [], record, body: null };
    if (!this.control.submit(request)) return this.refuse(undefined, signal);
    return new Promise((resolve, reject) =>
      this.#creating.set(id, new PendingOpen(id, settings, signal, resolve, reject)),
    );
  }

  #resume(id: Long, settings: SessionSettings, signal: AbortSignal | undefined): Promise<LocalSession> {
    // A deposed leader knows neither whether the session is alive nor what it has seen elsewhere. So a sync follows the
    // revalidation: it completes only once a quorum has confirmed the leader.
    const sync: Request = {
      sessionId: id,
      cxid: OPENING_CXID,
      op: Op.sync,
      auth: [],
      record: { op: Op.sync, path: '/' },
      body: null,
    };
    if (!this.control.revalidate(id, settings.timeout) || !this.control.submit(sync))
      return this.refuse(undefined, signal);
    return new Promise((resolve, reject) => {
      const waiting = this.#resuming.get(id) ?? [];
      waiting.push(new PendingOpen(id, settings, signal, resolve, reject));
      this.#resuming.set(id, waiting);
    });
  }

  /** A resumed session cannot have a longer timeout than the stored one, with which the next leader starts. */
  #add(opening: PendingOpen, lastCxid: number, timeout = opening.settings.timeout): void {
    const session = new LocalSession(this, opening.id, { ...opening.settings, timeout }, lastCxid);
    this.#sessions.set(session.id, session);
    this.control.holds?.(session.id, session.timeout);
    opening.succeed(session);
  }

  #created(opening: PendingOpen, result: TxnResult): void {
    this.#creating.delete(opening.id);
    if (result.err !== Err.ok) return opening.fail(ZabError.fromNumber(result.err));
    if (!opening.wasAborted) return this.#add(opening, OPENING_CXID);
    // The call was aborted, so close the session. If this request does not reach the leader, the
    // session expires.
    const record = { op: Op.closeSession } as const;
    this.control.submit({ sessionId: opening.id, cxid: 1, op: Op.closeSession, auth: [], record, body: null });
  }

  // ---- replica events ----

  isLocal(sessionId: Long): boolean {
    return this.#sessions.has(sessionId) || this.#creating.has(sessionId);
  }

  applying({ clientId, cxid }: TxnHeader): boolean {
    const session = this.#sessions.get(clientId);
    session?.applying(cxid);
    return session !== undefined || this.#creating.has(clientId);
  }

  applied(txn: Txn, result: TxnResult): void {
    const { clientId, cxid } = txn.header;
    const session = this.#sessions.get(clientId);
    if (session !== undefined) return session.applied(txn, result);
    const opening = this.#creating.get(clientId);
    if (opening !== undefined && cxid === OPENING_CXID) this.#created(opening, result);
  }

  synced({ sessionId, cxid }: Request): boolean {
    this.audit?.synced(sessionId);
    if (cxid === OPENING_CXID) this.#confirmed(sessionId);
    else this.#sessions.get(sessionId)?.synced(cxid);
    return true;
  }

  /** A client of the client port has taken over the session. */
  taken(sessionId: Long): void {
    this.#sessions.get(sessionId)?.moved();
  }

  /** A shorter pause cannot take a lease and its grace beyond the timeout. */
  replicaPaused(ms: number): void {
    for (const { lease, timeout } of this.all) if (ms > timeout / 3) lease.paused(this.clock.now());
  }

  /** The replica has lost its quorum, and with it all requests in flight. */
  suspend(): void {
    for (const session of this.all) session.suspend();
    const message = 'the replica lost its quorum before the session was open; if it was created, it will expire';
    this.#failOpenings(new ZabError('CONNECTION_LOSS', `CONNECTION_LOSS: ${message}`, 'unknown'));
    this.#refused.succeed();
  }

  #failOpenings(error: ZabError): void {
    const openings = [...this.#creating.values(), ...[...this.#resuming.values()].flat()];
    this.#creating.clear();
    this.#resuming.clear();
    for (const opening of openings) opening.fail(error);
  }

  /** The replica serves again: revalidates every session. A session stays suspended until the leader responds. */
  resume(): void {
    for (const session of this.all) session.revalidate();
    this.#ready.succeed();
  }

  revalidated(sessionId: Long, valid: boolean): void {
    this.#sessions.get(sessionId)?.revalidated(valid);
    for (const opening of this.#resuming.get(sessionId) ?? []) opening.valid = valid;
  }

  /**
   * The sync after the revalidation has completed, so the leader's verdict is valid and this replica is up to date. The
   * earliest pending call gets the session.
   */
  #confirmed(sessionId: Long): void {
    const openings = this.#resuming.get(sessionId);
    const opening = openings?.shift();
    if (opening === undefined) return;
    if (openings?.length === 0) this.#resuming.delete(sessionId);
    if (opening.wasAborted) return;
    const stored = this.control.tree.sessions.get(sessionId);
    if (!opening.valid || stored === undefined)
      return opening.fail(unknownSession('the session has expired or was closed'));
    this.#sessions.get(sessionId)?.moved();
    this.#host.taken(sessionId, this);
    // Requests of an earlier handle might still complete. A random starting cxid avoids collisions with them.
    const timeout = Math.min(opening.settings.timeout, stored.timeout);
    this.#add(opening, this.random.below(0x40000000), timeout);
  }

  /**
   * Adds the connected and suspended sessions, which the leader must keep alive. In-process sessions never expire by
   * the local clock: only the leader decides that.
   */
  live(touches: SessionTouch[]): void {
    for (const session of this.#sessions.values()) touches.push({ sessionId: session.id, timeout: session.timeout });
  }

  /** The node is about to stop: lets the calls in flight complete, and accepts no others. */
  finish(): void {
    this.stopped = { cause: null };
    for (const session of this.#sessions.values()) session.endWatches();
  }

  /** The node has stopped: fails all pending calls. */
  stop(cause: Error | null): void {
    this.stopped = { cause };
    for (const session of this.all) session.stop(cause);
    this.#failOpenings(stoppedError('unknown', cause));
    for (const calls of [this.#refused, this.#ready]) calls.fail(() => stoppedError('not-done', cause));
  }
}

/** The id of a session to resume. Throws if the password is wrong. */
function checkedId(saved: SavedSession): Long {
  const { id, password } = checkedSession(saved);
  if (!isSessionPassword(id, password)) throw unknownSession('wrong password, or no such session');
  return id;
}

function unknownSession(why: string): ZabError {
  return new ZabError('SESSION_EXPIRED', `SESSION_EXPIRED: ${why}`);
}
