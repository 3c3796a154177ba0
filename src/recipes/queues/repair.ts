import type { MultiOperation } from '../../api/operations.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { hasCode } from '../runtime/retry.ts';
import { CONFLICT } from '../runtime/writer/compare-and-set.ts';
import { split } from '../runtime/znodes/own-znode.ts';
import type { QueueContext } from './context.ts';
import { createQueueParent } from './generation.ts';
import { sweepIds } from './id-upkeep.ts';
import { idsOf, outOfNames, tagsOf } from './layout.ts';

/**
 * Deals with an operation on a queue that the leader has refused. Resolves to undefined after it has created a missing
 * parent, and to CONFLICT if a read was outdated. Rejects with any other error.
 */
export async function repairQueue(
  context: QueueContext,
  error: ZabError,
  failed: MultiOperation | undefined,
  signal: AbortSignal,
): Promise<typeof CONFLICT | undefined> {
  const { parents } = context;
  if (failed === undefined || !hasCode(error, 'NO_NODE', 'NODE_EXISTS', 'BAD_VERSION')) throw error;
  if (failed.type !== 'create') return CONFLICT;
  const [directory] = split(failed.path);
  if (error.code === 'NO_NODE') return void (await createQueueParent(context, directory, signal));
  if ([parents.entries, parents.delayed, parents.deadLetters].includes(directory)) throw outOfNames(directory, error);
  // A tag is in the way if an operator has deleted a parent of elements, so that their names repeat.
  if (directory === tagsOf(parents)) await sweepIds(context, Number.POSITIVE_INFINITY, signal);
  else if (directory !== idsOf(parents)) throw error;
  return CONFLICT;
}
