import { runtimeOf } from '../runtime/runtime.ts';
import type { QueuePart } from './puts.ts';

/** A session's unsettled calls for one id of one queue. Neither promise rejects. */
class IdCalls {
  all?: Promise<unknown>;
  upToLastRemoval?: Promise<unknown>;
}

/**
 * Orders a session's puts and removals of one id: `run` must wait for `earlier`. The writer orders the puts among
 * themselves, so they wait only for a removal.
 */
export function inCallOrder<T>(
  { source, path }: QueuePart,
  call: { readonly id: string; readonly isRemoval: boolean },
  run: (earlier: Promise<unknown> | undefined) => Promise<T>,
): Promise<T> {
  const byId = runtimeOf(source).all(IdCalls);
  const key = JSON.stringify([path, call.id]);
  const calls = byId.get(key) ?? new IdCalls();
  const result = run(call.isRemoval ? calls.all : calls.upToLastRemoval);
  const all: Promise<unknown> = Promise.allSettled([calls.all, result]).then(
    () => calls.all === all && byId.delete(key),
  );
  byId.set(key, calls);
  calls.all = all;
  if (call.isRemoval) calls.upToLastRemoval = all;
  return result;
}
