import type { Session } from '../../../api/session.ts';
import type { Stat } from '../../../base/model/records.ts';
import type { ZnodeData } from '../../../tree/znode-data.ts';
import { ignoring, retried } from '../retry.ts';

/** Resolves to undefined if the request fails with NO_NODE. */
export const unlessMissing = <T>(request: Promise<T>): Promise<T | undefined> => request.catch(ignoring('NO_NODE'));

/** The data and Stat of a znode; undefined if it is missing. */
export const dataAt = (session: Session, path: string, signal?: AbortSignal): Promise<ZnodeData | undefined> =>
  unlessMissing(retried(session, signal, () => session.getData(path, { signal })));

/** The Stat of a znode; null if it is missing. */
export const statAt = (session: Session, path: string, signal?: AbortSignal): Promise<Stat | null> =>
  retried(session, signal, () => session.exists(path, { signal }));

/** The names of a znode's children; empty if the znode is missing. */
export async function namesIn(session: Session, parent: string, signal?: AbortSignal): Promise<readonly string[]> {
  const found = await unlessMissing(retried(session, signal, () => session.getChildren(parent, { signal })));
  return found?.children ?? [];
}
