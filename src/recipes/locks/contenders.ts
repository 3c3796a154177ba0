import type Long from 'long';
import type { Session } from '../../api/session.ts';
import { fencingToken } from '../../base/model/fencing-token.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { dataAt } from '../runtime/znodes/reads.ts';
import { type EntryKind, entryOf, hasSuffix, isEntry } from './entries.ts';

/** A client that holds or waits for a lock, a permit or the leadership. */
export interface Contender {
  /** The `label` that the client passed in its options. */
  readonly label: string;
  readonly holds: boolean;
  /** Its fencing token. A waiter for one of several permits gets a later one with its permit. */
  readonly token: Long;
  /** The id of its session. */
  readonly session: Long;
}

export function kindOf(name: string, kinds: readonly EntryKind[]): EntryKind | undefined {
  const entry = entryOf(name);
  return entry && kinds.find(({ suffix }) => hasSuffix(entry, [suffix]));
}

/** Judges which of the first children of a wait queue hold it. They must be of `kinds`, and oldest first. */
export function inQueueOrder(
  children: readonly (readonly [name: string, znode: ZnodeData])[],
  kinds: readonly EntryKind[],
): { readonly name: string; readonly znode: ZnodeData; readonly holds: boolean }[] {
  const suffixes = new Set<string>();
  return children
    .filter(([name, { stat }]) => isEntry(name, stat))
    .map(([name, znode]) => {
      const { suffix, waitsFor } = kindOf(name, kinds)!;
      const holds = !waitsFor.some((other) => suffixes.has(other));
      suffixes.add(suffix);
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
    const znode = await dataAt(session, childPath(parent, name), signal);
    if (znode !== undefined) found.push([name, znode]);
  };
  for (let at = 0; at < names.length; at += BATCH) await Promise.all(names.slice(at, at + BATCH).map(read));
  return found.sort(([, a], [, b]) => compareZxid(a.stat.czxid, b.stat.czxid));
}
