import { compareZxid, formatZxid, type HistoryOptions, history, type Long } from '../../index.ts';

/** A longer pause, in ms, between two deletions of a session makes them separate actions. */
const MAX_PAUSE = 10_000;

/** Consecutive deletions by one session. That is how `deleteall` removes a subtree, children first. */
export interface Deletion {
  /** The first transaction, and its time. */
  readonly zxid: Long;
  readonly time: number;
  lastZxid: Long;
  lastTime: number;
  count: number;
  /** Whether the deletion ended with the root of the subtree. */
  isComplete: boolean;
  /** Set if the deletion's last transaction is not known to be committed. */
  unconfirmed?: true;
}

/** The clients' deletions in the subtree `root`, in order of their start. It omits single znodes below the root. */
export async function findDeletions(dataDir: string, root: string, options: HistoryOptions): Promise<Deletion[]> {
  const current = new Map<string, Deletion>();
  const found = new Set<Deletion>();
  for await (const { type, path, zxid, time, session, unconfirmed } of history(dataDir, root, {
    ...options,
    recursive: true,
  })) {
    const key = session === undefined ? '' : formatZxid(session);
    let deletion = current.get(key);
    current.delete(key);
    // The servers' removal of containers and TTL znodes has no session.
    if (type !== 'deleted' || session === undefined || session.isZero()) continue;
    if (deletion === undefined || time - deletion.lastTime > MAX_PAUSE)
      deletion = { zxid, time, lastZxid: zxid, lastTime: time, count: 0, isComplete: false };
    Object.assign(deletion, { lastZxid: zxid, lastTime: time, count: deletion.count + 1, isComplete: path === root });
    if (unconfirmed) deletion.unconfirmed = true;
    if (!deletion.isComplete) current.set(key, deletion);
    if (deletion.isComplete || deletion.count > 1) found.add(deletion);
  }
  return [...found].sort((a, b) => compareZxid(a.zxid, b.zxid));
}
