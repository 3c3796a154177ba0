import type Long from 'long';
import type { DataInput, MultiOperation } from '../../api/operations.ts';
import { cleanUpInBackground } from '../runtime/cleanup.ts';
import { hasCode, isRefusal } from '../runtime/retry.ts';
import { isOver, sessionEndedError } from '../runtime/waits.ts';
import { znodeWhen } from '../runtime/watches/watched-state.ts';
import type { Key } from '../runtime/writer/lane.ts';
import type { Plan } from '../runtime/writer/plan.ts';
import type { Round } from '../runtime/writer/round.ts';
import type { CallTerms, WriteCall } from '../runtime/writer/write-call.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { Claim } from './claim.ts';
import type { QueueContext } from './context.ts';
import { submitInQueue } from './element-writes.ts';
import { createQueueParent } from './generation.ts';
import { linkAt, ownLink, statOf } from './ids.ts';
import { type ElementName, tagsOf } from './layout.ts';
import { deleteClaim } from './releases.ts';

/** A claim has lost a race if one element of its transaction was `taken` by another consumer, or was `gone`. */
export type ClaimResult = Claim | 'taken' | 'gone';

interface ClaimWrite extends CallTerms {
  readonly name: string;
  readonly label: DataInput;
}

/** The answer to a claim that was applied. */
interface Won {
  /** Among the claims of its transaction. */
  readonly position: number;
  readonly parents: () => Promise<Parents>;
}

/** Claims an element for the session. The claims with the same `key` share a transaction. */
export async function claimElement(
  context: QueueContext,
  entry: ElementName,
  label: DataInput,
  key: Key,
): Promise<ClaimResult> {
  const { session, parents } = context;
  let won: Won | undefined;
  try {
    won = await submitInQueue<ClaimWrite, Won>(context, { name: 'claims', plan }, { key, name: entry.name, label });
    return (await readClaim(context, entry, won.position, won.parents())) ?? 'gone';
  } catch (error) {
    // Everything claimed in a session that has ended is back in the queue.
    if (isOver(session)) throw sessionEndedError(session);
    if (won !== undefined || !isRefusal(error))
      cleanUpInBackground(session, deleteClaim(session, childPath(parents.taken, entry.name)));
    if (!isLostRace(error)) throw error;
    return hasCode(error, 'NODE_EXISTS') ? 'taken' : 'gone';
  }
}

const isLostRace = (error: unknown): boolean => hasCode(error, 'NO_NODE', 'NODE_EXISTS');

function plan(context: QueueContext, { calls, signal }: Round<WriteCall<ClaimWrite>>): Plan<WriteCall<ClaimWrite>> {
  const { entries, taken } = context.parents;
  let read: Promise<Parents> | undefined;
  const parents = (): Promise<Parents> => (read ??= readParents(context));
  for (const [position, call] of calls.entries()) call.answer = { value: { position, parents } satisfies Won };
  return {
    calls,
    operations: calls.flatMap(({ write: { name, label } }): MultiOperation[] => [
      // An element that was completed in the meantime must not be claimed again.
      { type: 'check', path: childPath(entries, name) },
      { type: 'create', path: childPath(taken, name), data: label, mode: 'ephemeral' },
    ]),
    refused: async (error, failed) => {
      if (!isLostRace(error)) throw error;
      if (error.code === 'NO_NODE' && failed?.type === 'create') await createQueueParent(context, taken, signal);
      else for (const call of calls) call.fail(error);
      return undefined;
    },
  };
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
