import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { PARTITIONER } from '../../base/model/recipe-names.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { awaitCleanup, awaitCleanupBriefly } from '../../client/kept/cleanup.ts';
import { isUnusable } from '../../client/kept/session-state.ts';
import { anySignal, until } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { refusal } from '../runtime/errors.ts';
import { inSession } from '../runtime/in-session.ts';
import { hasCode, retried, synced } from '../runtime/retry.ts';
import { whenDeleted } from '../runtime/watches/watched-state.ts';
import { childPath, createOnce, type OwnZnode, remove, split, uniqueId } from '../runtime/znodes/own-znode.ts';
import { createParent } from '../runtime/znodes/parents.ts';
import { namesIn, statAt } from '../runtime/znodes/reads.ts';
import { ItemDivision, type Participant } from './division.ts';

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
const SUFFIX = 'slots-latch-';
/** The name of a candidate that locks single items. */
const SINGLE = /(?<!slots-)latch--?\d+$/;
/** The number of lock parents that are deleted concurrently. */
const PARALLEL = 100;

export const slotsPath = (path: string): string => childPath(path, PARTITIONER.slots);

/** Participates in the division of the slots of the partitioner at `path`. Ends like `ItemDivision.participate`. */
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
    const division = new ItemDivision(session, slotsPath(path), slots, clock);
    const single = new ItemDivision(session, path, [], clock);
    return excluding(single, session, clock, signal, (ending) =>
      division.participate({ ...participant, fail }, ending),
    );
  };
  for (;;) await inSession(source, signal, share, true);
}

/**
 * Runs `work` while no process works on the items of `single`. Its signal is aborted when that is no longer certain.
 * Resolves when this process must become a candidate again.
 */
async function excluding(
  single: ItemDivision,
  session: Session,
  clock: Clock,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const own = await becomeCandidate(session, single.plannerPath, clock, signal);
  const { path } = own;
  const lost = new AbortController();
  const end = anySignal([signal, lost.signal]);
  const lose = (error?: unknown): void => lost.abort(error ?? refusal('NO_NODE', `${path} was deleted`, path));
  whenDeleted(session, path, end.signal).then(() => lose(), lose);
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
    end.unsubscribe();
    await awaitCleanupBriefly(clock, signal, awaitCleanup(session, remove(session, path)));
  }
}

async function becomeCandidate(session: Session, parent: string, clock: Clock, signal: AbortSignal): Promise<OwnZnode> {
  for (let hasParent = true; ; hasParent = false) {
    try {
      if (!hasParent) await createParent(session, parent, signal);
      const prefix = childPath(parent, `_c_${uniqueId(session, clock.wall())}-${SUFFIX}`);
      return await createOnce(session, prefix, '', { mode: 'ephemeralSequential' }, signal);
    } catch (error) {
      if (!hasCode(error, 'NO_NODE')) throw error;
    }
  }
}

/** Resolves when only processes that lock slots are ahead of `own`. */
async function reachFront(session: Session, own: OwnZnode, signal: AbortSignal): Promise<void> {
  const [parent] = split(own.path);
  for (const name of await namesIn(session, parent, signal)) {
    if (!SINGLE.test(name)) continue;
    const path = childPath(parent, name);
    const stat = await statAt(session, path, signal);
    if (stat !== null && compareZxid(stat.czxid, own.czxid) < 0) await whenDeleted(session, path, signal);
  }
}

async function deleteLocks(session: Session, parent: string, signal: AbortSignal): Promise<void> {
  const names = [...(await namesIn(session, parent, signal))];
  const deleteSome = async (): Promise<void> => {
    for (let name = names.pop(); name !== undefined; name = names.pop())
      await deleteLock(session, childPath(parent, name), signal);
  };
  await until(signal, Promise.all(Array.from({ length: PARALLEL }, deleteSome)));
}

/** Waits until the lock is free, and deletes its parent znode unless that has unrelated children. */
async function deleteLock(session: Session, lock: string, signal: AbortSignal): Promise<void> {
  for (;;) {
    try {
      return await retried(session, signal, () => session.delete(lock, { signal }));
    } catch (error) {
      if (hasCode(error, 'NO_NODE')) return;
      if (!hasCode(error, 'NOT_EMPTY')) throw error;
    }
    await synced(session, lock, signal);
    const names = await namesIn(session, lock, signal);
    const holder = names.find((name) => SINGLE.test(name));
    if (holder !== undefined) await whenDeleted(session, childPath(lock, holder), signal);
    else if (names.length > 0) return;
  }
}
