import type { Session } from '../../api/session.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { firstOf, sleep, until } from '../../io/async/waits.ts';
import { STANDSTILL } from '../mirror/subtree-tracker.ts';

/* A holder must see the writes of the previous holder in the maps that its session keeps current. */

/** Resolves when those maps show all that the session has been told. It does not wait for one that has been closed. */
export async function mapsCaughtUp(session: Session, signal: AbortSignal): Promise<void> {
  const { catchUps = [] } = internalsOf(session);
  await until(signal, Promise.allSettled(Array.from(catchUps, (map) => map.wait(signal))));
}

/**
 * {@link mapsCaughtUp} for a caller that has the lock. Resolves to false if that takes so long that a map counts as
 * standing still. Undefined if there are no such maps.
 */
export function grantWaitsForMaps(session: Session, signal: AbortSignal): Promise<boolean> | undefined {
  if (!internalsOf(session).catchUps?.size) return undefined;
  let isCaughtUp = false;
  const catchUp = (over: AbortSignal): Promise<void> =>
    mapsCaughtUp(session, over).then(() => void (isCaughtUp = true));
  return firstOf(signal, catchUp, (over) => sleep(clockOf(session), STANDSTILL, over)).then(() => isCaughtUp);
}

/** The path of a map of the session that stands still, if there is one. */
export function stalledMapOf(session: Session): string | undefined {
  for (const map of internalsOf(session).catchUps ?? []) if (map.isStalled()) return map.path;
  return undefined;
}
