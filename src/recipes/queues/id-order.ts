import type { Session } from '../../api/session.ts';
import { getOrAdd } from '../../base/util/get-or-add.ts';
import { until } from '../../io/async/waits.ts';
import type { QueueContext } from './context.ts';

/** A session's unsettled calls for one id of one queue. Neither promise rejects. */
interface Calls {
  all?: Promise<unknown>;
  upToLastRemoval?: Promise<unknown>;
}

const pending = new WeakMap<Session, Map<string, Calls>>();

/**
 * Runs a session's puts and removals of one id in call order. The producer orders the puts among themselves, so they
 * wait only for a removal.
 */
export function inCallOrder<T>(
  { session, parents }: QueueContext,
  call: { readonly id: string; readonly isRemoval: boolean },
  signal: AbortSignal,
  run: () => Promise<T>,
): Promise<T> {
  const byId = getOrAdd(pending, session, () => new Map<string, Calls>());
  const key = JSON.stringify([parents.entries, call.id]);
  const calls = getOrAdd(byId, key, (): Calls => ({}));
  const earlier = call.isRemoval ? calls.all : calls.upToLastRemoval;
  const result = earlier === undefined ? run() : until(signal, earlier).then(run);
  const all: Promise<unknown> = Promise.allSettled([calls.all, result]).then(
    () => calls.all === all && byId.delete(key),
  );
  calls.all = all;
  if (call.isRemoval) calls.upToLastRemoval = all;
  return result;
}
