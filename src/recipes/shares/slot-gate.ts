import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import { compareZxid } from '../../model/zxid.ts';
import type { Clock } from '../../seams/clock.ts';
import { gone } from '../changes.ts';
import { awaitCleanup, awaitCleanupBriefly } from '../cleanup.ts';
import { makeFolder } from '../directories.ts';
import { inSession } from '../in-session.ts';
import type { KeptSession } from '../kept-session.ts';
import { namesIn } from '../locks/contenders.ts';
import { createOnce, inFolder, type OwnZnode, remove, split, uniqueId } from '../own-znode.ts';
import { firstOf, isUnusable, steadily, until } from '../waits.ts';
import { Division, type Participant } from './division.ts';

/*
 * Processes that lock slots and processes that lock single items would not exclude each other, so only one kind can
 * work at a time. The planner election of the single-item kind arbitrates: a slot process stays a candidate in it for
 * as long as it works, and starts when only slot processes are ahead of it. No later candidate can then write a plan.
 * It clears the existing plan, and waits until all item locks are released.
 *
 * It also deletes their parent znodes. A process that still acts on an old plan then needs a second request to get a
 * lock, and reads the empty plan before that request is answered.
 */

/** Other processes see this as an ordinary candidate's name. */
const MARK = 'slots-latch-';
/** The name of a candidate that locks single items. */
const SINGLE = /(?<!slots-)latch--?\d+$/;
/** The number of lock parents that are deleted concurrently. */
const PARALLEL = 100;

export const slotsPath = (path: string): string => inFolder(path, 'slots');

/** Participates in the division of the slots of the partitioner at `path`. Ends like `Division.participate`. */
export async function shareSlots(
  source: Session | KeptSession,
  path: string,
  slots: readonly string[],
  clock: Clock,
  participant: Participant,
  signal: AbortSignal,
): Promise<never> {
  const share = (session: Session): Promise<void> => {
    // The end of the session also ends `excluding`, which a kept session recovers from.
    const fail = (error: unknown): void => (isUnusable(session) ? undefined : participant.fail(error));
    const division = new Division(session, slotsPath(path), slots, clock);
    const single = new Division(session, path, [], clock);
    return excluding(single, session, clock, signal, (ending) => division.takePart({ ...participant, fail }, ending));
  };
  for (;;) await inSession(source, signal, share, true);
}

/**
 * Runs `work` while no process works on the items of `single`. Its signal is aborted when that is no longer certain.
 * Resolves when this process must become a candidate again.
 */
async function excluding(
  single: Division,
  session: Session,
  clock: Clock,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const own = await stand(session, single.plannerPath, clock, signal);
  const { path } = own;
  const lost = new AbortController();
  const end = firstOf([signal, lost.signal]);
  const lose = (error?: unknown): void =>
    lost.abort(error ?? new ZabError('NO_NODE', `NO_NODE: ${path} was deleted`, 'not-done', path));
  gone(session, path, end.signal).then(() => lose(), lose);
  try {
    await reachFront(session, own, end.signal);
    await single.clearPlan(end.signal);
    await deleteLocks(session, single.itemsPath, end.signal);
    await work(end.signal);
  } catch (error) {
    if (signal.aborted || !lost.signal.aborted) throw error;
    if (lost.signal.reason.code !== 'NO_NODE') throw lost.signal.reason;
  } finally {
    lose();
    end.forget();
    await awaitCleanupBriefly(clock, signal, awaitCleanup(session, remove(session, path)));
  }
}

async function stand(session: Session, folder: string, clock: Clock, signal: AbortSignal): Promise<OwnZnode> {
  for (let hasFolder = true; ; hasFolder = false) {
    try {
      if (!hasFolder) await makeFolder(session, folder, signal);
      const prefix = inFolder(folder, `_c_${uniqueId(session, clock.wall())}-${MARK}`);
      return await createOnce(session, prefix, '', { mode: 'ephemeralSequential' }, signal);
    } catch (error) {
      if (!(error instanceof ZabError) || error.code !== 'NO_NODE') throw error;
    }
  }
}

/** Resolves when only processes that lock slots are ahead of `own`. */
async function reachFront(session: Session, own: OwnZnode, signal: AbortSignal): Promise<void> {
  const [folder] = split(own.path);
  for (const name of await namesIn(session, folder, signal)) {
    if (!SINGLE.test(name)) continue;
    const path = inFolder(folder, name);
    const stat = await steadily(session, signal, () => session.exists(path, { signal }));
    if (stat !== null && compareZxid(stat.czxid, own.czxid) < 0) await gone(session, path, signal);
  }
}

async function deleteLocks(session: Session, folder: string, signal: AbortSignal): Promise<void> {
  const names = [...(await namesIn(session, folder, signal))];
  const deleteSome = async (): Promise<void> => {
    for (let name = names.pop(); name !== undefined; name = names.pop())
      await deleteLock(session, inFolder(folder, name), signal);
  };
  await until(signal, Promise.all(Array.from({ length: PARALLEL }, deleteSome)));
}

/** Waits until the lock is free, and deletes its parent znode unless that has unrelated children. */
async function deleteLock(session: Session, lock: string, signal: AbortSignal): Promise<void> {
  for (;;) {
    try {
      return await steadily(session, signal, () => session.delete(lock, { signal }));
    } catch (error) {
      if (!(error instanceof ZabError) || (error.code !== 'NO_NODE' && error.code !== 'NOT_EMPTY')) throw error;
      if (error.code === 'NO_NODE') return;
    }
    await steadily(session, signal, () => session.sync(lock, { signal }));
    const names = await namesIn(session, lock, signal);
    const holder = names.find((name) => SINGLE.test(name));
    if (holder !== undefined) await gone(session, inFolder(lock, holder), signal);
    else if (names.length > 0) return;
  }
}
