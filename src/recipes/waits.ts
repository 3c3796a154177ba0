import type { Session } from '../api/session.ts';
import { ZabError } from '../model/errors.ts';
import type { Clock, TimerHandle } from '../seams/clock.ts';
import { systemClock } from '../seams/system-clock.ts';
import { type Abortable, forgetAbort, listenToAbort } from '../session/abort.ts';
import { badArgument, isSignal, show } from '../session/arguments.ts';
import { internalsOf } from '../session/internals.ts';
import { checkedOptions, refuseLookalikes } from './options.ts';

/** Limits of a recipe's wait. When a wait is given up, everything that it had begun is undone. */
export interface WaitOptions {
  /** Makes the wait reject with ABORTED. */
  readonly signal?: AbortSignal;
  /** Makes the wait reject with OPERATION_TIMEOUT after this many ms. @default no limit */
  readonly timeout?: number;
}

/** What a wait is for. Its timeout error names the path and, if one is known, the cause. */
export interface Subject {
  readonly clock: Clock;
  /** The session or kept session. */
  readonly source?: object;
  readonly path?: string;
  /** What the recipe is waiting for, as text, or its last error. A failure of `source` takes precedence. */
  readonly cause?: () => unknown;
}

/** Names under which other libraries take the limits of a wait. */
const LOOKALIKES = Object.freeze({ timeoutMs: 'timeout', timeoutMillis: 'timeout', abortSignal: 'signal' } as const);

/** Throws BAD_ARGUMENTS for limits that would be ignored, so that the call would wait for ever. */
export function checkedWait<O extends WaitOptions>(options: O | undefined, path?: string): Partial<O> {
  const checked = checkedOptions(options, path);
  const { signal, timeout } = checked;
  if (signal && !isSignal(signal)) throw badArgument(`the signal must be an AbortSignal, not ${show(signal)}`, path);
  if (timeout !== undefined && !(typeof timeout === 'number' && timeout >= 0)) {
    throw badArgument(`the timeout must be a number of ms from 0, not ${show(timeout)}`, path);
  }
  refuseLookalikes(checked, LOOKALIKES, path);
  return checked;
}

function timeoutError({ source, path, cause: causeOf }: Subject, timeout: number): ZabError {
  const cause = (source && internalsOf(source).trouble?.()) ?? causeOf?.();
  const why = cause === undefined ? '' : `: ${cause instanceof Error ? cause.message : String(cause)}`;
  const message = `OPERATION_TIMEOUT${path === undefined ? '' : ` ${path}`}: not done within ${timeout} ms${why}`;
  return new ZabError('OPERATION_TIMEOUT', message, 'not-done', path, cause instanceof Error ? { cause } : undefined);
}

/** Combines the limits of one wait into one signal. `end` must be called when the wait is over. */
export class Wait implements Abortable {
  readonly #limits = new AbortController();
  readonly #clock: Clock;
  readonly #caller: AbortSignal | undefined;
  #timer: TimerHandle | null = null;

  constructor(subject: Subject, options?: WaitOptions) {
    const { signal, timeout } = checkedWait(options, subject.path);
    this.#clock = subject.clock;
    this.#caller = signal;
    if (signal?.aborted) this.aborted();
    else listenToAbort(signal, this);
    if (timeout !== undefined && timeout !== Number.POSITIVE_INFINITY) {
      this.#timer = this.#clock.setTimer(timeout, () => this.#limits.abort(timeoutError(subject, timeout)));
    }
  }

  get signal(): AbortSignal {
    return this.#limits.signal;
  }

  /** Called when the caller's signal aborts. */
  aborted(): void {
    this.#limits.abort(this.#caller?.reason);
  }

  /**
   * The error to report: the reason of the limit if `error` is its consequence, otherwise `error`.
   */
  explain(error: unknown): unknown {
    const { reason, aborted } = this.signal;
    if (!aborted || !(error instanceof ZabError) || error.code !== 'ABORTED' || !(reason instanceof ZabError))
      return error;
    if (error.outcome === 'not-done') return reason;
    return new ZabError(
      reason.code,
      `${reason.message}; a request that was sent may still be carried out`,
      'unknown',
      reason.path ?? error.path,
      {
        cause: error,
      },
    );
  }

  end(): void {
    forgetAbort(this.#caller, this);
    if (this.#timer !== null) this.#clock.clearTimer(this.#timer);
    this.#timer = null;
  }
}

/** Runs `work` within the limits of a wait. */
export async function within<T>(
  subject: Subject,
  options: WaitOptions | undefined,
  work: (wait: Wait) => Promise<T>,
): Promise<T> {
  const wait = new Wait(subject, options);
  try {
    return await work(wait);
  } catch (error) {
    throw wait.explain(error);
  } finally {
    wait.end();
  }
}

/**
 * Rejects with ABORTED as soon as `signal` aborts. `begin` gets the functions that settle the
 * promise, and returns a function that cleans up.
 */
export function abortable<T>(
  signal: AbortSignal | undefined,
  begin: (resolve: (value: T) => void, reject: (error: unknown) => void) => () => void,
): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    if (signal?.aborted) return reject(givenUp(signal));
    let undo = (): void => {};
    let isOver = false;
    const settle =
      <A>(tell: (value: A) => void) =>
      (value: A): void => {
        if (isOver) return;
        isOver = true;
        forgetAbort(signal, giveUp);
        undo();
        tell(value);
      };
    const giveUp: Abortable = { aborted: () => settle(reject)(givenUp(signal)) };
    listenToAbort(signal, giveUp);
    const undoing = begin(settle(resolve), settle(reject));
    if (isOver) undoing();
    else undo = undoing;
  });
}

const givenUp = (signal: AbortSignal | undefined): ZabError =>
  new ZabError('ABORTED', 'ABORTED: the wait was given up', 'not-done', undefined, { cause: signal?.reason });

/** Waits for a promise until `signal` aborts. A later result is ignored. */
export function until<T>(signal: AbortSignal | undefined, promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return abortable<T>(signal, (resolve, reject) => {
    promise.then(resolve, reject);
    return () => {};
  });
}

/** A signal that aborts when the first of these does. `forget` ends that. */
export function firstOf(signals: readonly (AbortSignal | undefined)[]): {
  readonly signal: AbortSignal;
  readonly forget: () => void;
} {
  const first = new AbortController();
  const listeners = signals.map((signal) => ({ signal, aborted: () => first.abort(signal?.reason) }));
  for (const one of listeners) {
    if (one.signal?.aborted) one.aborted();
    else listenToAbort(one.signal, one);
  }
  const forget = (): void => {
    for (const one of listeners) forgetAbort(one.signal, one);
  };
  return { signal: first.signal, forget };
}

export function sleep(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  return abortable<void>(signal, (resolve) => {
    const timer = clock.setTimer(ms, () => resolve());
    return () => clock.clearTimer(timer);
  });
}

/** The clock that the timeout of a session runs on. */
export const clockOf = (session: Session): Clock => internalsOf(session).clock ?? systemClock();

/** Whether `close()` was called. The state changes only with its answer. */
const isClosing = (session: Session): boolean => internalsOf(session).closing?.aborted === true;

const isFinal = ({ state }: Session): boolean => state === 'expired' || state === 'closed';

/** Whether the session can't be used again. In process, one that is closed without a quorum stays suspended. */
export const isOver = (session: Session): boolean =>
  isFinal(session) || (session.state === 'suspended' && isClosing(session));

/** Whether the session refuses new calls for good. */
export const isUnusable = (session: Session): boolean => isFinal(session) || isClosing(session);

/** The error for a session that can't be used again. */
export function endOf(session: Session): ZabError {
  const state = isFinal(session) ? session.state : 'being closed';
  return new ZabError(
    'SESSION_EXPIRED',
    `SESSION_EXPIRED: the session is ${state}, and its ephemeral znodes and watches are gone`,
  );
}

const stateListeners = new WeakMap<Session, Set<() => void>>();

/**
 * Calls `listener` when the state of the session changes, and when `close()` is called. Returns the
 * function that removes the listener. All of them share one listener on the session, because
 * removing one of thousands there would take long.
 */
export function onState(session: Session, listener: () => void): () => void {
  let listeners = stateListeners.get(session);
  if (listeners === undefined) {
    const all = new Set<() => void>();
    const changed = (): void => {
      for (const tell of [...all]) if (all.has(tell)) tell();
    };
    session.on('state', changed);
    listenToAbort(internalsOf(session).closing, { aborted: changed });
    stateListeners.set(session, (listeners = all));
  }
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Calls `listener` when the session can't be used again. Returns the function that removes the listener. */
export function onEnd(session: Session, listener: () => void): () => void {
  const check = (): void => {
    if (isOver(session)) listener();
  };
  const stop = onState(session, check);
  check();
  return stop;
}

/**
 * Resolves when the session is connected. Rejects when it can't be connected again: with
 * SESSION_EXPIRED, and with NODE_STOPPED if the session belongs to a node that has stopped.
 */
export async function connected(session: Session, signal?: AbortSignal): Promise<void> {
  if (session.state === 'connected' && !signal?.aborted) return;
  const either = firstOf([signal, internalsOf(session).closing]);
  try {
    await session.ready({ signal: either.signal });
  } catch (error) {
    throw isOver(session) ? endOf(session) : error;
  } finally {
    either.forget();
  }
}

/**
 * Settles as `call` does. With `transparentFailover` a call waits while its session is suspended.
 * If the session is being closed then, or `signal` is aborted, this rejects with CONNECTION_LOSS as
 * the call of any other session would. The call continues in the background.
 */
export function unlessGivenUp<T>(session: Session, signal: AbortSignal | undefined, call: Promise<T>): Promise<T> {
  if (!internalsOf(session).keepsCalls) return call;
  return new Promise<T>((resolve, reject) => {
    const check = (): void => {
      if (session.state !== 'suspended' || !(isClosing(session) || signal?.aborted)) return;
      reject(
        new ZabError(
          'CONNECTION_LOSS',
          'CONNECTION_LOSS: the call was given up while the session is suspended',
          'unknown',
        ),
      );
    };
    const listener: Abortable = { aborted: check };
    const forget = onState(session, check);
    listenToAbort(signal, listener);
    check();
    void call.then(resolve, reject).finally(() => {
      forget();
      forgetAbort(signal, listener);
    });
  });
}

/**
 * Repeats a call after a lost connection until it has an answer. For reads, and for writes that may
 * be carried out twice without harm.
 */
export async function steadily<T>(
  session: Session,
  signal: AbortSignal | undefined,
  call: () => Promise<T>,
): Promise<T> {
  for (;;) {
    await connected(session, signal);
    try {
      return await unlessGivenUp(session, signal, call());
    } catch (error) {
      if (!(error instanceof ZabError) || error.code !== 'CONNECTION_LOSS') throw error;
    }
  }
}
