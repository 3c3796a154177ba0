import { isSame } from '../../recipes/map/contents.ts';
import { type Ensemble, inBatches } from './ensemble.ts';
import { expiryPathOf } from './recipe-units.ts';
import { byPath, parentPath, type StoredZnode } from './subtree.ts';

/**
 * A walk reads the entry of a key long before its expiry. A key that is written, renewed or deleted in between would
 * appear to be permanent, so this reads both znodes of each such key again, at one moment.
 */
export async function withWholeKeys(ensemble: Ensemble, walked: readonly StoredZnode[]): Promise<StoredZnode[]> {
  const znodes = byPath(walked);
  const doubtful = walked.slice(1).flatMap((entry) => {
    const expiryPath = entry.mode === 'persistent' ? expiryPathOf(entry.path) : undefined;
    const isInMap = expiryPath !== undefined && znodes.has(parentPath(expiryPath));
    return isInMap && !isSame(znodes.get(expiryPath)?.stat, entry.stat) ? { entry, expiryPath } : [];
  });
  await inBatches(doubtful, async ({ entry, expiryPath }) => {
    const reads = [entry.path, expiryPath].map((path) => ({ type: 'getData' as const, path }));
    const [current, expiry] = (await ensemble.readTogether(reads)).map((one) =>
      one?.type === 'getData' ? one.value : undefined,
    );
    if (current === undefined) return void (entry.stat.numChildren === 0 && znodes.delete(entry.path));
    znodes.set(entry.path, { ...entry, data: current.data, stat: current.stat });
    if (expiry === undefined) return;
    const { acl } = znodes.get(expiryPath) ?? entry;
    znodes.set(expiryPath, { path: expiryPath, mode: 'persistent', acl, data: expiry.data, stat: expiry.stat });
  });
  return [...znodes.values()];
}
