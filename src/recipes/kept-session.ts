import type { EventEmitter } from 'eventemitter3';
import type { Session } from '../api/session.ts';
import { ZabError } from '../model/errors.ts';
import type { Clock } from '../seams/clock.ts';
import { systemClock } from '../seams/system-clock.ts';
import { listenToAbort, unlistenToAbort } from '../session/abort.ts';
import { badArgument, show } from '../session/arguments.ts';
import { INTERNALS, internalsOf, type SessionInternals } from '../session/internals.ts';
import { GuardedEmitter, logListenerErrors, silent } from '../session/listeners.ts';
import { awaitCleanup } from './cleanup.ts';
import { checkedOptions } from './options.ts';
import { abortable, isUnusable, onEnd, sleep, until, type WaitOptions, withWaitOptions } from './waits.ts';

/** Events of a {@link KeptSession}. */
export interface KeptSessionEvents {
  /** A new session was opened. The ephemeral znodes and watches of the previous one are gone. */
  session: [session: Session];
  /** The session ended, other than by `close()` of this object. */
  lost: [session: Session];
  /** An attempt to open a session failed. It will be retried. */
  failed: [error: unknown];
  /**
   * A listener of another event threw, or its promise rejected. If this event has no listener, the error is written to
   * the console.
   */
  listenerError: [error: unknown, listener: string];
}

/** Options of {@link keepSession}. */
export interface KeepOptions {
  /** Exponential backoff between attempts to open a session, in ms. @default 50 to 5000 */
  readonly backoff?: { readonly min?: number; readonly max?: number };
  /** @default the system clock */
  readonly clock?: Clock;
}

/** A session that is replaced by a new one when it ends. */
export interface KeptSession extends EventEmitter<KeptSessionEvents>, AsyncDisposable {
  /** The current session; undefined while the next one is being opened. */
  readonly current: Session | undefined;
  /**
   * Resolves to the current session, or to the next one. Rejects with SESSION_EXPIRED after
   * `close()`.
   */
  ready(options?: WaitOptions): Promise<Session>;
  /** Closes the session and stops opening new ones. */
  close(): Promise<void>;
}

/** The session that a recipe should use now. */
export const sessionOf = (source: Session | KeptSession, signal?: AbortSignal): Promise<Session> =>
  'current' in source ? source.ready({ signal }) : Promise.resolve(source);

/**
 * Keeps a session open by opening a new one whenever it expires. `open` is, for example, `(signal) =>
 * connect('zk1:2181', { signal })` or `(signal) => node.openSession({ signal })`.
 */
export function keepSession(open: (signal: AbortSignal) => Promise<Session>, options: KeepOptions = {}): KeptSession {
  if (typeof open !== 'function')
    throw badArgument(`keepSession takes a function that opens a session, not ${show(open)}`);
  return new SessionLoop(open, checkedOptions(options));
}

class SessionLoop extends GuardedEmitter<KeptSessionEvents> implements KeptSession {
  current: Session | undefined;
  readonly #open: (signal: AbortSignal) => Promise<Session>;
  readonly #clock: Clock;
  readonly #min: number;
  readonly #max: number;
  readonly #closing = new AbortController();
  readonly #done: Promise<void>;
  /** Why the last attempt to open a session failed. */
  #failure: unknown;
  readonly [INTERNALS]: Partial<SessionInternals> = {
    unavailableReason: (): unknown =>
      this.current ? internalsOf(this.current).unavailableReason?.() : (this.#failure ?? 'no session is open yet'),
  };

  constructor(open: (signal: AbortSignal) => Promise<Session>, { backoff = {}, clock = systemClock() }: KeepOptions) {
    super(logListenerErrors(silent));
    const { min = 50, max = Math.max(5000, min) } = backoff;
    if (!(min > 0 && max >= min))
      throw new ZabError('BAD_OPTIONS', 'option backoff: min must be greater than 0 and at most max');
    this.#open = open;
    this.#clock = clock;
    this.#min = min;
    this.#max = max;
    this.#done = this.#run();
  }

  ready(options?: WaitOptions): Promise<Session> {
    return withWaitOptions({ clock: this.#clock, source: this }, options, ({ signal }) =>
      abortable<Session>(signal, (resolve, reject) => {
        const closed = {
          aborted: () => reject(new ZabError('SESSION_EXPIRED', 'SESSION_EXPIRED: the kept session was closed')),
        };
        this.on('session', resolve);
        listenToAbort(this.#closing.signal, closed);
        if (this.#closing.signal.aborted) closed.aborted();
        else if (this.current !== undefined && !isUnusable(this.current)) resolve(this.current);
        return () => {
          this.off('session', resolve);
          unlistenToAbort(this.#closing.signal, closed);
        };
      }),
    );
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#done;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    for (let pause = this.#min; !signal.aborted; ) {
      try {
        const session = await this.#openUnless(signal);
        this.current = session;
        this.#failure = undefined;
        if (!signal.aborted) this.emit('session', session);
        pause = this.#min;
        await ended(session, signal);
        if (signal.aborted) await awaitCleanup(session, session.close(), signal).catch(() => {});
        this.current = undefined;
        if (!signal.aborted) this.emit('lost', session);
      } catch (error) {
        if (signal.aborted) return;
        this.#failure = error;
        this.emit('failed', error);
        await sleep(this.#clock, pause, signal).catch(() => {});
        pause = Math.min(2 * pause, this.#max);
      }
    }
  }

  /** The caller's function might ignore the signal. A session that it opens too late is closed. */
  async #openUnless(signal: AbortSignal): Promise<Session> {
    const opening = Promise.resolve(this.#open(signal));
    const session = await until(signal, opening).catch((error: unknown) => {
      opening.then((late) => late.close()).catch(() => {});
      throw error;
    });
    // If either case counted as a normal end of the session, the loop would spin without yielding.
    if (typeof session?.on !== 'function')
      throw badArgument(`the function passed to keepSession must return a session, not ${show(session)}`);
    if (isUnusable(session))
      throw badArgument(
        'the function passed to keepSession returned a session that has ended: open a new one on each call',
      );
    return session;
  }
}

/** Resolves when the session has ended, or when `signal` aborts. */
function ended(session: Session, signal: AbortSignal): Promise<void> {
  return abortable<void>(signal, (resolve) => onEnd(session, () => resolve())).catch(() => {});
}
