import { compareZxid, formatZxid, type HistoryOptions, history, type Long, type ZnodeChange } from '../../index.ts';

/** A longer pause, in ms, between two deletions of a session makes them separate actions. */
const MAX_PAUSE = 10_000;

/** Consecutive deletions by one session. That is how `deleteall` removes a subtree, children first. */
export interface Deletion {
  readonly first: ZnodeChange;
  readonly last: ZnodeChange;
  readonly count: number;
}

/** Finds the deletion in the subtree `root` that the transaction `zxid` is part of, or else the last one of `root`. */
export async function findDeletion(
  dataDir: string,
  root: string,
  zxid: Long | undefined,
  options: HistoryOptions,
): Promise<Deletion | undefined> {
  const current = new Map<string, Deletion>();
  let found: Deletion | undefined;
  for await (const change of history(dataDir, root, { ...options, recursive: true })) {
    if (change.type === 'found') continue;
    const order = zxid === undefined ? -1 : compareZxid(change.zxid, zxid);
    if (order > 0) break;
    const session = change.session === undefined ? '' : formatZxid(change.session);
    const before = current.get(session);
    current.delete(session);
    if (change.type !== 'deleted') continue;
    const continues = before !== undefined && change.time - before.last.time <= MAX_PAUSE;
    const deletion = {
      first: continues ? before.first : change,
      last: change,
      count: continues ? before.count + 1 : 1,
    };
    if (change.path !== root) current.set(session, deletion);
    if (zxid === undefined ? change.path === root : order === 0) found = deletion;
    if (order === 0) break;
  }
  return found;
}
