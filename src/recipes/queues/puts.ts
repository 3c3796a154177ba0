import type { KeptSession } from '../../api/kept-session.ts';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import { LEAST_CREATE, LEAST_OPERATION } from '../runtime/request-size.ts';
import { hasCode, retried } from '../runtime/retry.ts';
import { timeOf } from '../runtime/time.ts';
import { CONFLICT } from '../runtime/writer/compare-and-set.ts';
import { OPERATION_BYTES } from '../runtime/writer/plan.ts';
import type { CallTerms, WriteCall } from '../runtime/writer/write-call.ts';
import { childPath, createAndDelete } from '../runtime/znodes/own-znode.ts';
import type { QueueContext } from './context.ts';
import { learnTime } from './delays.ts';
import { createQueueParent } from './generation.ts';
import { sweepIdsIfDue } from './id-upkeep.ts';
import { type CallerId, indexPath, inspectId, link } from './ids.ts';
import { delayedPrefix, type ElementName, entryPrefix, idsOf, type QueueParents } from './layout.ts';
import { numbered, reserveNumbers } from './numbers.ts';

/* Turns puts into operations, for `Queue.put` and for `tx.put`. */

/** What a put needs of its queue. */
export interface QueuePart {
  readonly source: Session | KeptSession;
  readonly path: string;
  readonly parents: QueueParents;
  readonly clock: Clock;
  readonly limit: number;
  /** Validates and encodes a put. Throws BAD_ARGUMENTS. */
  batchOf(element: unknown, options: object | undefined): Batch;
  /** Rejects if another recipe uses the path. */
  contextIn(session: Session, signal: AbortSignal): Promise<QueueContext>;
}

/** The elements of one call. A batch with an id and no element only looks that id up. */
export interface Batch {
  readonly elements: readonly (Uint8Array | string)[];
  readonly priority: number;
  /** In ms; 0 for elements that are available immediately. */
  readonly delay: number;
  readonly keyPrefix: ElementName['keyPrefix'];
  /** The id of its only element. */
  readonly id?: CallerId;
  /** The paths of the elements that the same transaction completes first. They leave their ids and their room. */
  readonly completed?: readonly string[];
  /** The element with its id, if the same call completes that, or would have if its function had not thrown. */
  readonly held?: string;
  /** Takes whether the id is free, and returns whether the caller was told the same. */
  readonly confirm?: (isFree: boolean) => boolean;
}

/** A put that `waits` blocks while the queue is full. `refusals` counts the refused plans that would have stored it. */
export type Put = WriteCall<CallTerms & { readonly batch: Batch; readonly waits: boolean; refusals: number }>;

/**
 * `ignored`: the id is in use. `repeated`: an earlier put of the same plan has it. `full`: the elements do not fit.
 * `deferred`: they are left to a later plan.
 */
export type PutResult = 'stored' | 'ignored' | 'repeated' | 'full' | 'deferred';

export interface PlannedPut {
  readonly batch: Batch;
  readonly result: PutResult;
  /** They store the elements. Those of an ignored put fail unless its id is still in use. */
  operations: readonly MultiOperation[];
}

export interface PlannedPuts {
  readonly puts: readonly PlannedPut[];
  /** Fails if another producer has used the capacity. */
  readonly guard: readonly MultiOperation[];
}

/** The queue's free capacity at a version of `entries`. An unbounded queue has no version. */
export interface Capacity {
  readonly free: number;
  readonly version?: number;
}

export const UNBOUNDED: Capacity = { free: Number.POSITIVE_INFINITY };

/** The most ids that are looked up at a time. */
export const MAX_LOOKUPS = 1024;

/** The most bytes that one code unit of an id takes in a path or in JSON. */
const ID_UNIT_BYTES = 6;

/** The estimated size of a batch in a transaction. */
export function bytesOf({ entries }: QueueParents, { elements, keyPrefix, id }: Batch): number {
  const overhead = OPERATION_BYTES + entries.length + keyPrefix.length;
  const ofLink = id === undefined ? 0 : 4 * overhead + 3 * ID_UNIT_BYTES * id.id.length;
  return elements.reduce((sum, { length }) => sum + length + overhead, ofLink);
}

/** The least that an element takes in a request, in bytes. */
export const leastBytesOf = ({ entries }: QueueParents, { length }: Uint8Array | string): number =>
  LEAST_CREATE + entries.length + length;

/** The same for the put of one element. One with an id can turn out to be only a check of an element or of the id. */
export const leastBytesOfPut = (parents: QueueParents, { elements: [data], id }: Batch): number =>
  id === undefined ? leastBytesOf(parents, data) : LEAST_OPERATION + idsOf(parents).length;

export async function capacityOf(context: QueueContext, limit: number, signal: AbortSignal): Promise<Capacity> {
  const { session, parents } = context;
  if (limit === Number.POSITIVE_INFINITY) return UNBOUNDED;
  for (;;) {
    // An element that moves between the two parents meanwhile is counted twice, or changes the version.
    const [before, later, now] = await retried(session, signal, () =>
      Promise.all([parents.entries, parents.delayed, parents.entries].map((path) => session.exists(path, { signal }))),
    );
    const length = (later?.numChildren ?? 0) + (now?.numChildren ?? 0);
    if (before !== null) return { free: Math.max(0, limit - length), version: before.version };
    await createQueueParent(context, parents.entries, signal);
  }
}

/** Decides what becomes of each batch, in order. Only the first `storable` batches can be stored. */
export async function planPuts(
  context: QueueContext,
  batches: readonly Batch[],
  capacity: Capacity,
  signal: AbortSignal,
  storable = batches.length,
): Promise<PlannedPuts | typeof CONFLICT> {
  const hasIds = batches.some(({ id }) => id !== undefined);
  if (hasIds) await sweepIdsIfDue(context, signal);
  const inspect = (batch: Batch) => batch.id && inspectId(context, batch.id.id, signal, batch);
  const states: Awaited<ReturnType<typeof inspect>>[] = [];
  while (hasIds && states.length < batches.length)
    states.push(...(await Promise.all(batches.slice(states.length, states.length + MAX_LOOKUPS).map(inspect))));
  const storedIds = new Set<string>();
  const deferredIds = new Set<string>();
  let count = 0;
  let usesCapacity = false;
  const puts = batches.map((batch, i): PlannedPut => {
    const { id, elements, completed = [] } = batch;
    const { isFree = true, operations = [] } = states[i] ?? {};
    if (id !== undefined && storedIds.has(id.id)) return { batch, result: 'repeated', operations: [] };
    if (id !== undefined && deferredIds.has(id.id)) return { batch, result: 'deferred', operations: [] };
    if (!isFree) return { batch, result: 'ignored', operations };
    if (elements.length === 0) return { batch, result: 'stored', operations: freeChecks(context, batch, operations) };
    if (i >= storable) {
      if (id !== undefined) deferredIds.add(id.id);
      return { batch, result: 'deferred', operations: [] };
    }
    count += elements.length;
    if (count > capacity.free + completed.length) return { batch, result: 'full', operations: [] };
    usesCapacity ||= count > completed.length;
    if (id !== undefined) storedIds.add(id.id);
    return { batch, result: 'stored', operations };
  });
  try {
    const stored = puts.filter(({ result, batch }) => result === 'stored' && batch.elements.length > 0);
    const version = await addCreates(context, stored, usesCapacity ? capacity.version : undefined, signal);
    // Each producer with a limit increments the version.
    const path = context.parents.entries;
    return { puts, guard: version === undefined ? [] : [{ type: 'setData', path, data: null, version }] };
  } catch (error) {
    if (hasCode(error, 'BAD_VERSION')) return CONFLICT;
    throw error;
  }
}

/** The operations that change nothing, and fail unless an id is still free. `cleanup` would delete its stale link. */
function freeChecks(
  { parents }: QueueContext,
  { id, held }: Batch,
  cleanup: readonly MultiOperation[],
): MultiOperation[] {
  if (held !== undefined) return [];
  if (cleanup.length > 0) return cleanup.map((operation) => ({ ...operation, type: 'check' }));
  return createAndDelete(indexPath(parents, id!.id));
}

/**
 * Adds the operations that store each batch. If any element has an id, this reserves the numbers of all, so that they
 * keep their order. Resolves to what the `version` of `entries` is afterwards.
 */
async function addCreates(
  context: QueueContext,
  puts: readonly PlannedPut[],
  version: number | undefined,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { entries, delayed } = context.parents;
  const isNumbered = puts.some(({ batch }) => batch.id !== undefined);
  let versionAfter = version;
  for (const directory of [delayed, entries]) {
    const own = puts.filter(({ batch }) => directory === (batch.delay === 0 ? entries : delayed));
    const count = own.reduce((sum, { batch }) => sum + batch.elements.length, 0);
    if (count === 0) continue;
    if (directory === delayed) await learnTime(context, signal);
    const expected = directory === entries ? version : undefined;
    let next = isNumbered ? await reserveNumbers(context, directory, count, signal, expected) : 0;
    if (isNumbered && expected !== undefined) versionAfter = (expected + 1) | 0;
    for (const put of own) {
      const { elements, priority, delay, keyPrefix, id } = put.batch;
      const name = delay === 0 ? entryPrefix(priority) : delayedPrefix(timeOf(context).bound('most'), delay, priority);
      const path = childPath(directory, keyPrefix + name);
      const creates = elements.map(
        (data): MultiOperation =>
          isNumbered
            ? { type: 'create', path: numbered(path, next++), data }
            : { type: 'create', path, data, mode: 'persistentSequential' },
      );
      put.operations =
        id === undefined ? creates : [...creates, ...put.operations, ...link(context.parents, id, creates[0].path)];
    }
  }
  return versionAfter;
}
