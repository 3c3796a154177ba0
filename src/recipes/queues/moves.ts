import type { DataInput, MultiOperation } from '../../api/operations.ts';
import { retried } from '../runtime/retry.ts';
import { childPath, split } from '../runtime/znodes/own-znode.ts';
import { type QueueContext, transactions } from './context.ts';
import { createQueueParent } from './generation.ts';
import { withLink } from './id-upkeep.ts';
import { type CallerId, link, linkAt, ownLink } from './ids.ts';
import { type ElementName, entryPrefix, explained, isMissing } from './layout.ts';
import { numbered, reserveNumbers } from './numbers.ts';

/** The operations that recreate the element at `from` with the next number after `prefix`, and move its id there. */
export async function arrival(
  context: QueueContext,
  element: { readonly from: string; readonly data: DataInput; readonly id: CallerId | undefined },
  prefix: string,
  signal?: AbortSignal,
): Promise<MultiOperation[]> {
  const { from, data, id } = element;
  if (id === undefined) return [{ type: 'create', path: prefix, data, mode: 'persistentSequential' }];
  const path = numbered(prefix, await reserveNumbers(context, split(prefix)[0], 1, signal));
  return [{ type: 'create', path, data }, ...link(context.parents, id, path, from)];
}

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
      const [{ data, stat }, found] = await Promise.all([
        retried(session, signal, () => session.getData(from, { signal })),
        linkAt(context, from, signal),
      ]);
      const { czxid } = stat;
      await withLink(context, { path: from, czxid, link: ownLink(found, czxid) }, signal, async (id) => {
        const operations = await arrival(context, { from, data, id }, to, signal);
        await transactions(context).multi([{ type: 'delete', path: from }, ...operations], signal);
      });
      return true;
    } catch (error) {
      if (isMissing(error, from)) return false;
      if (!isMissing(error)) throw explained(error, to);
      await createQueueParent(context, parents.entries, signal);
    }
  }
}
