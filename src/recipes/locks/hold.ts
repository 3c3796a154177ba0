import type Long from 'long';
import type { Session } from '../../api/session.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { fencingToken } from '../../base/model/fencing-token.ts';
import { LightSignal } from '../../io/async/abort.ts';
import { observerOf } from '../runtime/activity.ts';
import { awaitCleanup } from '../runtime/cleanup.ts';
import { refusal } from '../runtime/errors.ts';
import { registerFence } from '../runtime/fence.ts';
import { onDoubt } from '../runtime/lease.ts';
import { delayShutdown, shutdownSignal } from '../runtime/shutdown.ts';
import { clockOf, onAbort, onEnd, sessionEndedError } from '../runtime/waits.ts';
import { znodeWhen } from '../runtime/watches/watched-state.ts';
import { type OwnZnode, remove } from '../runtime/znodes/own-znode.ts';

/** Something that a session holds until `release()`, the end of the session, or the deletion of its znode. */
export interface Held extends AsyncDisposable {
  /**
   * Aborted as soon as the hold is in doubt: the leader has not confirmed the session for half its timeout, the
   * session is closing, a network session has lost its connection, or the hold has ended. Also aborted when the node shuts down. The reason is a `ZabError`. The protected
   * work should then stop.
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

/** A lock, a semaphore lease, the leadership or a znode of the application, held by one session. */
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

export class ZnodeHold implements Hold {
  readonly token: Long;
  readonly #doubt = new LightSignal();
  readonly #loss = new LightSignal();
  readonly #session: Session;
  readonly #path: string;
  readonly #leave: () => Promise<void>;
  readonly #stops: (() => void)[] = [];

  /**
   * The session must just have been `confirmed`. `leave` deletes the znode. `isReusable` says that a later holder might
   * create the same path.
   */
  constructor(
    session: Session,
    { path, czxid }: OwnZnode,
    leave: () => Promise<void> = () => remove(session, path),
    isReusable = false,
  ) {
    this.token = fencingToken(czxid);
    registerFence(this.token, {
      paths: [path],
      isOver: () => this.#loss.aborted,
      ended: this.#loss.signal,
      session: isReusable ? session : undefined,
    });
    this.#session = session;
    this.#path = path;
    this.#leave = leave;
    observerOf(clockOf(session))?.({ kind: 'hold', session, path, token: czxid, signal: this.signal, lost: this.lost });
    const shutdown = shutdownSignal(session);
    const unsubscribe = onAbort(shutdown, () => this.#doubt.abort(shutdown?.reason));
    this.#stops.push(delayShutdown(session), unsubscribe);
    this.#stops.push(onDoubt(session, path, (reason) => this.#doubt.abort(reason)));
    this.#stops.push(onEnd(session, () => this.#end(() => sessionEndedError(session))));
    // This wait ends with the znode, which the hold always deletes eventually.
    znodeWhen(session, path, (znode) => znode === null || (isReusable && !znode.stat.czxid.equals(czxid))).then(
      () => this.#end(() => goneError(path, 'deleted')),
      () => {},
    );
  }

  get signal(): AbortSignal {
    return this.#doubt.native;
  }

  get lost(): AbortSignal {
    return this.#loss.native;
  }

  async release(): Promise<void> {
    const finished = delayShutdown(this.#session);
    this.#end(() => goneError(this.#path, 'released'));
    try {
      await awaitCleanup(this.#session, this.#leave());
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

  #end(reasonOf: () => ZabError): void {
    for (const stop of this.#stops.splice(0)) stop();
    let reason: ZabError | undefined;
    for (const signal of [this.#doubt, this.#loss]) signal.abortWith(() => (reason ??= reasonOf()));
  }
}
