import type Long from 'long';
import type { Session } from '../../api/session.ts';
import { fencingToken } from '../../base/model/fencing-token.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { hasCode, retried } from '../runtime/retry.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { type EntryKind, entryOf, hasMark, isEntry } from './entries.ts';

/** A client that holds or waits for a lock, a lease or the leadership. */
export interface Contender {
  /** The `label` that the client passed in its options. */
  readonly label: string;
  readonly holds: boolean;
  /** Its fencing token. */
  readonly token: Long;
  /** The id of its session. */
  readonly session: Long;
}

/** The names of a znode's children; empty if the znode is missing. */
export async function namesIn(session: Session, parent: string, signal?: AbortSignal): Promise<readonly string[]> {
  const found = await unlessMissing(retried(session, signal, () => session.getChildren(parent, { signal })));
  return found?.children ?? [];
}

/** The holders and waiters of a wait queue, oldest first. */
export async function contendersIn(
  session: Session,
  parent: string,
  kinds: readonly EntryKind[],
  signal?: AbortSignal,
): Promise<Contender[]> {
  const names = (await namesIn(session, parent, signal)).filter((name) => kindOf(name, kinds));
  return inTurn(await readAll(session, parent, names, signal), kinds).map(({ znode, holds }) =>
    contenderOf(znode, holds),
  );
}

export function kindOf(name: string, kinds: readonly EntryKind[]): EntryKind | undefined {
  const entry = entryOf(name);
  return entry && kinds.find(({ mark }) => hasMark(entry, [mark]));
}

/** Judges which of the first children of a wait queue hold it. They must be of `kinds`, and oldest first. */
export function inTurn(
  children: readonly (readonly [name: string, znode: ZnodeData])[],
  kinds: readonly EntryKind[],
): { readonly name: string; readonly znode: ZnodeData; readonly holds: boolean }[] {
  const marks = new Set<string>();
  return children
    .filter(([name, { stat }]) => isEntry(name, stat))
    .map(([name, znode]) => {
      const { mark, waitsFor } = kindOf(name, kinds)!;
      const holds = !waitsFor.some((other) => marks.has(other));
      marks.add(mark);
      return { name, znode, holds };
    });
}

export function contenderOf(znode: ZnodeData, holds: boolean): Contender {
  return { label: znode.text(), holds, token: fencingToken(znode.stat.czxid), session: znode.stat.ephemeralOwner };
}

/** The maximum number of reads that `readAll` has in flight. */
const BATCH = 1000;

/** Reads the given children and returns them oldest first. Omits those that have been deleted. */
export async function readAll(
  session: Session,
  parent: string,
  names: readonly string[],
  signal?: AbortSignal,
): Promise<(readonly [name: string, znode: ZnodeData])[]> {
  const found: (readonly [string, ZnodeData])[] = [];
  const read = async (name: string): Promise<void> => {
    const znode = await unlessMissing(
      retried(session, signal, () => session.getData(childPath(parent, name), { signal })),
    );
    if (znode !== undefined) found.push([name, znode]);
  };
  for (let at = 0; at < names.length; at += BATCH) await Promise.all(names.slice(at, at + BATCH).map(read));
  return found.sort(([, a], [, b]) => compareZxid(a.stat.czxid, b.stat.czxid));
}

/** Undefined if the read fails with NO_NODE. */
export async function unlessMissing<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (hasCode(error, 'NO_NODE')) return undefined;
    throw error;
  }
}
