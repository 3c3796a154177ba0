import type { WaitOptions } from '../../api/kept-session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { isError } from '../../base/util/exceptions.ts';
import type { Clock } from '../../seams/clock.ts';
import { checkOptions, type Usage, WAIT_OPTIONS } from '../session/call-options.ts';
import { Deadline, timeoutMessage } from '../session/deadline.ts';
import { internalsOf } from '../session/internals.ts';

/** Describes a wait. Its timeout error names the path and the cause, if one is known. */
export interface WaitSubject {
  readonly clock: Clock;
  /** The session or kept session. */
  readonly source?: object;
  readonly path?: string;
  /** What the call is waiting for, as text, or its last error. A failure of `source` takes precedence. */
  readonly cause?: () => unknown;
  /** Ends the wait like the caller's signal: the shutdown, for a wait that would start new work. */
  readonly interrupt?: AbortSignal;
  /** The options of the call, if it takes others than those of a wait. */
  readonly usage?: Usage;
}

export const PLAIN_WAIT: Usage = { call: 'A call of a recipe', takes: WAIT_OPTIONS };

export function timeoutError({ source, path, cause: causeOf }: WaitSubject, timeout: number): ZabError {
  const cause = (source && internalsOf(source).unavailableReason?.()) ?? causeOf?.();
  const message = timeoutMessage(path, timeout, cause);
  return new ZabError('OPERATION_TIMEOUT', message, 'not-done', path, isError(cause) ? { cause } : undefined);
}

/** Replaces ABORTED with a typed `reason` of the abort, and keeps the outcome. */
export function explainAbort(error: unknown, reason: unknown): unknown {
  if (!(error instanceof ZabError) || error.code !== 'ABORTED' || !(reason instanceof ZabError)) return error;
  if (error.outcome === 'not-done') return reason;
  const message = `${reason.message}; a request in flight may still be applied`;
  return new ZabError(reason.code, message, 'unknown', reason.path ?? error.path, { cause: error });
}

/** The deadline of a call of a recipe or a kept session, started with the caller's options. Call `end` when the wait is over. */
export class Wait extends Deadline {
  constructor(subject: WaitSubject, options?: WaitOptions) {
    const { clock, path, interrupt, usage = PLAIN_WAIT } = subject;
    const { signal } = checkOptions(usage, options, path);
    const timeout = options?.timeout ?? Number.POSITIVE_INFINITY;
    super(clock, timeout, () => timeoutError(subject, timeout), signal, interrupt);
    this.start();
  }

  /** The error to report: the abort reason or the timeout if that caused `error`, otherwise `error`. */
  explain(error: unknown): unknown {
    return this.signal.aborted ? explainAbort(error, this.signal.reason) : error;
  }
}
