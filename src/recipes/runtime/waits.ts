import type { WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { warnOfUnknown } from '../../base/util/unknown-options.ts';
import { isSignal, show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { type Abortable, LightSignal, listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';
import { abortable, anySignal } from '../../io/async/waits.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import type { Random } from '../../seams/random.ts';
import { systemClock, systemRandom } from '../../seams/system-clock.ts';
import { checkedOptions, refuseLookalikes } from './options.ts';
import { acceptWrite } from './shutdown.ts';

/** Describes a wait. Its timeout error names the path and the cause, if one is known. */
export interface WaitSubject {
  readonly clock: Clock;
  /** The session or kept session. */
  readonly source?: object;
  readonly path?: string;
  /** What the recipe is waiting for, as text, or its last error. A failure of `source` takes precedence. */
  readonly cause?: () => unknown;
  /** Ends the wait like the caller's signal: the shutdown, for a wait that would start new work. */
  readonly interrupt?: AbortSignal;
  /** Whether the shutdown of `source` finishes the call instead of ending it. */
  readonly isWrite?: boolean;
  /** The call and its options, for the warning about others. @default a call that takes only those of a wait */
  readonly usage?: Usage;
}

export interface Usage {
  readonly call: string;
  readonly takes: readonly string[];
  readonly advice?: Readonly<Record<string, string>>;
}

export const WAIT_OPTIONS: readonly string[] = Object.freeze(['signal', 'timeout']);
export const WRITE_OPTIONS: readonly string[] = Object.freeze([...WAIT_OPTIONS, 'fence']);
const PLAIN_WAIT: Usage = { call: 'A call of a recipe', takes: WAIT_OPTIONS };

/** Other libraries' names for the options of a wait. */
const LOOKALIKES = Object.freeze({ timeoutMs: 'timeout', timeoutMillis: 'timeout', abortSignal: 'signal' } as const);

/**
 * Throws BAD_ARGUMENTS for options that would be ignored, so that the call would wait forever. With `usage`, warns of
 * any other that is unknown.
 */
export function checkedWait<O extends WaitOptions>(options: O | undefined, path?: string, usage?: Usage): Partial<O> {
  const checked = checkedOptions(options, path);
  const { signal, timeout } = checked;
  if (signal && !isSignal(signal)) throw badArgument(`the signal must be an AbortSignal, not ${show(signal)}`, path);
  if (timeout !== undefined && !(typeof timeout === 'number' && timeout >= 0)) {
    throw badArgument(`the timeout must be a non-negative number of ms, not ${show(timeout)}`, path);
  }
  refuseLookalikes(checked, LOOKALIKES, path);
  if (usage !== undefined) warnOfUnknown(usage.call, checked, usage.takes, usage.advice);
  return checked;
}

export function timeoutError({ source, path, cause: causeOf }: WaitSubject, timeout: number): ZabError {
  const cause = (source && internalsOf(source).unavailableReason?.()) ?? causeOf?.();
  const why = cause === undefined ? '' : `: ${cause instanceof Error ? cause.message : String(cause)}`;
  const message = `OPERATION_TIMEOUT${path === undefined ? '' : ` ${path}`}: timed out after ${timeout} ms${why}`;
  return new ZabError('OPERATION_TIMEOUT', message, 'not-done', path, cause instanceof Error ? { cause } : undefined);
}

/** Replaces ABORTED with a typed `reason` of the abort, and keeps the outcome. */
export function explainAbort(error: unknown, reason: unknown): unknown {
  if (!(error instanceof ZabError) || error.code !== 'ABORTED' || !(reason instanceof ZabError)) return error;
  if (error.outcome === 'not-done') return reason;
  const message = `${reason.message}; a request in flight may still be applied`;
  return new ZabError(reason.code, message, 'unknown', reason.path ?? error.path, { cause: error });
}

/** Combines the signal and the timeout of one wait into one signal. Call `end` when the wait is over. */
export class Wait implements Abortable {
  /** By the monotonic clock. Without a timeout the first is Infinity, and the second is not set. */
  readonly deadline: number = Number.POSITIVE_INFINITY;
  readonly startedAt: number = 0;
  readonly #limits = new LightSignal();
  readonly #clock: Clock;
  readonly #caller: AbortSignal | undefined;
  readonly #interrupt: AbortSignal | undefined;
  #timer: TimerHandle | null = null;
  #hasTimedOut = false;

  constructor(subject: WaitSubject, options?: WaitOptions) {
    const { signal, timeout } = checkedWait(options, subject.path, subject.usage ?? PLAIN_WAIT);
    this.#clock = subject.clock;
    this.#caller = signal;
    this.#interrupt = subject.interrupt;
    if (signal?.aborted || this.#interrupt?.aborted) this.aborted();
    else {
      listenToAbort(signal, this);
      listenToAbort(this.#interrupt, this);
    }
    if (timeout !== undefined && timeout !== Number.POSITIVE_INFINITY) {
      this.startedAt = this.#clock.now();
      this.deadline = this.startedAt + timeout;
      this.#timer = this.#clock.setTimer(timeout, () => {
        this.#hasTimedOut = true;
        this.#limits.abort(timeoutError(subject, timeout));
      });
    }
  }

  get signal(): AbortSignal {
    return this.#limits.signal;
  }

  /** The share of its timeout that has passed; 0 without one. */
  get spent(): number {
    if (this.#hasTimedOut) return 1;
    return this.#timer === null ? 0 : (this.#clock.now() - this.startedAt) / (this.deadline - this.startedAt);
  }

  /** Called when the caller's signal or the interrupt aborts. */
  aborted(): void {
    this.#limits.abort((this.#caller?.aborted ? this.#caller : this.#interrupt)?.reason);
  }

  /** The error to report: the abort reason or the timeout if that caused `error`, otherwise `error`. */
  explain(error: unknown): unknown {
    return this.signal.aborted ? explainAbort(error, this.signal.reason) : error;
  }

  end(): void {
    unlistenToAbort(this.#caller, this);
    unlistenToAbort(this.#interrupt, this);
    if (this.#timer !== null) this.#clock.clearTimer(this.#timer);
    this.#timer = null;
  }
}

/** Runs `work` with the signal and timeout of a wait. */
export async function withWaitOptions<T>(
  subject: WaitSubject,
  options: WaitOptions | undefined,
  work: (wait: Wait) => Promise<T>,
): Promise<T> {
  const wait = new Wait(subject, options);
  let finished: (() => void) | undefined;
  try {
    if (subject.isWrite) finished = acceptWrite(subject.source!);
    return await work(wait);
  } catch (error) {
    throw wait.explain(error);
  } finally {
    finished?.();
    wait.end();
  }
}

/** The clock of a session or a kept session. A recipe might not have validated `source` yet. */
export const clockOf = (source: object): Clock => internalsOf(source ?? {}).clock ?? systemClock();

/** Like {@link clockOf}, for random numbers. */
export const randomOf = (source: object): Random => internalsOf(source ?? {}).random ?? systemRandom();

/** Whether the replica of a node or an in-process session has lost touch with its ensemble. */
export const isCutOff = (source: object): boolean => internalsOf(source).contact?.isCutOff === true;

/** Calls `listener` when {@link isCutOff} changes. Returns a function that removes the listener. */
export function onContact(source: object, listener: () => void): () => void {
  const listeners = internalsOf(source).contact?.listeners;
  listeners?.add(listener);
  return () => listeners?.delete(listener);
}

/** Whether a session's watches report changes now. */
export const isLive = (session: Session | undefined): boolean => session?.state === 'connected' && !isCutOff(session);

/** Whether `close()` was called. The state changes only when the reply arrives. */
export const isClosing = (session: Session): boolean => internalsOf(session).closing?.aborted === true;

const isFinal = ({ state }: Session): boolean => state === 'expired' || state === 'closed';

/** Whether the session has ended. An in-process session that is closed without a quorum stays suspended. */
export const isOver = (session: Session): boolean =>
  isFinal(session) || (session.state === 'suspended' && isClosing(session));

/** Whether the session permanently rejects new calls. */
export const isUnusable = (session: Session): boolean => isFinal(session) || isClosing(session);

/** The error for a session that has ended. */
export function sessionEndedError(session: Session): ZabError {
  const state = isFinal(session) ? session.state : 'being closed';
  return new ZabError(
    'SESSION_EXPIRED',
    `SESSION_EXPIRED: the session is ${state}, and its ephemeral znodes and watches are gone`,
  );
}

const stateListeners = new WeakMap<Session, Set<() => void>>();

/**
 * Calls `listener` when the session's state or the terms of its lease change, and when `close()` is called. Returns a
 * function that removes the listener. All listeners share one registration on the session, because removing one of
 * thousands from its emitter is slow.
 */
export function onState(session: Session, listener: () => void): () => void {
  let listeners = stateListeners.get(session);
  if (listeners === undefined) {
    const all = new Set<() => void>();
    const changed = (): void => {
      for (const notify of [...all]) if (all.has(notify)) notify();
    };
    session.on('state', changed);
    listenToAbort(internalsOf(session).closing, { aborted: changed });
    internalsOf(session).lease?.listeners.add(changed);
    stateListeners.set(session, (listeners = all));
  }
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Calls `listener` when the session has ended. Returns a function that removes the listener. */
export function onEnd(session: Session, listener: () => void): () => void {
  const check = (): void => {
    if (isOver(session)) listener();
  };
  const stop = onState(session, check);
  check();
  return stop;
}

/** Waits for `ms`, or until the session has ended. */
export function pause(session: Session, clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  return abortable<void>(signal, (resolve) => {
    const timer = clock.setTimer(ms, () => resolve());
    const unsubscribe = onEnd(session, () => resolve());
    return () => {
      clock.clearTimer(timer);
      unsubscribe();
    };
  });
}

/**
 * Resolves when the session is connected. Rejects if it cannot reconnect: with SESSION_EXPIRED, or with NODE_STOPPED if
 * it belongs to a stopped node.
 */
export async function connected(session: Session, signal?: AbortSignal): Promise<void> {
  if (session.state === 'connected' && !signal?.aborted) return;
  const either = anySignal([signal, internalsOf(session).closing]);
  try {
    await session.ready({ signal: either.signal });
  } catch (error) {
    throw isOver(session) ? sessionEndedError(session) : error;
  } finally {
    either.unsubscribe();
  }
}
