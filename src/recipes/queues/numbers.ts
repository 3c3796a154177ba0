import type { MultiOperation } from '../../api/operations.ts';
import { retried } from '../runtime/retry.ts';
import { childPath, createAndDelete } from '../runtime/znodes/own-znode.ts';
import { unlessMissing } from '../runtime/znodes/reads.ts';
import type { QueueContext } from './context.ts';
import { createQueueParent } from './generation.ts';
import { outOfNames } from './layout.ts';

/*
 * An element with an id is created together with znodes that name it, so its name must be known beforehand. A parent's
 * sequence counter counts the children that were ever created. Creating and deleting a child in one transaction
 * therefore sets a number aside that no sequential znode will get, without contention and unseen by any listing.
 */

const CEILING = 2 ** 31 - 1;

/**
 * Reserves `count` consecutive sequence numbers of `directory`, and resolves to the first. This increments the version
 * of `directory`, and fails with BAD_VERSION unless that is `version`.
 */
export async function reserveNumbers(
  context: QueueContext,
  directory: string,
  count: number,
  signal?: AbortSignal,
  version = -1,
): Promise<number> {
  const { session } = context;
  const path = childPath(directory, 'reserved');
  const operations: MultiOperation[] = [];
  for (let i = 0; i < count; i++) operations.push(...createAndDelete(path));
  operations.push({ type: 'setData', path: directory, data: null, version });
  const results = await unlessMissing(retried(session, signal, () => session.multi(operations, { signal })));
  if (results === undefined) {
    await createQueueParent(context, directory, signal);
    return reserveNumbers(context, directory, count, signal, version);
  }
  const [{ stat }] = results.filter((result) => result.type === 'setData');
  // `cversion` counts creations and deletions, in 32 bits.
  const end = (stat.cversion + stat.numChildren) >>> 1;
  if (end === CEILING) throw outOfNames(directory);
  return end - count;
}

/** The path that a sequential create of `prefix` would have had with this number. */
export const numbered = (prefix: string, sequence: number): string => prefix + String(sequence).padStart(10, '0');
