import type { Session } from '../../../api/session.ts';
import { retried, synced } from '../retry.ts';
import { runtimeOf } from '../runtime.ts';

class Reads {
  /** The end of the last read. It never rejects. */
  ended: Promise<unknown> = Promise.resolve();
  /** The read that has not been sent yet. */
  next: Promise<readonly string[]> | undefined;
}

/**
 * The children of a znode after a sync that follows this call. Concurrent calls share a read, or each of a thousand
 * cancelled waiters would receive a list of thousands of names.
 */
export function syncedChildren(session: Session, parent: string): Promise<readonly string[]> {
  const all = runtimeOf(session).all(Reads);
  const own = all.getOrInsertComputed(parent, () => new Reads());
  if (own.next !== undefined) return own.next;
  const next = own.ended.then(async () => {
    own.next = undefined;
    await synced(session, parent);
    return (await retried(session, undefined, () => session.getChildren(parent))).children;
  });
  own.next = next;
  own.ended = next.catch(() => {}).then(() => own.next === undefined && all.delete(parent));
  return next;
}
