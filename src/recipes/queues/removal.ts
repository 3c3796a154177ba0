import type { MultiOperation } from '../../api/operations.ts';
import { ZabError } from '../../base/model/errors.ts';
import { childPath, split } from '../runtime/znodes/own-znode.ts';
import { type QueueContext, transactions } from './context.ts';
import { forgetFailure } from './failures.ts';
import { createQueueParent } from './generation.ts';
import { withLink } from './id-upkeep.ts';
import { findId, isFree, unlink } from './ids.ts';
import { isMissing } from './layout.ts';

/** Removes the element with a caller's id. Resolves to false if there is none, or if a consumer has claimed it. */
export async function removeElement(context: QueueContext, id: string, signal: AbortSignal): Promise<boolean> {
  const { parents } = context;
  for (;;) {
    const link = await findId(context, id, signal);
    if (link === 'kept' || isFree(link)) return false;
    const path = link.element;
    const [directory, name] = split(path);
    const claim = childPath(parents.taken, name);
    // A transaction cannot check that a znode is absent, except by creating it.
    const unclaimed: MultiOperation[] = [
      { type: 'create', path: claim },
      { type: 'delete', path: claim },
    ];
    const own: MultiOperation[] = [{ type: 'delete', path }, ...(directory === parents.entries ? unclaimed : [])];
    try {
      await withLink(context, { path, czxid: link.index.mzxid, link }, signal, (current) =>
        transactions(context).multi([...own, ...unlink(parents, current, path)], signal),
      );
      if (directory === parents.deadLetters) forgetFailure(context, name);
      return true;
    } catch (error) {
      if (error instanceof ZabError && error.code === 'NODE_EXISTS' && error.path === claim) return false;
      if (isMissing(error, claim)) await createQueueParent(context, parents.taken, signal);
      else if (!isMissing(error, path)) throw error;
    }
  }
}
