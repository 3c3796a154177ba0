import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { isGoneAnyway, retried } from '../runtime/retry.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import { announceDeletion, watchedZnode, znodeWhen } from '../runtime/watches/watched-state.ts';
import { createAndDelete, remove } from '../runtime/znodes/own-znode.ts';
import { isEntry } from './entries.ts';

/*
 * A waiter watches its predecessor's znode. A deletion means either that the predecessor held the lock, so the waiter
 * is next, or that it cancelled, so others might still be ahead. To signal the first case, a holder creates and deletes
 * a second znode in the transaction that deletes its own. No read ever finds that znode, but a watch reports it.
 * Without this signal the waiter must list the whole queue, as it does after a client of Curator or kazoo.
 */

const signalPath = (ticket: string): string => `${ticket}-next`;

/** Operations that delete a ticket and signal to the next waiter that it is first. */
export const handingOver = (ticket: string): MultiOperation[] => [
  ...createAndDelete(signalPath(ticket)),
  { type: 'delete', path: ticket },
];

/** Executes those operations. Resolves when the ticket is gone, even if that is because its session ended. */
export async function handOver(session: Session, ticket: string): Promise<void> {
  try {
    await retried(session, undefined, () => session.multi(handingOver(ticket)));
  } catch (error) {
    if (await isGoneAnyway(session, error)) return;
    // A quota might forbid the additional znode.
    await remove(session, ticket);
  }
}

/**
 * Wakes this session's tasks that wait for a released ticket. They need not wait for the deletion to commit, because
 * other clients are blocked by the session as a whole. `isAlone` means that no entry precedes the ticket.
 */
export function wakeLocalWaiters(session: Session, ticket: string, isAlone: boolean): void {
  // A ticket that was deleted proves nothing about the queue.
  if (watchedZnode(session, ticket) === undefined) return;
  const sign = runtimeOf(session).all(HandOverSignal).get(ticket);
  if (sign !== undefined && isAlone) sign.wasGiven = true;
  announceDeletion(session, ticket);
}

/** A signal that a session is watching for. Its runtime has them by ticket path. */
class HandOverSignal {
  wasGiven = false;
}

/** Resolves when a ticket is gone, or turns out to be an unrelated znode with a similar name. */
const vacated = (session: Session, ticket: string, signal?: AbortSignal): Promise<unknown> =>
  znodeWhen(session, ticket, (znode) => znode === null || !isEntry(ticket, znode.stat), signal);

/** Watches for a ticket's hand-over signal for as long as the ticket exists. */
function watchForSignal(session: Session, ticket: string): HandOverSignal {
  const awaited = runtimeOf(session).all(HandOverSignal);
  const known = awaited.get(ticket);
  if (known !== undefined) return known;
  const sign = new HandOverSignal();
  awaited.set(ticket, sign);
  const watch = ({ type }: { readonly type: string }): void => {
    if (type === 'created') sign.wasGiven = true;
  };
  session.exists(signalPath(ticket), { watch }).catch(() => {});
  const forget = (): void => {
    awaited.delete(ticket);
    if (!sign.wasGiven) session.removeWatches(signalPath(ticket), 'data').catch(() => {});
  };
  vacated(session, ticket).then(forget, forget);
  return sign;
}

/** Resolves when a ticket is gone: to true if its client held the lock, so that the next waiter is first. */
export async function handedOver(session: Session, ticket: string, signal?: AbortSignal): Promise<boolean> {
  const sign = watchForSignal(session, ticket);
  await vacated(session, ticket, signal);
  return sign.wasGiven;
}
