import type { MultiOperation } from '../../api/operations.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { synced } from '../runtime/retry.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { dataAt, namesIn } from '../runtime/znodes/reads.ts';
import type { QueueContext } from './context.ts';
import { writeElement } from './element-writes.ts';
import { forgetFailure, readFailure, sweepFailures } from './failures.ts';
import { linkAt, namesOf, ownLink, statOf, unlink } from './ids.ts';
import { type ElementName, entryOf } from './layout.ts';
import { enqueueAll } from './moves.ts';

/** An element that was dead-lettered by a worker, by `setAside()`, or because the codec could not decode it. */
export interface DeadLetter<T> {
  /** The id to pass to `retry` and `discard`. */
  readonly id: string;
  /** The `id` that the element was put with. */
  readonly callerId?: string;
  /** Undefined if the codec cannot decode the element. */
  readonly value: T | undefined;
  readonly data: Uint8Array;
  /** The number of attempts that workers started. 0 after `setAside()`. */
  readonly attempts: number;
  /** The message of the last error, up to 1000 characters. Undefined after `setAside()`. */
  readonly error: string | undefined;
  /** The stack of that error, up to 1000 characters. It is absent if the error had none, and in a simulation. */
  readonly stack?: string;
  /** When it was dead-lettered, by the leader's clock. */
  readonly time: Date;
}

/** How many dead letters are read or moved at a time. */
export const PAGE = 32;

/** The element that an id names. Throws BAD_ARGUMENTS. */
export function checkedId(id: string, path: string): ElementName {
  const entry = typeof id === 'string' ? entryOf(id) : undefined;
  if (entry === undefined) throw badArgument(`the id must be that of a dead letter, not ${show(id)}`, path);
  return entry;
}

/** The dead letters, by priority and then by number. */
export async function listDeadLetters({ session, parents }: QueueContext, signal: AbortSignal): Promise<ElementName[]> {
  const entries = (await namesIn(session, parents.deadLetters, signal)).flatMap((name) => entryOf(name) ?? []);
  return entries.sort((a, b) => a.priority - b.priority || a.sequence - b.sequence);
}

/** Undefined if it is gone. */
export async function readDeadLetter(
  context: QueueContext,
  id: string,
  signal: AbortSignal,
): Promise<Omit<DeadLetter<never>, 'value'> | undefined> {
  const { session, parents } = context;
  const path = childPath(parents.deadLetters, id);
  const [failure, znode, link] = await Promise.all([
    readFailure(context, id, signal),
    dataAt(session, path, signal),
    linkAt(context, path, signal),
  ]);
  if (znode === undefined) return undefined;
  return {
    ...namesOf(id, ownLink(link, znode.stat.czxid)?.id),
    data: znode.data ?? new Uint8Array(),
    ...(failure ?? { attempts: 0, error: undefined }),
    time: new Date(znode.stat.ctime),
  };
}

/** Resolves to false if it is gone. */
export async function retryDeadLetter(
  context: QueueContext,
  { name, priority }: ElementName,
  signal: AbortSignal,
): Promise<boolean> {
  const from = childPath(context.parents.deadLetters, name);
  const wasThere = await enqueueAll(context, [{ from, entry: { priority, attempts: 0 } }], signal);
  if (wasThere) forgetFailure(context, name);
  return wasThere;
}

/** Resolves to the number of dead letters. */
export async function retryDeadLetters(context: QueueContext, signal: AbortSignal): Promise<number> {
  await synced(context.session, context.parents.deadLetters, signal);
  const entries = await listDeadLetters(context, signal);
  // Move the first one alone: it might have to create parents, and the others would overtake it.
  for (let from = 0, to = 1; from < entries.length; from = to, to += PAGE) {
    await Promise.all(entries.slice(from, to).map((entry) => retryDeadLetter(context, entry, signal)));
  }
  sweepFailures(context).catch(() => {});
  return entries.length;
}

/** Resolves to false if it is gone. */
export async function discardDeadLetter(
  context: QueueContext,
  { name }: ElementName,
  signal: AbortSignal,
): Promise<boolean> {
  const path = childPath(context.parents.deadLetters, name);
  const plan = async (planning: AbortSignal): Promise<MultiOperation[]> => {
    const [stat, found] = await Promise.all([statOf(context, path, planning), linkAt(context, path, planning)]);
    return stat === null
      ? []
      : [{ type: 'delete', path }, ...unlink(context.parents, ownLink(found, stat.czxid), path)];
  };
  const wasThere = await writeElement(context, { key: path, plan }, signal);
  if (wasThere) forgetFailure(context, name);
  return wasThere;
}
