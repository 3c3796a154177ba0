import type { DataInput, MultiOperation } from '../../api/operations.ts';
import { OPERATION_BYTES, SHARED_BYTES } from '../runtime/writer/plan.ts';
import { childPath, split } from '../runtime/znodes/own-znode.ts';
import type { QueueContext } from './context.ts';
import { writeElement } from './element-writes.ts';
import { type Failure, failurePath, failureRecord } from './failures.ts';
import { type CallerId, link, linkAt, ownLink, read, statOf } from './ids.ts';
import { type ElementName, entryPrefix, isRetry, type QueueParents, tagsOf } from './layout.ts';
import { numbered, reserveNumbers } from './numbers.ts';

/** An element that leaves the path `from`. */
export interface MovingElement {
  readonly from: string;
  readonly data: DataInput;
  readonly id: CallerId | undefined;
}

/** A move to `entries`. */
export interface Move {
  readonly from: string;
  readonly entry: Pick<ElementName, 'keyPrefix' | 'priority' | 'attempts'>;
}

/** The operations that recreate an element at `path`, with its id and the record of a failure. */
export function arrival(
  parents: QueueParents,
  { from, data, id }: MovingElement,
  path: string,
  why?: Failure,
): MultiOperation[] {
  const links = id === undefined ? [] : link(parents, id, path, from);
  return [{ type: 'create', path, data }, ...links, ...(why ? [failureRecord(parents, split(path)[1], why)] : [])];
}

/** The deletion of the failure record of the element at `path`, if that is a retry and still has it. */
export async function dropRecord(context: QueueContext, path: string, signal: AbortSignal): Promise<MultiOperation[]> {
  const [, name] = split(path);
  const record = failurePath(context.parents, name);
  return isRetry(name) && (await statOf(context, record, signal)) ? [{ type: 'delete', path: record }] : [];
}

/**
 * The operations that recreate each element with the next number after its `prefix`, and move its id there. The
 * elements have the same new parent, and keep their order.
 */
export async function arrivals(
  context: QueueContext,
  elements: readonly (MovingElement & { readonly prefix: string })[],
  signal?: AbortSignal,
): Promise<MultiOperation[]> {
  if (elements.every(({ id }) => id === undefined))
    return elements.map(({ prefix, data }) => ({ type: 'create', path: prefix, data, mode: 'persistentSequential' }));
  const first = await reserveNumbers(context, split(elements[0].prefix)[0], elements.length, signal);
  return elements.flatMap((element, i) => arrival(context.parents, element, numbered(element.prefix, first + i)));
}

/**
 * Moves the elements that exist to `entries`, after the others of their priority, in one transaction. Resolves to false
 * if none exists.
 */
export const enqueueAll = (context: QueueContext, moves: readonly Move[], signal: AbortSignal): Promise<boolean> =>
  writeElement(context, { key: moves[0].from, plan: (planning) => planEnqueue(context, moves, planning) }, signal);

/** The operations of {@link enqueueAll}. */
export async function planEnqueue(
  context: QueueContext,
  moves: readonly Move[],
  signal: AbortSignal,
): Promise<MultiOperation[]> {
  const [znodes, records] = await Promise.all([
    Promise.all(moves.map(({ from }) => read(context, from, signal))),
    Promise.all(moves.map(({ from }) => dropRecord(context, from, signal))),
  ]);
  // A tag is as old as its element, so this later read cannot miss it.
  const tags = await statOf(context, tagsOf(context.parents), signal);
  const links = tags?.numChildren ? await Promise.all(moves.map(({ from }) => linkAt(context, from, signal))) : [];
  const elements = moves.flatMap(({ from, entry: { keyPrefix, priority, attempts } }, i) => {
    const znode = znodes[i];
    const prefix = childPath(context.parents.entries, keyPrefix + entryPrefix(priority, attempts));
    return znode === undefined ? [] : { from, prefix, data: znode.data, id: ownLink(links[i], znode.stat.czxid) };
  });
  const deletions = elements.map(({ from }): MultiOperation => ({ type: 'delete', path: from }));
  return [...deletions, ...records.flat(), ...(await arrivals(context, elements, signal))];
}

/** Divides moves into batches that are small enough to share a transaction. */
export async function inBatches(context: QueueContext, moves: readonly Move[], signal: AbortSignal): Promise<Move[][]> {
  const stats = moves.length > 1 ? await Promise.all(moves.map(({ from }) => statOf(context, from, signal))) : [];
  const batches: Move[][] = [];
  let room = 0;
  for (const [i, move] of moves.entries()) {
    const bytes = 2 * (OPERATION_BYTES + move.from.length) + (stats[i]?.dataLength ?? 0);
    if (bytes > room) {
      batches.push([]);
      room = SHARED_BYTES;
    }
    batches.at(-1)!.push(move);
    room -= bytes;
  }
  return batches;
}
