import { fencingToken } from '../../base/model/fencing-token.ts';
import { LightSignal } from '../../io/async/abort.ts';
import { anySignal, until } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Term } from '../locks/election.ts';
import { observerOf } from '../runtime/activity.ts';
import { timeLimit } from '../runtime/attempts.ts';
import { type Fence, fenceOf, registerFence } from '../runtime/fence.ts';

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
}

/** How a call of the job ended. */
export type Ending =
  | { readonly status: 'done' }
  | { readonly status: 'failed' | 'interrupted'; readonly error: unknown };

/** Calls the job, and waits until it ends or times out. Never rejects. */
export async function attemptJob(terms: AttemptTerms, term: Term, due: Date, attempt: number): Promise<Ending> {
  const { job, path, clock, timeout } = terms;
  const limit = timeLimit(clock, timeout, path);
  const either = limit && anySignal([term.signal, limit.signal]);
  const signal = either?.signal ?? term.signal;
  // A job that returns after an abort has either finished or given up. It cannot have given up without a signal.
  let hasSignal = false;
  // An attempt that has timed out must not write beside the next one, although the term goes on.
  const over = new LightSignal();
  const [token, ofTerm] = [fencingToken(term.token), fenceOf(term) as Fence];
  const { unsubscribe } = anySignal([ofTerm.ended], over);
  registerFence(token, { ...ofTerm, isOver: () => over.aborted || ofTerm.isOver(), ended: over.signal });
  const occurrence: Occurrence = {
    due,
    token,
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
  try {
    await until(limit?.signal, Promise.resolve(job(occurrence, attempt)));
    if (!signal.aborted || !hasSignal) return { status: 'done' };
  } catch (error) {
    if (!signal.aborted) return { status: 'failed', error };
  } finally {
    over.abort('the attempt has ended');
    unsubscribe();
    ended?.();
    limit?.end();
    either?.unsubscribe();
  }
  return { status: signal.reason === limit?.signal.reason ? 'failed' : 'interrupted', error: signal.reason };
}
