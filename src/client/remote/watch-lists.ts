import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { type SetWatchesRequest, WatchMode } from '../../io/wire/client-requests.ts';

type WatchListName = keyof SetWatchesRequest['lists'];

export type PersistentMode = (typeof WatchMode)[keyof typeof WatchMode];

/**
 * The requests that restore the watches of a session (docs/internals/protocol/watches.md): setWatches, or
 * setWatches2 if there are persistent watches. `since` is the zxid up to which no event was missed.
 * Persistent watches come last, because a 3.8.0 server keeps only the last mode requested on a
 * path.
 */
export function watchRequests(
  since: Long,
  shots: { readonly data: readonly string[]; readonly exist: readonly string[]; readonly child: readonly string[] },
  persistent: ReadonlyMap<string, PersistentMode>,
  toServer: (path: string) => string,
): SetWatchesRequest[] {
  const op = persistent.size > 0 ? Op.setWatches2 : Op.setWatches;
  const requests: SetWatchesRequest[] = [];
  let lists: Record<WatchListName, string[]> | null = null;
  let bytes = 0;
  const add = (list: WatchListName, path: string): void => {
    const onWire = toServer(path);
    const size = 4 + 3 * onWire.length;
    if (lists === null || bytes + size > THRESHOLDS.setWatchesBytes) {
      lists = { data: [], exist: [], child: [], persistent: [], persistentRecursive: [] };
      requests.push({ op, since, lists });
      bytes = 0;
    }
    lists[list].push(onWire);
    bytes += size;
  };
  for (const path of shots.data) add('data', path);
  for (const path of shots.exist) add('exist', path);
  for (const path of shots.child) add('child', path);
  for (const [path, mode] of persistent)
    add(mode === WatchMode.persistent ? 'persistent' : 'persistentRecursive', path);
  return requests;
}
