import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { badArgument } from '../../client/session/arguments.ts';
import type { Usage } from '../../client/session/call-options.ts';
import { until } from '../../io/async/waits.ts';
import { withWaitOptions } from '../runtime/call.ts';
import { refusal } from '../runtime/errors.ts';
import type { WriteOptions } from '../runtime/fence.ts';
import { WRITE_OPTIONS } from '../runtime/fence.ts';
import { inSession } from '../runtime/in-session.ts';
import { confirming, mayHold } from '../runtime/lease.ts';
import { checkSession, recipePath } from '../runtime/options.ts';
import { isEnding, isGoneAnyway, retried, sentOnce, synced } from '../runtime/retry.ts';
import { watchedZnode, znodeWhen } from '../runtime/watches/watched-state.ts';
import type { OwnZnode } from '../runtime/znodes/own-znode.ts';
import { statAt } from '../runtime/znodes/reads.ts';
import { type Hold, ZnodeHold } from './hold.ts';
import { mapsCaughtUp } from './map-waits.ts';
import { Tie } from './tie.ts';

const HOLDING: Usage = { call: 'holdZnode', takes: WRITE_OPTIONS };

/**
 * Makes a {@link Hold} of an ephemeral znode that the session has created, for example in a procedure. Its `signal` is
 * aborted before the session can expire, its `token` is the znode's `czxid`, and `release()` deletes the znode. It can
 * be the `fence` of writes in the same session, and a shutdown waits for its release.
 *
 * It first waits for the session's earlier writes, so it also finds the znode of a call whose outcome is unknown. It
 * rejects with NO_NODE if the session has no znode at `path`, as after an expiry, and with BAD_ARGUMENTS if the znode
 * is not ephemeral. A call that rejects leaves the znode as it is.
 *
 * If other sessions can delete the znode, give each hold a path of its own. A release or a fenced write in flight
 * cannot tell the znode from a new one at the same path.
 */
export async function holdZnode(source: Session | KeptSession, path: string, options?: WriteOptions): Promise<Hold> {
  checkSession(source);
  const subject = { clock: clockOf(source), source, path: recipePath(path), usage: HOLDING };
  const tie = new Tie(source, options, subject.path);
  return withWaitOptions(subject, options, async (wait) => {
    const stops = tie.watchWait(wait);
    try {
      const held = await inSession(source, wait.signal, (session) => hold(session, subject.path, wait.signal), true);
      ZnodeHold.tie(held, tie);
      return held;
    } finally {
      for (const stop of stops) stop();
    }
  });
}

async function hold(session: Session, path: string, signal: AbortSignal): Promise<Hold> {
  await until(
    signal,
    retried(session, signal, () => confirming(session, session.sync(path))),
  );
  for (;;) {
    const own = await ownZnode(session, path, signal);
    await mapsCaughtUp(session, signal);
    await mayHold(session, signal);
    // The znode can have changed during that wait.
    if (!watchedZnode(session, path)?.stat.czxid.equals(own.czxid)) continue;
    let removal: Promise<void> | undefined;
    return new ZnodeHold(session, own, () => (removal ??= removeUnlessReplaced(session, own)), true);
  }
}

async function ownZnode(session: Session, path: string, signal: AbortSignal): Promise<OwnZnode> {
  const stat = (await znodeWhen(session, path, () => true, signal))?.stat;
  if (stat?.ephemeralOwner.equals(session.id)) return { path, czxid: stat.czxid };
  if (stat?.ephemeralOwner.isZero()) throw badArgument(`only an ephemeral znode can be held, and ${path} is not`, path);
  const why = stat === undefined ? 'it does not exist' : 'it belongs to another session';
  throw refusal('NO_NODE', `${path} cannot be held: ${why}`, path);
}

/** A plain retry of a delete whose reply was lost could delete the znode of the next holder. */
async function removeUnlessReplaced(session: Session, { path, czxid }: OwnZnode): Promise<void> {
  try {
    await retried(session, undefined, async () => {
      await synced(session, path);
      const stat = await statAt(session, path);
      if (stat?.czxid.equals(czxid)) await sentOnce(session, undefined, () => session.delete(path));
    });
  } catch (error) {
    if (!(await isGoneAnyway(session, error)) && !isEnding(session, error)) throw error;
  }
}
