import type Long from 'long';
import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { type ErrorCode, ZabError } from '../../base/model/errors.ts';
import { nextZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { awaitCleanup } from '../../client/kept/cleanup.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import type { WaitSubject } from '../../client/kept/wait.ts';
import { checkLate, currentWorks, type Works } from '../../client/session/late-work.ts';
import { GuardedEmitter, listenerErrorsOf } from '../../client/session/listeners.ts';
import { Waiters } from '../../io/async/waiters.ts';
import { anySignal } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { withWaitOptions } from '../runtime/call.ts';
import { refusal } from '../runtime/errors.ts';
import type { RecipeEvents } from '../runtime/events.ts';
import { confirmed, onDoubt } from '../runtime/lease.ts';
import { checkSession } from '../runtime/options.ts';
import { hasCode, retried } from '../runtime/retry.ts';
import { warnOfUnheard } from '../runtime/warnings.ts';
import { znodeWhen } from '../runtime/watches/watched-state.ts';
import { inEachSession } from './each-session.ts';
import { isOwnedBy, PathClaim } from './path-claim.ts';

/**
 * The state of a {@link KeptZnode}.
 *
 * - `absent`: the znode is missing, or another session owns the path. It is created as soon as possible.
 * - `registered`: the znode exists.
 * - `doubtful`: the znode might be gone, for the same reasons for which a hold is in doubt.
 * - `closed`: the znode is deleted or being deleted, and will not be recreated.
 */
export type RegistrationState = 'absent' | 'registered' | 'doubtful' | 'closed';

/** Events of a {@link KeptZnode}. */
export interface RegistrationEvents extends RecipeEvents {
  /** The state or its reason changed. `reason` says why the znode is absent or in doubt. */
  state: [state: RegistrationState, reason: unknown];
  /** The ensemble rejected the znode. It is retried every second. */
  failed: [error: unknown];
}

/** Options of {@link Registration}. */
export interface RegistrationOptions {
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

const codeOf = (reason: unknown): ErrorCode | undefined => (reason instanceof ZabError ? reason.code : undefined);

/**
 * An ephemeral znode that is recreated whenever its session ends or a client deletes it, until it is closed. The newest
 * registration of a path wins: it replaces the znode of an older one, which returns when the newer one is gone.
 */
export abstract class KeptZnode extends GuardedEmitter<RegistrationEvents> implements AsyncDisposable {
  readonly #clock: Clock;
  readonly #source: Session | KeptSession;
  /** Used as the path in errors until there is a session. */
  readonly #fallbackPath: string | undefined;
  readonly #pathIn: (session: Session) => string;
  readonly #closing = new AbortController();
  readonly #waiters = new Waiters();
  readonly #done: Promise<void>;
  readonly #claim: PathClaim;
  #state: RegistrationState = 'absent';
  /** Why the znode is absent or in doubt. */
  #reason: unknown;
  /** Interrupts the wait for a change of the znode. */
  #wake = new AbortController();
  #lastSession: Session | undefined;
  /** The last call that has given the znode new data, which it writes at `mzxid` or later. */
  #update: { readonly works: Works | undefined; readonly mzxid: Long } | undefined;

  /** `path` is called once, in the first session. */
  protected constructor(
    source: Session | KeptSession,
    path: (session: Session) => string,
    data: DataInput,
    clock: Clock = clockOf(source),
    place?: { readonly path: string; readonly hasContainers?: boolean },
  ) {
    super(listenerErrorsOf(source));
    checkSession(source);
    this.#clock = clock;
    this.#source = source;
    this.#pathIn = path;
    this.#fallbackPath = place?.path;
    this.#claim = new PathClaim(data, place?.hasContainers ?? false, (error) => this.#waiters.fail(error));
    this.#done = this.#run(source);
    this.#done.catch(() => {});
  }

  get state(): RegistrationState {
    return this.#state;
  }

  get #subject(): WaitSubject {
    return {
      clock: this.#clock,
      source: this.#source,
      path: this.#claim.path || this.#fallbackPath,
      cause: () => this.#reason,
    };
  }

  /**
   * Resolves when the znode exists. Rejects if the ensemble rejects it, and with SESSION_EXPIRED if the session has
   * ended and no other will follow.
   */
  ready(options?: WaitOptions): Promise<void> {
    return withWaitOptions(this.#subject, options, ({ signal }) =>
      this.#waiters.when(() => this.#state === 'registered', signal),
    );
  }

  /** Deletes the znode. Resolves when it is gone, or when the session has been suspended for its whole timeout. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#done;
  }

  /** Calls `close()`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Resolves when the znode has this data. If the ensemble rejects it, the call rejects and the znode keeps its old
   * data. After an abort or timeout the outcome is `unknown`, because the write still proceeds.
   */
  protected async write(data: DataInput, options?: WaitOptions): Promise<void> {
    let isWanted = false;
    try {
      await withWaitOptions({ ...this.#subject, isWrite: true }, options, ({ signal }) => {
        if (!signal.aborted) {
          this.#want(data);
          isWanted = true;
          this.#wake.abort();
        }
        return this.#waiters.when(() => this.#claim.isWritten && this.#state === 'registered', signal);
      });
    } catch (error) {
      if (!isWanted || !(error instanceof ZabError) || !hasCode(error, 'ABORTED', 'OPERATION_TIMEOUT')) throw error;
      throw new ZabError(error.code, `${error.message}; the data may still be written`, 'unknown', this.#claim.path, {
        cause: error,
      });
    }
  }

  /** Only this object writes the data, so its own calls decide the rule for late work. */
  #want(data: DataInput): void {
    const [works, session] = [currentWorks(), this.#lastSession];
    if (session !== undefined && this.#update?.works !== works)
      checkLate(works, session, this.#claim.path, this.#update);
    this.#claim.want(data);
    this.#update = { works, mzxid: nextZxid(session?.lastZxid ?? ZXID_NONE) };
  }

  async #run(source: Session | KeptSession): Promise<void> {
    const reason = await inEachSession(source, this.#clock, this.#closing.signal, {
      work: (session) => {
        this.#lastSession = session;
        return this.#maintain(session);
      },
      lost: (error) => this.#setState('absent', error),
      failed: (error) => {
        this.#waiters.fail(error);
        const path = this.#claim.path ?? this.#fallbackPath ?? '';
        if (!this.emit('failed', error))
          warnOfUnheard(source, path, 'failed', 'the registration was rejected, and is retried', error);
      },
    });
    const [isClosed, last] = [this.#closing.signal.aborted, this.#lastSession];
    this.#waiters.end(isClosed ? refusal('ABORTED', 'the registration was closed') : reason);
    try {
      if (isClosed && last !== undefined) await awaitCleanup(last, this.#claim.remove(last));
    } finally {
      this.#setState('closed', isClosed ? undefined : reason);
    }
  }

  #setState(state: RegistrationState, reason?: unknown): void {
    if (state === this.#state && codeOf(reason) === codeOf(this.#reason)) return this.#waiters.changed();
    this.#state = state;
    this.#reason = reason;
    this.#waiters.changed();
    this.emit('state', state, reason);
  }

  /** Keeps the znode in place for as long as the session lives. */
  async #maintain(session: Session): Promise<never> {
    const claim = this.#claim;
    claim.path ||= this.#pathIn(session);
    const { signal } = this.#closing;
    let stopDoubt = (): void => {};
    try {
      for (;;) {
        this.#wake = new AbortController();
        const isRegistered = await retried(session, signal, () => claim.reconcile(session));
        if (isRegistered) await confirmed(session, signal);
        stopDoubt();
        if (isRegistered) {
          this.#setState('registered');
          stopDoubt = onDoubt(session, claim.path, (reason) => this.#doubt(reason));
        } else this.#setState('absent', refusal('NODE_EXISTS', `another session owns ${claim.path}`, claim.path));
        await this.#change(session, isRegistered, this.#wake.signal);
      }
    } finally {
      stopDoubt();
    }
  }

  /** The end of the session makes the znode `absent`, not `doubtful`. */
  #doubt({ code, message, path }: ZabError): void {
    if (code !== 'CONNECTION_LOSS') return;
    if (this.#state === 'registered') this.#setState('doubtful', new ZabError(code, message, 'unknown', path));
    this.#wake.abort();
  }

  /** Resolves when the znode must be checked again, or when `wake` is aborted. */
  async #change(session: Session, isRegistered: boolean, wake: AbortSignal): Promise<void> {
    const { path } = this.#claim;
    const closing = this.#closing.signal;
    const either = anySignal([closing, wake]);
    try {
      await znodeWhen(
        session,
        path,
        (znode) => (isRegistered ? !isOwnedBy(session, znode?.stat ?? null) : znode === null),
        either.signal,
      );
      if (isRegistered) this.#setState('absent', refusal('NO_NODE', `${path} was deleted`, path));
    } catch (error) {
      if (closing.aborted || !wake.aborted) throw error;
    } finally {
      either.unsubscribe();
    }
  }
}
