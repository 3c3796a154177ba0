import type Long from 'long';
import { compareZxid } from '../../base/model/zxid.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { nextSlice } from '../runtime/slices.ts';
import { childStats } from '../runtime/znodes/child-stats.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { namesIn } from '../runtime/znodes/reads.ts';
import { attemptsIn } from './attempt-count.ts';
import type { QueueContext } from './context.ts';
import { readFailure } from './failures.ts';
import { linkAt, namesOf, ownLink, statOf } from './ids.ts';
import { type ElementName, entryOf, entryPrefix, isRetry } from './layout.ts';
import { numbered } from './numbers.ts';

/** What {@link Queue.inspect} has found of an ordering key. */
export interface OrderingKeyState {
  /** The number of its elements, including the first. Dead letters do not count. */
  readonly size: number;
  /** The element that the others wait for. */
  readonly first: {
    /** It stays the same through all attempts. `runNow` and `setAside` take it. */
    readonly id: string;
    /** The `id` that the element was put with. */
    readonly callerId?: string;
    /** The number of attempts that workers started. */
    readonly attempts: number;
    /** The message of the error that has postponed it, up to 1000 characters, unless a full tree had no room for that. */
    readonly error: string | undefined;
    /** When its backoff or delay ends or has ended, by the ensemble's time. Undefined if it was never postponed. */
    readonly due: Date | undefined;
    /** Whether a consumer holds it. */
    readonly isRunning: boolean;
  };
}

/** A busy key can lose its head after each listing. The last one then stands, with what the head's name tells. */
const MAX_LISTINGS = 3;

/** The size of a subqueue and its head (subqueues.ts). Undefined if it is empty. */
async function findHead(
  context: QueueContext,
  keyPrefix: string,
  isLast: boolean,
  signal: AbortSignal,
): Promise<{ readonly size: number; readonly head: ElementName; readonly isRunning: boolean } | undefined> {
  const { session, parents } = context;
  const [claims, names] = await Promise.all(
    [parents.taken, parents.entries].map(async (parent) =>
      (await namesIn(session, parent, signal)).filter((name) => name.startsWith(keyPrefix)),
    ),
  );
  const evident = names.find((name) => name.startsWith('due-', keyPrefix.length) || claims.includes(name));
  const head = entryOf(evident ?? (await earliestOf(context, names, isLast, signal)));
  return head && { size: names.length, head, isRunning: claims.includes(head.name) };
}

/**
 * The element that was created first, or one that is gone, because that might be a head that was postponed. After the last
 * listing, one that is gone counts only if it has the lowest number.
 */
async function earliestOf(
  context: QueueContext,
  names: readonly string[],
  isLast: boolean,
  signal: AbortSignal,
): Promise<string> {
  const children = names.toSorted().map((name) => ({ name }));
  let earliest: { readonly name: string; readonly czxid: Long } | undefined;
  let count = 0;
  for await (const [{ name }, stat] of childStats(context.session, context.parents.entries, children, signal)) {
    if (stat === null && !(isLast && earliest)) return name;
    if (stat && (earliest === undefined || compareZxid(stat.czxid, earliest.czxid) < 0))
      earliest = { name, czxid: stat.czxid };
    if (++count % THRESHOLDS.recipeSliceItems === 0) await nextSlice(context);
  }
  return earliest?.name ?? '';
}

/** Reads an ordering key at the session's server. */
export async function inspectKey(
  context: QueueContext,
  keyPrefix: string,
  signal: AbortSignal,
): Promise<OrderingKeyState | undefined> {
  for (let listings = 1; ; listings++) {
    const found = await findHead(context, keyPrefix, listings === MAX_LISTINGS, signal);
    if (found === undefined) return undefined;
    const { size, head, isRunning } = found;
    const path = childPath(context.parents.entries, head.name);
    const [link, failure] = await Promise.all([
      linkAt(context, path, signal),
      isRetry(head.name) ? readFailure(context, head.name, signal) : undefined,
    ]);
    // The element is read last, because its link and its record hold for as long as it exists.
    const stat = await statOf(context, path, signal);
    if (stat === null && listings < MAX_LISTINGS) continue;
    const id = numbered(keyPrefix + entryPrefix(head.priority), head.sequence);
    const first = {
      ...namesOf(id, { callerId: ownLink(link, stat?.czxid)?.id, orderingKey: undefined }),
      attempts: head.attempts + (stat === null ? 0 : attemptsIn(stat)),
      error: failure?.error,
      due: head.due === 0 ? undefined : new Date(head.due),
      isRunning,
    };
    return { size, first };
  }
}
