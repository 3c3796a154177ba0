import type Long from 'long';
import type { Session } from '../../api/session.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { fencingToken } from '../../base/model/fencing-token.ts';
import { awaitCleanup } from '../../client/kept/cleanup.ts';
import { clockOf, onEnd, sessionEndedError } from '../../client/kept/session-state.ts';
import { observerOf } from '../../client/session/activity.ts';
import { internalsOf } from '../../client/session/internals.ts';
import type { HeldWork, WorkKind } from '../../client/session/late-work.ts';
import { LightSignal, onAbort } from '../../io/async/abort.ts';
import { refusal } from '../runtime/errors.ts';
import { type Fence, fenceOf, registerFence, type UnseenWrites, workUnder } from '../runtime/fence.ts';
import { mightHaveExpired, onDoubt } from '../runtime/lease.ts';
import { delayShutdown } from '../runtime/shutdown.ts';
import { HeldZnodes } from '../runtime/watches/held-znodes.ts';
import { type OwnZnode, remove } from '../runtime/znodes/own-znode.ts';
import type { Tie } from './tie.ts';

/** Something that a session holds until `release()`, the end of the session, or the deletion of its znode. */
export interface Held extends AsyncDisposable {
  /**
   * Aborted as soon as the hold is in doubt: the leader has not confirmed the session for half its timeout, the
   * session is closing, a network session has lost its connection, or the hold has ended. Also aborted with the signal
   * of its `fence`, and when the node shuts down, which first lets a job that has acquired it finish. The protected work
   * should then stop. The reason is a `ZabError`, or that of the fence.
   */
  readonly signal: AbortSignal;
  /** Aborted when the hold has definitely ended. A hold can survive a short connection loss. */
  readonly lost: AbortSignal;
  /**
   * Releases the hold. Resolves when the release is committed, or when the session has been suspended for its whole
   * timeout.
   */
  release(): Promise<void>;
}

/** A lock, a semaphore's permit, the leadership or a znode of the application, held by one session. */
export interface Hold extends Held {
  /**
   * A fencing token, which increases from one holder to the next. Pass it to the protected resource, and have the
   * resource reject tokens below the highest it has seen: a paused process can still believe that it is the holder.
   * Compare tokens with `compareZxid` or with `<` and `>`.
   */
  readonly token: Long;
}

/** Why a hold has ended, if its session has not. */
export const goneError = (path: string, how: 'deleted' | 'released'): ZabError =>
  refusal('NO_NODE', `${path} was ${how}`, path);

/** The holds of which that of a `MultiLock` consists. */
export const HOLD_PARTS = new WeakMap<Held, readonly ZnodeHold[]>();

/** Deletes the znode of a hold. `isSettled` says that it has ended cleanly, with no fenced write in flight. */
type Leave = (isSettled: boolean) => Promise<void>;

export class ZnodeHold implements Hold {
  readonly token: Long;
  readonly #doubt = new LightSignal();
  readonly #loss = new LightSignal();
  readonly #session: Session;
  readonly #path: string;
  readonly #leave: Leave;
  readonly #unseen: UnseenWrites;
  readonly #znode: HeldZnodes;
  readonly #stops: (() => void)[] = [];
  /** The fence to which the hold is tied. */
  #tie: Fence | undefined;
  /** Undefined until the release. */
  #wasLost: boolean | undefined;
  #wasDeleted = false;
  #hasSharedSignal = false;
  #hasFailed = false;
  /** Whether the signal was aborted by nothing but the release. */
  #hasEndedCleanly = false;

  /**
   * The session must just have been `confirmed`. `isReusable` says that a later holder might create the same path.
   * `own.forget` is called if another client deletes the znode.
   */
  constructor(
    session: Session,
    own: OwnZnode & { forget?(): void },
    leave: Leave = () => remove(session, own.path),
    isReusable = false,
  ) {
    const { path, czxid } = own;
    this.#unseen = { session, count: 0 };
    this.token = fencingToken(czxid);
    registerFence(this.token, {
      paths: [path],
      isOver: () => {
        this.#znode.poll();
        return this.#loss.aborted;
      },
      isLost: () => this.#isLost(),
      wasDeleted: () => this.#wasDeleted,
      isOfJob: () => this.#tie?.isOfJob() === true,
      ended: this.#loss.signal,
      drain: internalsOf(session).drain,
      session: isReusable ? session : undefined,
      unseen: [this.#unseen],
    });
    this.#session = session;
    this.#path = path;
    this.#leave = leave;
    this.#znode = new HeldZnodes(session, [{ path, czxid: isReusable ? czxid : undefined }], (_path, error) => {
      if (error !== undefined) return;
      own.forget?.();
      this.#wasDeleted ||= !this.#loss.aborted;
      this.#end(() => goneError(path, 'deleted'));
    });
    const observer = observerOf(clockOf(session));
    observer?.({ kind: 'hold', session, path, token: czxid, signal: this.#doubt.native, lost: this.#loss.native });
    this.#stops.push(delayShutdown(session));
    this.#stops.push(onDoubt(session, path, (reason) => this.#doubt.abort(reason)));
    this.#stops.push(onEnd(session, () => this.#end(() => sessionEndedError(session))));
  }

  get signal(): AbortSignal {
    this.#hasSharedSignal = true;
    this.#znode.watch();
    return this.#doubt.native;
  }

  get lost(): AbortSignal {
    this.#znode.watch();
    return this.#loss.native;
  }

  async release(): Promise<void> {
    const finished = delayShutdown(this.#session);
    // After a long silence, only the reply to the release shows that the session was still alive.
    const isUncertain = this.#wasLost === undefined && mightHaveExpired(this.#session);
    this.#wasLost ??= this.#isLost();
    this.#hasEndedCleanly ||= !this.#doubt.aborted;
    const isClean = (this.#hasEndedCleanly || this.#tie?.isOver() === true) && !this.#wasLost && !this.#hasFailed;
    this.#end(() => goneError(this.#path, 'released'));
    const isSettled = isClean && [this.#unseen, ...(this.#tie?.unseen ?? [])].every(({ count }) => count === 0);
    try {
      await awaitCleanup(this.#session, this.#leave(isSettled));
      this.#wasLost ||= isUncertain && this.#session.state !== 'connected';
    } finally {
      finished();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Whether the signal of a hold is aborted. It spares a hold whose signal nobody reads the cost of creating it. */
  static isInDoubt(hold: Held): boolean {
    return (#doubt in hold ? hold.#doubt : hold.signal).aborted;
  }

  /** The reason for which the work under a hold might have given up. It cannot have done so without the signal. */
  static interruptionOf(hold: Held): unknown {
    return ZnodeHold.#partsOf(hold).find(
      (part) => part.#hasSharedSignal && !part.#hasEndedCleanly && part.#doubt.aborted,
    )?.signal.reason;
  }

  /** Starts the work under a hold. One from the application's own `Acquirable` has none, because it is no fence. */
  static workUnder(kind: WorkKind, hold: Held): HeldWork | undefined {
    return #doubt in hold || HOLD_PARTS.has(hold) ? workUnder(kind, fenceOf(hold as Hold)!) : undefined;
  }

  /** Records that the work under a hold has thrown, and so might have left a write in flight. */
  static fail(hold: Held): void {
    for (const part of ZnodeHold.#partsOf(hold)) part.#hasFailed = true;
  }

  static wasLost(hold: Held): boolean {
    return ZnodeHold.#partsOf(hold).some((part) => part.#wasLost);
  }

  static #partsOf(hold: Held): readonly ZnodeHold[] {
    return #doubt in hold ? [hold] : (HOLD_PARTS.get(hold) ?? []);
  }

  /** Must be called once for each new hold. One from the application's own `Acquirable` can only be released. */
  static tie(hold: Held, tie: Tie): void {
    if (#doubt in hold) {
      hold.#tie = tie.fence;
      const stops = tie.watchHold(hold.#session, hold.#doubt, () => hold.release());
      if (hold.#loss.aborted) for (const stop of stops) stop();
      else hold.#stops.push(...stops);
    } else if (HOLD_PARTS.has(hold)) {
      for (const part of HOLD_PARTS.get(hold)!) ZnodeHold.tie(part, tie);
    } else if (tie.fence !== undefined) {
      onAbort(hold.lost, tie.releaseAtEnd(hold));
    }
  }

  #isLost(): boolean {
    this.#znode.poll();
    return this.#wasLost ?? (this.#loss.aborted || this.#tie?.isLost() === true);
  }

  #end(reasonOf: () => ZabError): void {
    this.#znode.stop();
    for (const stop of this.#stops.splice(0)) stop();
    let reason: ZabError | undefined;
    for (const signal of [this.#doubt, this.#loss]) signal.abortWith(() => (reason ??= reasonOf()));
  }
}
