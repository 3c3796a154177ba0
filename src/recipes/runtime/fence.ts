import type Long from 'long';
import type { WaitOptions } from '../../api/kept-session.ts';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { fencingToken } from '../../base/model/fencing-token.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { WAIT_OPTIONS } from '../../client/session/call-options.ts';
import type { Drain } from '../../client/session/drain.ts';
import { isSameSession } from '../../client/session/internals.ts';
import { currentWorks, HeldWork, type WorkKind, type Works } from '../../client/session/late-work.ts';
import { MultiError } from '../../client/session/results.ts';
import { LightSignal } from '../../io/async/abort.ts';
import { anySignal } from '../../io/async/waits.ts';
import { isUnknown } from './retry.ts';

/** Options of a recipe's write, and of a call that acquires a hold. */
export interface WriteOptions extends WaitOptions {
  /**
   * A hold, a term, a scheduled run or a delivery. The write is applied only while that lasts, and otherwise rejects
   * with ENDED_HOLD. The leader checks this, so it also holds for a process that was paused.
   *
   * A `fence` that is present but undefined is refused, because that is what a failed `tryAcquire` gives.
   *
   * A new hold is tied to its fence: its signal is aborted with that one's, and it is released when that one ends.
   */
  readonly fence?: { readonly token: Long } | { readonly tokens: ReadonlyMap<string, Long> };
}

export const WRITE_OPTIONS: readonly string[] = Object.freeze([...WAIT_OPTIONS, 'fence']);

/** The advice for a step of a transaction. */
export const OF_TRANSACTION = Object.freeze({
  fence: 'it applies to the whole transaction, so pass it to transaction()',
});

/** What makes a transaction conditional on a hold. */
export interface Fence {
  /** The hold lasts while these znodes exist. */
  readonly paths: readonly string[];
  /** Whether this process knows that it has ended. */
  isOver(): boolean;
  /** Whether it has ended, or its work has timed out, before its holder ended it. */
  isLost(): boolean;
  /** Whether it was lost because another client has deleted one of its znodes. */
  wasDeleted(): boolean;
  /** Whether it is a job, or is tied to one. */
  isOfJob(): boolean;
  /** Aborted once the hold has ended for good. */
  readonly ended: AbortSignal;
  /** That of the node whose shutdown waits for the hold. */
  readonly drain: Drain | undefined;
  /** Set if the next holder reuses the path. The check then proves something only in the holder's own session. */
  readonly session?: Session;
  /** The path of a delivery's claim. */
  readonly payer?: string;
  /** Each hold of which the fence consists has one. */
  readonly unseen: readonly UnseenWrites[];
}

/**
 * Counts the fenced writes that a read in the holder's session might miss: those in flight, those with an unknown
 * outcome, and those of other sessions.
 */
export interface UnseenWrites {
  readonly session: Session;
  count: number;
}

/** Counts a write that `session` is about to send. Call the result once, with the write's error if it has one. */
export function countWrite({ unseen }: Fence, session: Session): (error?: unknown) => void {
  for (const writes of unseen) writes.count++;
  return (error) => {
    if (isUnknown(error)) return;
    for (const writes of unseen) if (isSameSession(writes.session, session)) writes.count--;
  };
}

/** By token, so that a copy of a hold works too. */
const fences = new WeakMap<object, Fence>();

export function registerFence(token: object, fence: Fence): void {
  fences.set(token, fence);
}

/** The fence of a hold; undefined without one. Throws BAD_ARGUMENTS. */
export function fenceOf(hold: WriteOptions['fence'], path?: string): Fence | undefined {
  if (hold === undefined) return undefined;
  const { token, tokens } = Object(hold);
  const fence = fences.get(token ?? tokens);
  if (fence === undefined)
    throw badArgument(`a fence must be a hold, a term, a run or a delivery, not ${show(hold)}`, path);
  return fence;
}

/** The token for one call of a function during a `term`. Its fence ends with `end`, or when the call exceeds `limit`. */
export function fenceOfCall(term: { readonly token: Long }, limit?: AbortSignal): Fence & { token: Long; end(): void } {
  const [outer, over] = [fenceOf(term) as Fence, new LightSignal()];
  const { unsubscribe } = anySignal([outer.ended, limit], over);
  let wasLost: boolean | undefined;
  const fence = {
    ...outer,
    token: fencingToken(term.token),
    isOver: () => over.aborted || outer.isOver(),
    isLost: (): boolean => wasLost ?? (limit?.aborted || outer.isLost()),
    isOfJob: () => true,
    ended: over.signal,
    end: (): void => {
      wasLost ??= fence.isLost();
      over.abort('the call has ended');
      unsubscribe();
    },
  };
  registerFence(fence.token, fence);
  return fence;
}

/** Starts the work of a function under a hold. */
export const workUnder = (kind: WorkKind, fence: Fence): HeldWork => new HeldWork(kind, fence.unseen[0].session, fence);

/**
 * The work that a write belongs to if it starts now. A fence says whose write it is, and so overrides the async context,
 * which can be another caller's. Only a lock's fence leaves the job open, whose retry can have had that lock before.
 */
export function worksOf(fence: Fence | undefined): Works | undefined {
  const works = currentWorks();
  if (works === undefined || fence === undefined) return works;
  return fence.isOfJob() || works[0].kind !== 'job' ? undefined : works.slice(0, 1);
}

export const fencedError = (path: string): ZabError =>
  new ZabError('ENDED_HOLD', `ENDED_HOLD ${path}: the hold has ended, so the write was not applied`, 'not-done', path);

/** Throws if a write of `session` is known to be refused. */
export function checkFence(fence: Fence, session: Session): void {
  if (fence.isOver()) throw fencedError(fence.paths[0]);
  if (!isSameSession(fence.session ?? session, session))
    throw badArgument(
      "a write that is tied to a delivery must use its queue's session, and one that is tied to a held znode the session that owns it",
      fence.paths[0],
    );
}

/** The operations that fail once one of the holds has ended. */
export function guardsOf(fences: readonly Fence[]): MultiOperation[] {
  if (fences.length === 0) return [];
  return [...new Set(fences.flatMap(({ paths }) => paths))].map((path) => ({ type: 'check', path }));
}

/** Sends a transaction with the checks of a fence, if there is one. For writes that need no marker. */
export async function fencedMulti(
  session: Session,
  fence: Fence | undefined,
  operations: readonly MultiOperation[],
  signal: AbortSignal,
): Promise<void> {
  if (fence !== undefined) checkFence(fence, session);
  const guards = guardsOf(fence === undefined ? [] : [fence]);
  const settled = fence && countWrite(fence, session);
  try {
    await session.multi([...guards, ...operations], { signal });
    settled?.();
  } catch (error) {
    settled?.(error);
    throw error instanceof MultiError ? (guardError(error.results.slice(0, guards.length)) ?? error) : error;
  }
}

/** The error for the results of {@link guardsOf}, if one of them has failed. */
export function guardError(results: readonly (ZabError | null)[]): ZabError | undefined {
  const failed = results.find((result) => result !== null) ?? undefined;
  return failed?.code === 'NO_NODE' ? fencedError(failed.path as string) : failed;
}
