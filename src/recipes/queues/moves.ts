import { childPath } from '../own-znode.ts';
import { retryOnConnectionLoss } from '../waits.ts';
import { type QueueContext, transactions } from './context.ts';
import { createQueueParent } from './generation.ts';
import { type ElementName, entryPrefix, explained, isMissing } from './layout.ts';

/**
 * Moves the element at `from` to `entries`, after the others of its priority, in one transaction. Resolves to false if
 * it does not exist.
 */
export async function enqueue(
  context: QueueContext,
  from: string,
  { priority, attempts }: Pick<ElementName, 'priority' | 'attempts'>,
  signal: AbortSignal,
): Promise<boolean> {
  const { session, parents } = context;
  const to = childPath(parents.entries, entryPrefix(priority, attempts));
  for (;;) {
    try {
      const { data } = await retryOnConnectionLoss(session, signal, () => session.getData(from, { signal }));
      await transactions(context).multi(
        [
          { type: 'delete', path: from },
          { type: 'create', path: to, data, mode: 'persistentSequential' },
        ],
        signal,
      );
      return true;
    } catch (error) {
      if (isMissing(error, from)) return false;
      if (!isMissing(error)) throw explained(error, to);
      await createQueueParent(context, parents.entries, signal);
    }
  }
}
