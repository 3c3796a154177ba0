import type Long from 'long';
import type { MultiOperation } from '../../api/operations.ts';
import { compareZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { checkLate } from '../../client/session/late-work.ts';
import { isRefusal, synced } from '../runtime/retry.ts';
import { childStats } from '../runtime/znodes/child-stats.ts';
import { childPath, split } from '../runtime/znodes/own-znode.ts';
import { dataAt, namesIn } from '../runtime/znodes/reads.ts';
import type { QueueContext } from './context.ts';
import { writeElement } from './element-writes.ts';
import { forgetFailure, readFailure, sweepFailures } from './failures.ts';
import { inspectId, linkAt, namesOf, ownLink, statOf, unlink } from './ids.ts';
import { byNumber, type ElementName, entryOf } from './layout.ts';
import { enqueueAll, inBatches, type Move, planEnqueue } from './moves.ts';
import { payloadOf } from './ordering-keys.ts';

/** An element that was dead-lettered by a worker, by `setAside()`, or because the codec could not decode it. */
export interface DeadLetter<T> {
  /** `retry` and `discard` take this id or `callerId`. */
  readonly id: string;
  /** The `id` that the element was put with. */
  readonly callerId?: string;
  /** The `orderingKey` that the element was put with. */
  readonly orderingKey?: string;
  /** Undefined if the codec cannot decode the element. */
  readonly value: T | undefined;
  readonly data: Uint8Array;
  /** The number of attempts that workers started. */
  readonly attempts: number;
  /**
   * The message of the last error or the reason of `setAside`, up to 1000 characters. Undefined without a reason, or if
   * a full tree had no room for it.
   */
  readonly error: string | undefined;
  /** The stack of that error, up to 1000 characters. It is absent if the error had none, and in a simulation. */
  readonly stack?: string;
  /** When it was dead-lettered, by the leader's clock. */
  readonly time: Date;
}

/** How many dead letters are read or moved at a time. */
export const PAGE = 32;

/** The dead letters, by priority and then by number. */
export async function listDeadLetters({ session, parents }: QueueContext, signal: AbortSignal): Promise<ElementName[]> {
  const entries = (await namesIn(session, parents.deadLetters, signal)).flatMap((name) => entryOf(name) ?? []);
  return entries.sort((a, b) => a.priority - b.priority || byNumber(a, b));
}

/**
 * Sorts the dead letters that share an ordering key by their czxids. The number of an
 * imported one is a zxid of another ensemble, which can exceed those of later ones.
 */
async function inKeyOrder(
  { session, parents }: QueueContext,
  entries: readonly ElementName[],
  signal: AbortSignal,
): Promise<ElementName[]> {
  const sizes = new Map<string, number>();
  for (const { keyPrefix } of entries) if (keyPrefix !== '') sizes.set(keyPrefix, (sizes.get(keyPrefix) ?? 0) + 1);
  const isShared = ({ keyPrefix }: ElementName): boolean => (sizes.get(keyPrefix) ?? 0) > 1;
  const ranked: { readonly entry: ElementName; readonly czxid: Long }[] = [];
  for await (const [entry, stat] of childStats(session, parents.deadLetters, entries.filter(isShared), signal))
    ranked.push({ entry, czxid: stat?.czxid ?? ZXID_NONE });
  ranked.sort((a, b) => compareZxid(a.czxid, b.czxid));
  let next = 0;
  return entries.map((entry) => (isShared(entry) ? ranked[next++].entry : entry));
}

/** Undefined if it is gone. */
export async function readDeadLetter(
  context: QueueContext,
  entry: ElementName,
  signal: AbortSignal,
): Promise<Omit<DeadLetter<never>, 'value'> | undefined> {
  const { session, parents } = context;
  const path = childPath(parents.deadLetters, entry.name);
  const [failure, znode, link] = await Promise.all([
    readFailure(context, entry.name, signal),
    dataAt(session, path, signal),
    linkAt(context, path, signal),
  ]);
  if (znode === undefined) return undefined;
  const { orderingKey, data } = payloadOf(entry, znode.data);
  return {
    ...namesOf(entry.name, { callerId: ownLink(link, znode.stat.czxid)?.id, orderingKey }),
    data,
    ...(failure ?? { attempts: 0, error: undefined }),
    time: new Date(failure?.time ?? znode.stat.ctime),
  };
}

const moveOf = ({ parents }: QueueContext, entry: ElementName): Move => ({
  from: childPath(parents.deadLetters, entry.name),
  entry: { ...entry, attempts: 0 },
});

/** Resolves to false if there is no such dead letter. */
export const retryDeadLetter = (context: QueueContext, id: string, signal: AbortSignal): Promise<boolean> =>
  endDeadLetter(context, id, signal, (entry, planning) => planEnqueue(context, [moveOf(context, entry)], planning));

/** Resolves to the number of dead letters. One batch moves after another, so that they keep their order. */
export async function retryDeadLetters(context: QueueContext, signal: AbortSignal): Promise<number> {
  await synced(context.session, context.parents.deadLetters, signal);
  const entries = await inKeyOrder(context, await listDeadLetters(context, signal), signal);
  for (let from = 0; from < entries.length; from += PAGE) {
    const page = entries.slice(from, from + PAGE);
    const moves = page.map((entry) => moveOf(context, entry));
    for (const batch of await inBatches(context, moves, signal)) await retryBatch(context, batch, signal);
    for (const { name } of page) forgetFailure(context, name);
  }
  sweepFailures(context, 0).catch(() => {});
  return entries.length;
}

async function retryBatch(context: QueueContext, batch: readonly Move[], signal: AbortSignal): Promise<void> {
  try {
    await enqueueAll(context, batch, signal);
  } catch (error) {
    // Long ids or a low limit on requests can make a batch too large.
    if (batch.length === 1 || !isRefusal(error)) throw error;
    for (const move of batch) await enqueueAll(context, [move], signal);
  }
}

/** Resolves to false if there is no such dead letter. */
export const discardDeadLetter = (context: QueueContext, id: string, signal: AbortSignal): Promise<boolean> =>
  endDeadLetter(context, id, signal, async ({ name }, planning) => {
    const path = childPath(context.parents.deadLetters, name);
    const [stat, found] = await Promise.all([statOf(context, path, planning), linkAt(context, path, planning)]);
    checkLate(context.works, context.session, path, stat);
    return stat === null
      ? []
      : [{ type: 'delete', path }, ...unlink(context.parents, ownLink(found, stat.czxid), path)];
  });

/** Applies the operations that delete a dead letter, and then deletes its record. */
async function endDeadLetter(
  context: QueueContext,
  id: string,
  signal: AbortSignal,
  operationsFor: (entry: ElementName, planning: AbortSignal) => Promise<MultiOperation[]>,
): Promise<boolean> {
  let entry: ElementName | undefined;
  const plan = async (planning: AbortSignal): Promise<MultiOperation[]> => {
    entry = await findDeadLetter(context, id, planning);
    return entry === undefined ? [] : operationsFor(entry, planning);
  };
  const wasThere = await writeElement(context, { key: `id ${id}`, plan }, signal);
  if (wasThere) forgetFailure(context, entry!.name);
  return wasThere;
}

/** The dead letter that has this name, or else the one that was put with this id. */
async function findDeadLetter(
  context: QueueContext,
  id: string,
  signal: AbortSignal,
): Promise<ElementName | undefined> {
  const { deadLetters } = context.parents;
  const named = entryOf(id);
  if (named !== undefined && (await statOf(context, childPath(deadLetters, id), signal)) !== null) return named;
  const element = (await inspectId(context, id, signal)).link?.element;
  const [directory, name] = element === undefined ? [] : split(element);
  return directory === deadLetters ? entryOf(name!) : undefined;
}
