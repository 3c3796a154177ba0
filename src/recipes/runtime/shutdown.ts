import { ShutdownError } from '../../client/session/drain.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { until } from '../../io/async/waits.ts';

/** Aborted when the node behind a session or kept session starts to shut down. */
export const shutdownSignal = (source: object): AbortSignal | undefined => internalsOf(source).drain?.signal;

/** Aborted when the shutdown of a session's node interrupts the jobs that are still running. */
export const overdueSignal = (session: object): AbortSignal | undefined => internalsOf(session).drain?.overdue;

export const isShuttingDown = (source: object): boolean => shutdownSignal(source)?.aborted === true;

/** Makes a shutdown keep the session open until the returned function is called, or until it times out. */
export const delayShutdown = (source: object): (() => void) => internalsOf(source).drain?.enter() ?? (() => {});

/** Extends that delay to the time for jobs, until the returned function is called. */
export const acceptJob = (source: object): (() => void) => internalsOf(source).drain?.enterJob() ?? (() => {});

/** During a shutdown, resolves when the node's jobs have ended or are overdue. */
export async function afterJobs(source: object): Promise<void> {
  const drain = internalsOf(source).drain?.root;
  if (drain?.signal.aborted) await until(drain.overdue, drain.jobsEnded()).catch(() => {});
}

/** Like {@link delayShutdown}, for a write. Throws NODE_STOPPED if the shutdown is past its jobs. */
export function acceptWrite(source: object): () => void {
  const { drain } = internalsOf(source);
  const finished = drain === undefined ? () => {} : drain.enterWrite();
  if (finished === undefined) throw new ShutdownError();
  return finished;
}
