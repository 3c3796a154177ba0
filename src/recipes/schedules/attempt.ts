import type { Session } from '../../api/session.ts';
import { observerOf } from '../../client/session/activity.ts';
import { ShutdownError } from '../../client/session/drain.ts';
import { onAbort } from '../../io/async/abort.ts';
import { anySignal } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Term } from '../locks/election.ts';
import { timeLimit } from '../runtime/attempts.ts';
import { fenceOfCall, workUnder } from '../runtime/fence.ts';
import { isDueToShutdown, runJob } from '../runtime/job.ts';
import { onDoubt } from '../runtime/lease.ts';
import { overdueSignal } from '../runtime/shutdown.ts';

/** One run of a scheduled job. */
export interface Occurrence extends Term {
  /** When it was due. */
  readonly due: Date;
}

export type Job = (occurrence: Occurrence, attempt: number) => unknown;

export interface AttemptTerms {
  readonly job: Job;
  readonly path: string;
  readonly clock: Clock;
  /** In ms; Infinity for no limit. */
  readonly timeout: number;
  /** The option of `run`. */
  readonly signal: AbortSignal | undefined;
}

/** How a call of the job ended. */
export type Ending =
  { readonly status: 'done' } | { readonly status: 'failed' | 'interrupted'; readonly error: unknown };

/** The term as its jobs see it. A shutdown aborts the term itself at once, and this one only at its timeout. */
export function termOfJobs({ path, signal }: AttemptTerms, session: Session, term: Term): Term {
  const stop = new AbortController();
  const stops = [anySignal([signal, term.lost, overdueSignal(session)], stop).unsubscribe];
  const termAborted = (): void => {
    if (!(term.signal.reason instanceof ShutdownError)) stop.abort(term.signal.reason);
    // The term can no longer report that its session is in doubt.
    else stops.push(onDoubt(session, path, (reason) => stop.abort(reason)));
  };
  stops.push(onAbort(term.signal, termAborted));
  onAbort(term.lost, () => {
    for (const one of stops) one();
  });
  return { ...term, signal: stop.signal };
}

/** Calls the job, and waits until it ends or times out. Never rejects. */
export async function attemptJob(
  terms: AttemptTerms,
  session: Session,
  term: Term,
  due: Date,
  attempt: number,
): Promise<Ending> {
  const { job, path, clock, timeout } = terms;
  const limit = timeLimit(clock, timeout, path);
  const overdue = overdueSignal(session);
  const either = limit && anySignal([term.signal, limit.signal]);
  const signal = either?.signal ?? term.signal;
  // A job that returns after an abort has either finished or given up. It cannot have given up without a signal.
  let hasSignal = false;
  // The fence of an attempt ends with its timeout, although the term goes on.
  const fence = fenceOfCall(term, limit?.signal);
  const occurrence: Occurrence = {
    due,
    token: fence.token,
    get signal(): AbortSignal {
      hasSignal = true;
      return signal;
    },
    get lost(): AbortSignal {
      hasSignal = true;
      return term.lost;
    },
  };
  const ended = observerOf(clock)?.({ kind: 'run', path, due });
  const work = workUnder('job', fence);
  let interruption: unknown;
  let isDone = false;
  try {
    const gaveUp = (reason: unknown): void => void (interruption ??= reason);
    await runJob({ session, work, limit: limit?.signal, gaveUp }, () => job(occurrence, attempt));
    if (interruption !== undefined) return { status: 'interrupted', error: interruption };
    isDone = !signal.aborted || !(hasSignal || overdue?.aborted);
    if (isDone) return { status: 'done' };
  } catch (error) {
    const isInterrupted = interruption !== undefined || isDueToShutdown(session, error);
    if (!signal.aborted) return { status: isInterrupted ? 'interrupted' : 'failed', error };
  } finally {
    work.end(!isDone);
    fence.end();
    ended?.();
    limit?.end();
    either?.unsubscribe();
  }
  return { status: signal.reason === limit?.signal.reason ? 'failed' : 'interrupted', error: signal.reason };
}
