import { AsyncLocalStorage } from 'node:async_hooks';
import type { Session } from '../../api/session.ts';
import { detached } from '../../base/util/detached.ts';

/*
 * In a full tree the leader lets a job store as much as its completion will free (tree/budget/advances.ts). An
 * *announcement* tells it which writes of a session are that job's: a multi that only checks the job's claim. One that
 * checks the root ends it. Both change nothing, so every server accepts them, and their results do not matter.
 */

/** The claim of a job. */
export interface Payer {
  readonly path: string;
  /** Whether the job's calls of a session are announced. They cannot be repeated after a refusal, being ordered. */
  readonly announcesCalls: boolean;
}

/** The async context of jobs, which recipes/runtime/job.ts enters. */
export const jobs = new AsyncLocalStorage<{ readonly signal: AbortSignal; readonly payer?: Payer }>();

/** A job that has ended pays for nothing, although a timer can keep its context. */
export function currentPayer(): Payer | undefined {
  const job = jobs.getStore();
  return job?.signal.aborted ? undefined : job?.payer;
}

/** Announces the calls that `write` makes before it returns as those of `claim`, if there is one. */
export function announced<T>(session: Pick<Session, 'multi'>, claim: string | undefined, write: () => T): T {
  if (claim === undefined) return write();
  const check = (path: string): void => void detached(() => session.multi([{ type: 'check', path }]).catch(() => {}));
  check(claim);
  try {
    return write();
  } finally {
    check('/');
  }
}
