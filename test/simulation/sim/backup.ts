import { StateSink } from '../../../src/operations/archive/state-sink.ts';
import type { SavedState } from '../../../src/server/replica/restore.ts';
import { ExactSnapshot } from '../../../src/tree/exact-snapshot.ts';
import type { ZnodeTree } from '../../../src/tree/tree.ts';

/** The state that a backup of `tree` restores. `change` can alter its znodes, and `zxid` its place in history. */
export function backupOf(tree: ZnodeTree, change = (record) => record, zxid = tree.lastZxid): SavedState {
  const [source, sink] = [new ExactSnapshot(tree), new StateSink(tree.digestOn)];
  sink.begin(source.zxid, source.head);
  for (let batch = source.next(); batch.length > 0; batch = source.next()) sink.nodes(batch.map(change));
  sink.end({ ...source.digest(), zxid });
  source.close();
  return sink.state();
}
