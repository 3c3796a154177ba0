import type { MultiOperation } from '../../api/operations.ts';
import { Err } from '../../base/model/codes.ts';
import { isOver, sessionEndedError } from '../../client/kept/session-state.ts';
import { internalsOf } from '../../client/session/internals.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { cleanUpInBackground } from '../runtime/background-cleanup.ts';
import { hasCode, isRefusal } from '../runtime/retry.ts';
import { znodeWhen } from '../runtime/watches/watched-state.ts';
import { operationsOf, type Plan } from '../runtime/writer/plan.ts';
import type { Round } from '../runtime/writer/round.ts';
import type { CallTerms, WriteCall } from '../runtime/writer/write-call.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { dataAt } from '../runtime/znodes/reads.ts';
import { Claim } from './claim.ts';
import { type ClaimTerms, planClaims, type Won } from './claim-plan.ts';
import type { QueueContext } from './context.ts';
import { submitInQueue } from './element-writes.ts';
import { createQueueParent } from './generation.ts';
import { linkAt, ownLink } from './ids.ts';
import type { ElementName } from './layout.ts';
import { deleteClaim } from './releases.ts';

/** A claim has lost a race if the element was `taken` by another consumer, or was `gone`. */
export type ClaimResult = Claim | Loss;
type Loss = 'taken' | 'gone';

/** The claims with the same key share a transaction. */
export type ClaimWrite = ClaimTerms & CallTerms;

type Call = WriteCall<ClaimWrite>;

/** Claims an element for the session. */
export function claimElement(context: QueueContext, write: ClaimWrite): Promise<ClaimResult> {
  return receiveClaim(context, write.entry, () => submitInQueue(context, { name: 'claims', plan }, write));
}

/** Reads the element once `claiming` has claimed it. Leaves no claim behind if either step fails. */
export async function receiveClaim(
  context: QueueContext,
  entry: ElementName,
  claiming: () => Promise<Won | Loss>,
): Promise<ClaimResult> {
  const { session, parents } = context;
  let answer: Won | Loss | undefined;
  try {
    answer = await claiming();
    return typeof answer === 'string' ? answer : await readClaim(context, entry, answer);
  } catch (error) {
    // Everything claimed in a session that has ended is back in the queue.
    if (isOver(session)) throw sessionEndedError(session);
    if (answer !== undefined || !isRefusal(error))
      cleanUpInBackground(session, deleteClaim(session, childPath(parents.taken, entry.name)));
    if (!hasCode(error, 'NO_NODE')) throw error;
    return 'gone';
  }
}

async function plan(context: QueueContext, { calls, signal }: Round<Call>): Promise<Plan<Call>> {
  const { taken } = context.parents;
  // A call is alone after a refusal, which the count might have caused.
  const terms = calls.map(({ write, isAlone }) => (isAlone ? { ...write, attempts: undefined } : write));
  const { guard, claims } = await planClaims(context, terms, signal);
  const sections = calls.map((call, i) => {
    call.answer = { value: claims[i].won };
    return { calls: [call], operations: claims[i].operations };
  });
  const lose = (losers: readonly Call[], err: number | undefined): void => {
    for (const call of losers) call.settle({ value: err === Err.nodeExists ? 'taken' : 'gone' });
  };
  const lacksParent = (err?: number, failed?: MultiOperation): boolean =>
    err === Err.noNode && failed?.type === 'create';
  return {
    calls,
    sections,
    operations: [...guard, ...operationsOf(sections)],
    partlyRefused: async (refusals): Promise<undefined> => {
      if (refusals.some(({ err, failed }) => lacksParent(err, failed))) await createQueueParent(context, taken, signal);
      else for (const { section, err } of refusals) lose(section.calls, err);
    },
    refused: async (error, failed): Promise<undefined> => {
      if (!hasCode(error, 'NO_NODE', 'NODE_EXISTS', 'BAD_VERSION')) throw error;
      if (lacksParent(error.number, failed)) await createQueueParent(context, taken, signal);
      else lose(calls, error.number);
    },
  };
}

/** Reads after the claim, because names repeat. Over the network the Claim continues with the watches of these reads. */
async function readClaim(context: QueueContext, entry: ElementName, won: Won): Promise<ClaimResult> {
  const { session, parents } = context;
  const { position, isCounted } = won;
  const { peek } = internalsOf(session);
  const path = childPath(parents.entries, entry.name);
  const claimPath = childPath(parents.taken, entry.name);
  const read = (at: string): ZnodeData | Promise<ZnodeData | null> => peek?.(at) ?? znodeWhen(session, at, () => true);
  const [{ generation, hasIds }, cached, claim] = await Promise.all([won.parents(), read(path), read(claimPath)]);
  // A refund fires no watch, so the cached Stat of an element with earlier attempts can be outdated.
  const element = cached && cached.stat.version > Number(isCounted) ? await dataAt(session, path) : cached;
  if (generation !== undefined && element && claim?.stat.ephemeralOwner.equals(session.id)) {
    const link = hasIds ? ownLink(await linkAt(context, path), element.stat.czxid) : undefined;
    return new Claim(context, { entry, element, token: claim.stat.czxid, position, generation, isCounted, link });
  }
  await deleteClaim(session, claimPath);
  return 'gone';
}
