import type { DataInput } from '../../api/operations.ts';
import { ZabError } from '../../model/errors.ts';
import { cleanUpInBackground } from '../cleanup.ts';
import { childPath } from '../own-znode.ts';
import { retried } from '../retry.ts';
import { isOver, sessionEndedError } from '../waits.ts';
import { znodeWhen } from '../watched-state.ts';
import { Claim, deleteClaim } from './claim.ts';
import { type QueueContext, transactions } from './context.ts';
import { createQueueParent } from './generation.ts';
import { linkAt, ownLink } from './ids.ts';
import { type ElementName, isMissing } from './layout.ts';

/** Claims an element for the session. Resolves to undefined if another client has it, or if it is gone. */
export async function claimElement(
  context: QueueContext,
  entry: ElementName,
  label: DataInput,
): Promise<Claim | undefined> {
  const { session, parents } = context;
  const path = childPath(parents.entries, entry.name);
  const claimPath = childPath(parents.taken, entry.name);
  let isOurs = false;
  try {
    await transactions(context).multi([
      // An element that was completed in the meantime must not be claimed again.
      { type: 'check', path },
      { type: 'create', path: claimPath, data: label, mode: 'ephemeral' },
    ]);
    isOurs = true;
    // Read after the claim, because names repeat. The Claim continues with the watches of these reads.
    const [directory, element, claim, found] = await Promise.all([
      retried(session, undefined, () => session.exists(parents.entries)),
      znodeWhen(session, path, () => true),
      znodeWhen(session, claimPath, () => true),
      linkAt(context, path),
    ]);
    if (directory !== null && element !== null && claim?.stat.ephemeralOwner.equals(session.id)) {
      const link = ownLink(found, element.stat.czxid);
      return new Claim(context, { entry, element, token: claim.stat.czxid, generation: directory.czxid, link });
    }
    await deleteClaim(session, claimPath);
    return undefined;
  } catch (error) {
    // Everything claimed in a session that has ended is back in the queue.
    if (isOver(session)) throw sessionEndedError(session);
    if (!(error instanceof ZabError)) throw error;
    if (isOurs || error.outcome === 'unknown') cleanUpInBackground(session, deleteClaim(session, claimPath));
    if (error.code !== 'NO_NODE' && error.code !== 'NODE_EXISTS') throw error;
    if (!isMissing(error, claimPath)) return undefined;
    await createQueueParent(context, parents.taken);
    return claimElement(context, entry, label);
  }
}
