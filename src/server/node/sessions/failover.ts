import type { Watcher } from '../../../api/watches.ts';
import { Err, Op } from '../../../base/model/codes.ts';
import { ZabError } from '../../../base/model/errors.ts';
import type { MultiOp, Request } from '../../../base/model/records.ts';
import { zxidEquals } from '../../../base/model/zxid.ts';
import type { CallSettler } from '../../../client/session/call-settler.ts';
import { Call, CallKind, type CallKindCode, lostError } from '../../../client/session/calls.ts';
import type { ZnodeTree } from '../../../tree/tree.ts';
import type { ReplicaControl } from '../../replica/hooks.ts';
import type { CallQueue } from './call-queue.ts';

/** A request of a session that has no cxid yet. */
export type RequestDraft = Omit<Request, 'sessionId' | 'cxid'>;

/** What the caller requested: a read with `run`, or a request with `draft`. */
export interface CallSpec {
  readonly kind: CallKindCode;
  readonly path: string;
  readonly run: (() => unknown) | null;
  readonly draft: RequestDraft | null;
  readonly ops: readonly MultiOp[] | null;
  readonly bytes: number;
  readonly signal: AbortSignal | undefined;
}

const BARRIER: RequestDraft = Object.freeze({ op: Op.sync, auth: [], record: { op: Op.sync, path: '/' }, body: null });

/** Every leader accepts a packet of this size, whatever its `maxRequestBytes`. */
const SMALL_REQUEST_BYTES = 65_536;

/**
 * How many times a call can be sent and lost. A request can itself cause the loss: a slow procedure deposes each leader
 * in turn, and a leader closes the link on a packet above its limit.
 */
function sendLimitOf({ kind, bytes }: CallSpec): number {
  if (kind === CallKind.procedure) return 3;
  return bytes > SMALL_REQUEST_BYTES ? 10 : Number.POSITIVE_INFINITY;
}

/** The parts of a session that its {@link Failover} uses. */
export interface FailoverSession {
  readonly control: ReplicaControl;
  /** The calls in flight, and the reads queued after them. */
  readonly calls: CallQueue;
  readonly settler: CallSettler;
  /** Sends a request under the next cxid and returns that; 0 if the replica has not accepted it. */
  send(draft: RequestDraft): number;
  /** Called when a call starts. */
  admit(call: Call): void;
  /** A call that is not in `calls` has ended. */
  release(call: Call): void;
}

/**
 * A call that retains its request, so that it can be sent later or resent. Its `cxid` is 0 while it is not in flight.
 */
class RetainedCall extends Call {
  wasAborted = false;
  /** How many times it was sent without being applied. */
  losses = 0;

  constructor(
    readonly failover: Failover,
    readonly spec: CallSpec,
    resolve: (value: never) => void,
    reject: (error: unknown) => void,
    settler: CallSettler,
  ) {
    super(spec.kind, 0, spec.path, spec.run, resolve, reject, settler);
    this.ops = spec.ops;
    this.bytes = spec.bytes;
    if (spec.signal !== undefined) this.listen(spec.signal);
  }

  override aborted(): void {
    this.wasAborted = true;
    super.fail(this.abortError());
    this.failover.aborted(this);
  }

  override succeed(value: unknown): void {
    this.failover.settle(() => super.succeed(value));
  }

  override fail(error: unknown): void {
    this.failover.settle(() => super.fail(error));
  }

  override runLocal(): void {
    this.failover.reading = this;
    super.runLocal();
    this.failover.reading = null;
  }
}

/**
 * Carries the calls of a session with `transparentFailover` across the loss of the leader
 * (docs/internals/protocol/sessions.md#transparent-failover).
 *
 * Calls in flight stay in the session's queue, where the transactions of the new history settle them as usual. New
 * calls wait here. When the replica serves again, the session is revalidated and a sync follows as a barrier. After the
 * barrier no earlier request can take effect, so those that are still pending were not applied and are resent.
 */
export class Failover {
  /** The read that is running. */
  reading: RetainedCall | null = null;
  /** The leader's verdict on the last revalidation. */
  isValid = false;
  readonly #session: FailoverSession;
  /** Calls that are not sent yet, in order. All of them come after those in the session's queue. */
  #waiting = new Set<RetainedCall>();
  /**
   * Results found during the suspension, in order. Null while the session is connected. They are buffered like the
   * watch events, which must not be delivered after them.
   */
  #held: (() => void)[] | null = null;
  /** The tree whose transactions the calls in flight have been compared with; null while the session is connected. */
  #tree: ZnodeTree | null = null;
  /** The cxid of the barrier in flight; 0 if there is none. */
  #barrier = 0;
  /** Whether the replica has rejected a request and is about to report that it is not serving. */
  #isRefused = false;
  readonly #awaitingSuspension: (() => void)[] = [];

  constructor(session: FailoverSession) {
    this.#session = session;
  }

  /** Whether a new call must wait. */
  get isBlocked(): boolean {
    return this.#held !== null || this.#isRefused || this.#waiting.size !== 0;
  }

  /** The number of pending calls that are not in the session's queue. */
  get length(): number {
    return this.#waiting.size + (this.#held?.length ?? 0);
  }

  get unsent(): Iterable<Call> {
    return this.#waiting;
  }

  /** Sends a new call, or queues it. */
  add<T>(spec: CallSpec): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const call = new RetainedCall(this, spec, resolve as (value: never) => void, reject, this.#session.settler);
      this.#session.admit(call);
      if (this.isBlocked || !this.#dispatch(call)) this.#waiting.add(call);
    });
  }

  /** Sends as many queued calls as possible. */
  flush(): void {
    if (this.#held !== null || this.#waiting.size === 0) return;
    for (const call of this.#waiting) {
      if (this.#isRefused || !this.#dispatch(call)) return;
      this.#waiting.delete(call);
    }
  }

  /** Returns false if the call must wait. */
  #dispatch(call: RetainedCall): boolean {
    const { calls, control } = this.#session;
    const { draft } = call.spec;
    if (draft === null) {
      if (calls.length !== 0) calls.push(call);
      else this.#end(call).runLocal();
      return true;
    }
    if (call.losses >= sendLimitOf(call.spec)) {
      // Errors keep the order of the calls too.
      if (calls.length !== 0) return false;
      this.#end(call).fail(repeatedLossError(call));
      return true;
    }
    // The leader accepts a close from any link, so it could overtake earlier writes that the leader rejects because
    // their link was replaced.
    if (call.kind === CallKind.close && calls.length !== 0) return false;
    call.cxid = this.#session.send(draft);
    if (call.cxid !== 0) calls.push(call);
    else if (control.serving && !control.isWithdrawing) this.#end(call).fail(sessionInProcedureError(call.path));
    else this.#isRefused = true;
    return !this.#isRefused;
  }

  #end(call: RetainedCall): RetainedCall {
    this.#waiting.delete(call);
    this.#session.release(call);
    return call;
  }

  /** A queued call is never sent after its signal has aborted. */
  aborted(call: RetainedCall): void {
    if (this.#waiting.has(call)) this.#end(call);
  }

  settle(answer: () => void): void {
    if (this.#held === null) answer();
    else this.#held.push(answer);
  }

  /** The watch to set for the running read. A read can be aborted while its result is buffered. */
  watchOfRead(watch: Watcher): Watcher {
    const call = this.reading;
    if (this.#held === null || call?.spec.signal === undefined) return watch;
    return (event) => (call.wasAborted ? undefined : watch(event));
  }

  // ---- the failover ----

  /** The replica has lost its leader. That can happen again before the session is connected. */
  suspend(): void {
    this.#held ??= [];
    this.#tree ??= this.#session.control.tree;
    this.#barrier = 0;
    this.#isRefused = false;
    for (const resolve of this.#awaitingSuspension.splice(0)) resolve();
  }

  /** Resolves when the session is suspended. */
  suspension(): Promise<void> {
    return this.#held !== null ? Promise.resolve() : new Promise((resolve) => this.#awaitingSuspension.push(resolve));
  }

  /**
   * Fails the writes in flight if a snapshot has replaced the tree, because it might contain their transactions. The
   * calls between them fail too, because no tree reflects their position in the order.
   */
  checkTree(): void {
    const { calls, control } = this.#session;
    const before = this.#tree;
    if (before === null || before === control.tree) return;
    this.#tree = control.tree;
    if (zxidEquals(before.lastZxid, control.tree.lastZxid)) return;
    calls.failWrites((call) =>
      lostError(call, 'a snapshot replaced the log of the replica before the response arrived'),
    );
  }

  /**
   * Whether a transaction must be ignored although it has the cxid of a call: the leader rejected a request from a link
   * that this replica has since replaced.
   */
  isStale(err: number): boolean {
    return this.#held !== null && err === Err.sessionMoved;
  }

  /**
   * Whether a write was applied although the leader rejected an earlier one, which only another handle of the session
   * can cause. Resending the earlier write would reorder them.
   */
  hasGapBefore(cxid: number): boolean {
    return this.#held !== null && this.#session.calls.hasWrite(cxid);
  }

  /** The replica serves again, and the session has requested revalidation from the leader. */
  sendBarrier(): void {
    this.checkTree();
    this.isValid = false;
    this.#barrier = this.#session.send(BARRIER);
  }

  isBarrier(cxid: number): boolean {
    return cxid === this.#barrier;
  }

  /** The barrier has completed: releases the buffered results and resends the other calls. */
  resume(): void {
    this.#releaseResults();
    const unanswered = this.#session.calls.takeAll() as RetainedCall[];
    for (const call of unanswered) {
      call.cxid = 0;
      call.done = false;
      call.losses++;
      if (call.settled) this.#session.release(call);
    }
    this.#waiting = new Set([...unanswered.filter((call) => !call.settled), ...this.#waiting]);
    this.flush();
  }

  #releaseResults(): void {
    const held = this.#held ?? [];
    this.#held = null;
    this.#tree = null;
    this.#barrier = 0;
    for (const answer of held) answer();
  }

  /**
   * The session will not reconnect. Releases the known results, and moves the queued calls to the session's queue so
   * that they fail with the others.
   */
  end(): void {
    this.#releaseResults();
    for (const call of this.#waiting) this.#session.calls.push(call);
    this.#waiting.clear();
  }
}

/** A serving replica rejects a request only while a procedure runs. */
const sessionInProcedureError = (path: string): ZabError =>
  new ZabError(
    'CONNECTION_LOSS',
    'CONNECTION_LOSS: a procedure must not use a session; nothing was sent',
    'not-done',
    path,
  );

function repeatedLossError({ kind, path, losses }: RetainedCall): ZabError {
  const cause =
    kind === CallKind.procedure
      ? 'the procedure might be blocking the leader'
      : "it might exceed the leader's maxRequestBytes";
  const message = `CONNECTION_LOSS ${path}: the call was sent ${losses} times and the leader was lost each time, so it was not applied; ${cause}`;
  return new ZabError('CONNECTION_LOSS', message, 'not-done', path);
}
