import type { Session } from '../../api/session.ts';
import { getOrAdd } from '../../util/get-or-add.ts';
import { until } from '../waits.ts';

/** For each path, a promise that resolves when all earlier calls have settled. */
const tails = new WeakMap<Session, Map<string, Promise<unknown>>>();

/** Runs `work` after all earlier calls with this session and path have settled. */
export function serialized<T>(session: Session, path: string, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
  const paths = getOrAdd(tails, session, () => new Map<string, Promise<unknown>>());
  const earlier = paths.get(path);
  const result = earlier === undefined ? work() : until(signal, earlier).then(work);
  const tail: Promise<unknown> = Promise.allSettled([earlier, result]).then(
    () => paths.get(path) === tail && paths.delete(path),
  );
  paths.set(path, tail);
  return result;
}
