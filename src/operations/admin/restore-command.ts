import { ZXID_NONE } from '../../base/model/zxid.ts';
import { SnapshotFileReader } from '../../io/wire/snapshot.ts';
import { type StandaloneSnapshot, StateSink } from '../archive/state-sink.ts';

/** The snapshot does not fit into memory. */
export class SnapshotTooLargeError extends Error {}

/**
 * Reads a snapshot file of at most `limit` bytes into a tree, with a digest if the server maintains one. Throws an
 * error that names what is corrupt or missing, or {@link SnapshotTooLargeError}.
 */
export async function readSnapshot(
  file: AsyncIterable<Uint8Array>,
  digest: boolean,
  limit: number,
): Promise<StandaloneSnapshot> {
  const sink = new StateSink(digest);
  const reader = new SnapshotFileReader(ZXID_NONE, sink);
  let size = 0;
  for await (const piece of file) {
    size += piece.length;
    if (size > limit) throw new SnapshotTooLargeError(`it exceeds the ${limit} bytes of available memory`);
    reader.push(piece);
  }
  reader.end();
  const state = sink.state();
  if (state.withoutAcl !== undefined)
    throw new Error(`it lacks the ACL of ${state.withoutAcl}, which was set while the snapshot was being written`);
  return state;
}
