import type { DataInput, MultiOperation } from '../../api/operations.ts';
import { Err } from '../../base/model/codes.ts';
import { isOver, sessionEndedError } from '../../client/kept/session-state.ts';
import { internalsOf } from '../../client/session/internals.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { cleanUpInBackground } from '../runtime/background-cleanup.ts';
import { hasCode, isRefusal } from '../runtime/retry.ts';
import { znodeWhen } from '../runtime/watches/watched-state.ts';
import { operationsOf, type Plan, SHARED_BYTES } from '../runtime/writer/plan.ts';
import type { Round } from '../runtime/writer/round.ts';
import type { CallTerms, WriteCall } from '../runtime/writer/write-call.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { dataAt } from '../runtime/znodes/reads.ts';
import { Claim } from './claim.ts';
import type { QueueContext } from './context.ts';
import { submitInQueue } from './element-writes.ts';
import { createQueueParent, generationPath } from './generation.ts';
import { linkAt, ownLink, statOf } from './ids.ts';
import { type ElementName, tagsOf } from './layout.ts';
import { deleteClaim } from './releases.ts';

/** A claim has lost a race if the element was `taken` by another consumer, or was `gone`. */
export type ClaimResult = Claim | Loss;
type Loss = 'taken' | 'gone';

/** The claims with the same key share a transaction. */
export interface ClaimWrite extends CallTerms {
  readonly entry: ElementName;
  readonly label: DataInput;
  /** A worker's limit of attempts. */
  readonly attempts: number | undefined;
}

type Call = WriteCall<ClaimWrite>;

/** The answer to a claim that was applied. */
interface Won {
  /** Among the claims of its transaction. */
  readonly position: number;
  readonly isCounted: boolean;
  readonly parents: () => Promise<Parents>;
}

/** Claims an element for the session. */
export async function claimElement(context: QueueContext, write: ClaimWrite): Promise<ClaimResult> {
  const { session, parents } = context;
  let answer: Won | Loss | undefined;
  try {
    answer = await submitInQueue<ClaimWrite, Won | Loss>(context, { name: 'claims', plan }, write);
    return typeof answer === 'string' ? answer : await readClaim(context, write.entry, answer);
  } catch (error) {
    // Everything claimed in a session that has ended is back in the queue.
    if (isOver(session)) throw sessionEndedError(session);
    if (answer !== undefined || !isRefusal(error))
      cleanUpInBackground(session, deleteClaim(session, childPath(parents.taken, write.entry.name)));
    if (!hasCode(error, 'NO_NODE')) throw error;
    return 'gone';
  }
}

async function plan(context: QueueContext, { calls, signal }: Round<Call>): Promise<Plan<Call>> {
  const { entries, taken } = context.parents;
  const { guard, counts } = await planCounts(context, calls, signal);
  let read: Promise<Parents> | undefined;
  const parents = (): Promise<Parents> => (read ??= readParents(context));
  const sections = calls.map((call, position) => {
    const { entry, label } = call.write;
    call.answer = { value: { position, isCounted: counts[position] !== undefined, parents } satisfies Won };
    const operations: MultiOperation[] = [
      { type: 'create', path: childPath(taken, entry.name), data: label, mode: 'ephemeral' },
      // An element that was completed in the meantime must not be claimed again.
      counts[position] ?? { type: 'check', path: childPath(entries, entry.name) },
    ];
    return { calls: [call], operations };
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

/** The operation that counts the attempt of each call, if it has one, and the check on which all depend. */
interface Counts {
  readonly guard: readonly MultiOperation[];
  readonly counts: readonly (MultiOperation | undefined)[];
}

const NO_COUNTS: Counts = { guard: [], counts: [] };

/** A count writes the data that was read, so it needs the element's generation. The worker counts what this omits. */
async function planCounts(context: QueueContext, calls: readonly Call[], signal: AbortSignal): Promise<Counts> {
  const { session, parents } = context;
  // A call is alone after a refusal, which the count might have caused.
  const { attempts } = calls[0].write;
  if (attempts === undefined || calls[0].isAlone) return NO_COUNTS;
  const { peek } = internalsOf(session);
  const read = async (paths: readonly string[]): Promise<(ZnodeData | undefined)[]> =>
    peek ? paths.map(peek) : Promise.all(paths.map((path) => dataAt(session, path, signal).catch(() => undefined)));
  const [parent] = await read([parents.entries]);
  if (parent === undefined) return NO_COUNTS;
  const guard = generationPath(parents, parent.stat.czxid);
  const paths = calls.map(({ write }) => childPath(parents.entries, write.entry.name));
  const [generation, ...elements] = await read([guard, ...paths]);
  if (generation === undefined) return NO_COUNTS;
  let bytes = 0;
  const counts = elements.map((element, i): MultiOperation | undefined => {
    if (element === undefined) return undefined;
    const { version, cversion, dataLength } = element.stat;
    // A crash before the handler starts must not cost the last attempt.
    if (calls[i].write.entry.attempts + version + 1 >= attempts) return undefined;
    // A claim that never starts would use one more of the few refunds that the element has for shutdowns.
    if (cversion > 0) return undefined;
    bytes += dataLength;
    return bytes > SHARED_BYTES ? undefined : { type: 'setData', path: paths[i], data: element.data, version };
  });
  return { guard: [{ type: 'check', path: guard }], counts };
}

interface Parents {
  /** Undefined if `entries` is missing. */
  readonly generation: string | undefined;
  /** Whether any element has an id. */
  readonly hasIds: boolean;
}

async function readParents(context: QueueContext): Promise<Parents> {
  const { parents } = context;
  const [entries, tags] = await Promise.all([statOf(context, parents.entries), statOf(context, tagsOf(parents))]);
  return {
    generation: entries ? generationPath(parents, entries.czxid) : undefined,
    hasIds: Boolean(tags?.numChildren),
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
