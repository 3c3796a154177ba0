import type { DataInput, MultiOperation } from '../../api/operations.ts';
import { childPath, split } from '../runtime/znodes/own-znode.ts';
import type { QueueContext } from './context.ts';
import { writeElement } from './element-writes.ts';
import { type CallerId, link, linkAt, ownLink, read } from './ids.ts';
import { type ElementName, entryPrefix } from './layout.ts';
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
export function enqueue(
  context: QueueContext,
  from: string,
  { priority, attempts }: Pick<ElementName, 'priority' | 'attempts'>,
  signal: AbortSignal,
): Promise<boolean> {
  const to = childPath(context.parents.entries, entryPrefix(priority, attempts));
  const plan = async (planning: AbortSignal): Promise<MultiOperation[]> => {
    const [element, found] = await Promise.all([read(context, from, planning), linkAt(context, from, planning)]);
    if (element === undefined) return [];
    const id = ownLink(found, element.stat.czxid);
    return [
      { type: 'delete', path: from },
      ...(await arrival(context, { from, data: element.data, id }, to, planning)),
    ];
  };
  return writeElement(context, { key: from, plan }, signal);
}
