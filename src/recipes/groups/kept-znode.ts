import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { type ErrorCode, ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { badArgument } from '../../session/arguments.ts';
import { GuardedEmitter, logListenerErrors, silent } from '../../session/listeners.ts';
import { znodeWhen } from '../changes.ts';
import { awaitCleanup } from '../cleanup.ts';
import type { KeptSession } from '../kept-session.ts';
import { confirmed, onDoubt } from '../lease.ts';
import { firstOf, type Subject, steadily, type WaitOptions, within } from '../waits.ts';
import { Claim, isOf } from './claim.ts';
import { inEachSession } from './each-session.ts';
import { Waiters } from './waiters.ts';

/**
 * - `absent`: the entry is not there, or that of another session is in its place. It is made as soon
 *   as that can be.
 * - `registered`: it is there.
 * - `doubtful`: the session is suspended, or the leader has not confirmed it lately. The entry may be there or not.
 * - `closed`: it is gone or going, and will not be made again.
 */
export type RegistrationState = 'absent' | 'registered' | 'doubtful' | 'closed';

export interface RegistrationEvents {
  /** The state has changed, or its `reason`: why the entry is not there, or in doubt. */
  state: [state: RegistrationState, reason: unknown];
  /** The ensemble has refused the entry. It is tried again every second. */
  failed: [error: unknown];
  /**
   * A listener of another event has thrown, or its promise was rejected. Without a listener of this event the console
   * tells of it.
   */
  listenerError: [error: unknown, listener: string];
}

export interface RegistrationOptions {
  /** @default the clock of the host */
  readonly clock?: Clock;
}

const codeOf = (reason: unknown): ErrorCode | undefined => (reason instanceof ZabError ? reason.code : undefined);

/**
 * An ephemeral znode that is made again when its session ends or when a client deletes it, until it is
 * closed. The newest one of a path is there: it replaces that of a process that was there before, which
 * comes back when the newer one has gone.
 */
export abstract class KeptZnode extends GuardedEmitter<RegistrationEvents> implements AsyncDisposable {
  readonly #clock: Clock;
  readonly #source: Session | KeptSession;
  /** Stands for the path in errors while there has been no session. */
  readonly #place: string | undefined;
  readonly #pathIn: (session: Session) => string;
  readonly #closing = new AbortController();
  readonly #waiters = new Waiters();
  readonly #done: Promise<void>;
  readonly #claim: Claim;
  #state: RegistrationState = 'absent';
  /** Why the entry is not there, or in doubt. */
  #reason: unknown;
  /** Ends the wait for a change of the znode. */
  #wake = new AbortController();

  /** `path` is asked for in the first session, once. */
  protected constructor(
    source: Session | KeptSession,
    path: (session: Session) => string,
    data: DataInput,
    clock: Clock = systemClock(),
    place?: { readonly path: string; readonly hasContainers?: boolean },
  ) {
    super(logListenerErrors(silent));
    if (typeof source?.on !== 'function') throw badArgument('the first argument must be a session');
    this.#clock = clock;
    this.#source = source;
    this.#pathIn = path;
    this.#place = place?.path;
    this.#claim = new Claim(data, place?.hasContainers ?? false, (error) => this.#waiters.fail(error));
    this.#done = this.#run(source);
    this.#done.catch(() => {});
  }

  get state(): RegistrationState {
    return this.#state;
  }

  get #subject(): Subject {
    return {
      clock: this.#clock,
      source: this.#source,
      path: this.#claim.path || this.#place,
      cause: () => this.#reason,
    };
  }

  /**
   * Resolves when the entry is there. Rejects when the ensemble refuses it, and when it will never be
   * there: with SESSION_EXPIRED when a session has ended that no other one follows.
   */
  ready(options?: WaitOptions): Promise<void> {
    return within(this.#subject, options, ({ signal }) =>
      this.#waiters.when(() => this.#state === 'registered', signal),
    );
  }

  /** Removes the entry. Resolves when it is gone, or when the session has been suspended for its timeout. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#done;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Resolves when the entry has this data. Rejects when the ensemble refuses it: then the entry keeps
   * what it has. A wait that is given up has the outcome `unknown`, because the data is written all
   * the same.
   */
  protected async write(data: DataInput, options?: WaitOptions): Promise<void> {
    let isWanted = false;
    try {
      await within(this.#subject, options, ({ signal }) => {
        if (!signal.aborted) {
          this.#claim.want(data);
          isWanted = true;
          this.#wake.abort();
        }
        return this.#waiters.when(() => this.#claim.isWritten && this.#state === 'registered', signal);
      });
    } catch (error) {
      if (
        !isWanted ||
        !(error instanceof ZabError) ||
        !(error.code === 'ABORTED' || error.code === 'OPERATION_TIMEOUT')
      )
        throw error;
      throw new ZabError(error.code, `${error.message}; the data may still be written`, 'unknown', this.#claim.path, {
        cause: error,
      });
    }
  }

  async #run(source: Session | KeptSession): Promise<void> {
    let last: Session | undefined;
    const reason = await inEachSession(source, this.#clock, this.#closing.signal, {
      work: (session) => {
        last = session;
        return this.#stand(session);
      },
      lost: (error) => this.#become('absent', error),
      failed: (error) => {
        this.#waiters.fail(error);
        this.emit('failed', error);
      },
    });
    const isClosed = this.#closing.signal.aborted;
    this.#waiters.end(isClosed ? new ZabError('ABORTED', 'ABORTED: the registration was closed') : reason);
    try {
      if (isClosed && last !== undefined) await awaitCleanup(last, this.#claim.remove(last));
    } finally {
      this.#become('closed', isClosed ? undefined : reason);
    }
  }

  #become(state: RegistrationState, reason?: unknown): void {
    if (state === this.#state && codeOf(reason) === codeOf(this.#reason)) return this.#waiters.changed();
    this.#state = state;
    this.#reason = reason;
    this.#waiters.changed();
    this.emit('state', state, reason);
  }

  /** Keeps the znode there for as long as the session lives. */
  async #stand(session: Session): Promise<never> {
    const claim = this.#claim;
    claim.path ||= this.#pathIn(session);
    const { signal } = this.#closing;
    let stopDoubt = (): void => {};
    try {
      for (;;) {
        this.#wake = new AbortController();
        const isThere = await steadily(session, signal, () => claim.mend(session));
        if (isThere) await confirmed(session, signal);
        stopDoubt();
        if (isThere) {
          this.#become('registered');
          stopDoubt = onDoubt(session, claim.path, (reason) => this.#doubt(reason));
        } else
          this.#become(
            'absent',
            new ZabError('NODE_EXISTS', `NODE_EXISTS: another session has ${claim.path}`, 'not-done', claim.path),
          );
        await this.#change(session, isThere, this.#wake.signal);
      }
    } finally {
      stopDoubt();
    }
  }

  /** The end of the session is not doubt: it makes the entry `absent`. */
  #doubt({ code, message, path }: ZabError): void {
    if (code !== 'CONNECTION_LOSS') return;
    if (this.#state === 'registered') this.#become('doubtful', new ZabError(code, message, 'unknown', path));
    this.#wake.abort();
  }

  /** Resolves when the znode must be looked at again, also because of `wake`. */
  async #change(session: Session, isThere: boolean, wake: AbortSignal): Promise<void> {
    const { path } = this.#claim;
    const closing = this.#closing.signal;
    const either = firstOf([closing, wake]);
    try {
      await znodeWhen(
        session,
        path,
        (znode) => (isThere ? !isOf(session, znode?.stat ?? null) : znode === null),
        either.signal,
      );
      if (isThere) this.#become('absent', new ZabError('NO_NODE', `NO_NODE: ${path} was deleted`, 'not-done', path));
    } catch (error) {
      if (closing.aborted || !wake.aborted) throw error;
    } finally {
      either.forget();
    }
  }
}
