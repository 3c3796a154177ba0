import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { awaitCleanup } from '../../client/kept/cleanup.ts';
import { until } from '../../io/async/waits.ts';
import { cleanUpInBackground } from '../runtime/background-cleanup.ts';
import { isRefusal, readNow, retried } from '../runtime/retry.ts';
import { type OwnZnode, remove } from '../runtime/znodes/own-znode.ts';
import type { Entrants } from './entrants.ts';
import { checkOutsideMaps } from './outside-maps.ts';
import type { PermitPool } from './permit-pool.ts';

/*
 * A call takes a free permit without the wait queue: it creates the permit, and keeps it if the tickets and the permits
 * are then within the limit together. Otherwise it deletes the permit and queues.
 *
 * Counting the tickets leaves a permit for every waiter, so none is delayed. It is also what makes this safe beside the
 * head of the queue, which might have counted the permits just before this one was created, and create its own just
 * after. The tickets are read first, so one that is exchanged for a permit between the two reads is not missed. A ticket
 * that is created later belongs to a client that will see this permit.
 */

/** What an attempt needs of its semaphore. */
export interface PermitTerms {
  readonly source: Session | KeptSession;
  readonly pool: PermitPool;
  /** The parent of the tickets. */
  readonly queue: string;
  readonly limit: number;
}

/** Resolves to undefined if the call must queue. `path` is that of the new permit. */
export async function takeFreePermit(
  terms: PermitTerms,
  session: Session,
  entrants: Entrants,
  path: string,
  signal: AbortSignal,
): Promise<OwnZnode | undefined> {
  const { source, pool, queue, limit } = terms;
  const childrenOf = async (parent: string): Promise<number> =>
    (await readNow(session, signal, () => session.exists(parent, { signal })))?.numChildren ?? 0;
  const placed = checkOutsideMaps(source, session, queue, signal);
  // Attempts at a full semaphore would keep it full with their permits, and so starve the waiters.
  const [tickets, permits, missing] = await Promise.all([
    childrenOf(queue).catch(asFull),
    childrenOf(pool.parent).catch(asFull),
    pool.missingParents(session),
    placed,
  ]);
  const { attempts, queued } = entrants;
  if (Math.max(tickets, queued) + permits + attempts >= limit) return undefined;
  entrants.attempts++;
  try {
    // An attempt in flight creates the parents.
    return await attempt(terms, session, path, attempts > 0 ? [] : missing, signal);
  } finally {
    entrants.attempts--;
  }
}

/** A call that may not read a parent queues, and learns there whether that is a problem. */
function asFull(error: unknown): number {
  if (!isRefusal(error) || error.code !== 'NO_AUTH') throw error;
  return Number.POSITIVE_INFINITY;
}

async function attempt(
  { pool, queue, limit }: PermitTerms,
  session: Session,
  path: string,
  missing: readonly string[],
  signal: AbortSignal,
): Promise<OwnZnode | undefined> {
  /** Undefined if the reads have not found the permit, and so might have preceded it. */
  const count = async (): Promise<number | undefined> => {
    const [own, tickets, permits] = await Promise.all(
      [path, queue, pool.parent].map((at) => session.exists(at, { signal })),
    );
    return own === null ? undefined : (tickets?.numChildren ?? 0) + (permits?.numChildren ?? 0);
  };
  let counting: Promise<number | undefined> | undefined;
  // Pipeline the reads directly after the create, so that they count no later permit.
  const permit = await pool.create(session, path, missing, signal, () => {
    counting = count().catch(() => undefined);
  });
  try {
    const total = (await until(signal, counting!)) ?? (await retried(session, signal, count).catch(asFull));
    if (total !== undefined && total <= limit) return permit;
  } catch (error) {
    cleanUpInBackground(session, remove(session, path));
    throw error;
  }
  await until(signal, awaitCleanup(session, remove(session, path)));
  return undefined;
}
