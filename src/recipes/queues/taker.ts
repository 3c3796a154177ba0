import type Long from 'long';
import type { DataInput, MultiOperation } from '../../api/operations.ts';
import { ZabError } from '../../base/model/errors.ts';
import { cleanUpInBackground } from '../runtime/cleanup.ts';
import { hasCode } from '../runtime/retry.ts';
import { isOver, sessionEndedError } from '../runtime/waits.ts';
import { znodeWhen } from '../runtime/watches/watched-state.ts';
import { childPath, split } from '../runtime/znodes/own-znode.ts';
import { Claim, deleteClaim } from './claim.ts';
import { type QueueContext, transactions } from './context.ts';
import { createQueueParent } from './generation.ts';
import { linkAt, ownLink, statOf } from './ids.ts';
import { type ElementName, isMissing, tagsOf } from './layout.ts';

/** Each element's claim. Undefined if it was not claimed, because another client has one of them or one is gone. */
export type ClaimResults = PromiseSettledResult<Claim | undefined>[];

/** Claims elements for the session, in one transaction. Never rejects. */
export async function claimElements(
  context: QueueContext,
  entries: readonly ElementName[],
  label: DataInput,
): Promise<ClaimResults> {
  const { session, parents } = context;
  const operations = entries.flatMap(({ name }): MultiOperation[] => [
    // An element that was completed in the meantime must not be claimed again.
    { type: 'check', path: childPath(parents.entries, name) },
    { type: 'create', path: childPath(parents.taken, name), data: label, mode: 'ephemeral' },
  ]);
  try {
    while (!(await hasParent(context, transactions(context).multi(operations))))
      await createQueueParent(context, parents.taken);
  } catch (error) {
    const isRefused = error instanceof ZabError && error.outcome === 'not-done' && !isOver(session);
    // Only some of the elements might be at fault.
    if (isRefused && entries.length > 1 && !isLostRace(error))
      return (await Promise.all(entries.map((entry) => claimElements(context, [entry], label)))).flat();
    return Promise.allSettled(entries.map(async (entry) => failed(context, entry, error, !isRefused)));
  }
  const parentStats = readParents(context);
  return Promise.allSettled(
    entries.map((entry, position) =>
      readClaim(context, entry, position, parentStats).catch((error: unknown) => failed(context, entry, error, true)),
    ),
  );
}

const isLostRace = (error: unknown): boolean => hasCode(error, 'NO_NODE', 'NODE_EXISTS');

/** Resolves to false if the claims have failed because `taken` is missing. */
async function hasParent({ parents }: QueueContext, claiming: Promise<unknown>): Promise<boolean> {
  try {
    await claiming;
    return true;
  } catch (error) {
    if (isMissing(error) && split((error as ZabError).path ?? '')[0] === parents.taken) return false;
    throw error;
  }
}

interface Parents {
  /** The czxid of `entries`. */
  readonly generation: Long | undefined;
  /** Whether any element has an id. */
  readonly hasIds: boolean;
}

async function readParents(context: QueueContext): Promise<Parents> {
  const { parents } = context;
  const [entries, tags] = await Promise.all([statOf(context, parents.entries), statOf(context, tagsOf(parents))]);
  return { generation: entries?.czxid, hasIds: Boolean(tags?.numChildren) };
}

/** Reads after the claim, because names repeat. The Claim continues with the watches of these reads. */
async function readClaim(
  context: QueueContext,
  entry: ElementName,
  position: number,
  parentStats: Promise<Parents>,
): Promise<Claim | undefined> {
  const { session, parents } = context;
  const path = childPath(parents.entries, entry.name);
  const claimPath = childPath(parents.taken, entry.name);
  const [{ generation, hasIds }, element, claim] = await Promise.all([
    parentStats,
    znodeWhen(session, path, () => true),
    znodeWhen(session, claimPath, () => true),
  ]);
  if (generation !== undefined && element !== null && claim?.stat.ephemeralOwner.equals(session.id)) {
    const link = hasIds ? ownLink(await linkAt(context, path), element.stat.czxid) : undefined;
    return new Claim(context, { entry, element, token: claim.stat.czxid, position, generation, link });
  }
  await deleteClaim(session, claimPath);
  return undefined;
}

/** Throws unless the claim has only lost a race. */
function failed({ session, parents }: QueueContext, entry: ElementName, error: unknown, mayExist: boolean): undefined {
  // Everything claimed in a session that has ended is back in the queue.
  if (isOver(session)) throw sessionEndedError(session);
  if (mayExist) cleanUpInBackground(session, deleteClaim(session, childPath(parents.taken, entry.name)));
  if (!isLostRace(error)) throw error;
}
