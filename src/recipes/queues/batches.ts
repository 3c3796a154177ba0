import type { MultiOperation } from '../../api/operations.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { retried } from '../runtime/retry.ts';
import { timeOf } from '../runtime/time.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import type { QueueContext } from './context.ts';
import { learnTime } from './delays.ts';
import { createQueueParent } from './generation.ts';
import { isLinkConflict, repairLinks } from './id-upkeep.ts';
import { type CallerId, type FreeId, link } from './ids.ts';
import { delayedPrefix, entryPrefix, explained } from './layout.ts';
import { numbered, reserveNumbers } from './numbers.ts';

/** The elements of one call. */
export interface Batch {
  readonly elements: readonly (Uint8Array | string)[];
  readonly priority: number;
  /** In ms; 0 for elements that are available immediately. */
  readonly delay: number;
  /** The id of its only element. */
  readonly id?: CallerId;
}

/** The sequence numbers for one transaction. */
export interface Reservation {
  /** The next number of each parent. Empty if the servers assign the numbers. */
  readonly next: Map<string, number>;
  /** The version of `entries` afterwards. */
  readonly version: number | undefined;
}

/** The estimated size of an operation, excluding its parent's path and its data, in bytes. */
const OPERATION_BYTES = 100;
/** The most bytes that one code unit of an id takes in a path or in JSON. */
const ID_UNIT_BYTES = 6;

/** The estimated size of a batch in a transaction. */
export function bytesOf({ parents }: QueueContext, { elements, id }: Batch): number {
  const overhead = OPERATION_BYTES + parents.entries.length;
  const ofLink = id === undefined ? 0 : 4 * overhead + 3 * ID_UNIT_BYTES * id.id.length;
  return elements.reduce((sum, { length }) => sum + length + overhead, ofLink);
}

const directoryOf = ({ parents }: QueueContext, { delay }: Batch): string =>
  delay === 0 ? parents.entries : parents.delayed;

/** Prepares {@link creates}. If any element has an id, reserves the numbers of all, so that they keep their order. */
export async function reserveFor(
  context: QueueContext,
  batches: readonly Batch[],
  version: number | undefined,
  signal: AbortSignal,
): Promise<Reservation> {
  const { entries } = context.parents;
  const next = new Map<string, number>();
  if (batches.some(({ delay }) => delay > 0)) await learnTime(context, signal);
  if (batches.every(({ id }) => id === undefined)) return { next, version };
  for (const directory of new Set(batches.map((batch) => directoryOf(context, batch)))) {
    const own = batches.filter((batch) => directoryOf(context, batch) === directory);
    const count = own.reduce((sum, { elements }) => sum + elements.length, 0);
    next.set(directory, await reserveNumbers(context, directory, count, signal, directory === entries ? version : -1));
  }
  return { next, version: version !== undefined && next.has(entries) ? (version + 1) | 0 : version };
}

/** The operations that store a batch. They use up its numbers. */
export function creates(context: QueueContext, batch: Batch & FreeId, { next }: Reservation): MultiOperation[] {
  const { elements, priority, delay, id, cleanup } = batch;
  const directory = directoryOf(context, batch);
  const name = delay === 0 ? entryPrefix(priority) : delayedPrefix(timeOf(context).bound('most'), delay, priority);
  const prefix = childPath(directory, name);
  const first = next.get(directory);
  if (first === undefined)
    return elements.map((data) => ({ type: 'create', path: prefix, data, mode: 'persistentSequential' }));
  next.set(directory, first + elements.length);
  return [
    ...elements.map((data, i): MultiOperation => ({ type: 'create', path: numbered(prefix, first + i), data })),
    ...(id === undefined ? [] : [...cleanup, ...link(context.parents, id, numbered(prefix, first))]),
  ];
}

/** The queue's free capacity at a version of `entries`. An unbounded queue has no version. */
export interface Capacity {
  readonly free: number;
  readonly version?: number;
}

export async function capacityOf(context: QueueContext, limit: number, signal: AbortSignal): Promise<Capacity> {
  const { session, parents } = context;
  for (;;) {
    // An element that moves between the two parents meanwhile is counted twice, or changes the version.
    const [before, later, now] = await retried(session, signal, () =>
      Promise.all([parents.entries, parents.delayed, parents.entries].map((path) => session.exists(path, { signal }))),
    );
    const length = (later?.numChildren ?? 0) + (now?.numChildren ?? 0);
    if (before !== null) return { free: limit - length, version: before.version };
    await createQueueParent(context, parents.entries, signal);
  }
}

/** Removes the cause for which a transaction with puts was refused. Resolves to false if it cannot. */
export async function repairAfterPut(context: QueueContext, error: ZabError, signal: AbortSignal): Promise<boolean> {
  const { entries, delayed } = context.parents;
  if (isLinkConflict(context, error)) await repairLinks(context, error, signal);
  else if (error.code === 'NO_NODE')
    await createQueueParent(context, error.path?.startsWith(delayed) ? delayed : entries, signal);
  else return false;
  return true;
}

export const explainedPut = ({ parents }: QueueContext, error: ZabError): unknown =>
  explained(explained(error, childPath(parents.entries, 'entry-')), childPath(parents.delayed, 'due-'));
