import type Long from 'long';
import type { MultiOperation, MultiResult } from '../../../api/operations.ts';
import type { Session } from '../../../api/session.ts';
import { ZabError } from '../../../base/model/errors.ts';
import type { Stat } from '../../../base/model/records.ts';
import { compareZxid } from '../../../base/model/zxid.ts';
import { announced } from '../../../client/session/announcements.ts';
import { internalsOf } from '../../../client/session/internals.ts';
import { MultiError } from '../../../client/session/results.ts';
import { GIVES_WAY, manifestOf, type Verdict, verdictIn } from '../../../tree/sections.ts';
import { checkFence, type Fence, guardError, guardsOf } from '../fence.ts';
import { confirming } from '../lease.ts';
import { isRefusal, isTransient, readNow, sentOnce } from '../retry.ts';
import { runtimeOf } from '../runtime.ts';
import { statAt } from '../znodes/reads.ts';
import type { SendOptions } from './at-most-once.ts';
import { type Marker, type MarkerLocation, Markers } from './markers.ts';

/** Identifies the parent of the markers at the time of a read. */
export type Incarnation = Pick<Stat, 'czxid' | 'pzxid'>;

export interface Conditions extends SendOptions {
  /** Fails the transaction with BAD_VERSION if the parent was deleted and recreated, which versions cannot detect. */
  readonly incarnation?: Incarnation;
  readonly fences?: readonly Fence[];
  /** The lengths of the sections that the last operations form. */
  readonly sections?: readonly number[];
  /** The number of increments in the operation before the sections. */
  readonly increments?: number | undefined;
  /** Whether the leader is to refuse what would pass a session that waits for its turn. */
  readonly givesWay?: boolean;
  /** The path of the claim to announce. */
  readonly payer?: string;
  /** Gets the zxid of the transaction, which after a lost reply takes a read and can stay unknown. */
  readonly applied?: ((zxid: Long | undefined) => void) | undefined;
}

const LAST_VERSION = 2 ** 31 - 1;
/** The data of a marker that was written without its operations. The reply to that write can be lost too. */
const WITHDRAWN = 'withdrawn';
const ALL_APPLIED: Verdict = { refusals: [], counts: [] };

/**
 * Executes a transaction exactly once, even if replies are lost. It also updates a marker znode at its expected
 * version. After a lost reply the same transaction is sent again, and fails on the marker if the first attempt was
 * applied.
 *
 * Resolves to the verdict on its sections and increments, and rejects like `Session.multi`. The outcome is `unknown` only
 * if the signal was aborted, the session ended or the marker was deleted before the result was known.
 */
export async function exactlyOnce(
  session: Session,
  location: MarkerLocation,
  operations: readonly MultiOperation[],
  conditions: Conditions = {},
): Promise<Verdict> {
  const { signal, incarnation } = conditions;
  const markers = runtimeOf(session).one(Markers);
  for (;;) {
    const marker = await markers.take(location, signal);
    let isIntact = true;
    try {
      // A marker that existed at the read is deleted with its parent, which makes the transaction fail.
      if (incarnation !== undefined && compareZxid(marker.czxid, incarnation.pzxid) > 0)
        await checkIncarnation(session, location.parent, incarnation, signal);
      return await execute(session, marker, operations, conditions);
    } catch (error) {
      isIntact = isRefusal(error) && error.path !== marker.path;
      const wasDeleted = isRefusal(error) && error.path === marker.path && error.code === 'NO_NODE';
      if (!wasDeleted) throw error;
    } finally {
      if (isIntact && marker.version < LAST_VERSION) markers.giveBack(marker);
      else markers.discard(marker);
    }
  }
}

async function checkIncarnation(
  session: Session,
  path: string,
  read: Incarnation,
  signal?: AbortSignal,
): Promise<void> {
  const stat = await statAt(session, path, signal);
  if (!stat?.czxid.equals(read.czxid))
    throw new ZabError('BAD_VERSION', `BAD_VERSION ${path}: the znode was deleted and recreated`, 'not-done', path);
}

async function execute(
  session: Session,
  marker: Marker,
  operations: readonly MultiOperation[],
  { signal, fences = [], sections = [], increments = 0, givesWay, verify, sending, payer, applied }: Conditions,
): Promise<Verdict> {
  const guards = guardsOf(fences);
  const manifest = sections.length > 1 || increments > 0 ? manifestOf(sections, givesWay) : null;
  const note = manifest ?? (givesWay ? GIVES_WAY : null);
  const count: MultiOperation = { type: 'setData', path: marker.path, data: note, version: marker.version };
  /** The result of `count`, unless its reply was lost. */
  let counted: MultiResult | undefined;
  let isLost = false;
  /** Why the operations must not be sent again. */
  let objection: unknown;
  const write = (): Promise<MultiResult[]> => {
    try {
      for (const fence of fences) checkFence(fence, session);
      verify?.();
    } catch (error) {
      if (!isLost) throw error;
      objection = error;
    }
    if (!signal?.aborted) sending?.();
    // The next holder can have the same znode, so after a hold has ended only the marker is asked what happened.
    const all = objection === undefined ? [count, ...guards, ...operations] : [{ ...count, data: WITHDRAWN }];
    return announced(session, payer, () => confirming(session, session.multi(all, { signal })));
  };
  for (;;) {
    try {
      [counted] = await sentOnce(session, signal, write);
      break;
    } catch (error) {
      if (!(error instanceof ZabError)) throw error;
      isLost ||= error.outcome === 'unknown';
      if (isTransient(error)) continue;
      if (!(error instanceof MultiError)) throw isLost ? lost(error) : error;
      const [ofMarker, ...results] = error.results;
      if (ofMarker === null) throw guardError(results.slice(0, guards.length)) ?? refused(results.slice(guards.length));
      if (ofMarker.code === 'BAD_VERSION' && isLost) break;
      throw isLost ? lost(ofMarker) : ofMarker;
    }
  }
  marker.version++;
  if (objection !== undefined && counted !== undefined) throw objection;
  if (counted?.type === 'setData') applied?.(counted.stat.mzxid);
  else applied?.((await statAt(session, marker.path, signal).catch(() => null))?.mzxid);
  const isWhole = manifest === null || (counted?.type === 'setData' && counted.stat.dataLength === manifest.length);
  if (isWhole && objection === undefined) return ALL_APPLIED;
  // The replica of this process has the marker already, unless it is still catching up.
  const local = internalsOf(session).peek?.(marker.path);
  const data = local?.stat.version === marker.version ? local.text() : await dataOf(session, marker, signal);
  if (data === WITHDRAWN) throw objection;
  const verdict = verdictIn(data);
  if (verdict.counts.length === increments) return verdict;
  throw lost(new ZabError('BAD_VERSION', 'BAD_VERSION: another client has written the marker', 'unknown', marker.path));
}

async function dataOf(session: Session, { path }: Marker, signal: AbortSignal | undefined): Promise<string> {
  try {
    return (await readNow(session, signal, () => session.getData(path, { signal }))).text();
  } catch (error) {
    throw error instanceof ZabError ? lost(error) : error;
  }
}

/** The error for a multi in which one operation failed. */
export function refused(results: readonly (ZabError | null)[]): MultiError {
  const part = results.findIndex((result) => result !== null);
  return new MultiError(results[part]!, part, results);
}

function lost(cause: ZabError): ZabError {
  const what = `${cause.code}: the reply to a transaction was lost, so its outcome is unknown`;
  return new ZabError(cause.code, what, 'unknown', cause.path, { cause });
}
