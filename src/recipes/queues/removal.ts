import type { MultiOperation } from '../../api/operations.ts';
import { checkLate } from '../../client/session/late-work.ts';
import { hasCode } from '../runtime/retry.ts';
import { childPath, createAndDelete, split } from '../runtime/znodes/own-znode.ts';
import type { QueueContext } from './context.ts';
import { writeElement } from './element-writes.ts';
import { forgetFailure } from './failures.ts';
import { indexPath, inspectId, unlink } from './ids.ts';
import { isRetry } from './layout.ts';

/** Removes the element with a caller's id. Resolves to false if there is none, or if a consumer has claimed it. */
export async function removeElement(context: QueueContext, id: string, signal: AbortSignal): Promise<boolean> {
  const { parents } = context;
  let [directory, name] = ['', ''];
  const plan = async (planning: AbortSignal): Promise<MultiOperation[]> => {
    const { link } = await inspectId(context, id, planning);
    if (link?.element === undefined) return [];
    checkLate(context.works, context.session, link.element, link.index, indexPath(parents, id));
    [directory, name] = split(link.element);
    // A transaction cannot check that a znode is absent, except by creating it.
    const unclaimed = createAndDelete(childPath(parents.taken, name));
    const removal: MultiOperation[] = [{ type: 'delete', path: link.element }, ...unlink(parents, link, link.element)];
    return directory === parents.entries ? [...removal, ...unclaimed] : removal;
  };
  try {
    const wasThere = await writeElement(context, { key: `id ${id}`, plan }, signal);
    if (wasThere && (directory === parents.deadLetters || isRetry(name))) forgetFailure(context, name);
    return wasThere;
  } catch (error) {
    if (hasCode(error, 'NODE_EXISTS')) return false;
    throw error;
  }
}
