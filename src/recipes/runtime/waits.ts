import type { WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { Listeners } from '../../base/util/chain.ts';
import { checkOptions, WAIT_OPTIONS, type WaitUsage } from '../../client/session/call-options.ts';
import { Deadline, timeoutMessage } from '../../client/session/deadline.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';
import { abortable, anySignal } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Random } from '../../seams/random.ts';
import { systemClock, systemRandom } from '../../seams/system-clock.ts';
import { refusal } from './errors.ts';
import { runtimeOf } from './runtime.ts';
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
  readonly usage?: WaitUsage;
}

export const PLAIN_WAIT: WaitUsage = { call: 'A call of a recipe', takes: WAIT_OPTIONS, checks: 'wait' };

export function timeoutError({ source, path, cause: causeOf }: WaitSubject, timeout: number): ZabError {
  const cause = (source && internalsOf(source).unavailableReason?.()) ?? causeOf?.();
  const message = timeoutMessage(path, timeout, cause);
  return new ZabError('OPERATION_TIMEOUT', message, 'not-done', path, cause instanceof Error ? { cause } : undefined);
}

/** Replaces ABORTED with a typed `reason` of the abort, and keeps the outcome. */
export function explainAbort(error: unknown, reason: unknown): unknown {
  if (!(error instanceof ZabError) || error.code !== 'ABORTED' || !(reason instanceof ZabError)) return error;
  if (error.outcome === 'not-done') return reason;
  const message = `${reason.message}; a request in flight may still be applied`;
  return new ZabError(reason.code, message, 'unknown', reason.path ?? error.path, { cause: error });
}

/** The deadline of a recipe's call, started with the caller's options. Call `end` when the wait is over. */
export class Wait extends Deadline {
  constructor(subject: WaitSubject, options?: WaitOptions) {
    const { clock, path, interrupt, usage = PLAIN_WAIT } = subject;
    const { signal, timeout = Number.POSITIVE_INFINITY } = checkOptions(usage, options, path, subject.source);
    super(clock, timeout, () => timeoutError(subject, timeout), signal, interrupt);
    this.start();
  }

  /** The error to report: the abort reason or the timeout if that caused `error`, otherwise `error`. */
  explain(error: unknown): unknown {
    return this.signal.aborted ? explainAbort(error, this.signal.reason) : error;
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
  return refusal('SESSION_EXPIRED', `the session is ${state}, and its ephemeral znodes and watches are gone`);
}

/** These listeners share one registration on the session, because removing one of thousands from its emitter is slow. */
class StateListeners extends Listeners {
  constructor(session: Session) {
    super();
    const changed = (): void => this.notify();
    session.on('state', changed);
    listenToAbort(internalsOf(session).closing, { aborted: changed });
    internalsOf(session).lease?.listeners.add(changed);
  }
}

/**
 * Calls `listener` when the session's state or the terms of its lease change, and when `close()` is called. Returns a
 * function that removes the listener.
 */
export function onState(session: Session, listener: () => void): () => void {
  return runtimeOf(session).one(StateListeners).add(listener);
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

/** Resolves when the session has ended. */
export const whenOver = (session: Session, signal?: AbortSignal): Promise<void> =>
  abortable<void>(signal, (resolve) => onEnd(session, () => resolve()));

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

/** Calls `aborted` when `signal` is aborted, or at once if it already is. Returns a function that stops listening. */
export function onAbort(signal: AbortSignal | undefined, aborted: () => void): () => void {
  const listener = { aborted };
  if (signal?.aborted) aborted();
  else listenToAbort(signal, listener);
  return () => unlistenToAbort(signal, listener);
}
