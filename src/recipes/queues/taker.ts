import type { DataInput } from '../../api/operations.ts';
import { ZabError } from '../../model/errors.ts';
import { znodeWhen } from '../changes.ts';
import { inFolder } from '../own-znode.ts';
import { endOf, isOver, steadily } from '../waits.ts';
import { Claim, deleteClaim } from './claim.ts';
import { makeDirectory } from './generation.ts';
import { type Entry, isMissing } from './layout.ts';
import { transactions, type Workplace } from './workplace.ts';

/** Claims an element for the session. Resolves to undefined if another client has it, or if it is gone. */
export async function claimElement(place: Workplace, entry: Entry, label: DataInput): Promise<Claim | undefined> {
  const { session, folders } = place;
  const path = inFolder(folders.entries, entry.name);
  const claimPath = inFolder(folders.taken, entry.name);
  let isOurs = false;
  try {
    await transactions(place).multi([
      // An element that was completed in the meantime must not be claimed again.
      { type: 'check', path },
      { type: 'create', path: claimPath, data: label, mode: 'ephemeral' },
    ]);
    isOurs = true;
    // Read after the claim, because names repeat. The Claim continues with the watches of these reads.
    const [directory, element, claim] = await Promise.all([
      steadily(session, undefined, () => session.exists(folders.entries)),
      znodeWhen(session, path, () => true),
      znodeWhen(session, claimPath, () => true),
    ]);
    if (directory !== null && element !== null && claim?.stat.ephemeralOwner.equals(session.id)) {
      return new Claim(place, { entry, element, token: claim.stat.czxid, generation: directory.czxid });
    }
    await deleteClaim(session, claimPath);
    return undefined;
  } catch (error) {
    // Everything claimed in a session that has ended is back in the queue.
    if (isOver(session)) throw endOf(session);
    if (!(error instanceof ZabError)) throw error;
    if (isOurs || error.outcome === 'unknown') deleteClaim(session, claimPath).catch(() => {});
    if (error.code !== 'NO_NODE' && error.code !== 'NODE_EXISTS') throw error;
    if (!isMissing(error, claimPath)) return undefined;
    await makeDirectory(place, folders.taken);
    return claimElement(place, entry, label);
  }
}
