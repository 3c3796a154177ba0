import type { MultiOperation } from '../../api/operations.ts';
import { asLibrary } from '../../client/session/repeatable.ts';
import { until } from '../../io/async/waits.ts';
import { withWaitOptions } from '../runtime/call.ts';
import { ignoring, retried } from '../runtime/retry.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import { nextSlice } from '../runtime/slices.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { namesIn } from '../runtime/znodes/reads.ts';
import type { QueueContext } from './context.ts';
import { inspectId, linkAt, read, statOf, taggedElement } from './ids.ts';
import { tagsOf } from './layout.ts';

/*
 * Deletes the links whose elements are gone. The data of the tags' parent is the number of tags at which the next sweep
 * is due: twice what the last one left. So the cost per put is constant, and the storage is bounded.
 */

/** The number of tags that never need a sweep. */
const SLACK = 64;
/** How many tags are examined at a time. */
const PAGE = 128;
/** How many tags make a slice. Each takes a read, which does not yield in the process of a replica. */
const SLICE = 16;
/** How long a put waits for a sweep, in ms. Without any wait a short-lived producer would never make progress. */
const PATIENCE = 250;

/** The parents of the tags that a session is sweeping. */
class Sweeps {
  readonly running = new Set<string>();
}

/** Starts a sweep if one is due. Never rejects: a later put tries again. */
export async function sweepIdsIfDue(context: QueueContext, signal: AbortSignal): Promise<void> {
  const { session, parents, clock } = context;
  const directory = tagsOf(parents);
  const { running } = runtimeOf(session).one(Sweeps);
  if (running.has(directory)) return;
  const sweep = async (): Promise<void> => {
    const znode = await read(context, directory);
    if (znode === undefined || znode.stat.numChildren <= (Number(znode.text()) || SLACK)) return;
    // Only one of the producers that got here succeeds.
    const { numChildren, version } = znode.stat;
    const { mtime } = await session.setData(directory, String(numChildren + SLACK), { version });
    const left = await sweepIds(context, Number(mtime));
    await session.setData(directory, String(2 * left + SLACK));
  };
  running.add(directory);
  const done = asLibrary(sweep).finally(() => running.delete(directory));
  await withWaitOptions({ clock }, { signal, timeout: PATIENCE }, (wait) => until(wait.signal, done)).catch(() => {});
}

/** Resolves to the number of tags that remain. */
export async function sweepIds(context: QueueContext, now: number, signal?: AbortSignal): Promise<number> {
  const { session } = context;
  /** Does nothing if another client has changed the link. */
  const apply = (cleanup: readonly MultiOperation[]): Promise<unknown> =>
    retried(session, signal, () => session.multi(cleanup, { signal })).catch(ignoring('NO_NODE', 'BAD_VERSION'));
  const tags = await namesIn(session, tagsOf(context.parents), signal);
  let left = 0;
  for (let from = 0; from < tags.length; from += PAGE) {
    const page = tags.slice(from, from + PAGE);
    for (let i = 0; i < page.length; i += SLICE) await nextSlice(context);
    const cleanups = await Promise.all(page.map((tag) => cleanupOf(context, tag, now, signal)));
    left += cleanups.filter(({ length }) => length === 0).length;
    await Promise.all(cleanups.map((cleanup) => cleanup.length > 0 && apply(cleanup)));
  }
  return left;
}

/** Empty for a tag that must stay. */
async function cleanupOf(
  context: QueueContext,
  tag: string,
  now: number,
  signal?: AbortSignal,
): Promise<readonly MultiOperation[]> {
  const element = taggedElement(context.parents, tag);
  if (element === undefined || (await statOf(context, element, signal)) !== null) return [];
  const own = await linkAt(context, element, signal);
  if (own === undefined) return [{ type: 'delete', path: childPath(tagsOf(context.parents), tag) }];
  const found = await inspectId(context, own.id, signal, { now });
  return found.isFree ? found.operations : [];
}
