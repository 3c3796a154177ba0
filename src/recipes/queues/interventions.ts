import type { MultiOperation } from '../../api/operations.ts';
import { isTooLarge } from '../../client/session/arguments.ts';
import { checkLate } from '../../client/session/late-work.ts';
import { hasCode, isRefusal, retried } from '../runtime/retry.ts';
import { timeOf } from '../runtime/time.ts';
import { childPath, createAndDelete, split } from '../runtime/znodes/own-znode.ts';
import { namesIn } from '../runtime/znodes/reads.ts';
import { attemptsIn } from './attempt-count.ts';
import { MAX_CLAIMS } from './claim-plan.ts';
import type { QueueContext } from './context.ts';
import { learnTime } from './delays.ts';
import { writeElement } from './element-writes.ts';
import { type Failure, readFailure } from './failures.ts';
import { indexPath, inspectId, linkAt, namesOf, ownLink, read, statOf } from './ids.ts';
import { inspectKey } from './inspection.ts';
import { deadLetterName, type ElementName, entryOf, isRetry, parentOfPostponed, postponedName } from './layout.ts';
import { arrival, dropRecord, type MovingElement, planEnqueue } from './moves.ts';
import { payloadOf } from './ordering-keys.ts';

/* Runs an element now or sets it aside, in one transaction that fails if a consumer holds it or has held it meanwhile. */

/**
 * What became of {@link Queue.runNow} or {@link Queue.setAside}. Unless it is `applied`, nothing has changed.
 *
 * - `running`: a consumer holds the element.
 * - `blocked`: it cannot run before an earlier element of its ordering key.
 * - `dead`: the id is that of a dead letter.
 * - `missing`: no element has the id, for example because it was completed.
 */
export type Intervention = 'applied' | 'running' | 'blocked' | 'dead' | 'missing';

/** An element that is no dead letter. */
interface Target extends MovingElement {
  readonly entry: ElementName;
  readonly data: Uint8Array | null;
  /** The attempts since it last moved. */
  readonly recent: number;
  readonly failure: Failure | undefined;
  /** The deletion of its failure record, if it has one. It comes first, which makes room in a quota. */
  readonly record: readonly MultiOperation[];
}

type Change = (target: Target, signal: AbortSignal) => Promise<readonly MultiOperation[] | 'blocked'>;

/** Ends the delay of an element. One that is available stays as it is. */
export const runElementNow = (context: QueueContext, id: string, signal: AbortSignal): Promise<Intervention> =>
  intervene(context, id, signal, async (target, planning) => {
    const { entry, from, failure } = target;
    if (split(from)[0] === context.parents.delayed) return planEnqueue(context, [target], planning);
    if (entry.keyPrefix !== '' && entry.due === 0)
      return (await inspectKey(context, entry.keyPrefix, planning))?.first.id === entry.name ? [] : 'blocked';
    if (entry.delay === 0 || target.recent > 0) return [];
    await learnTime(context, planning);
    const terms = { now: timeOf(context).bound('least'), delay: 0, attempts: entry.attempts };
    const path = childPath(context.parents.entries, postponedName(entry.name, terms, failure !== undefined));
    // A view of a subqueue must never lack its head (subqueues.ts).
    return [...target.record, ...arrival(context.parents, target, path, failure), { type: 'delete', path: from }];
  });

/** Makes an element a dead letter with its attempts and its last error, and then calls `report`. */
export async function setElementAside(
  context: QueueContext,
  id: string,
  signal: AbortSignal,
  report: (names: ReturnType<typeof namesOf>, why: Failure) => void,
): Promise<Intervention> {
  const { session, parents } = context;
  let letter: Parameters<typeof report> | undefined;
  const move = (hasRecord: boolean): Promise<Intervention> =>
    intervene(context, id, signal, async (target, planning) => {
      const { entry, from, data } = target;
      // Without a claim, the name of the dead letter needs the zxid of another write.
      const { mzxid } = await retried(session, planning, () =>
        session.setData(split(from)[0], null, { signal: planning }),
      );
      const name = deadLetterName(entry, mzxid.toString(), MAX_CLAIMS);
      const why = { attempts: entry.attempts + target.recent, error: target.failure?.error };
      letter = [namesOf(name, { callerId: target.id?.id, orderingKey: payloadOf(entry, data).orderingKey }), why];
      const path = childPath(parents.deadLetters, name);
      return [
        ...target.record,
        { type: 'delete', path: from },
        ...arrival(parents, target, path, hasRecord ? why : undefined),
      ];
    });
  // Without room for the record the element must still move, as it would for a worker.
  const result = await move(true).catch((error: unknown) =>
    isTooLarge(error) || hasCode(error, 'QUOTA_EXCEEDED') ? move(false) : Promise.reject(error),
  );
  if (result === 'applied') report(...letter!);
  return result;
}

async function intervene(
  context: QueueContext,
  id: string,
  signal: AbortSignal,
  change: Change,
): Promise<Intervention> {
  const { session, parents } = context;
  let result: Intervention = 'missing';
  let claim: string | undefined;
  const plan = async (planning: AbortSignal): Promise<MultiOperation[]> => {
    const from = await findElement(context, id, planning);
    result = from === undefined ? 'missing' : split(from)[0] === parents.deadLetters ? 'dead' : 'applied';
    if (from === undefined || result === 'dead') return [];
    const [directory, name] = split(from);
    const [link, failure, record] = await Promise.all([
      linkAt(context, from, planning),
      isRetry(name) ? readFailure(context, name, planning) : undefined,
      dropRecord(context, from, planning),
    ]);
    const znode = await read(context, from, planning);
    if (znode === undefined) return plan(planning);
    const { data, stat } = znode;
    const own = ownLink(link, stat.czxid);
    checkLate(context.works, session, from, own?.index ?? stat, own && indexPath(parents, own.id));
    const target = { from, data, id: own, entry: entryOf(name)!, recent: attemptsIn(stat), failure, record };
    const operations = await change(target, planning);
    claim = childPath(parents.taken, name);
    // A transaction cannot check that a znode is absent, except by creating it.
    const unclaimed = directory === parents.entries ? createAndDelete(claim) : [];
    if (operations !== 'blocked')
      return [{ type: 'check', path: from, version: stat.version }, ...unclaimed, ...operations];
    // The element can have been postponed or completed before the head was found.
    if ((await statOf(context, from, planning)) === null) return plan(planning);
    result = operations;
    return [];
  };
  try {
    await writeElement(context, { key: `id ${id}`, plan }, signal);
    return result;
  } catch (error) {
    if (isRefusal(error) && error.code === 'NODE_EXISTS' && error.path === claim) return 'running';
    throw error;
  }
}

/** The path of the element that has this name, or had it before it was postponed, or else was put with this id. */
async function findElement(context: QueueContext, id: string, signal: AbortSignal): Promise<string | undefined> {
  const { session, parents } = context;
  const named = entryOf(id);
  if (named !== undefined) {
    const paths = [parents.entries, parents.delayed, parents.deadLetters].map((parent) => childPath(parent, id));
    const stats = await Promise.all(paths.map((path) => statOf(context, path, signal)));
    if (stats.some(Boolean)) return paths[stats.findIndex(Boolean)];
    // The numbers of `delayed` are unrelated to those of `entries`, which only its retries have.
    const hasOwnNumber = (name: string): boolean => named.keyPrefix !== '' || isRetry(name);
    const isSame = (name: string): boolean =>
      name.startsWith(`${named.keyPrefix}due-`) && hasOwnNumber(name) && entryOf(name)?.sequence === named.sequence;
    const parent = parentOfPostponed(parents, named);
    const name =
      named.due === 0 || hasOwnNumber(id) ? (await namesIn(session, parent, signal)).find(isSame) : undefined;
    if (name !== undefined) return childPath(parent, name);
  }
  return (await inspectId(context, id, signal)).link?.element;
}
