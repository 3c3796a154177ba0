import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import { getOrAdd } from '../../util/get-or-add.ts';
import { isGoing, watchedZnode, znodeWhen } from '../changes.ts';
import { remove } from '../own-znode.ts';
import { isOver, steadily } from '../waits.ts';
import { isEntry } from './entries.ts';

/*
 * Who waits in a line watches the znode before its own. When that is deleted its client has either
 * held, and the next one has its turn, or it has given up, and others may still be before it. So a
 * holder makes and deletes another znode in the transaction that deletes its own. Nobody ever finds
 * that znode, but a watch tells of it. Without such a sign the list of all who wait must be read, as
 * after a client of Curator or kazoo.
 */

const signOf = (place: string): string => `${place}-next`;

/** Deletes a place in a line, and tells the next one that nobody is before it. */
export const handingOver = (place: string): MultiOperation[] => [
  { type: 'create', path: signOf(place) },
  { type: 'delete', path: signOf(place) },
  { type: 'delete', path: place },
];

/**
 * Does so, however often the connection is lost. Resolves when the place is gone, also because its session has ended.
 */
export async function handOver(session: Session, place: string): Promise<void> {
  try {
    await steadily(session, undefined, () => session.multi(handingOver(place)));
  } catch (error) {
    if (error instanceof ZabError && (error.code === 'NO_NODE' || isOver(session))) return;
    // A quota may forbid another znode.
    await remove(session, place);
  }
}

/**
 * Tells the tasks of this session that wait for a place whose hold is over. They need not wait until
 * the ensemble has deleted it: others wait for the whole session. `isAlone` tells that nobody is before it.
 */
export function tellOwn(session: Session, place: string, isAlone: boolean): void {
  // A place that was deleted proves nothing about the line.
  if (watchedZnode(session, place) === undefined) return;
  const sign = signs.get(session)?.get(place);
  if (sign !== undefined && isAlone) sign.wasGiven = true;
  isGoing(session, place);
}

interface Sign {
  wasGiven: boolean;
}

/** The signs that each session looks out for, by the place that they would come from. */
const signs = new WeakMap<Session, Map<string, Sign>>();

/** Resolves when a place is gone, or turns out to be a directory that is only named like one. */
const vacated = (session: Session, place: string, signal?: AbortSignal): Promise<unknown> =>
  znodeWhen(session, place, (znode) => znode === null || !isEntry(place, znode.stat), signal);

/** Looks out for the sign of a place for as long as that exists. */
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

/** Resolves when a place is gone: to true if its client has held, so that nobody is before the next one. */
export async function handedOver(session: Session, place: string, signal?: AbortSignal): Promise<boolean> {
  const sign = lookOut(session, place);
  await vacated(session, place, signal);
  return sign.wasGiven;
}
