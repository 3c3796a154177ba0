import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import { getOrAdd } from '../../util/get-or-add.ts';
import { isGoing, watchedZnode, znodeWhen } from '../changes.ts';
import { remove } from '../own-znode.ts';
import { isOver, steadily } from '../waits.ts';
import { isEntry } from './entries.ts';

/*
 * A waiter watches its predecessor's znode. A deletion means either that the predecessor held the lock, so the waiter
 * is next, or that it cancelled, so others might still be ahead. To signal the first case, a holder creates and deletes
 * a second znode in the transaction that deletes its own. No read ever finds that znode, but a watch reports it.
 * Without this signal the waiter must list the whole queue, as it does after a client of Curator or kazoo.
 */

const signOf = (place: string): string => `${place}-next`;

/** Operations that delete a ticket and signal to the next waiter that it is first. */
export const handingOver = (place: string): MultiOperation[] => [
  { type: 'create', path: signOf(place) },
  { type: 'delete', path: signOf(place) },
  { type: 'delete', path: place },
];

/**
 * Executes those operations, retrying on connection loss. Resolves when the ticket is gone, even if that is because its
 * session ended.
 */
export async function handOver(session: Session, place: string): Promise<void> {
  try {
    await steadily(session, undefined, () => session.multi(handingOver(place)));
  } catch (error) {
    if (error instanceof ZabError && (error.code === 'NO_NODE' || isOver(session))) return;
    // A quota might forbid the additional znode.
    await remove(session, place);
  }
}

/**
 * Wakes this session's tasks that wait for a released ticket. They need not wait for the deletion to commit, because
 * other clients are blocked by the session as a whole. `isAlone` means that no entry precedes the ticket.
 */
export function tellOwn(session: Session, place: string, isAlone: boolean): void {
  // A ticket that was deleted proves nothing about the queue.
  if (watchedZnode(session, place) === undefined) return;
  const sign = signs.get(session)?.get(place);
  if (sign !== undefined && isAlone) sign.wasGiven = true;
  isGoing(session, place);
}

interface Sign {
  wasGiven: boolean;
}

/** The hand-over signals that each session is watching for, by ticket path. */
const signs = new WeakMap<Session, Map<string, Sign>>();

/** Resolves when a ticket is gone, or turns out to be an unrelated znode with a similar name. */
const vacated = (session: Session, place: string, signal?: AbortSignal): Promise<unknown> =>
  znodeWhen(session, place, (znode) => znode === null || !isEntry(place, znode.stat), signal);

/** Watches for a ticket's hand-over signal for as long as the ticket exists. */
function lookOut(session: Session, place: string): Sign {
  const awaited = getOrAdd(signs, session, () => new Map<string, Sign>());
  const known = awaited.get(place);
  if (known !== undefined) return known;
  const sign: Sign = { wasGiven: false };
  awaited.set(place, sign);
  const watch = ({ type }: { readonly type: string }): void => {
    if (type === 'created') sign.wasGiven = true;
  };
  session.exists(signOf(place), { watch }).catch(() => {});
  const forget = (): void => {
    awaited.delete(place);
    if (!sign.wasGiven) session.removeWatches(signOf(place), 'data').catch(() => {});
  };
  vacated(session, place).then(forget, forget);
  return sign;
}

/** Resolves when a ticket is gone: to true if its client held the lock, so that the next waiter is first. */
export async function handedOver(session: Session, place: string, signal?: AbortSignal): Promise<boolean> {
  const sign = lookOut(session, place);
  await vacated(session, place, signal);
  return sign.wasGiven;
}
