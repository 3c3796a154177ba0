import type { KeptSession, KeptSessionEvents, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { detached } from '../../base/util/detached.ts';
import type { MemoryAccount } from '../../base/util/memory-account.ts';
import { show } from '../../base/validation/values.ts';
import { onAbort } from '../../io/async/abort.ts';
import { abortable, sleep, until } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Random } from '../../seams/random.ts';
import { systemClock, systemRandom } from '../../seams/system-clock.ts';
import { badArgument } from '../session/arguments.ts';
import { checkOptions } from '../session/call-options.ts';
import { Drain, ShutdownError } from '../session/drain.ts';
import { INTERNALS, internalsOf, type SessionInternals } from '../session/internals.ts';
import { GuardedEmitter, type ListenerErrors, listenerErrorsOf } from '../session/listeners.ts';
import type { ReadMessages } from '../session/topic-messages.ts';
import { awaitCleanup } from './cleanup.ts';
import { SessionClock } from './session-clock.ts';
import { isUnusable, whenOver } from './session-state.ts';
import { PLAIN_WAIT, Wait } from './wait.ts';

/** An attempt that fails after this many ms has waited itself. A longer pause after it would only prolong an outage. */
const SLOW_ATTEMPT = 1000;

/** Options of {@link keepSession}. */
export interface KeepOptions {
  /**
   * Exponential backoff between attempts to open a session, in ms. It starts again after an attempt that took a second
   * or longer.
   *
   * @default 50 to 5000
   */
  readonly backoff?: { readonly min?: number | undefined; readonly max?: number | undefined } | undefined;
  /** The clock of the backoff, and the default of recipes. @default the clock of the latest session */
  readonly clock?: Clock | undefined;
}

/** The session that a recipe should use now. */
export const sessionOf = (source: Session | KeptSession, signal?: AbortSignal): Promise<Session> =>
  'current' in source ? source.ready({ signal }) : Promise.resolve(source);

/**
 * Keeps a session open by opening a new one whenever it expires. `open` is, for example, `(signal) =>
 * connect('zk1:2181', { signal })` or `(signal) => node.openSession({ signal })`.
 */
// biome-ignore lint/suspicious/noExplicitAny: only `any` converts to and from every set of procedures
export function keepSession<Procedures = any>(
  open: (signal: AbortSignal) => Promise<Session<Procedures>>,
  options: KeepOptions = {},
): KeptSession<Procedures> {
  if (typeof open !== 'function')
    throw badArgument(`keepSession takes a function that opens a session, not ${show(open)}`);
  const checked = checkOptions({ call: 'keepSession', takes: ['backoff', 'clock'] }, options);
  checkOptions({ call: 'The backoff of keepSession', takes: ['min', 'max'] }, checked.backoff);
  return new SessionLoop(open, checked);
}

/** What the kept session of a node shares with that node. */
interface Owner {
  readonly account: MemoryAccount;
  readonly maxRequestBytes: number;
  readonly drain: Drain;
  readonly random: Random;
  readonly logger: Logger;
  readonly listenerFailed: ListenerErrors;
  readonly readMessages: ReadMessages;
}

export class SessionLoop extends GuardedEmitter<KeptSessionEvents> implements KeptSession {
  current: Session | undefined;
  readonly #open: (signal: AbortSignal) => Promise<Session>;
  readonly #clock: Clock;
  #random: Random;
  #logger: Logger | undefined;
  readonly #min: number;
  readonly #max: number;
  readonly #closing = new AbortController();
  /** The calls that wait for a session. They are no listeners, because the emitter copies its list to remove one. */
  readonly #readyCalls = new Set<(session: Session) => void>();
  readonly #done: Promise<void>;
  /** Why the last attempt to open a session failed. */
  #failure: unknown;
  readonly #drain: Drain;
  readonly [INTERNALS]: Partial<SessionInternals>;

  constructor(
    open: (signal: AbortSignal) => Promise<Session>,
    { backoff = {}, clock = new SessionClock(systemClock()) }: KeepOptions,
    owner?: Owner,
  ) {
    super((error, listener) => listenerErrorsOf(owner ?? this.current)(error, listener));
    const { min = 50, max = Math.max(5000, min) } = backoff;
    if (!(min > 0 && max >= min))
      throw new ZabError('BAD_OPTIONS', 'option backoff: min must be greater than 0 and at most max');
    this.#open = open;
    this.#clock = clock;
    this.#random = owner?.random ?? systemRandom();
    this.#logger = owner?.logger;
    this.#min = min;
    this.#max = max;
    this.#drain = owner?.drain ?? new Drain();
    const logger = (): Logger | undefined => this.#logger;
    const account = (): MemoryAccount | undefined => owner?.account ?? internalsOf(this.current ?? {}).account;
    const maxRequestBytes = (): number | undefined => (owner ?? internalsOf(this.current ?? {})).maxRequestBytes;
    this[INTERNALS] = {
      get maxRequestBytes() {
        return maxRequestBytes();
      },
      get account() {
        return account();
      },
      get logger() {
        return logger();
      },
      drain: this.#drain,
      readMessages: owner?.readMessages,
      clock,
      random: { below: (bound) => this.#random.below(bound) },
      unavailableReason: (): unknown =>
        this.current ? internalsOf(this.current).unavailableReason?.() : (this.#failure ?? 'no session is open yet'),
    };
    this.#done = detached(() => this.#run());
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  get #usable(): Session | undefined {
    return this.isClosed || this.current === undefined || isUnusable(this.current) ? undefined : this.current;
  }

  async ready(options?: WaitOptions): Promise<Session> {
    const { signal } = checkOptions(PLAIN_WAIT, options);
    return (!signal?.aborted && this.#usable) || this.#next(options);
  }

  async #next(options: WaitOptions | undefined): Promise<Session> {
    const wait = new Wait({ clock: this.#clock, source: this }, options);
    try {
      return await abortable<Session>(wait.signal, (resolve, reject) => {
        this.#readyCalls.add(resolve);
        const unsubscribe = onAbort(this.#closing.signal, () => reject(this.#closing.signal.reason));
        return () => {
          this.#readyCalls.delete(resolve);
          unsubscribe();
        };
      });
    } catch (error) {
      throw wait.explain(error);
    } finally {
      wait.end();
    }
  }

  close(): Promise<void> {
    return this.end(new ZabError('SESSION_EXPIRED', 'SESSION_EXPIRED: the kept session was closed', 'not-done'));
  }

  /** Like `close`. Waits for a session reject with `reason`. */
  async end(reason: ZabError): Promise<void> {
    this.#closing.abort(reason);
    await this.#done;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    for (let pause = this.#min, hasOpened = false; !signal.aborted;) {
      const began = this.#clock.now();
      try {
        const session = await this.#openUnless(signal);
        this.#follow(session);
        hasOpened = true;
        this.current = session;
        this.#failure = undefined;
        if (!signal.aborted) this.emit('session', session);
        // The variable of a loop would keep the last call and its async context alive until the session ends.
        this.#readyCalls.forEach((resolve) => void resolve(session));
        pause = this.#min;
        const unfollow = this.#drain.follow(internalsOf(session).drain);
        await whenOver(session, signal).catch(() => {});
        unfollow();
        // A node that shuts down opens no further session.
        if (this.#drain.signal.aborted) this.#closing.abort(this.#drain.signal.reason);
        if (signal.aborted) await awaitCleanup(session, session.close(), signal).catch(() => {});
        this.current = undefined;
        if (!signal.aborted) this.emit('lost', session);
      } catch (error) {
        if (error instanceof ShutdownError) {
          void this.#drain.start(error);
          this.#closing.abort(error);
        }
        if (signal.aborted) return;
        this.#failure = error;
        this.emit('failed', error);
        // Options that have never worked are a mistake in the program, which no retry corrects.
        if (!hasOpened && error instanceof ZabError && error.code === 'BAD_OPTIONS') this.#closing.abort(error);
        if (this.#clock.now() - began >= SLOW_ATTEMPT) pause = this.#min;
        await sleep(this.#clock, pause, signal).catch(() => {});
        pause = Math.min(2 * pause, this.#max);
      }
    }
  }

  #follow(session: Session): void {
    const { clock, logger, random = this.#random } = internalsOf(session);
    if (clock !== undefined && this.#clock instanceof SessionClock) this.#clock.follow(clock);
    this.#random = random;
    this.#logger = logger;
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
