import type { Ensemble, WalkOptions } from './ensemble.ts';
import type { StoredZnode } from './subtree.ts';
import { withWholeKeys } from './whole-keys.ts';
import { withWholeQueues } from './whole-queues.ts';

/** Reads a subtree that applications might be using. The znodes of each key and each queue are from one moment. */
export async function liveWalk(ensemble: Ensemble, root: string, options: WalkOptions): Promise<StoredZnode[]> {
  const before = ensemble.session.lastZxid;
  const walked = await ensemble.walk(root, options);
  if (ensemble.session.lastZxid.equals(before)) return walked;
  return withWholeQueues(ensemble, await withWholeKeys(ensemble, walked));
}
