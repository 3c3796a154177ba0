import type { KeptSession } from '../../api/kept-session.ts';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { fenceOf } from '../runtime/fence.ts';
import { retried } from '../runtime/retry.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { type Batch, type Capacity, capacityOf, creates, explainedPut, repairAfterPut, reserveFor } from './batches.ts';
import type { QueueContext } from './context.ts';
import type { Delivery } from './delivery.ts';
import { sweepIdsIfDue } from './id-upkeep.ts';
import { type FreeId, findId, isFree } from './ids.ts';

/* The puts of a transaction that also has other recipes' writes. */

/** What such a transaction needs of a queue. */
export interface QueuePart {
  readonly source: Session | KeptSession;
  readonly path: string;
  readonly limit: number;
  /** Validates and encodes a put. Throws BAD_ARGUMENTS. */
  batchOf(element: unknown, options: object | undefined): Batch;
  /** Rejects if another recipe uses the path. */
  contextIn(session: Session, signal: AbortSignal): Promise<QueueContext>;
}

export const QUEUE_PARTS = new WeakMap<object, QueuePart>();

/** Puts that are ready to be sent. */
export interface PreparedPuts {
  readonly operations: readonly MultiOperation[];
  /** Resolves to true if the transaction has failed at one of these operations, and can be repeated now. */
  repair(error: ZabError): Promise<boolean>;
}

/**
 * Omits the elements whose ids are in use. Rejects with QUOTA_EXCEEDED if the others exceed the limit. An element that
 * the transaction has `completed` leaves them its id and its room.
 */
export async function preparePuts(
  queue: QueuePart,
  batches: readonly Batch[],
  completed: Delivery<unknown> | undefined,
  session: Session,
  signal: AbortSignal,
): Promise<PreparedPuts> {
  const context = await queue.contextIn(session, signal);
  const { entries, delayed, marks, taken } = context.parents;
  const isOwn = completed !== undefined && fenceOf(completed)?.paths[0] === childPath(taken, completed.id);
  const leaving = isOwn ? childPath(entries, completed.id) : undefined;
  const puts = await withFreeIds(context, batches, leaving, signal);
  const capacity = await roomFor(puts.length - Number(isOwn), queue, context, signal);
  const operations: MultiOperation[] = [];
  const repair = async (error: ZabError): Promise<boolean> => {
    if (![entries, delayed, marks].some((parent) => `${error.path}/`.startsWith(`${parent}/`))) return false;
    if (error.code === 'BAD_VERSION' && error.path === entries) return true;
    if (await repairAfterPut(context, error, signal)) return true;
    throw explainedPut(context, error);
  };
  try {
    const reservation = await reserveFor(context, puts, capacity.version, signal);
    if (reservation.version !== undefined)
      operations.push({ type: 'setData', path: entries, data: null, version: reservation.version });
    for (const put of puts) operations.push(...creates(context, put, reservation));
    return { operations, repair };
  } catch (error) {
    if (!(error instanceof ZabError) || !(await repair(error))) throw error;
    return preparePuts(queue, batches, completed, session, signal);
  }
}

async function withFreeIds(
  context: QueueContext,
  batches: readonly Batch[],
  leaving: string | undefined,
  signal: AbortSignal,
): Promise<(Batch & FreeId)[]> {
  const seen = new Set<string>();
  const distinct = batches.filter(({ id }) => id === undefined || (!seen.has(id.id) && seen.add(id.id)));
  if (seen.size > 0) await sweepIdsIfDue(context, signal);
  const found = await Promise.all(
    distinct.map(({ id }) => (id === undefined ? { cleanup: [] } : findId({ ...context, leaving }, id.id, signal))),
  );
  return found.flatMap((state, i) => (isFree(state) ? { ...distinct[i], ...state } : []));
}

async function roomFor(
  count: number,
  { limit, path }: QueuePart,
  context: QueueContext,
  signal: AbortSignal,
): Promise<Capacity> {
  if (limit === Number.POSITIVE_INFINITY || count <= 0) return { free: limit };
  const { session } = context;
  await retried(session, signal, () => session.sync(path, { signal }));
  const capacity = await capacityOf(context, limit, signal);
  if (capacity.free >= count) return capacity;
  const why = `the queue is full at its limit of ${limit}, and a transaction does not wait: nothing was written`;
  throw new ZabError('QUOTA_EXCEEDED', `QUOTA_EXCEEDED ${path}: ${why}`, 'not-done', path);
}
