import type Long from 'long';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { MultiError } from '../../client/session/results.ts';
import { isGoneAnyway, retried, sentOnce } from '../runtime/retry.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import { split } from '../runtime/znodes/own-znode.ts';
import type { QueueContext } from './context.ts';

/** A session's deletions of claims that are in progress, with the parent of each. */
class Releases {
  readonly pending = new Map<Promise<void>, string>();
}

/** Resolves when the claims that the session is releasing now are gone. */
export function releasesIn({ session, parents }: QueueContext): Promise<unknown> {
  const all = [...runtimeOf(session).one(Releases).pending];
  return Promise.allSettled(all.flatMap(([deletion, parent]) => (parent === parents.taken ? deletion : [])));
}

/**
 * Deletes a znode in `taken` if it belongs to the session and, given `token`, has that czxid. Another session can reuse
 * the name as soon as it is gone, so each attempt checks first. `refund` is applied with the deletion, if it can be.
 */
export async function deleteClaim(
  session: Session,
  path: string,
  token?: Long,
  refund?: readonly MultiOperation[],
): Promise<void> {
  const { pending } = runtimeOf(session).one(Releases);
  const deletion = retried(session, undefined, async () => {
    const [, stat] = await Promise.all([session.sync(path), session.exists(path)]);
    if (!stat?.ephemeralOwner.equals(session.id) || !stat.czxid.equals(token ?? stat.czxid)) return;
    const deleteAlone = (): Promise<void> => sentOnce(session, undefined, () => session.delete(path));
    if (refund === undefined) return deleteAlone();
    await sentOnce(session, undefined, () => session.multi([{ type: 'delete', path }, ...refund])).catch(
      (error: unknown) => (error instanceof MultiError && error.path !== path ? deleteAlone() : Promise.reject(error)),
    );
  });
  pending.set(deletion, split(path)[0]);
  try {
    await deletion;
  } catch (error) {
    if (!(await isGoneAnyway(session, error))) throw error;
  } finally {
    pending.delete(deletion);
  }
}
