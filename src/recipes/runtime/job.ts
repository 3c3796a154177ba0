import type { ZabError } from '../../base/model/errors.ts';
import { orElse, withCauses } from '../../base/util/exceptions.ts';
import { jobs, type Payer } from '../../client/session/announcements.ts';
import { type Drain, ShutdownError } from '../../client/session/drain.ts';
import { internalsOf } from '../../client/session/internals.ts';
import type { HeldWork } from '../../client/session/late-work.ts';
import { LightSignal, onAbort } from '../../io/async/abort.ts';
import { until } from '../../io/async/waits.ts';

/*
 * A *job* is one call of a queue's handler or of a schedule's function. A shutdown lets it finish, and so must not
 * refuse or abort what it uses. Every hold, wait and loop of a recipe therefore learns of a shutdown from `onShutdown`,
 * which delays the news while its *owner* is at work. The owner is the `fence` of the call, or else the job in whose
 * async context the call was made. Without an owner the news comes at once.
 */

export interface Owner {
  /** Only the shutdown with this drain waits for the owner. */
  readonly drain: Drain | undefined;
  /** Aborted when the owner must stop or has ended. A job's reason is its timeout error, or null if it had none. */
  readonly signal: AbortSignal;
  /** Tells a job that its work under a lock has returned after that lock's signal was aborted. */
  readonly gaveUp?: (reason: ZabError) => void;
  /** Set for the job of a queue. */
  readonly payer?: Payer;
}

interface JobTerms extends Pick<Owner, 'gaveUp' | 'payer'> {
  readonly session: object;
  readonly work: HeldWork;
  readonly limit: AbortSignal | undefined;
}

/** The job that has made the current call. It might have ended. */
export const currentJob = (): Owner | undefined => jobs.getStore() as Owner | undefined;

/** Calls `job`, and settles as it does. Rejects with the reason of `limit` if that is aborted first. */
export async function runJob<T>({ session, work, limit, gaveUp, payer }: JobTerms, job: () => T): Promise<Awaited<T>> {
  const over = new LightSignal();
  const owner: Owner = { drain: internalsOf(session).drain, signal: over.signal, gaveUp, payer };
  const call = async (): Promise<Awaited<T>> => await work.enter(() => jobs.run(owner, job));
  try {
    return await (limit === undefined ? call() : until(limit, call()));
  } catch (error) {
    throw limit?.aborted ? limit.reason : error;
  } finally {
    over.abort(limit?.reason ?? null);
  }
}

/** Calls `tell` when the shutdown of `source` concerns the caller, possibly twice. Returns a function that cancels that. */
export function onShutdown(source: object, owner: Owner | undefined, tell: (reason: unknown) => void): () => void {
  const { drain } = internalsOf(source);
  const stops: (() => void)[] = [];
  const told = (): void => tell(drain?.signal.reason);
  const begun = (): void => {
    if (owner?.drain === undefined || owner.drain !== drain?.root) told();
    else stops.push(onAbort(owner.signal, told), onAbort(owner.drain.overdue, told));
  };
  stops.push(onAbort(drain?.signal, begun));
  return () => {
    for (const stop of stops) stop();
  };
}

/** {@link onShutdown} as a signal, for the current job if there is one. */
export function shutdownNotice(source: object): Disposable & { readonly signal: AbortSignal } {
  const notice = new LightSignal();
  return { signal: notice.signal, [Symbol.dispose]: onShutdown(source, currentJob(), (why) => notice.abort(why)) };
}

/** Whether a job has failed because the shutdown of its node refused or aborted something. */
export const isDueToShutdown = (session: object, error: unknown): boolean =>
  internalsOf(session).drain?.signal.aborted === true &&
  withCauses(error).some((one) => orElse(() => one instanceof ShutdownError, false));
