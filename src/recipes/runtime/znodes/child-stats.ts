import type { Session } from '../../../api/session.ts';
import type { Stat } from '../../../base/model/records.ts';
import { childPath } from './own-znode.ts';
import { statAt } from './reads.ts';

/** The maximum number of reads that one search has in flight. */
const MAX_BATCH = 256;

/** Whether a znode belongs to a session. Servers report no owner for a container. */
export const isEphemeral = (stat: Stat | null): boolean => stat !== null && !stat.ephemeralOwner.isZero();

/**
 * Yields each child with its Stat, which is null if the child is gone. The reads are pipelined in
 * batches that double, so a search that ends at the first child costs one request.
 */
export async function* childStats<T extends { readonly name: string }>(
  session: Session,
  parent: string,
  children: Iterable<T>,
  signal?: AbortSignal,
): AsyncGenerator<readonly [child: T, stat: Stat | null]> {
  const read = async (child: T): Promise<readonly [T, Stat | null]> => [
    child,
    await statAt(session, childPath(parent, child.name), signal),
  ];
  let batch: T[] = [];
  let size = 1;
  for (const child of children) {
    if (batch.push(child) < size) continue;
    yield* await Promise.all(batch.map(read));
    batch = [];
    size = Math.min(2 * size, MAX_BATCH);
  }
  yield* await Promise.all(batch.map(read));
}
